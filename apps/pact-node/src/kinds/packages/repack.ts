/** Builds the file of a Debian package from its installed files. */
import { messageOf } from '../../messages.ts';
import { exists, listFolder, writeFile } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import type { ProgramResult } from '../../system/programs.ts';
import { removeTree } from '../../system/trees.ts';
import { ask, pathInside } from './apt-commands.ts';
import { completeConffiles } from './conffiles.ts';
import { outputOf, type PackageVersion } from './manager.ts';

/**
 * dpkg-repack takes a link such as /lib64 for a directory only if one of its files comes next in dpkg's list. Otherwise it fails, as
 * for libc6. It also refuses a package that only waits for a trigger. This dpkg-query sorts that list, and hides the triggers.
 */
const QUERY = String.raw`#!/bin/sh
case " $* " in
*" -L "* | *" --listfiles "*)
  /usr/bin/dpkg-query "$@" |
    perl -0777 -ne 'print sort { ($a =~ tr{/\n}{\1\0}r) cmp ($b =~ tr{/\n}{\1\0}r) } split /^(?=\/)/m' ;;
*" -s "* | *" --status "*) /usr/bin/dpkg-query "$@" | sed '/^Triggers-/d; /^Status: /s/triggers-.*/installed/' ;;
*) exec /usr/bin/dpkg-query "$@" ;;
esac
`;

/** A name without its architecture can be ambiguous to dpkg-repack. */
const GENERATE = `cd "$0" && chmod +x dpkg-query && PATH="$0:$PATH" &&
  exec dpkg-repack --generate -- $(dpkg-query --show --showformat='\${binary:Package} ' "$@")`;

/** A package that fails does not affect the others. */
export async function repack(
  host: Host,
  packages: readonly PackageVersion[],
  folder: string,
): Promise<ProgramResult> {
  writeFile(`${folder}/dpkg-query`, QUERY);
  const names = packages.map(({ name }) => name);
  const result = await ask(host, ['sh', '-c', GENERATE, pathInside(host, folder), '--', ...names]);
  let { output } = result;
  for (const name of listFolder(folder).filter((each) => each.startsWith('dpkg-repack.'))) {
    const tree = `${folder}/${name}`;
    try {
      // dpkg-repack writes this file last.
      if (!exists(`${tree}/DEBIAN/control`)) continue;
      completeConffiles(host, tree);
      const paths = [tree, folder].map((path) => pathInside(host, path));
      outputOf(await ask(host, ['dpkg-deb', '-Zgzip', '--build', ...paths]));
    } catch (error) {
      output += `\n${messageOf(error)}`;
    } finally {
      removeTree(tree);
    }
  }
  return { ...result, output };
}
