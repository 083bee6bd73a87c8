/** Finds the installed versions that a change would replace, and that no repository has. */
import { acceptsLoss, PACKAGE, signName } from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED, problemOfPackage } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { loadRecords } from '../../state/records.ts';
import type { Host } from '../../system/host.ts';
import {
  differenceFrom,
  isOffered,
  withoutArchitecture,
  type PackageVersion,
  type InstalledPackages,
  type PackageWishes,
} from './manager.ts';
import { installedOn, managerOf } from './managers.ts';
import type { ReplacedPackage } from './saved.ts';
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
  const replaced = await findReplaced(host, changes, installed);
  if (replaced.length === 0) return [];
  const offers = await manager.offered(
    host,
    replaced.map(({ name }) => name),
  );
  return describeLosses(
    next,
    replaced.filter((each) => !isOffered(offers, each)),
    refresh,
  );
}

/** Returns the installed versions that these changes take away. With rpm, a kernel stays next to its successor. */
export async function findReplaced(
  host: Host,
  changes: PackageWishes,
  installed: InstalledPackages,
): Promise<readonly ReplacedPackage[]> {
  const changed = [...changes.keys()].flatMap((name) => installed.get(name) ?? []);
  const hasKernel = changed.some(({ name }) => /^k(?:ernel|mod)/u.test(name));
  const staying = (hasKernel ? await managerOf(host).sideBySide?.(host, installed) : undefined) ?? [];
  return changed.flatMap(({ name, versions, isWhole, sizeBytes = 0 }) =>
    staying.includes(name) ? [] : versions.map((version) => ({ name, version, isWhole, sizeBytes })),
  );
}

export const acceptsLossOf = ({ header }: Pick<Bundle, 'header'>, name: string): boolean =>
  acceptsLoss(header, signName('package', withoutArchitecture(name)));

/** Returns a text for each lost version, unless the change accepts that. `refresh`: the result of `refreshInTurn`. */
export const describeLosses = (
  bundle: Bundle,
  lost: readonly PackageVersion[],
  refresh: string,
): readonly string[] =>
  lost
    .filter(({ name }) => !acceptsLossOf(bundle, name))
    .map(({ name: full, version }) => {
      const name = withoutArchitecture(full);
      // The version can be in any repository, because dnf lists none while one of them is unreachable.
      if (refresh !== '') return `packages ${name}: failed: ${refresh}`;
      const remedy = `Add it, or pass --accept-loss package:${name}`;
      return `packages ${name}: failed: no repository has the installed version, so an undo could not restore it: ${version}. ${remedy}`;
    });
