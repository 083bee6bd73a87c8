import { globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Verdict } from '../chaos/checker.ts';

/** Prints the result of a run. After a failure, it keeps the directory, and prints the ends of the logs that match `logs`. */
export function conclude(verdict: Verdict | undefined, directory: string, logs = '*.log'): void {
  if (verdict?.illegal.length === 0 && verdict.undecided.length === 0) {
    rmSync(directory, { recursive: true });
    console.log('the history is linearizable\n1 passed, 0 failed');
    return;
  }
  for (const name of globSync(logs, { cwd: directory }))
    console.log(`${name}:\n${readFileSync(join(directory, name), 'utf8').slice(-2_000)}`);
  console.log(
    `${verdict === undefined ? 'a step has failed' : JSON.stringify(verdict)}; see ${directory}\n0 passed, 1 failed`,
  );
  process.exitCode = 1;
}
