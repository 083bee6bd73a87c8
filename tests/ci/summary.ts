/** Reads the result of a suite from its output, and writes the summary of a run. */
import { cpuOfFile, EXPENSIVE_FILES, isFileTime } from '../../scripts/testing/file-times.ts';
import type { SuiteResult } from './run-directory.ts';

/** A test may be skipped only if another turn or a long suite runs it, and its note says so. */
const isScheduled = (line: string): boolean => line.includes(' (scheduled: ');

/** Uses the last line `N passed, N failed`. A suite with a nonzero exit status has failed, whatever it has counted. */
export function outcomeOf(
  name: string,
  lines: readonly string[],
  hasSucceeded: boolean,
): Omit<SuiteResult, 'wallSeconds' | 'cpuSeconds'> {
  const counts = lines.map((line) => /^(\d+) passed, (\d+) failed$/u.exec(line)).findLast(Boolean);
  const [passed, failed] = counts ? [Number(counts[1]), Number(counts[2])] : [Number(hasSucceeded), 0];
  const skipped = lines.filter((line) => /^skipped: \S+\.ts: /u.test(line));
  const uncounted = skipped.filter((line) => !isScheduled(line)).map((line) => `failed: ${line}`);
  if (failed === 0 && (!hasSucceeded || passed === 0))
    uncounted.push(`failed: ${name}: ${lines.at(-1) ?? ''}`);
  return {
    passed,
    failed: failed + uncounted.length,
    failures: [...lines.filter((line) => /^(?:failed: |FAIL )/u.test(line)), ...uncounted],
    skipped: skipped.filter(isScheduled),
    fileTimes: lines.filter(isFileTime),
  };
}

export const noPassLine = (suites: readonly string[]): string =>
  suites.length === 0
    ? 'all suites have passed with the present code'
    : `no pass for the present code: ${suites.join(' ')}`;

/**
 * A suite without a result counts as a failure. `leftOut` has the reason for each suite that was not selected. The `notes`
 * come right before the failures.
 */
export function summarize(
  results: ReadonlyMap<string, SuiteResult | undefined>,
  leftOut: ReadonlyMap<string, string>,
  wallSeconds: number,
  notes: readonly string[] = [],
): { readonly text: string; readonly hasPassed: boolean } {
  const finished = [...results].flatMap(([name, result]) => (result ? [{ name, ...result }] : []));
  const missing = [...results.keys()].filter((name) => results.get(name) === undefined);
  const total = (field: 'passed' | 'failed' | 'cpuSeconds'): number =>
    finished.reduce((sum, suite) => sum + suite[field], 0);
  const row = (wall: number, cpu: number, name: string): string =>
    `${wall.toFixed(0).padStart(7)} s ${cpu.toFixed(0).padStart(7)} s  ${name}`;
  const files = finished.flatMap(({ fileTimes }) => fileTimes).sort((a, b) => cpuOfFile(b) - cpuOfFile(a));
  const failed = total('failed') + missing.length;
  const lines = [
    ...(files.length > 0 ? ['', 'The most expensive files:', ...files.slice(0, EXPENSIVE_FILES)] : []),
    '',
    '     wall       CPU  suite',
    ...finished.map((suite) => row(suite.wallSeconds, suite.cpuSeconds, suite.name)),
    row(wallSeconds, total('cpuSeconds'), 'the whole run'),
    '',
    ...[...leftOut].map(([name, reason]) => `skipped suite ${name}: ${reason}`),
    ...finished.flatMap(({ skipped }) => skipped),
    ...notes,
    ...finished.flatMap(({ failures }) => failures),
    ...missing.map((name) => `failed: ${name}: it has not run to its end`),
    `${total('passed')} passed, ${failed} failed`,
  ];
  return { text: lines.join('\n'), hasPassed: failed === 0 };
}
