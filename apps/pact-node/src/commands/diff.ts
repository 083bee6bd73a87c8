/** The command diff. */
import { FILE, keyIn, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { differenceLines, type Difference } from '../apply/outcome.ts';
import type { Bundle } from '../bundle/bundle.ts';
import { loadStored, storedBundlePath } from '../bundle/store.ts';
import { runBundle } from '../follow/configuration.ts';
import type { Invocation } from '../invocation.ts';
import { settingOf } from '../kinds/sysctl-files.ts';
import { ExitError, print } from '../messages.ts';
import { readSettings } from '../settings.ts';
import { bestEffort, exists, isReadableByAll, readBytes, statOf } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { withLock } from '../system/lock.ts';

const SHOWN_BYTES_MAX = 32 * 1024 * 1024;
const DIFF_TIMEOUT_MS = 5_000;

function placeOf(name: string, key: string): string {
  const [path, setting] = [keyIn(name, 'files') ?? keyIn(name, 'mounts'), keyIn(name, 'kernel')];
  if (path?.startsWith('/') === true) return path;
  return setting === undefined ? key : `/proc/sys/${settingOf(setting)}`;
}

/** Keeps the differences at and below the paths. An item that has ended is only among the differences. */
function choose(
  differences: readonly Difference[],
  { items }: Bundle,
  paths: readonly string[],
): readonly Difference[] {
  if (paths.length === 0) return differences;
  const known = [...items, ...differences.map(({ name }) => ({ name, key: '' }))].filter(
    ({ name }) => name !== '',
  );
  const names = new Set(
    paths.flatMap((path) => {
      const below = known.filter(({ name, key }) => {
        const place = placeOf(name, key);
        return place === path || place.startsWith(path === '/' ? path : `${path}/`);
      });
      if (below.length === 0) throw new ExitError(2, `nothing is declared at or below ${path}`);
      return below.map(({ name }) => name);
    }),
  );
  return differences.filter(({ name }) => names.has(name));
}

/** A file that not everyone can read stays off the screen. */
async function printChangedLines(
  host: Host,
  { path, sha256, mode, isSecret }: ItemOf<typeof FILE>,
  { contents }: Bundle,
): Promise<void> {
  const declared = contents.get(sha256);
  // The list of differences already says why a file cannot be read.
  const present = bestEffort(() => {
    const stat = statOf(host.root + path);
    const isOpen =
      (mode & (stat?.mode ?? 0) & 0o004) !== 0 &&
      !isSecret &&
      stat?.isFile() === true &&
      isReadableByAll(host, path);
    return isOpen ? readBytes(host.root + path, stat, SHOWN_BYTES_MAX) : undefined;
  });
  if (declared === undefined || present === undefined || present.equals(declared)) return;
  if (present.includes(0) || declared.includes(0))
    return print(`Binary files ${path} (declared) and ${path} differ`);
  const { structuredPatch } = await import('diff');
  // Latin-1 has one character per byte, so the output has the bytes of the files, whatever their encoding.
  const encoding = 'latin1';
  const patch = structuredPatch('', '', declared.toString(encoding), present.toString(encoding), '', '', {
    context: 3,
    timeout: DIFF_TIMEOUT_MS,
  });
  if (patch === undefined) return print(`Files ${path} (declared) and ${path} differ`);
  const range = (start: number, lines: number): string =>
    (lines === 1 ? [start] : [lines === 0 ? start - 1 : start, lines]).join();
  print(`--- ${path} (declared)\n+++ ${path}`);
  for (const { oldStart, oldLines, newStart, newLines, lines } of patch.hunks)
    process.stdout.write(
      `@@ -${range(oldStart, oldLines)} +${range(newStart, newLines)} @@\n${lines.join('\n')}\n`,
      encoding,
    );
}

export async function commandDiff(invocation: Invocation): Promise<number> {
  const { host, paths } = invocation;
  await readSettings(invocation);
  if (!exists(storedBundlePath(host)))
    throw new ExitError(3, 'this node has no configuration yet: run pact-node apply');
  const [bundle, outcome] = await withLock(host, 'lock', async () => {
    const stored = loadStored(host)?.bundle;
    if (stored === undefined)
      throw new ExitError(3, 'the stored configuration is damaged: run pact-node apply');
    return [stored, await runBundle(host, stored, { task: 'look' })] as const;
  });
  const differences = choose(outcome.differences, bundle, paths);
  if (differences.length === 0) return 0;
  print(differenceLines(differences).join('\n'));
  const differing = new Set(differences.map(({ name }) => keyIn(name, 'files')));
  for (const item of FILE.all(bundle.items.filter(({ key }) => differing.has(key))))
    await printChangedLines(host, item, bundle);
  return 1;
}
