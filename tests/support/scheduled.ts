/**
 * Slow tests take turns in CI: each run takes one of `TURNS` shares, which `.ci/run` reads from the last landing.
 * It also takes the slow tests of the files that have changed since then. The long suites set `PACT_TEST_SLOW=1`, and so run all shares.
 */
import { hash } from 'node:crypto';
import { join, relative } from 'node:path';
import type { TestContext } from 'vitest';

export const TURNS = 16;

export const RUNS_SLOW_TESTS: boolean = process.env['PACT_TEST_SLOW'] === '1';

/** Maps the name of a test to a turn, from 0 to `TURNS - 1`. */
export const turnOf = (text: string): number => hash('sha256', text, 'buffer').readUInt32BE() % TURNS;

/** Returns the turn of this run, or undefined if it takes no share. Throws if `PACT_TEST_TURN` names no turn. */
export function currentTurn(): number | undefined {
  const text = process.env['PACT_TEST_TURN'] ?? '';
  if (text === '') return undefined;
  if (/^\d+$/u.test(text) && Number(text) < TURNS) return Number(text);
  throw new Error(`invalid PACT_TEST_TURN "${text}": use a number from 0 to ${TURNS - 1}`);
}

/** The files that can define a slow test. */
export const TEST_FILE = /\.test\.ts$|^(?:tests|scripts\/publish)\//u;

/** Returns the test files that have changed since the last landing, from the root of the repository. */
export const changedTests = (): string[] =>
  (process.env['PACT_TEST_CHANGED'] ?? '').split(',').filter((file) => file !== '');

/** Skips a slow test outside its turn, unless its file has changed. CI accepts the skip because its note begins with `scheduled:`. */
export function skipUnlessScheduled(context: TestContext, turn = turnOf(context.task.fullName)): void {
  const file = relative(join(import.meta.dirname, '../..'), context.task.file.filepath);
  context.skip(
    !RUNS_SLOW_TESTS && turn !== currentTurn() && !changedTests().includes(file),
    `scheduled: PACT_TEST_TURN=${turn} or PACT_TEST_SLOW=1 runs it`,
  );
}
