/** Prints the result of `verify`. */
import type { ArchivedRange, JournalState } from '@pact-journal/journal-state';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { counted, formatCount, printFields } from '../output/tables.ts';

export interface Verified {
  readonly target: string;
  readonly kind: 'journal' | 'data directory' | 'backup';
  readonly clusterId: string | undefined;
  /** One line per problem. */
  readonly findings: readonly string[];
  /** True if the findings do not fail the check. */
  readonly isHarmless?: boolean;
  /** Says what the findings mean for the operator. */
  readonly consequence?: string;
  /** One line per part that could not be checked. Then the result is neither success nor damage. */
  readonly unchecked?: readonly string[];
  /** Undefined if the damage prevented the check. */
  readonly chain: Chain | undefined;
  /** More lines for the text output, and more fields for the JSON output. */
  readonly details: readonly (readonly [string, string])[];
  readonly fields: Readonly<Record<string, unknown>>;
}

export interface Chain {
  readonly entries: number;
  readonly operations: number;
  readonly headHash: string;
  readonly digest: string;
  /** Returns the sequence of the entry with this hash. */
  readonly find: (hash: string) => number | undefined;
}

export function chainOf(state: JournalState): Chain {
  return {
    entries: state.entryCount,
    operations: state.operationCount,
    headHash: state.headHash,
    digest: state.digest(),
    find: (hash) => {
      if (hash === state.headHash) return state.entryCount - 1;
      for (const entry of state.entries()) if (entry.hash === hash) return entry.sequence;
      return undefined;
    },
  };
}

/** Describes the archived audit records. `isChecked` returns true for a part whose records were verified. */
export function archiveDetails(
  parts: readonly ArchivedRange[],
  isChecked: (part: ArchivedRange) => boolean = () => false,
): Verified['details'] {
  return parts.map((part, at) => {
    const range = `operations ${String(parts[at - 1]?.end ?? 0)} to ${String(part.end - 1)}`;
    return [
      'archived',
      isChecked(part) ? `${range}, checked` : `${range}, not checked: they are in ${part.url}`,
    ];
  });
}

/**
 * Prints the result. Throws `damaged` for damage or if the expected hash is missing, and `unreachable` if something
 * could not be checked.
 */
export function report(context: CliContext, verified: Verified, expect: string | undefined): void {
  const { target, kind, clusterId, findings, chain, unchecked = [] } = verified;
  const expected = expect === undefined ? undefined : normal(expect);
  const foundAt = expected === undefined ? undefined : chain?.find(expected);
  const failure = failureOf(verified, expected, foundAt);
  if (context.globals.json) {
    context.out.json({
      ok: failure === undefined,
      kind,
      target,
      cluster_id: clusterId ?? null,
      findings,
      unchecked,
      entries: chain?.entries ?? null,
      operations: chain?.operations ?? null,
      head_hash: chain?.headHash ?? null,
      digest: chain?.digest ?? null,
      ...(expected === undefined ? {} : { expected_at: foundAt ?? null }),
      ...verified.fields,
    });
  } else {
    for (const finding of findings) context.out.line(`${context.out.colors.red('damage')} ${finding}`);
    printSummary(context, verified, { expected, foundAt });
  }
  if (failure !== undefined) throw failure;
}

/** Returns the reason why the check failed, or undefined if it passed. */
function failureOf(
  { target, findings, isHarmless = false, chain, unchecked = [] }: Verified,
  expected: string | undefined,
  foundAt: number | undefined,
): CliError | undefined {
  const listed = ([first, ...others]: readonly string[]): string =>
    `${String(first)}${others.length === 0 ? '' : ` (and ${String(others.length)} more)`}`;
  if (findings.length > 0 && !isHarmless) return new CliError('damaged', `${target}: ${listed(findings)}`);
  if (expected !== undefined && foundAt === undefined) {
    const head = chain?.headHash ?? 'unknown';
    return new CliError(
      'damaged',
      `${target}: no entry has the expected hash ${expected}; the head is ${head}`,
    );
  }
  if (unchecked.length === 0) return undefined;
  return new CliError(
    'unreachable',
    `${target}: no damage found, but the check is incomplete: ${listed(unchecked)}; try again when all members respond`,
  );
}

interface Expectation {
  readonly expected: string | undefined;
  readonly foundAt: number | undefined;
}

function printSummary(context: CliContext, verified: Verified, expectation: Expectation): void {
  const { kind, clusterId, chain, details } = verified;
  printFields(context.out, [
    [kind, verified.target],
    ['cluster', clusterId ?? '-'],
    ...(chain === undefined ? [] : chainLines(chain)),
    ...details,
    ...(chain === undefined ? [] : expectationLines(expectation)),
    ['outcome', outcome(context, verified, expectation)],
  ]);
}

function chainLines({ entries, operations, headHash, digest }: Chain): Verified['details'] {
  return [
    ['entries', `${formatCount(entries)}, and ${counted(operations, 'operations')}`],
    ['head hash', headHash],
    ['digest', digest],
  ];
}

function expectationLines({ expected, foundAt }: Expectation): readonly (readonly [string, string])[] {
  if (expected === undefined) return [];
  if (foundAt === undefined) return [['expected hash', 'not found']];
  if (foundAt < 0) return [['expected hash', 'the start of the chain, before any entry']];
  return [['expected hash', `belongs to sequence ${String(foundAt)}: nothing up to it has changed`]];
}

/** Returns the result in a few words, in line with the exit status. */
function outcome(
  { out: { colors } }: CliContext,
  { findings, isHarmless = false, consequence, unchecked = [] }: Verified,
  { expected, foundAt }: Expectation,
): string {
  const meaning = consequence === undefined ? '' : `: ${consequence}`;
  if (findings.length > 0 && !isHarmless) return colors.red(`damaged${meaning}`);
  if (expected !== undefined && foundAt === undefined) return colors.red('not the expected journal');
  if (unchecked.length > 0) return colors.red('incomplete: some members did not respond');
  return findings.length > 0 ? colors.yellow(`harmless damage${meaning}`) : colors.green('no damage');
}

export function normal(hash: string): string {
  const text = hash.trim().toLowerCase();
  const hex = text.startsWith('sha256:') ? text.slice('sha256:'.length) : text;
  if (!/^[0-9a-f]{64}$/u.test(hex))
    throw new CliError('usage', `--expect: "${hash}" is not a hash such as sha256:e3b0c442...`);
  return `sha256:${hex}`;
}
