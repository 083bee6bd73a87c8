/** What files in tmpfiles.d and modules-load.d do to the running system. systemd never takes that back. */
import type { Stats } from 'node:fs';
import { dirname } from 'node:path';
import { field, itemFormat, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { columnsOf, LOADED_PATHS } from '@pact-journal/boot-files/internal/translation';
import { contentOf, type Bundle } from '../../bundle/bundle.ts';
import { derivedItem, withDerived } from '../../bundle/derived.ts';
import { loadJob } from '../../jobs/commands.ts';
import type { Scene } from '../../scene.ts';
import {
  bestEffort,
  changeAttributes,
  exists,
  readText,
  realPath,
  removeFile,
  removeIfEmpty,
  statOf,
  writeFile,
} from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { mustRun } from '../../system/programs.ts';
import { NEEDS_REBOOT, NotApplied, STAGES, unless, type ItemKind } from '../kind.ts';
import { folderAt } from '../paths/places.ts';
import { canUserMove } from '../paths/user-changes.ts';

const { modules: MODULES, tmpfiles: TMPFILES } = LOADED_PATHS;

/** The job of `file`, which has the line, makes the change. `letter`: its type. `sizeBytes`: of a new file. */
const TMPFILE = itemFormat('tmpfile', {
  path: field.text,
  letter: field.text,
  sizeBytes: field.count,
  file: field.text,
});
const MODULE = itemFormat('module', { module: field.text });

function withEffects({ bundle }: Scene): Bundle {
  const items = bundle.items.flatMap((item) => {
    const file = item.key;
    if (!(TMPFILES.test(file) || MODULES.test(file))) return [];
    return contentOf(bundle, item)
      .split('\n')
      .map(columnsOf)
      .flatMap(([first = '', path = '', , , , , ...argument]) => {
        const module = first.replaceAll('-', '_');
        if (MODULES.test(file))
          return /^\w[\w-]*$/u.test(first) ? derivedItem(MODULE, item.name, module, { module }) : [];
        const isPlain =
          /^[dDvqQfFLpcbzw]\+?$/u.test(first) && /^\/[^%*?[\p{Cc}]+$/u.test(path) && !path.includes('/..');
        const fields = {
          path,
          letter: first.charAt(0),
          sizeBytes: Buffer.byteLength(argument.join(' ')),
          file,
        };
        return isPlain ? derivedItem(TMPFILE, item.name, path, fields) : [];
      });
  });
  return withDerived(bundle, items);
}

/** Null if there was nothing. `value`: of a setting in /proc or /sys. */
type TmpfileOriginal = (Pick<Stats, 'mode' | 'uid' | 'gid'> & { readonly value: string | undefined }) | null;

export const tmpfileKind: ItemKind<
  { readonly made: string | undefined },
  Stats | undefined,
  TmpfileOriginal,
  ItemOf<typeof TMPFILE>
> = {
  format: TMPFILE,
  stage: STAGES.units,
  staysIfLeftOut: () => true,
  canUserCause: ({ key }, { detail }, host) => detail === `${key} is missing` && canUserMove(host, key),
  declare: ({ path, letter }) => ({ made: letter === 'w' || letter === 'z' ? undefined : path }),
  observer:
    ({ host }) =>
    (_, { path }) =>
      statOf(host.root + path),
  isComparable: ({ host }) => host.isLive,
  fields: {
    made: (path, stat) => unless(path === undefined || stat !== undefined, `${String(path)} is missing`),
  },
  circumstances({ item: { path, letter, file }, observed: stat, scene }) {
    // Some settings of the kernel can only be written.
    const text =
      letter === 'w' && /^\/(?:proc|sys)\//u.test(path)
        ? bestEffort(() => readText(scene.host.root + path))
        : undefined;
    // A setting with choices shows the present one in brackets.
    const value = /\[(.*?)\]/u.exec(text ?? '')?.[1] ?? text;
    return {
      present: [
        [
          `tmpfile ${path}`,
          stat === undefined ? null : { mode: stat.mode, uid: stat.uid, gid: stat.gid, value },
        ],
      ],
      newFolders: folderAt(scene, dirname(path)).missing,
      jobs: [loadJob(file)],
    };
  },
  put: () => undefined,
  restore({ item, declared: { made }, observed: stat, scene }, [original]) {
    const path = scene.host.root + item.path;
    if (!scene.host.isLive || stat === undefined || original === undefined) return;
    if (original?.value !== undefined) writeFile(realPath(path) ?? path, original.value);
    else if (original !== null) {
      const hasOwner = stat.uid === original.uid && stat.gid === original.gid;
      if (!hasOwner || stat.mode !== original.mode)
        changeAttributes(path, stat, hasOwner ? undefined : original, original.mode & 0o7777);
    } else if (made === undefined) return;
    // What programs have written stays.
    else if (stat.isDirectory()) removeIfEmpty(path);
    else if (!stat.isFile() || stat.size === item.sizeBytes) removeFile(path);
  },
};

/** modprobe also knows aliases and built-in modules. SELinux can swallow its output, so only its status counts. */
async function isLoaded(host: Host, name: string): Promise<boolean> {
  if (exists(`${host.root}/sys/module/${name}`)) return true;
  const succeeds = async (...options: readonly string[]): Promise<boolean> =>
    (await host.programs.run('modprobe', ['--dry-run', ...options, name])).status === 0;
  return !(await succeeds('--first-time')) && succeeds();
}

export const moduleKind: ItemKind<{ readonly name: string }, boolean, boolean, ItemOf<typeof MODULE>> = {
  format: MODULE,
  stage: STAGES.modules,
  staysIfLeftOut: () => true,
  derive: withEffects,
  declare: ({ module }) => ({ name: module }),
  async observer({ host }, all) {
    const loaded = new Set<string>();
    for (const { name } of all) if (host.root === '' && (await isLoaded(host, name))) loaded.add(name);
    return ({ name }) => loaded.has(name);
  },
  isComparable: ({ host }) => host.isLive,
  fields: { name: (name, isPresent) => unless(isPresent, `the module ${name} is not loaded`) },
  circumstances: ({ declared: { name }, observed }) => ({ present: [[`module ${name}`, observed]] }),
  put: async ({ declared: { name }, scene: { host } }) =>
    void (await mustRun(host, 'modprobe', ['--use-blacklist', name])),
  async restore({ declared: { name }, observed, scene: { host, state }, item }, [wasLoaded]) {
    if (!host.isLive || !observed || wasLoaded !== false) return;
    // After that reboot, something else needs the module.
    if (host.isBooting && state.records.get(item.id)?.progress === 'failed') return;
    if ((await host.programs.run('modprobe', ['--remove', name])).status !== 0)
      throw new NotApplied(NEEDS_REBOOT);
  },
};
