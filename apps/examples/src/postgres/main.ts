/** One member of a replicated PostgreSQL database. It reads commands from its input. Run: `node main.ts ID DIRECTORY URL ADDRESS...` */
import { createInterface } from 'node:readline';
import { startRaft } from '@pact-journal/raft';
import { Bookings } from './bookings.ts';

const [id, directory, connectionString, ...addresses] = process.argv.slice(2);
if (directory === undefined || addresses.length === 0) {
  console.error('usage: main.ts ID DIRECTORY URL ADDRESS...');
  process.exit(2);
}

const snapshotIntervalEntries = Number(process.env['SNAPSHOT_ENTRIES'] ?? 100_000);
const bookings = await Bookings.open({ connectionString });
const member = await startRaft({
  id: Number(id),
  directory,
  members: Object.fromEntries(addresses.map((address, at) => [at + 1, address])),
  stateMachine: bookings,
  nodeOptions: { snapshotIntervalEntries, logRetentionEntries: Math.ceil(snapshotIntervalEntries / 10) },
});

for await (const line of createInterface({ input: process.stdin })) {
  if (line === 'list') {
    await member.catchUp();
    const sql = 'SELECT name, sum(amount) AS balance FROM bookings GROUP BY name ORDER BY name';
    console.log(JSON.stringify((await bookings.readers.query(sql)).rows));
  } else {
    // After an error such as `outcomeUnknown`, the booking may exist.
    const { result } = await member
      .propose(line)
      .catch((error: unknown) => ({ result: { error: String(error) } }));
    console.log(JSON.stringify(result));
  }
}
await member.stop();
await bookings.close();
