/** Creates a missing home directory once its file system is mounted. Nothing deletes it. Arguments: the user, and `always` or `new`. */
import { chmodSync, existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { statOf } from '../../system/files.ts';
import { mustRun } from '../../system/programs.ts';
import { LATER, unless, type ItemKind } from '../kind.ts';
import { touch } from '../paths/labels.ts';
import { circumstancesOf, prepareFolder } from '../paths/places.ts';
import { rowsOf } from './database.ts';
import { isNewUser } from './user.ts';

export const homeKind: ItemKind<
  { readonly name: string },
  { readonly path: string; readonly owner: string } | undefined
> = {
  declare: ({ args: [name = ''] }) => ({ name }),
  observer:
    (scene) =>
    ({ name }, { args }) => {
      const [, , uid, gid, , path] = rowsOf(scene.host, 'passwd').get(name) ?? [];
      const isWanted =
        scene.host.isRoot && path !== undefined && (args[1] === 'always' || isNewUser(scene, name));
      return isWanted && statOf(scene.host.root + path) === undefined
        ? { path, owner: [uid, gid].join(':') }
        : undefined;
    },
  fields: { name: (_, missing) => unless(missing === undefined, 'the home directory is missing') },
  circumstances({ observed, scene }) {
    const obstacle =
      observed && (scene.host.isOffline ? LATER : circumstancesOf(scene, observed.path, '', null).obstacle);
    return obstacle === undefined ? {} : { obstacle };
  },
  async put({ observed, scene }) {
    if (observed === undefined) return;
    const [home, skeleton] = [scene.host.root + observed.path, `${scene.host.root}/etc/skel`];
    prepareFolder(scene, observed.path);
    const folder = mkdtempSync(`${dirname(home)}/.pact-home-`);
    try {
      if (existsSync(skeleton)) await mustRun('cp', ['-dR', '--preserve=mode', `${skeleton}/.`, folder]);
      chmodSync(folder, 0o700);
      await mustRun('chown', ['-hR', observed.owner, folder]);
      touch(scene.host, `${observed.path}/`);
      renameSync(folder, home);
    } catch (error) {
      rmSync(folder, { recursive: true, force: true });
      // All nodes can share the file system.
      if (statOf(home) === undefined) throw error;
    }
  },
};
