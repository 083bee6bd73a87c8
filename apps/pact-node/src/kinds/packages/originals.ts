/** A transaction can bring, replace or remove the file that a declared path has covered. The way back must lead to that new state. */
import { hash } from 'node:crypto';
import type { Stats } from 'node:fs';
import type { Scene } from '../../scene.ts';
import { copyPath, saveRecords } from '../../state/records.ts';
import {
  bestEffort,
  ignoring,
  readBytes,
  readText,
  realPath,
  removeFile,
  statOf,
} from '../../system/files.ts';
import { movePath } from '../paths/aside.ts';
import { copyOriginals, type PathOriginal } from '../paths/originals.ts';

/** Returns the MD5 that a file would have without its declaration, or undefined if it would be missing. */
export function undeclaredMd5({ host, state }: Scene, path: string): string | undefined {
  if (state.originals.get(path) === null) return undefined;
  const real = realPath(state.originals.has(path) ? copyPath(host, path) : host.root + path);
  return real !== undefined && statOf(real)?.isFile() === true ? hash('md5', readBytes(real)) : undefined;
}

/** Runs `work`, and updates the originals. */
export async function followOriginals<Result>(scene: Scene, work: () => Promise<Result>): Promise<Result> {
  const { host, state } = scene;
  const paths = [...state.originals.keys()].filter((subject) => /^\/[^/]/u.test(subject));
  // A path that cannot be read keeps its original. Its own item reports the error.
  const look = (path: string): { readonly stat: Stats | undefined } | undefined =>
    bestEffort(() => ({ stat: statOf(host.root + path) }));
  const before = new Map(paths.map((path) => [path, look(path)]));
  const [startedMs, status] = [host.clock.nowMs(), readText(`${host.root}/var/lib/dpkg/status`) ?? ''];
  const result = await work();
  for (const [path, first] of before) {
    const second = look(path);
    if (first === undefined || second === undefined) continue;
    const [old, now] = [first.stat, second.stat];
    // dpkg and rpm put a new configuration file next to a changed one.
    const offered = ['.dpkg-dist', '.rpmnew']
      .map((suffix) => host.root + path + suffix)
      .find((file) => ignoring(['ENAMETOOLONG'], () => statOf(file)));
    // Only dpkg knows if the file was unchanged. FIPS mode, which is common with rpm, has no MD5.
    const isOfPackage = (): boolean => {
      if (status === '') return statOf(copyPath(host, path)) === undefined;
      const md5 = undeclaredMd5(scene, path);
      return md5 === undefined || status.includes(` ${path} ${md5}`);
    };
    let original: PathOriginal = { isUnknown: false };
    if (offered !== undefined && isOfPackage()) {
      removeFile(copyPath(host, path));
      await movePath(scene, offered, copyPath(host, path));
    } else if (now === undefined && old !== undefined) original = null;
    // An unpacked file has the time of its package, unlike one that a script has edited.
    else if (
      now?.isFile() !== true ||
      now.mtimeMs === old?.mtimeMs ||
      now.mtimeMs >= startedMs ||
      (await copyOriginals(host, [path])).size > 0
    )
      continue;
    state.originals.set(path, original);
    saveRecords(host, state);
  }
  return result;
}
