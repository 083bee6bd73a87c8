/** Remembers which other packages a transaction has changed, so that they go back with the declared ones. Pure. */
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { isVersion, type InstalledPackages, type PackageWishes } from './manager.ts';

export type VersionChange = readonly [name: string, from: string, to: string];

export interface PastTransaction {
  /** Empty once they have all gone back. */
  readonly causes: readonly VersionChange[];
  readonly others: readonly VersionChange[];
}

export const versionIn = (installed: InstalledPackages, name: string): string =>
  installed.get(name)?.versions.join() ?? NOT_INSTALLED;

/** Returns the history after these wishes, and the former versions of the packages that have no cause left. */
export function goBack(
  history: readonly PastTransaction[],
  wishes: PackageWishes,
  installed: InstalledPackages,
): { readonly history: readonly PastTransaction[]; readonly former: PackageWishes } {
  const [undone, former] = [new Set<string>(), new Map<string, string>()];
  const next = history.map(({ causes, others }) => {
    for (const [name, from] of causes) if (isVersion(wishes.get(name) ?? '', from)) undone.add(name);
    return { causes: causes.filter(([name]) => !undone.has(name)), others };
  });
  const left = next.toReversed().map(({ causes, others }) => ({
    causes,
    // A package that has changed in another way since then stays.
    others: others.filter(
      ([name, from, to]) =>
        causes.length > 0 ||
        ((former.get(name) ?? versionIn(installed, name)) === to && former.set(name, from)),
    ),
  }));
  return {
    history: left.toReversed().filter(({ causes, others }) => causes.length + others.length > 0),
    former: undone.size === 0 && ![...wishes.values()].includes(NOT_INSTALLED) ? new Map() : former,
  };
}
