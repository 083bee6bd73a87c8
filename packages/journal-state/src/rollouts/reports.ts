/**
 * Decodes the check that a node reports. Nodes and stored entries carry a fixed beginning in place of a code. Only this module
 * knows those words, and decisions use its codes.
 */
import { isLockout, SERVICE_CHECKS, summaryOf, textOf, uncheckedIn, uncheckedLine } from '../reasons.ts';

const BEGINNINGS = [
  ['draining', textOf({ code: 'draining' })],
  ['wasUnhealthy', textOf({ code: 'wasUnhealthy' })],
  ['drained', textOf({ code: 'drained' })],
  ['awaitsReboot', textOf({ code: 'awaitsReboot' })],
  ['healthFails', 'the hook health '],
  ['idleFails', 'the hook idle '],
  ['observedLoss', 'observer:'],
] as const;

export type ReportCode = (typeof BEGINNINGS)[number][0] | 'lockout';

interface Report {
  readonly output?: string;
}

/** Returns undefined for a report that needs no special treatment. */
export const codeOf = ({ output = '' }: Report = {}): ReportCode | undefined =>
  isLockout(output) ? 'lockout' : BEGINNINGS.find(([, words]) => output.startsWith(words))?.[0];

/** Returns the code that a report will have in the journal, which stores only its summary. */
export const recordedCodeOf = ({ output = '' }: Report): ReportCode | undefined =>
  codeOf({ output: summaryOf(output) });

/** Returns the checks that have no result. */
export const unknownChecksOf = ({ output = '' }: Report = {}): readonly string[] =>
  uncheckedIn(output).map(({ check }) => check);

/** The journal keeps these words as the summary of the warning. */
const wordsOf = (check: string): string => uncheckedLine(check, '').replace(/: $/u, '');
const NOT_RETURNED = wordsOf(SERVICE_CHECKS.notReturned);
const WARNINGS = [wordsOf(SERVICE_CHECKS.outOfService), NOT_RETURNED];

/** Returns true if a person or a script has taken over the node's drain. */
export const hasNotReturned = ({ output = '' }: Report = {}): boolean => output.includes(NOT_RETURNED);

export const warnsOfOutage = (output = ''): boolean => WARNINGS.some((words) => output.includes(words));

/** Moves that warning to the first line, because the journal records only the beginning of an output. */
export function withOutageFirst<Verdict extends Required<Report> & { readonly state: string }>(
  verdict: Verdict,
): Verdict {
  if (verdict.state !== 'passed' || !warnsOfOutage(verdict.output)) return verdict;
  const lines = verdict.output.split('\n');
  const sorted = lines.toSorted((a, b) => Number(warnsOfOutage(b)) - Number(warnsOfOutage(a)));
  return { ...verdict, output: sorted.join('\n') };
}
