/** All kinds of items, and their order. */
import type { ManifestItem } from '@pact-journal/boot-files/internal/translation';
import { recorderKind } from '../sessions/items.ts';
import { groupKind, memberKind } from './accounts/groups.ts';
import { homeKind } from './accounts/home.ts';
import { userKind } from './accounts/user.ts';
import { moduleKind, tmpfileKind } from './commands/effects.ts';
import { commandLineKind, hostnameKind } from './kernel.ts';
import { NotApplied, type ItemKind } from './kind.ts';
import { mountKind } from './mounts/mount.ts';
import { interfaceKind } from './network/interface.ts';
import { packageKind } from './packages/package.ts';
import { editKind } from './paths/edit.ts';
import { purgeKind } from './paths/purge.ts';
import { directoryKind } from './paths/directory.ts';
import { absentKind, fileKind, linkKind } from './paths/file.ts';
import { withStores } from './storage/stored-kind.ts';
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

/** The node is observed again after each stage. Packages need their sources and fixed IDs, and bring groups and files. */
export const STAGES = {
  endings: 0,
  sources: 1,
  groups: 2,
  users: 3,
  packages: 4,
  otherUsers: 5,
  members: 6,
  paths: 7,
  modules: 8,
  system: 9,
  units: 10,
  last: 11,
} as const;

/** Its record alone tells later runs that the node has seen something. */
const noteKind: ItemKind<object, null> = {
  declare: () => ({}),
  observer: () => () => null,
  fields: {},
  put: () => undefined,
};

type DerivedType =
  'recorder' | 'group' | 'user' | 'member' | 'home' | 'tmpfile' | 'module' | 'note' | 'problem';

/** A kind only gets values that it has made itself, so the other modules need not know their types. */
const at = <Declared, Observed, Original>(
  stage: number,
  kind: ItemKind<Declared, Observed, Original>,
): StagedKind => ({ stage, kind: kind as unknown as AnyKind });

/** Declarations end in this order. */
const KINDS: Readonly<
  Record<Exclude<ManifestItem['type'], 'account' | 'commands'> | DerivedType, StagedKind>
> = {
  unit: at(STAGES.units, unitKind),
  sysctl: at(STAGES.system, sysctlKind),
  interface: at(STAGES.system, interfaceKind),
  hostname: at(STAGES.system, hostnameKind),
  cmdline: at(STAGES.system, commandLineKind),
  tmpfile: at(STAGES.units, tmpfileKind),
  home: at(STAGES.units, homeKind),
  edit: at(STAGES.paths, withStores(editKind)),
  purge: at(STAGES.paths, withStores(purgeKind)),
  absent: at(STAGES.paths, withStores(absentKind)),
  link: at(STAGES.paths, withStores(linkKind)),
  file: at(STAGES.paths, withStores(fileKind)),
  directory: at(STAGES.paths, withStores(directoryKind)),
  mount: at(STAGES.system, mountKind),
  module: at(STAGES.modules, moduleKind),
  member: at(STAGES.members, memberKind),
  package: at(STAGES.packages, packageKind),
  user: at(STAGES.users, userKind),
  group: at(STAGES.groups, groupKind),
  note: at(STAGES.sources, noteKind),
  problem: at(
    STAGES.last,
    impossible(([reason = '']) => reason),
  ),
  recorder: at(STAGES.system, recorderKind),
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
