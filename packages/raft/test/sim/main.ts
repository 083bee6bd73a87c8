/**
 * `node --conditions=@pact-journal/source packages/raft/test/sim/main.ts 1 1000` simulates locks, jobs and maps with the seeds 1
 * to 1000. With `scaling` as the third argument, it simulates a set of replicas.
 */
import * as scaling from '../scaling/run.ts';
import * as coordination from './run.ts';

const { simulate } = process.argv[4] === 'scaling' ? scaling : coordination;
const [first = 1, last = 100] = process.argv.slice(2).map(Number);
let violations = 0;
for (let seed = first; seed <= last; seed += 1) {
  const violation = await simulate(seed);
  if (violation === undefined) continue;
  violations += 1;
  console.log(`seed ${seed}: ${violation}`);
}
console.log(`${last - first + 1 - violations} passed, ${violations} failed`);
process.exitCode = violations === 0 ? 0 : 1;
