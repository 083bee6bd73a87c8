/** Runs the bookings in the simulator, with a schema per disk. Arguments: URL SEEDS STEPS. vitest cannot load `pg`. */
import pg from 'pg';
import { simulateStateMachine } from '@pact-journal/raft-core/testing';
import { Bookings } from '../../../apps/examples/src/postgres/bookings.ts';

const [connectionString, seeds, steps] = process.argv.slice(2);
const admin = new pg.Pool({ connectionString });
const counts = await simulateStateMachine({
  async create(disk) {
    const schema = disk.replace('-', '_');
    await admin.query(`CREATE SCHEMA IF NOT EXISTS ${schema}`);
    return await Bookings.open({ connectionString, options: `-c search_path=${schema}` });
  },
  command: (random) => `account${random(5)} ${random(200) - 100}`,
  seeds: Number(seeds),
  steps: Number(steps),
});
await admin.end();
console.log(JSON.stringify(counts));
