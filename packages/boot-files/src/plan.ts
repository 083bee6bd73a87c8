/** The plan of a response: the parts that a node shares with others, and what its own part needs from the journal. */
import type { SysctlTemplate } from './kinds/kernel.ts';
import type { SharedSlice, SlicedConfig, SysctlSlice } from './slices.ts';
import type { ItemsByKey, SystemFile } from './system-file.ts';
import type { PartialConfig } from './translate.ts';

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
    /** The version and the hostname of the node. */
    readonly identity: readonly SystemFile[];
    readonly sysctls: ItemsByKey | undefined;
    /** A number refers to a shared slice. */
    readonly slices: readonly (number | PartialConfig | Rest)[];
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

export function planBoot<Part, Rest>(
  config: SlicedConfig,
  identity: readonly SystemFile[],
  encoder: SliceEncoder<Part, Rest>,
): SlicedPlan<Part, Rest> {
  const [parts, large, shared]: [Part[], Part[], Rest[]] = [[...encoder.base(config.base)], [], []];
  const add = <Value>(encoded: Encoded<Part, Value>): Value => {
    parts.push(...(encoded.parts ?? []));
    large.push(...(encoded.large ?? []));
    return encoded.rest;
  };
  const sysctls = config.sysctls === undefined ? [] : [add(encoder.sysctls(config.sysctls))];
  const slices = config.slices.map((slice) => {
    if (!('own' in slice)) return shared.push(add(encoder.shared(slice))) - 1;
    // Only files need the journal.
    return slice.own.files === undefined ? slice.own : add(encoder.own(slice.own));
  });
  return {
    shared: { parts: [...parts, ...large], slices: shared, sysctls },
    own: { identity, sysctls: config.sysctls?.own, slices },
  };
}

/** Returns what each slice adds to the node's own part. `encode` gets the slices that the plan has left to it. */
export function restsOf<Rest extends { readonly delivered: unknown }>(
  { shared, own }: SlicedPlan<unknown, Rest>,
  encode: (config: PartialConfig) => Rest,
): readonly Rest[] {
  return own.slices
    .map((slice) => (typeof slice === 'number' ? shared.slices[slice] : slice))
    .filter((slice) => slice !== undefined)
    .map((slice) => ('delivered' in slice ? slice : encode(slice)));
}
