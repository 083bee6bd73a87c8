/** Init scripts and whether a boot runlevel starts them. */
import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import type { DeltaItem } from '@pact-journal/journal-state';
import { listFolder } from '../read.ts';
import { added, sortedByKey } from '../types.ts';

/** Runlevels that a machine boots into, and the one that it goes through on the way. */
const BOOT_LEVELS = ['rcS.d', 'rc2.d', 'rc3.d', 'rc4.d', 'rc5.d'] as const;

/** Returns the executable scripts in /etc/init.d. One with a start link in a boot runlevel (`S01name`) is enabled. */
export function captureInitScripts(root: string): readonly DeltaItem[] {
  const started = new Set<string>();
  for (const level of BOOT_LEVELS) {
    for (const link of listFolder(join(root, 'etc', level))) {
      const name = /^S\d\d(?<name>.+)$/u.exec(link)?.groups?.['name'];
      if (name !== undefined) started.add(name);
    }
  }
  const folder = join(root, 'etc/init.d');
  const scripts = listFolder(folder).filter((name) => isScript(join(folder, name)));
  return sortedByKey(scripts.map((name) => added(name, started.has(name) ? 'enabled' : 'disabled')));
}

function isScript(path: string): boolean {
  const info = lstatSync(path, { throwIfNoEntry: false });
  return info !== undefined && (info.isSymbolicLink() || (info.isFile() && (info.mode & 0o111) !== 0));
}
