/** The plan of a response: the parts that a node shares with others, and what its own part needs from the journal. */
import { deserialize, serialize } from 'node:v8';
import { hostnameFile } from './kinds/hostname.ts';
import type { SysctlTemplate } from './kinds/kernel.ts';
import type { SharedSlice, SlicedConfig, SysctlSlice } from './slices.ts';
import { VERSION_PATH, type ItemsByKey, type SystemFile } from './system-file.ts';
import type { PartialConfig } from './translate.ts';

/** Larger values are computed for each response. */
const KEPT_BYTES_MAX = 16 * 1024;

interface OwnValues<Rest> {
  readonly hostname: readonly SystemFile[];
  readonly sysctls: ItemsByKey | undefined;
  readonly slices: readonly (PartialConfig | Rest)[];
}

/** `Rest`: what a slice adds to the node's own part. */
export interface SlicedPlan<Part, Rest> {
  readonly shared: {
    /** The parts of the virtual cluster come first. */
    readonly parts: readonly Part[];
    readonly slices: readonly Rest[];
    /** At most one. */
    readonly sysctls: readonly SysctlTemplate[];
  };
  readonly own: {
    readonly version: number | undefined;
    /** Has an `s` for each shared slice, and an `o` for each own one. */
    readonly order: string;
    /** A text has the serialized values. */
    readonly values: OwnValues<Rest> | string;
  };
}

interface Encoded<Part, Rest> {
  readonly parts?: readonly Part[];
  /** Parts with one large file each. They follow all others. */
  readonly large?: readonly Part[];
  readonly rest: Rest;
}

interface SliceEncoder<Part, Rest> {
  base(slice: SharedSlice): readonly Part[];
  sysctls(slice: SysctlSlice): Encoded<Part, SysctlTemplate>;
  shared(slice: SharedSlice): Encoded<Part, Rest>;
  own(config: PartialConfig): Encoded<Part, Rest>;
}

export const versionFile = (version: number | undefined): readonly SystemFile[] =>
  version === undefined ? [] : [{ path: VERSION_PATH, content: Buffer.from(`${String(version)}\n`) }];

/** `purpose` must determine the encoder. */
export function planBoot<Part, Rest>(
  config: SlicedConfig,
  purpose: string,
  encoder: SliceEncoder<Part, Rest>,
): SlicedPlan<Part, Rest> {
  const { journal, nodeId, slices, sysctls } = config;
  const [parts, large]: [Part[], Part[]] = [[...encoder.base(config.base)], []];
  const add = <Value>(encoded: Encoded<Part, Value>): Value => {
    parts.push(...(encoded.parts ?? []));
    large.push(...(encoded.large ?? []));
    return encoded.rest;
  };
  const templates = sysctls === undefined ? [] : [add(encoder.sysctls(sysctls))];
  const shared = slices.flatMap((slice) => ('own' in slice ? [] : [add(encoder.shared(slice))]));
  const encodeOwn = (): OwnValues<Rest> | string => {
    const sharedCount = large.length;
    const values = {
      hostname: hostnameFile(nodeId, journal),
      sysctls: sysctls?.own(),
      // Only files need the journal.
      slices: slices
        .flatMap((slice) => ('own' in slice ? [slice.own()] : []))
        .map((own) => (own.files === undefined ? own : add(encoder.own(own)))),
    };
    const bytes = large.length === sharedCount ? serialize(values) : undefined;
    return bytes && bytes.length <= KEPT_BYTES_MAX ? config.keep(purpose, bytes.toString('latin1')) : values;
  };
  const own = {
    version: journal.reports.configVersion(nodeId),
    order: slices.map((slice) => ('own' in slice ? 'o' : 's')).join(''),
    values: config.kept(purpose) ?? encodeOwn(),
  };
  return { shared: { parts: [...parts, ...large], slices: shared, sysctls: templates }, own };
}

/** `rests`: what each slice adds to the node's own part. `encode` gets the slices that the plan has left to it. */
export function ownValuesOf<Rest extends { readonly delivered: unknown }>(
  { shared, own: { order, values } }: SlicedPlan<unknown, Rest>,
  encode: (config: PartialConfig) => Rest,
): Omit<OwnValues<Rest>, 'slices'> & { readonly rests: readonly Rest[] } {
  const own =
    typeof values === 'string' ? (deserialize(Buffer.from(values, 'latin1')) as OwnValues<Rest>) : values;
  const sources = { s: shared.slices.values(), o: own.slices.values() };
  const rests = Array.from(order, (source) => sources[source as 's' | 'o'].next().value)
    .filter((slice) => slice !== undefined)
    .map((slice) => ('delivered' in slice ? slice : encode(slice)));
  return { hostname: own.hostname, sysctls: own.sysctls, rests };
}
