/** What files in tmpfiles.d and modules-load.d do to the running system. systemd never takes that back. */
import { chmodSync, existsSync, lchownSync, unlinkSync, writeFileSync, type Stats } from 'node:fs';
import { dirname } from 'node:path';
import { columnsOf, LOADED_PATHS } from '@pact-journal/boot-files/internal/translation';
import { readText } from '@pact-journal/host-capture/internal/readers';
import type { Bundle } from '../../bundle/bundle.ts';
import { derivedItem, textOf, withDerived } from '../../bundle/derived.ts';
import { statOf } from '../../system/files.ts';
import { mustRun, runProgram } from '../../system/programs.ts';
import { NEEDS_REBOOT, NotApplied, unless, type ItemKind } from '../kind.ts';
import { folderAt, removeIfEmpty } from '../paths/places.ts';

const { modules: MODULES, tmpfiles: TMPFILES } = LOADED_PATHS;

export function withEffects(bundle: Bundle): Bundle {
  const items = bundle.items.flatMap((item) => {
    const [file = ''] = item.args;
    if (!(TMPFILES.test(file) || MODULES.test(file))) return [];
    return textOf(bundle, item)
      .split('\n')
      .map(columnsOf)
      .flatMap(([first = '', path = '', , , , , ...argument]) => {
        if (MODULES.test(file))
          return /^\w[\w-]*$/u.test(first)
            ? derivedItem('module', item.name, [first.replaceAll('-', '_')])
            : [];
        const isPlain =
          /^[dDvqQfFLpcbzw]\+?$/u.test(first) && /^\/[^%*?[\p{Cc}]+$/u.test(path) && !path.includes('/..');
        const args = [path, first.charAt(0), String(Buffer.byteLength(argument.join(' '))), file];
        return isPlain ? derivedItem('tmpfile', item.name, args) : [];
      });
  });
  return withDerived(bundle, items);
}

/** Null if there was nothing. `value`: of a setting in /proc or /sys. */
type TmpfileOriginal = (Pick<Stats, 'mode' | 'uid' | 'gid'> & { readonly value: string | undefined }) | null;

/** Arguments: path, type, the size of a new file, and the file with the line. The job of that file makes the change. */
export const tmpfileKind: ItemKind<
  { readonly made: string | undefined },
  Stats | undefined,
  TmpfileOriginal
> = {
  declare: ({ args: [path, type] }) => ({ made: type === 'w' || type === 'z' ? undefined : path }),
  observer:
    ({ host }) =>
    (_, { args: [path = ''] }) =>
      statOf(host.root + path),
  isComparable: ({ host }) => host.isLive,
  fields: {
    made: (path, stat) => unless(path === undefined || stat !== undefined, `${String(path)} is missing`),
  },
  circumstances({
    item: {
      args: [path = '', type, , file = ''],
    },
    observed: stat,
    scene,
  }) {
    const text =
      type === 'w' && /^\/(?:proc|sys)\//u.test(path) ? readText(scene.host.root + path) : undefined;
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
      jobs: [`load/${encodeURI(file)}`],
    };
  },
  put: () => undefined,
  restore(
    {
      item: {
        args: [path = '', , size],
      },
      declared: { made },
      observed: stat,
      scene,
    },
    [original],
  ) {
    if (!scene.host.isLive || stat === undefined || original === undefined) return;
    if (original?.value !== undefined) writeFileSync(path, original.value);
    else if (original !== null) {
      if (stat.uid !== original.uid || stat.gid !== original.gid)
        lchownSync(path, original.uid, original.gid);
      if (stat.mode !== original.mode && !stat.isSymbolicLink()) chmodSync(path, original.mode & 0o7777);
    } else if (made === undefined) return;
    // What programs have written stays.
    else if (stat.isDirectory()) removeIfEmpty(path);
    else if (!stat.isFile() || stat.size === Number(size)) unlinkSync(path);
  },
};

/** modprobe also knows aliases and built-in modules. SELinux can swallow its output, so only its status counts. */
async function isLoaded(name: string): Promise<boolean> {
  if (existsSync(`/sys/module/${name}`)) return true;
  const succeeds = async (...options: readonly string[]): Promise<boolean> =>
    (await runProgram('modprobe', ['--dry-run', ...options, name])).status === 0;
  return !(await succeeds('--first-time')) && succeeds();
}

/** Argument: the name of a kernel module. */
export const moduleKind: ItemKind<{ readonly name: string }, boolean, boolean> = {
  declare: ({ args: [name = ''] }) => ({ name }),
  async observer({ host }, all) {
    const loaded = new Set<string>();
    for (const { name } of all) if (host.root === '' && (await isLoaded(name))) loaded.add(name);
    return ({ name }) => loaded.has(name);
  },
  isComparable: ({ host }) => host.isLive,
  fields: { name: (name, isPresent) => unless(isPresent, `the module ${name} is not loaded`) },
  circumstances: ({ declared: { name }, observed }) => ({ present: [[`module ${name}`, observed]] }),
  put: async ({ declared: { name } }) => void (await mustRun('modprobe', ['--use-blacklist', name])),
  async restore({ declared: { name }, observed, scene: { host, state }, item }, [wasLoaded]) {
    if (!host.isLive || !observed || wasLoaded !== false) return;
    // After that reboot, something else needs the module.
    if (host.isBooting && state.records.get(item.id)?.progress === 'failed') return;
    if ((await runProgram('modprobe', ['--remove', name])).status !== 0) throw new NotApplied(NEEDS_REBOOT);
  },
};
