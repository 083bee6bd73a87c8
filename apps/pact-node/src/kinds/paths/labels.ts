/** SELinux labels. matchpathcon and chcon also work before the policy is loaded, and unlike setfiles, they do not recurse. */
import { dirname } from 'node:path';
import { say } from '../../messages.ts';
import { cached, type Scene } from '../../scene.ts';
import {
  bestEffort,
  exists,
  readLines,
  readText,
  realPath,
  removeFile,
  statOf,
  writeFile,
} from '../../system/files.ts';
import { stateFolderIn, type Host } from '../../system/host.ts';
import { inBatches } from '../../system/programs.ts';
import { listTree, withHandles } from '../../system/trees.ts';
import { mountTable } from '../mounts/mount-table.ts';

export const hasSelinux = cached(
  ({ isLive, root, programs }: Host) =>
    (isLive
      ? exists(`${root}/sys/fs/selinux/enforce`)
      : root === '' &&
        /^SELINUX=(?:enforcing|permissive)/mu.test(readText(`${root}/etc/selinux/config`) ?? '')) &&
    programs.has('matchpathcon'),
);

/** Checks many paths at once, because matchpathcon takes long to start. */
async function matchLines(
  host: Host,
  options: readonly string[],
  paths: readonly string[],
): Promise<readonly string[]> {
  let text = '';
  for (const batch of inBatches(paths))
    text += (await host.programs.run('matchpathcon', [...options, ...batch])).stdout;
  return text.split('\n');
}

/** Returns the paths for which the policy has a label, by that label. */
async function labelsOf(
  host: Host,
  paths: readonly string[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const labels = new Map<string, string[]>();
  for (const line of await matchLines(host, [], paths)) {
    const [, path = '', label = '<<none>>'] = /^(.*)\t(\S+)$/u.exec(line) ?? [];
    if (label !== '<<none>>' && labels.get(label)?.push(path) === undefined) labels.set(label, [path]);
  }
  return labels;
}

/** Notes a path that changes. A slash at the end includes the contents of a directory. */
export function touch(host: Host, path: string): void {
  if (hasSelinux(host)) writeFile(`${stateFolderIn(host.root)}/unlabeled`, `${path}\n`, { appends: true });
}

/** Gives a temporary file the label of the path that it is about to get. */
export async function labelAs(host: Host, temporary: string, path: string): Promise<void> {
  if (!host.isLive || !hasSelinux(host)) return;
  const [label = ''] = await matchLines(
    host,
    ['-n', '-m', statOf(temporary)?.isSymbolicLink() === true ? 'lnk_file' : 'file'],
    [path],
  );
  await withHandles([temporary], (handles) => host.programs.run('chcon', ['-h', label, ...handles]));
}

export async function findMislabeled(
  scene: Scene,
  all: readonly { readonly path: string }[],
): Promise<ReadonlySet<string>> {
  const { host } = scene;
  if (!host.isLive || !hasSelinux(host)) return new Set();
  // A file system such as NFS has one label for all files.
  const canBeLabeled = (path: string): boolean =>
    mountTable(scene)?.get(path)?.options.includes('seclabel') ??
    (path !== '/' && canBeLabeled(dirname(path)));
  const paths = all
    .map(({ path }) => path)
    .filter((path) => canBeLabeled(path) && bestEffort(() => realPath(host.root + path)) !== undefined);
  const verdicts = new Set(await matchLines(host, ['-V'], paths));
  const labels = await labelsOf(
    host,
    paths.filter((path) => !verdicts.has(`${path} verified.`)),
  );
  return new Set([...labels.values()].flat());
}

/** Labels all that has changed. A file that is created before the policy is loaded has no label at all. */
export async function labelTouched(host: Host): Promise<void> {
  const list = `${host.state}/unlabeled`;
  const chcon = async (...args: readonly string[]): Promise<void> => {
    const { status, output } = await host.programs.run('chcon', args);
    if (status !== 0 && !host.isLive) say(`chcon failed: ${output.split('\n', 1).join()}`);
  };
  if (hasSelinux(host)) {
    const paths = [
      ...new Set([...readLines(list), ...(host.isOffline ? [dirname(host.state)] : [])]),
    ].flatMap(
      (path) =>
        bestEffort(() => statOf(path) && (path.endsWith('/') ? listTree(path.slice(0, -1)) : path)) ?? [],
    );
    for (const [label, labeled] of await labelsOf(host, paths))
      for (const batch of inBatches(labeled))
        await withHandles(batch, (handles) => chcon('-h', label, ...handles));
    if (!host.isLive)
      for (const label of (await labelsOf(host, [host.state])).keys()) await chcon('-hR', label, host.state);
  }
  removeFile(list);
}
