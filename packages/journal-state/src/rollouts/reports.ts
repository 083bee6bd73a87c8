/**
 * Decodes the check that a node reports. Released nodes and stored entries carry a fixed beginning in place of a code. Only this module
 * knows those words, and decisions use its codes.
 */
import { isLockout, summaryOf, textOf, uncheckedIn } from '../reasons.ts';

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
