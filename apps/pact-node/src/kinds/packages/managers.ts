/** Selects the package manager of a system. */
import { PACKAGE } from '@pact-journal/boot-files/internal/protocol';
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { exists, statOf } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { apt } from './apt.ts';
import { dnf } from './dnf.ts';
import type { InstalledPackages, PackageManager } from './manager.ts';
import { withScriptFailures } from './scripts.ts';
import { zypper } from './zypper.ts';

export function managerOf({ root }: Host): PackageManager {
  if ((statOf(`${root}/var/lib/dpkg/status`)?.size ?? 0) > 0) return apt;
  return exists(`${root}/etc/zypp`) && !exists(`${root}/usr/bin/dnf`) ? zypper : dnf;
}

export const readInstalled = async (host: Host): Promise<InstalledPackages> =>
  withScriptFailures(host, await managerOf(host).installed(host));

/**
 * A name without an architecture stands for all of them. But if a foreign package was there before the declaration, the name needs
 * the native one if the node can install that, and its end removes only that.
 */
export async function installedOn(
  host: Host,
  { items, header }: Bundle,
  originals: ReadonlyMap<string, unknown>,
): Promise<InstalledPackages> {
  const manager = managerOf(host);
  const installed = new Map(await readInstalled(host));
  const declared = new Map(PACKAGE.all(items).map(({ packageName, version }) => [packageName, version]));
  for (const [key, all] of installed) {
    if (!key.endsWith('.*')) continue;
    const [{ name }, original] = [all, originals.get(`presence of ${all.name}`)];
    const hadNone = original !== undefined && !originals.has(`foreign of ${name}`);
    const isWanted =
      !installed.has(name) && (declared.has(name) || (original ?? NOT_INSTALLED) !== NOT_INSTALLED);
    if (
      declared.get(name) === NOT_INSTALLED ||
      hadNone ||
      !header.managesPackages ||
      // zypper installs only one architecture of a name.
      manager === zypper ||
      (isWanted && (await manager.lacksNative?.(host, name)) === true)
    )
      installed.set(name, all);
  }
  // The undo of a removal brings the foreign package back.
  for (const subject of originals.keys()) {
    const name = /^foreign of (.*)/u.exec(subject)?.[1];
    if (name !== undefined && !installed.has(`${name}.*`))
      installed.set(`${name}.*`, { name, versions: [], isWhole: true });
  }
  return installed;
}
