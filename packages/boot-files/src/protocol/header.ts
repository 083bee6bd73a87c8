/** The entry `header` of a bundle. Each line has a name and a value. */
import type {
  ObserverOrder,
  ReservationOrder,
  TurnOrder,
} from '@pact-journal/journal-state/internal/rollouts';
import { coversSign } from '@pact-journal/journal-state/internal/signs';

export interface BundleHeader {
  /** Encoded as in a URL. */
  readonly node: string;
  /** Encoded in the same way, and empty without an assignment. */
  readonly vcluster?: string | undefined;
  readonly sequence: number;
  readonly stamp: string;
  readonly tag: string;
  /** `observe`, `warn`, `enforce` or `emergency`. */
  readonly mode: string;
  /** The policy lets the node install and remove packages. */
  readonly managesPackages: boolean;
  /** The Unix groups whose sessions are recorded, besides root and sudo. Undefined if recording is off. */
  readonly recordedGroups: readonly string[] | undefined;
  /** How many nodes can get a change at the same time. */
  readonly peers?: number | undefined;
  /** The bundle lacks the secrets. */
  readonly isPartial: boolean;
  readonly rollout?:
    | {
        readonly id: number;
        readonly healthySeconds: number;
        /** The names of the items that the rollout changes, unless the member has not listed them. */
        readonly names?: ReadonlySet<string> | undefined;
        /** Only in a rolling plan. `try`: the first check. `retry`: the node is set aside. `watch`: it has passed. */
        readonly phase?: string | undefined;
        /** The node does not drain. */
        readonly isLive?: boolean;
      }
    | undefined;
  /** What the node must do before its wave of a rolling plan. */
  readonly turn?: TurnOrder | undefined;
  /** What the node must test as an observer. */
  readonly observe?: readonly ObserverOrder[] | undefined;
  /** What it must keep reserved as an observer. */
  readonly reservations?: readonly ReservationOrder[] | undefined;
  /** The node is a canary that must get no user's job yet. It drains itself if its reservation ends. */
  readonly isUntested?: boolean | undefined;
  /** As an observer, the node keeps reporting which nodes Slurm has out of service. */
  readonly watchesSlurm?: boolean | undefined;
  /** Another rollout has set the node aside, so it must not resume. */
  readonly staysDrained?: boolean | undefined;
  /** `id`: the entry of the rollout or of its undo. `boot`: the boot that must end, or for `wait` the one before the change. */
  readonly reboot?: { readonly id: number; readonly phase: string; readonly boot: string } | undefined;
  readonly gpus?: readonly (readonly [index: string, entry: number, value: string])[] | undefined;
  /** The newest entry that has declared a package. Undefined if the policy manages packages. */
  readonly compared?: number | undefined;
  /** The vital signs that the policy turns off. */
  readonly ignoredSigns?: readonly string[] | undefined;
  /** The checks that the policy requires. The node reports each one that it does not have. */
  readonly requiredChecks?: readonly string[] | undefined;
  /** The vital signs that the changes in this bundle may end. */
  readonly acceptedLosses?: readonly string[] | undefined;
}

export const acceptsLoss = (
  { ignoredSigns = [], acceptedLosses = [] }: BundleHeader,
  name: string,
): boolean => coversSign([...ignoredSigns, ...acceptedLosses], name);

export interface NamedPart {
  readonly hash: string;
  readonly sizeBytes: number;
}

/** The values by their names. */
export type HeaderLines = Readonly<Record<string, string | number>>;

type LineValues = ReadonlyMap<string, string>;

interface HeaderField<Value> {
  encode(value: NonNullable<Value>): HeaderLines;
  decode(lines: LineValues): Value;
}

const FORMAT = '1';

/** The name of the patch that stands for the node's own items in its stored bundle. */
export const KEPT_PATCH = 'kept';

/** The header names an unknown format. */
export class FormatError extends Error {}

const line = <Value>(
  name: string,
  encode: (value: Value) => string | number,
  decode: (text: string) => Value,
): HeaderField<Value | undefined> => ({
  encode: (value) => ({ [name]: encode(value) }),
  decode: (lines) => (lines.has(name) ? decode(lines.get(name) ?? '') : undefined),
});
const always = <Value extends string | number>(
  name: string,
  decode: (text: string) => Value,
): HeaderField<Value> => ({
  encode: (value) => ({ [name]: value }),
  decode: (lines) => decode(lines.get(name) ?? ''),
});
const words = (name: string): HeaderField<readonly string[] | undefined> =>
  line<readonly string[]>(
    name,
    (all) => all.join(' '),
    (text) => text.split(' '),
  );
const flag = (name: string, word: string): HeaderField<boolean> => ({
  encode: (isSet) => (isSet ? { [name]: word } : {}),
  decode: (lines) => lines.get(name) === word,
});

/** In the order of the lines. */
const FIELDS: { readonly [Field in keyof Required<BundleHeader>]: HeaderField<BundleHeader[Field]> } = {
  node: always('node', String),
  sequence: always('sequence', Number),
  stamp: always('stamp', String),
  tag: always('tag', String),
  mode: always('mode', String),
  managesPackages: flag('packages', 'manage'),
  recordedGroups: {
    encode: (groups) => ({ record: groups.join(' ') }),
    decode: (lines) => lines.get('record')?.match(/\S+/gu) ?? undefined,
  },
  peers: line('peers', Number, Number),
  isPartial: flag('partial', 'yes'),
  rollout: {
    encode: ({ id, healthySeconds, names, phase, isLive = false }) => ({
      [isLive ? 'live' : 'rollout']: [id, healthySeconds].join(' '),
      ...(phase !== undefined && { phase }),
      // As in the lists, UTF-8 replaces half of a surrogate pair.
      ...(names && {
        changes: Array.from(names, (name) => encodeURIComponent(Buffer.from(name).toString())).join(' '),
      }),
    }),
    decode(lines) {
      const text = lines.get('rollout') ?? lines.get('live');
      const rolling = lines.has('phase') && { phase: lines.get('phase'), isLive: lines.has('live') };
      const [id = 0, healthySeconds = 0] = text?.split(' ').map(Number) ?? [];
      const names = new Set(lines.get('changes')?.match(/\S+/gu)?.map(decodeURIComponent));
      return text ? { id, healthySeconds, ...(lines.has('changes') && { names }), ...rolling } : undefined;
    },
  },
  turn: line<TurnOrder>(
    'turn',
    ({ entry, task }) => [entry, task].join(' '),
    (text) => {
      const [entry, task] = text.split(' ');
      return { entry: Number(entry), task: task === 'drain' || task === 'prepare' ? task : 'report' };
    },
  ),
  observe: line(
    'observe',
    (orders) => encodeURI(JSON.stringify(orders)),
    (text) => JSON.parse(decodeURI(text)) as readonly ObserverOrder[],
  ),
  reservations: line(
    'reserve',
    (orders) => encodeURI(JSON.stringify(orders)),
    (text) => JSON.parse(decodeURI(text)) as readonly ReservationOrder[],
  ),
  isUntested: { ...flag('untested', 'yes'), decode: (lines) => lines.has('untested') || undefined },
  watchesSlurm: { ...flag('slurm', 'watch'), decode: (lines) => lines.has('slurm') || undefined },
  staysDrained: { ...flag('stay', 'drained'), decode: (lines) => lines.has('stay') || undefined },
  reboot: {
    encode: ({ id, phase, boot }) => ({ reboot: [id, phase, boot].join(' ') }),
    decode(lines) {
      const [id, phase = '', boot] = lines.get('reboot')?.split(' ') ?? [];
      return boot ? { id: Number(id), phase, boot } : undefined;
    },
  },
  gpus: line(
    'gpus',
    (gpus) => encodeURI(JSON.stringify(gpus)),
    (text) => JSON.parse(decodeURI(text)) as NonNullable<BundleHeader['gpus']>,
  ),
  compared: line('compared', Number, Number),
  ignoredSigns: words('ignore'),
  requiredChecks: words('require'),
  acceptedLosses: words('accept'),
  vcluster: line('vcluster', String, String),
};
const NAMES = Object.keys(FIELDS) as readonly (keyof BundleHeader)[];

export function headerLines(header: Partial<BundleHeader>): HeaderLines {
  const lines = {};
  for (const name of NAMES) {
    const [field, value] = [FIELDS[name] as HeaderField<unknown>, header[name]];
    if (value !== undefined) Object.assign(lines, field.encode(value));
  }
  return lines;
}

/** The lines of the parts follow this text. */
export function encodeHeader(lines: HeaderLines): string {
  let text = `format ${FORMAT}\n`;
  for (const name in lines) text += `${name} ${String(lines[name])}\n`;
  return text;
}

export const encodePart = ({ hash, sizeBytes }: NamedPart, access: 'public' | 'private'): string =>
  `part ${hash} ${String(sizeBytes)} ${access}\n`;

export function decodeHeader(text: string): {
  readonly header: BundleHeader;
  readonly parts: readonly NamedPart[];
} {
  const lines = new Map(
    Array.from(text.matchAll(/^(\S+) ?(.*)$/gmu), ([, name = '', value = '']) => [name, value]),
  );
  if (lines.get('format') !== FORMAT)
    throw new FormatError('it is not a configuration that this version of pact-node can read');
  return {
    header: Object.fromEntries(
      NAMES.map((name) => [name, FIELDS[name].decode(lines)]),
    ) as unknown as BundleHeader,
    parts: Array.from(text.matchAll(/^part ([\da-f]{64}) (\d+) [a-z]*$/gmu), ([, hash = '', size]) => ({
      hash,
      sizeBytes: Number(size),
    })),
  };
}
