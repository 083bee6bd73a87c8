/** Unix groups. */
import type { ItemOf } from '@pact-journal/boot-files/internal/protocol';
import type { UnixGroup } from '@pact-journal/boot-files/internal/translation';
import type { Scene } from '../../scene.ts';
import { NotApplied, STAGES, unless, type ItemKind } from '../kind.ts';
import { accountTool, FROM_DIRECTORY, refuseUsedId, remoteRows, rowsOf } from './database.ts';
import { textOfHiding, hidingAmong, hidingCircumstances, type Hiding } from './hiding.ts';
import { GROUP } from './items.ts';
import { refuseIfItCanBeRemote } from './name-services.ts';
import {
  bringBack,
  declaredVersion,
  findRemoved,
  forgetRemoved,
  formerVersions,
  hasFreeIds,
  OF_IMAGE,
  removeAccount,
  removedOn,
  type RemovedAccount,
} from './removed.ts';

type GroupRow = readonly string[];

export const membersOf = (row: GroupRow | undefined): readonly string[] => row?.[3]?.match(/[^,]+/gu) ?? [];

/** Brings a group of the image back. If the node has not removed it, only its original is known. */
export async function recreateGroup(scene: Scene, name: string, row: GroupRow): Promise<void> {
  const { host } = scene;
  const removed = findRemoved(removedOn(host), 'group', name, OF_IMAGE);
  if (rowsOf(host, 'group').has(name)) return removed && forgetRemoved(host, removed);
  refuseUsedId(host, 'group', name, (removed?.rows.group?.[0] ?? row)[2]);
  const rows = { group: [[...row]], gshadow: [[name, '!', '', row[3] ?? '']] };
  await bringBack(scene, removed ?? { type: 'group', name, versions: [], rows, lists: [] });
}

export const groupKind: ItemKind<
  { readonly group: UnixGroup & { readonly name: string } },
  {
    readonly row: GroupRow | undefined;
    readonly isRemote: boolean;
    readonly hiding: Hiding | undefined;
    readonly removed: RemovedAccount | undefined;
  },
  GroupRow | null,
  ItemOf<typeof GROUP>
> = {
  format: GROUP,
  stage: STAGES.groups,
  affectsAll: true,
  staysIfLeftOut: () => true,
  declare: ({ account, fields }) => ({ group: { ...fields, name: account } }),
  async observer(scene, all) {
    const { host, state } = scene;
    const remote = await remoteRows(
      host,
      'group',
      all.map(({ group }) => group.name),
    );
    const own = all.flatMap(({ group: { name } }) =>
      state.originals.get(`group ${name}`) === null ? name : [],
    );
    const [allRemoved, hiding] = [removedOn(host), await hidingAmong(host, 'group', own)];
    return ({ group: { name, absent } }, item) => {
      const row = rowsOf(host, 'group').get(name) ?? remote.get(name);
      const isNew =
        absent !== true &&
        !remote.has(name) &&
        (row === undefined || state.originals.get(`group ${name}`) === null);
      const removed = isNew
        ? findRemoved(allRemoved, 'group', name, declaredVersion(scene, item))
        : undefined;
      return { row, isRemote: remote.has(name), hiding: hiding.get(name), removed };
    };
  },
  isComparable: ({ host }) => host.isRoot,
  fields: {
    group({ name, gid, absent = false }, { row, removed, hiding }) {
      if (hiding?.hidden !== undefined) return textOfHiding(name, hiding.hidden);
      if (absent || row === undefined)
        return unless(
          absent === (row === undefined),
          `the group ${name} ${absent ? 'exists' : 'is missing'}`,
        );
      if (removed !== undefined) return `the group ${name} is not the one that this declaration has had`;
      return unless(
        gid === undefined || String(gid) === row[2],
        `the group ${name} has the ID ${String(row[2])}`,
      );
    },
  },
  circumstances: ({ declared: { group }, observed: { row, isRemote, hiding } }) =>
    isRemote
      ? {}
      : { present: [[`group ${group.name}`, row ?? null]], ...hidingCircumstances(group.name, hiding) },
  async put({
    item,
    declared: {
      group: { name, gid, system, absent },
    },
    observed: { row, isRemote, removed, hiding },
    scene,
  }) {
    const { host, state } = scene;
    if (isRemote) throw new NotApplied(FROM_DIRECTORY);
    const original = state.originals.get(`group ${name}`) as GroupRow | null;
    if (hiding?.hidden === name)
      return removeAccount(scene, { type: 'group', name, versions: formerVersions(scene, item) });
    if (absent === true) {
      const [user] = [...rowsOf(host, 'passwd').values()].find((each) => each[3] === row?.[2]) ?? [];
      if (user !== undefined) throw new Error(`cannot remove the primary group of the user ${user}`);
      const versions = original === null ? formerVersions(scene, item) : [OF_IMAGE];
      return removeAccount(scene, { type: 'group', name, versions });
    }
    if (original !== null) {
      await recreateGroup(scene, name, original);
      if (gid !== undefined && String(gid) !== original[2])
        throw new Error(`the ID conflicts with the node: the group ${name} has ${String(original[2])}`);
      if (row === undefined) return;
    }
    if (removed !== undefined && row !== undefined)
      await removeAccount(scene, { type: 'group', name, versions: formerVersions(scene, item) });
    const isBack = removed !== undefined && hasFreeIds(host, removed);
    if (isBack) await bringBack(scene, removed);
    if (isBack && gid === undefined) return;
    if (gid === undefined && system !== true) refuseIfItCanBeRemote(scene, 'gid');
    refuseUsedId(host, 'group', name, gid?.toString());
    const id = gid === undefined ? [] : ['--gid', String(gid)];
    if (rowsOf(host, 'group').has(name)) await accountTool(host, 'groupmod', [...id, '--', name]);
    else await accountTool(host, 'groupadd', [...id, ...(system === true ? ['--system'] : []), '--', name]);
    if (removed !== undefined && !isBack) await bringBack(scene, removed);
  },
  async restore(
    {
      item,
      declared: {
        group: { name },
      },
      scene,
    },
    [original],
  ) {
    if (original === undefined || !scene.host.isRoot) return;
    // A user can leave this primary group later in the run.
    if (original === null)
      await removeAccount(scene, { type: 'group', name, versions: formerVersions(scene, item) });
    else await recreateGroup(scene, name, original);
  },
};
