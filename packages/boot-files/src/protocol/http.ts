/** The HTTP headers of the requests of a node, and of their answers. */
import { textOf, type Reason } from '@pact-journal/journal-state/internal/reasons';
import type { TurnReport } from '@pact-journal/journal-state/internal/rollouts';

export const HEADERS = {
  level: 'pact-level',
  applied: 'pact-applied',
  booted: 'pact-booted',
  boot: 'pact-boot',
  problems: 'pact-problems',
  rollout: 'pact-rollout',
  turn: 'pact-turn',
  parts: 'pact-parts',
  cache: 'pact-cache',
  patches: 'pact-patches',
  pieces: 'pact-pieces',
  answer: 'pact-answer',
  wait: 'pact-wait',
  node: 'pact-node',
  facts: 'pact-facts',
  slurm: 'pact-slurm',
  compared: 'pact-compared',
  uptime: 'pact-uptime',
  bound: 'pact-bound',
  emergency: 'pact-emergency',
} as const;

/** A header that is undefined or empty is not sent. */
export type SentHeaders = Readonly<Record<string, string | number | undefined>>;

export interface HeaderSource {
  header(name: string): string | undefined;
}

/** What a node says about the change of a rollout. */
export interface WaveReport {
  /** The entry of the rollout, or of its undo. */
  readonly rollout: number;
  readonly state: 'checking' | 'passed' | 'failed';
  readonly output: string;
}

/** Something that a node could not apply. */
export interface DatedProblem {
  /** The entry with which it has arrived. */
  readonly since: number;
  /** The kind and the key of the item. Empty if it concerns the whole node. */
  readonly name: string;
  readonly reason: Reason;
}

/** What a waiting node reports about itself. */
export interface WaitProgress {
  readonly stamp: string;
  readonly applied: number | undefined;
  readonly problems: readonly DatedProblem[];
  readonly check?: WaveReport | undefined;
  readonly turn?: TurnReport | undefined;
  /** The entry of its first configuration, after a boot from a clean image. */
  readonly booted?: number | undefined;
  /** The newest feature level whose items it knows. */
  readonly level?: number | undefined;
  /** Identifies its present boot. */
  readonly boot?: string | undefined;
  /** How long the member may hold the request if it sends pings meanwhile. */
  readonly waitSeconds?: number | undefined;
}

/** The members pass problems and checks to each other as texts. `reasonIn` and `decodeCheck` read them. */
export interface ReceivedProgress extends Omit<WaitProgress, 'problems' | 'check' | 'turn'> {
  readonly problems: readonly { readonly since: number; readonly text: string }[];
  readonly check: string;
  readonly turn?: string | undefined;
  readonly boot: string;
}

/** What a node has of its next bundle, or can get elsewhere. */
export interface BundleWishes {
  /** The hashes of the parts. */
  readonly parts: readonly string[];
  readonly hasCache: boolean;
  readonly takesPatches: boolean;
  /** The checksums of the pieces of its stored bundle. */
  readonly pieces: string | undefined;
}

const PROBLEMS_MAX = 6;
const PROBLEM_LENGTH_MAX = 500;
const OUTPUT_BYTES_MAX = 900;
const TURN_OUTPUT_BYTES_MAX = 300;
const CHECK_LENGTH_MAX = 1_400;

export const encodeCheck = ({ rollout, state, output }: WaveReport): string =>
  `${String(rollout)} ${state} ${Buffer.from(output).subarray(0, OUTPUT_BYTES_MAX).toString('base64')}`.trimEnd();

/** The output gets onto terminals. */
const decodeOutput = (encoded: string): string =>
  Buffer.from(encoded, 'base64')
    .toString()
    .replaceAll('\t', ' ')
    .replaceAll(/[^ -~\n]/gu, '?')
    .trim();

export function decodeCheck(header: string): WaveReport | undefined {
  const [, id, state, encoded = ''] =
    /^(\d{1,15}) (checking|passed|failed)(?: ([\w+/=]*))?$/u.exec(header) ?? [];
  if (state === undefined) return undefined;
  return { rollout: Number(id), state: state as WaveReport['state'], output: decodeOutput(encoded) };
}

const TURN =
  /^(\d{1,15}) (unknown|idle|busy|drained|prepared|failed)(?: (\d{1,11})| output=([\w+/=]{1,400}))?$/u;

const encodeTurn = ({ entry, state, endsAt, output = '' }: TurnReport): string =>
  [
    entry,
    state,
    output === ''
      ? endsAt
      : `output=${Buffer.from(output).subarray(-TURN_OUTPUT_BYTES_MAX).toString('base64')}`,
  ]
    .join(' ')
    .trimEnd();

export function decodeTurn(header = ''): TurnReport | undefined {
  const [, entry, state, endsAt, encoded] = TURN.exec(header) ?? [];
  if (state === undefined) return undefined;
  return {
    entry: Number(entry),
    state: state as TurnReport['state'],
    endsAt: Number(endsAt) || undefined,
    ...(encoded !== undefined && { output: decodeOutput(encoded) }),
  };
}

/** The start names the item, and a program prints the cause last. */
const withoutMiddle = (text: string): string =>
  text.length <= PROBLEM_LENGTH_MAX
    ? text
    : `${text.slice(0, 200)} ... ${text.slice(205 - PROBLEM_LENGTH_MAX)}`;

/** Keeps the newest problem of each item, in one line of ASCII. */
function encodeProblems(problems: readonly DatedProblem[]): string {
  const names = new Set<string>();
  return problems
    .toSorted((a, b) => b.since - a.since)
    .filter(({ name }) => !names.has(name) && names.add(name).size <= PROBLEMS_MAX)
    .map(({ since, name, reason }) =>
      withoutMiddle(
        `${String(since)} ${name === '' ? '' : `${name}: `}${textOf(reason)}`
          .replaceAll(/[^ -{~]/gu, '?')
          .trimEnd(),
      ),
    )
    .join('|');
}

const decodeProblems = (header = ''): ReceivedProgress['problems'] =>
  header.split('|', PROBLEMS_MAX).flatMap((problem) => {
    const [, since, text] = /^(-?\d{1,15}) ([ -~]+)/u.exec(problem) ?? [];
    return text === undefined ? [] : [{ since: Number(since), text: text.slice(0, PROBLEM_LENGTH_MAX) }];
  });

/** Returns undefined unless the header has a whole number. */
export function numberIn(source: HeaderSource, name: string): number | undefined {
  const text = source.header(name) ?? '';
  return /^\d{1,15}$/u.test(text) ? Number(text) : undefined;
}

export const encodeProgress = (progress: WaitProgress): SentHeaders => ({
  'if-match': `"${progress.stamp}"`,
  [HEADERS.level]: progress.level,
  [HEADERS.applied]: progress.applied,
  [HEADERS.problems]: encodeProblems(progress.problems),
  [HEADERS.rollout]: progress.check && encodeCheck(progress.check),
  ...(progress.turn && { [HEADERS.turn]: encodeTurn(progress.turn) }),
  [HEADERS.booted]: progress.booted,
  [HEADERS.boot]: progress.boot,
  [HEADERS.wait]: progress.waitSeconds,
});

export const decodeProgress = (source: HeaderSource): ReceivedProgress => ({
  stamp: source.header('if-match')?.replaceAll('"', '') ?? '',
  level: numberIn(source, HEADERS.level),
  applied: numberIn(source, HEADERS.applied),
  problems: decodeProblems(source.header(HEADERS.problems)),
  check: (source.header(HEADERS.rollout) ?? '').slice(0, CHECK_LENGTH_MAX),
  turn: TURN.exec(source.header(HEADERS.turn) ?? '')?.[0],
  booted: numberIn(source, HEADERS.booted),
  waitSeconds: numberIn(source, HEADERS.wait),
  boot: /^[\da-f]{1,32}$/u.exec(source.header(HEADERS.boot) ?? '')?.[0] ?? '',
});

/** For the parts and the pieces together, because a member can limit all headers to 4 KiB. */
const WISHES_LENGTH_MAX = 3_200;

export function encodeWishes({ parts, hasCache, takesPatches, pieces }: BundleWishes): SentHeaders {
  const named = parts.join(' ');
  return {
    [HEADERS.parts]: named,
    [HEADERS.cache]: hasCache ? 'yes' : undefined,
    [HEADERS.patches]: takesPatches ? 'zstd' : undefined,
    [HEADERS.pieces]: pieces?.slice(0, Math.max(0, WISHES_LENGTH_MAX - named.length)),
  };
}

/** HTTP/2 adds 32 bytes for each header, and the method, the host and the path need some too. */
const WAIT_BYTES_MAX = 3_600;

/** Returns the headers of a wait that asks for the next bundle as its answer, or undefined if they do not fit into 4 KiB. */
export function waitForBundle(progress: SentHeaders, wishes: SentHeaders): SentHeaders | undefined {
  const headers = { ...wishes, ...progress, [HEADERS.answer]: 'bundle', [HEADERS.pieces]: '' };
  const room = Object.entries(headers).reduce(
    (left, [name, value]) => left - 32 - name.length - String(value).length,
    WAIT_BYTES_MAX,
  );
  return room < 0
    ? undefined
    : { ...headers, [HEADERS.pieces]: wishes[HEADERS.pieces]?.toString().slice(0, room) };
}

export const decodeWishes = (source: HeaderSource): BundleWishes => ({
  parts: source.header(HEADERS.parts)?.split(' ') ?? [],
  hasCache: source.header(HEADERS.cache) === 'yes',
  takesPatches: source.header(HEADERS.patches) === 'zstd',
  pieces: source.header(HEADERS.pieces),
});
