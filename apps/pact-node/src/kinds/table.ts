/** All kinds of items, and their order. */
import type { ManifestItem } from '@pact-journal/boot-files/internal/translation';
import { commandLineKind, hostnameKind } from './kernel.ts';
import { NotApplied, type ItemKind } from './kind.ts';
import { mountKind } from './mounts/mount.ts';
import { interfaceKind } from './network/interface.ts';
import { directoryKind } from './paths/directory.ts';
import { absentKind, fileKind, linkKind } from './paths/file.ts';
import { sysctlKind } from './sysctl.ts';
import { unitKind } from './unit.ts';

export type AnyKind = ItemKind<object, unknown, unknown>;

interface StagedKind {
  readonly kind: AnyKind;
  readonly stage: number;
}

/** A declaration that the node can only report. */
const impossible = (reasonOf: (args: readonly string[]) => string): ItemKind<{ reason: string }, null> => ({
  declare: ({ args }) => ({ reason: reasonOf(args) }),
  observer: () => () => null,
  fields: { reason: (reason) => reason },
  put({ declared }) {
    throw new NotApplied(declared.reason);
  },
});

/** The node is observed again after each stage. Owners need their users, and services need everything else. */
export const STAGES = { endings: 0, users: 1, paths: 2, system: 3, units: 4, last: 5 } as const;

/** A kind only gets values that it has made itself, so the other modules need not know their types. */
const at = <Declared, Observed, Original>(
  stage: number,
  kind: ItemKind<Declared, Observed, Original>,
): StagedKind => ({ stage, kind: kind as unknown as AnyKind });

/** Declarations end in this order. */
const KINDS: Readonly<Record<ManifestItem['type'], StagedKind>> = {
  unit: at(STAGES.units, unitKind),
  sysctl: at(STAGES.system, sysctlKind),
  interface: at(STAGES.system, interfaceKind),
  hostname: at(STAGES.system, hostnameKind),
  cmdline: at(STAGES.system, commandLineKind),
  absent: at(STAGES.paths, absentKind),
  link: at(STAGES.paths, linkKind),
  file: at(STAGES.paths, fileKind),
  directory: at(STAGES.paths, directoryKind),
  mount: at(STAGES.system, mountKind),
  omitted: at(
    STAGES.last,
    impossible(([reason = '']) => `left out: ${reason}`),
  ),
};

const BY_TYPE = new Map(Object.entries(KINDS).map(([type, staged], rank) => [type, { ...staged, rank }]));
const UNKNOWN = {
  ...at(
    STAGES.last,
    impossible(() => 'needs a newer pact-node'),
  ),
  rank: BY_TYPE.size,
};

export const typeNamed = (type: string): StagedKind & { readonly rank: number } =>
  BY_TYPE.get(type) ?? UNKNOWN;

export const isPath = ({ type }: { readonly type: string }): boolean =>
  typeNamed(type).stage === STAGES.paths;
