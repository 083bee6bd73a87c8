/** Finds the installed versions that a change would replace, and that no repository has. */
import { acceptsLoss, PACKAGE, signName } from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED, problemOfPackage } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { loadRecords } from '../../state/records.ts';
import type { Host } from '../../system/host.ts';
import {
  differenceFrom,
  withoutArchitecture,
  type InstalledPackage,
  type InstalledPackages,
  type PackageWishes,
} from './manager.ts';
import { installedOn, managerOf } from './managers.ts';
import { refreshInTurn } from './transaction.ts';

const declaredIn = ({ items }: Bundle): PackageWishes =>
  new Map(PACKAGE.all(items).map(({ packageName, version }) => [packageName, version]));

/** The end of a declaration or of a pin brings the original back. */
function wishesBetween(host: Host, stored: Bundle, next: Bundle): PackageWishes {
  const [former, declared] = [declaredIn(stored), declaredIn(next)];
  const changed = [...new Set([...former.keys(), ...declared.keys()])].filter(
    (name) => former.get(name) !== declared.get(name) && problemOfPackage(name, '') === undefined,
  );
  const originals = changed.length === 0 ? undefined : loadRecords(host, false).originals;
  return new Map(
    changed.map((name) => {
      const [version, pinned] = [
        declared.get(name),
        originals?.get(`version of ${name}`) as string | undefined,
      ];
      if (version === undefined && originals?.get(`presence of ${name}`) === NOT_INSTALLED)
        return [name, NOT_INSTALLED];
      const returns = (version ?? ANY_VERSION) === ANY_VERSION && pinned !== NOT_INSTALLED;
      return [name, (returns ? pinned : version) ?? ANY_VERSION];
    }),
  );
}

/** Returns a text for each package that an undo could not restore, unless the change accepts that. It only downloads the lists. */
export async function findLostVersions(host: Host, stored: Bundle, next: Bundle): Promise<readonly string[]> {
  const wishes = next.header.managesPackages ? [...wishesBetween(host, stored, next)] : [];
  if (wishes.length === 0) return [];
  const [manager, installed] = [
    managerOf(host),
    await installedOn(host, next, loadRecords(host, false).originals),
  ];
  const due = new Map(wishes.filter(([name, version]) => differenceFrom(version, installed.get(name))));
  if (due.size === 0) return [];
  const refresh = await refreshInTurn(host, next);
  // The new versions can be in a repository that comes with the change.
  const { changes } = await manager.plan(host, due, installed).catch(() => ({ changes: due }));
  return describeLosses(host, next, { changes, installed, refresh });
}

/** Returns the packages whose installed version no repository has, each with only these versions. */
export async function findIrreplaceable(
  host: Host,
  packages: readonly InstalledPackage[],
): Promise<readonly InstalledPackage[]> {
  if (packages.length === 0) return [];
  const offered = await managerOf(host).offered(
    host,
    packages.map(({ name }) => name),
  );
  return packages.flatMap((each) => {
    const versions = each.versions.filter(
      (version) => !offered.has(`${withoutArchitecture(each.name)} ${version.replace(/^0:/u, '')}`),
    );
    return versions.length === 0 ? [] : { ...each, versions };
  });
}

interface Replacement {
  readonly changes: PackageWishes;
  readonly installed: InstalledPackages;
  /** The result of `refreshInTurn`. */
  readonly refresh: string;
}

export async function describeLosses(
  host: Host,
  { header }: Bundle,
  { changes, installed, refresh }: Replacement,
): Promise<readonly string[]> {
  const replaced = [...changes.keys()].flatMap((name) =>
    acceptsLoss(header, signName('package', withoutArchitecture(name))) ? [] : (installed.get(name) ?? []),
  );
  return (await findIrreplaceable(host, replaced)).map(({ name: full, versions }) => {
    const name = withoutArchitecture(full);
    const remedy = `Add it, or pass --accept-loss package:${name}`;
    return `packages ${name}: failed: no repository has the installed version, so an undo could not restore it: ${versions.join()}. ${remedy}${refresh}`;
  });
}
