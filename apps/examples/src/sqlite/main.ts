/** One member of a replicated SQLite database. It reads commands from its input. Run: `node main.ts ID DIRECTORY ADDRESS...` */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { startRaft } from '@pact-journal/raft';
import { Bank } from './bank.ts';

const [id, directory, ...addresses] = process.argv.slice(2);
if (directory === undefined || addresses.length === 0) {
  console.error('usage: main.ts ID DIRECTORY ADDRESS...');
  process.exit(2);
}

mkdirSync(directory, { recursive: true });
const bank = new Bank(join(directory, 'bank.db'));
console.log(`the database contains the entries up to ${bank.appliedIndexOnDisk()}`);
const member = await startRaft({
  id: Number(id),
  directory: join(directory, 'raft'),
  members: Object.fromEntries(addresses.map((address, at) => [at + 1, address])),
  stateMachine: bank,
});

for await (const line of createInterface({ input: process.stdin })) {
  if (line === 'list') {
    await member.catchUp();
    console.log(JSON.stringify(bank.reader.prepare('SELECT * FROM accounts ORDER BY name').all()));
  } else console.log(JSON.stringify((await member.propose(line)).result));
}
await member.stop();
bank.close();
