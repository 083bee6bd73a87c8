/** Creates a missing home directory once its file system is mounted. Nothing deletes it.  */
import { randomUUID } from 'node:crypto';
import { dirname } from 'node:path';
import type { ItemOf } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../../bundle/bundle.ts';
import { cached } from '../../scene.ts';
import { exists, rename, statOf } from '../../system/files.ts';
import { buildPath, removeTree, runOn } from '../../system/trees.ts';
import { LATER, STAGES, unless, type ItemKind } from '../kind.ts';
import { touch } from '../paths/labels.ts';
import { circumstancesOf, prepareFolder } from '../paths/places.ts';
import { isNewUser, rowsOf } from './database.ts';
import { HOME, USER } from './items.ts';

const declaredHomes = cached(
  ({ items }: Bundle) =>
    new Map(USER.all(items).map(({ account, fields }) => [account, fields.home ?? `/home/${account}`])),
);

export const homeKind: ItemKind<
  { readonly name: string },
  { readonly path: string; readonly owner: string } | undefined,
  never,
  ItemOf<typeof HOME>
> = {
  format: HOME,
  stage: STAGES.units,
  affectsAll: true,
  declare: ({ user }) => ({ name: user }),
  observer:
    (scene) =>
    ({ name }, { isForAnyUser }) => {
      const [, , uid, gid, , path] = rowsOf(scene.host, 'passwd').get(name) ?? [];
      const isWanted = scene.host.isRoot && path !== undefined && (isForAnyUser || isNewUser(scene, name));
      return isWanted && statOf(scene.host.root + path) === undefined
        ? { path, owner: [uid, gid].join(':') }
        : undefined;
    },
  fields: { name: (_, missing) => unless(missing === undefined, 'the home directory is missing') },
  circumstances({ declared: { name }, observed, scene }) {
    // The user can be created later in this run.
    const coming = rowsOf(scene.host, 'passwd').has(name) ? undefined : declaredHomes(scene.bundle).get(name);
    const awaitedBelow =
      observed?.path ?? (coming && statOf(scene.host.root + coming) === undefined ? coming : undefined);
    const obstacle =
      observed && (scene.host.isOffline ? LATER : circumstancesOf(scene, observed.path, '', null).obstacle);
    return { ...(obstacle && { obstacle }), ...(awaitedBelow && { awaitedBelow }) };
  },
  async put({ observed, scene }) {
    if (observed === undefined) return;
    const [home, skeleton] = [scene.host.root + observed.path, `${scene.host.root}/etc/skel`];
    prepareFolder(scene, observed.path);
    const { host } = scene;
    const folder = `${dirname(home)}/.pact-home-${randomUUID()}`;
    try {
      await buildPath(folder, async (entry) => {
        const { calls, handle } = entry;
        calls.mkdir(handle, 0o700);
        if (exists(skeleton))
          await runOn(host, [entry], 'cp', ['-dR', '--preserve=mode', `${skeleton}/.`, handle]);
        calls.chmod(handle, 0o700);
        await runOn(host, [entry], 'chown', ['-hR', observed.owner, handle]);
      });
      touch(host, `${observed.path}/`);
      rename(folder, home);
    } catch (error) {
      removeTree(folder);
      // All nodes can share the file system.
      if (statOf(home) === undefined) throw error;
    }
  },
};
