/** All kinds of items. */
import { parseItem, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../bundle/bundle.ts';
import type { NodeRecords } from '../state/records.ts';
import { groupKind } from './accounts/groups.ts';
import { homeKind } from './accounts/home.ts';
import { exclusiveKind, memberKind } from './accounts/members.ts';
import { shadowKind } from './accounts/shadow.ts';
import { userKind } from './accounts/user.ts';
import { moduleKind, tmpfileKind } from './commands/effects.ts';
import { commandLineKind, hostnameKind } from './kernel.ts';
import { STAGES, type ItemKind } from './kind.ts';
import { mountKind } from './mounts/mount.ts';
import { interfaceKind } from './network/interface.ts';
import { kernelKind } from './packages/kernels.ts';
import { packageKind } from './packages/package.ts';
import { unreadableOfArchives } from './paths/archives.ts';
import { directoryKind } from './paths/directory.ts';
import { editKind } from './paths/edit.ts';
import { absentKind, fileKind, linkKind } from './paths/file.ts';
import { initialKind } from './paths/initial.ts';
import { withParts } from './paths/parts.ts';
import { purgeKind } from './paths/purge.ts';
import { recorderKind } from './recording/items.ts';
import { noteKind, omittedKind, problemKind, unknownKind } from './reports.ts';
import { recallHeldItems, unreachableHeldItems } from './storage/forgotten.ts';
import { withStores } from './storage/stored-kind.ts';
import { sysctlKind } from './sysctl.ts';
import { unitKind } from './unit.ts';
import { updatesKind } from './updates/updates.ts';

export * as laterEffects from './later-effects.ts';

export type AnyKind = ItemKind<object, unknown, unknown>;

/** Declarations end in this order. A kind only gets values that it has made itself, so the engine need not know their types. */
const KINDS = [
  unitKind,
  sysctlKind,
  interfaceKind,
  hostnameKind,
  commandLineKind,
  tmpfileKind,
  homeKind,
  { ...withStores(editKind), join: withParts },
  withStores(purgeKind),
  withStores(absentKind),
  withStores(linkKind),
  withStores(initialKind),
  withStores({
    ...fileKind,
    recall: recallHeldItems,
    unchecked: (scene) => [...unreadableOfArchives(scene), ...unreachableHeldItems(scene)],
  }),
  withStores(directoryKind),
  mountKind,
  moduleKind,
  shadowKind,
  memberKind,
  kernelKind,
  updatesKind,
  packageKind,
  userKind,
  exclusiveKind,
  groupKind,
  noteKind,
  problemKind,
  recorderKind,
  omittedKind,
] as unknown as readonly AnyKind[];

const BY_TYPE = new Map(KINDS.map((kind) => [kind.format.type, kind]));

export const kindOf = ({ type }: BundleItem): AnyKind => BY_TYPE.get(type) ?? (unknownKind as AnyKind);

/** These need a running kernel, systemd or a package manager. */
const OF_REAL_SYSTEM: ReadonlySet<unknown> = new Set([
  commandLineKind,
  interfaceKind,
  kernelKind,
  moduleKind,
  mountKind,
  packageKind,
  sysctlKind,
  unitKind,
  updatesKind,
]);

export const needsRealSystem = (item: BundleItem): boolean => OF_REAL_SYSTEM.has(kindOf(item));

export const ownsPath = (item: BundleItem): boolean => kindOf(item).stage === STAGES.paths;

/** Returns the paths that are declared as directories, including those whose declaration is about to be reverted. */
export function declaredDirectories({ items }: Bundle, state?: NodeRecords): readonly string[] {
  const recorded = Array.from(state?.records.values() ?? [], ({ line }) => parseItem(line));
  return [...items, ...recorded].flatMap((item) => (kindOf(item).owns === 'folder' ? item.key : []));
}

export { directoryJudge } from './paths/foreign-directories.ts';
export { putBack, recordPathsOf, type FormerPath } from './paths/put-back.ts';
export { isSecret } from './paths/rules.ts';

export const endRankOf = (item: BundleItem): number =>
  BY_TYPE.has(item.type) ? KINDS.indexOf(kindOf(item)) : KINDS.length;

/** The hooks of the kinds run in the order of their stages, and within a stage in the reverse order of their ends. */
export const KINDS_BY_STAGE: readonly AnyKind[] = KINDS.toReversed().sort((a, b) => a.stage - b.stage);
