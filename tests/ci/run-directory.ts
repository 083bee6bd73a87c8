/** The directory in which the tasks of one CI run leave their files and results for each other. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fail } from '../../scripts/lib/workspace.mjs';

export interface SuiteResult {
  readonly passed: number;
  readonly failed: number;
  /** Without the time that the suite has waited for its lane. */
  readonly wallSeconds: number;
  readonly cpuSeconds: number;
  /** The lines of its output that name a failure, a skipped test, or the time of a test file. */
  readonly failures: readonly string[];
  readonly skipped: readonly string[];
  readonly fileTimes: readonly string[];
}

/** Returns a variable that `.ci/run` has set. */
export function setting(
  name: 'DIRECTORY' | 'COMMIT' | 'SUITES' | 'FINGERPRINTS' | 'HOST_NODE' | 'HOST_NPM',
): string {
  return process.env[`PACT_CI_${name}`] ?? fail('this is a task of CI: start it with .ci/run SUITE', 2);
}

export const inRun = (...path: readonly string[]): string => join(setting('DIRECTORY'), ...path);

export function saveResult(suite: string, result: SuiteResult): void {
  writeFileSync(inRun(`${suite}.json`), JSON.stringify(result));
}

/** Returns undefined if the suite has not run to its end. */
export function resultOf(suite: string): SuiteResult | undefined {
  const file = inRun(`${suite}.json`);
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as SuiteResult) : undefined;
}
