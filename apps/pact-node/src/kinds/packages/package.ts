/** Packages. */
import {
  PACKAGE,
  parseItem,
  type BundleItem,
  type ItemOf,
  type Reason,
} from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED, problemOfPackage } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { derivedItem, withDerived } from '../../bundle/derived.ts';
import { failedWith, say } from '../../messages.ts';
import { cached, groupedBy, type Scene } from '../../scene.ts';
import { isDeferred } from '../../state/records.ts';
import { failureOf } from '../../system/programs.ts';
import { listUnits } from '../../units/systemd.ts';
import { LATER, NotApplied, STAGES, unless, type ItemKind, type Sight } from '../kind.ts';
import { leftOut, NOTE } from '../reports.ts';
import { adoptedOn } from './adopted.ts';
import { TransactionBackoff } from './backoff.ts';
import { versionIn } from './history.ts';
import { lostEditProblems } from './lost-edits.ts';
import { kernelItems } from './kernels.ts';
import {
  awaitTransaction,
  differenceFrom,
  withoutArchitecture,
  type InstalledPackages,
  type PackageWishes,
} from './manager.ts';
import { installedOn, managerOf } from './managers.ts';
import { followOriginals } from './originals.ts';
import { watchServices } from './services.ts';
import { historyOf, runTransaction } from './transaction.ts';
import { onlyUpgrades } from './version-order.ts';
import { findLostVersions } from './way-back.ts';

type PackageSight = Sight<
  { readonly wish: readonly [name: string, version: string] },
  InstalledPackages,
  ItemOf<typeof PACKAGE>
>;

/** A managed version is a second item, so that the former version returns when only the pin ends. */
function withPackages({ host, bundle, state }: Scene): Bundle {
  const { records } = state;
  const { managesPackages, peers, sequence, rollout } = bundle.header;
  const packages = PACKAGE.all(bundle.items);
  // Only a member that sends packages names the peers.
  const note = derivedItem(NOTE, '', 'packages', { topic: 'packages' });
  if (!managesPackages) {
    // The packages that a node sees first are no change. Nor is the end of their management.
    for (const { id, line, name } of packages) {
      const known = records.get(id);
      if (
        (known === undefined
          ? !records.has(note.id)
          : PACKAGE.read(parseItem(known.line))?.role === 'presence') &&
        rollout?.names?.has(name) !== true
      )
        records.set(id, {
          line,
          origin: { since: sequence },
          began: sequence,
          progress: 'done',
          subjects: [],
        });
    }
    return withDerived(bundle, peers === undefined ? [] : [note]);
  }
  const pins = new Map<string, string>();
  const items = packages.flatMap(({ name, packageName, version }): BundleItem[] => {
    const problem = problemOfPackage(packageName, version === NOT_INSTALLED ? '' : version);
    if (problem !== undefined) return [leftOut(name, problem)];
    const presence = {
      packageName,
      version: version === NOT_INSTALLED ? version : ANY_VERSION,
      role: 'presence',
    };
    const own = derivedItem(PACKAGE, name, packageName, presence);
    if (version === presence.version) return [own];
    pins.set(packageName, version);
    return [
      own,
      derivedItem(PACKAGE, name, `${packageName} version`, { packageName, version, role: 'version' }),
    ];
  });
  const pinned = packages.filter(({ packageName }) => pins.has(packageName));
  const kernels = kernelItems(pinned);
  const locksKernelParts = !kernels.some(({ id }) => isDeferred(state, id));
  const rest = { ...bundle, items: bundle.items.filter(({ type }) => type !== PACKAGE.type) };
  return withDerived(rest, [
    note,
    ...items,
    ...kernels,
    ...(pins.size === 0 ? [] : managerOf(host).pins(host, pins, locksKernelParts)),
  ]);
}

/** Returns the version that a step needs, or undefined. If a package has several steps, the highest rank counts. */
function wishOf({
  item,
  declared: {
    wish: [name, version],
  },
  observed,
  scene: { state },
}: PackageSight): { readonly version: string; readonly rank: number } | undefined {
  const [role = '', { isEnded = false, origin } = {}] = [item.role, state.records.get(item.id)];
  const original = state.originals.get(`${role} of ${name}`) as string | undefined;
  const former = original === NOT_INSTALLED ? undefined : original;
  if (!isEnded)
    return version === ANY_VERSION
      ? { version: (origin?.undoes === undefined ? undefined : former) ?? version, rank: 0 }
      : { version, rank: 3 };
  if (role === 'presence' && original === NOT_INSTALLED) return { version: original, rank: 2 };
  return former === undefined || (role === 'presence' && observed.has(name))
    ? undefined
    : { version: former, rank: 1 };
}

/** Returns the versions that ended pins return to, if an adopted update has replaced the version from before the pin. */
async function adoptedInstead(
  { host, bundle }: Scene,
  chosen: Iterable<readonly [PackageSight, string]>,
): Promise<PackageWishes> {
  const returns = [...chosen].flatMap(([{ item, observed, scene }, former]) => {
    if (item.role !== 'version' || scene.state.records.get(item.id)?.isEnded !== true) return [];
    const version = adoptedOn(host, bundle).versions.get(observed.get(item.packageName)?.name ?? '')?.version;
    return version === undefined ? [] : { name: item.packageName, versions: former.split(','), version };
  });
  return new Map(
    (await onlyUpgrades(host, managerOf(host), returns)).map(({ name, version }) => [name, version]),
  );
}

const backoff = new TransactionBackoff();

/** Returns the reasons of the failures, by the names of the packages. */
async function change(
  newest: PackageSight,
  groups: readonly PackageWishes[],
): Promise<ReadonlyMap<string, Reason>> {
  const { scene, observed } = newest;
  const { host, bundle } = scene;
  const all = groups.flatMap((group) => [...group]);
  const units = host.hasSystemd ? await listUnits(host) : undefined;
  const transaction = await followOriginals(scene, () => runTransaction(scene, observed, groups));
  const { changes, errors } = transaction;
  if (units !== undefined && changes.size > 0) await watchServices(newest, changes, units);
  const installed = await installedOn(host, bundle, scene.state.originals);
  // dpkg also drops a package if several others replace its files together.
  for (const [key, { name }] of observed)
    if (
      key === name &&
      !changes.has(name) &&
      ![name, withoutArchitecture(name)].some((each) => installed.has(each))
    )
      say(`the package ${name} is gone, although the plan did not remove it`);
  return new Map(
    all.flatMap(([name, version]) => {
      const difference = differenceFrom(version, installed.get(name));
      const cause = (transaction.refusals.get(name) ?? installed.get(name)?.failure ?? errors)
        .replaceAll(/\s+/gu, ' ')
        .trim();
      return difference === undefined || transaction.needed.has(name)
        ? []
        : [[name, failedWith(cause || difference)]];
    }),
  );
}

const sinceOf = ({ scene, item }: PackageSight): number =>
  scene.state.records.get(item.id)?.origin.since ?? -1;
/** The packages that have only come with declared ones. */
const dependenciesOf = cached(
  ({ host }: Scene) =>
    new Set(
      historyOf(host).flatMap(({ others }) =>
        others.flatMap(([name, from]) => (from === NOT_INSTALLED ? name : [])),
      ),
    ),
);
const isManaged = ({ bundle }: Scene): boolean => bundle.header.managesPackages;

/** The question costs a run of the manager, so only a new declaration asks it. */
async function withMarks(
  { host, bundle, state }: Scene,
  installed: InstalledPackages,
): Promise<InstalledPackages> {
  const fresh = PACKAGE.all(bundle.items).flatMap(({ id, packageName, role, version }) => {
    const found = installed.get(packageName);
    const isNew =
      role === 'presence' && version === ANY_VERSION && state.records.get(id)?.progress !== 'done';
    return isNew && found !== undefined ? [[packageName, { ...found, isAutomatic: true }] as const] : [];
  });
  if (fresh.length === 0 || host.isOffline) return installed;
  const automatic = new Set(await managerOf(host).automatic(host));
  return new Map([...installed, ...fresh.filter(([, { name }]) => automatic.has(name))]);
}

async function markAsManual(sights: readonly PackageSight[]): Promise<void> {
  const names = sights.flatMap(({ item: { packageName }, observed }) =>
    observed.get(packageName)?.isAutomatic === true ? packageName : [],
  );
  const host = sights[0]?.scene.host;
  const result =
    host === undefined || names.length === 0 ? undefined : await managerOf(host).mark(host, names, false);
  if (result !== undefined && result.status !== 0) throw new Error(failureOf(result));
}

export const packageKind: ItemKind<
  PackageSight['declared'],
  InstalledPackages,
  string,
  ItemOf<typeof PACKAGE>
> = {
  format: PACKAGE,
  stage: STAGES.packages,
  findLosses: findLostVersions,
  // Packages come and go in one transaction.
  endsInStage: true,
  affectsAll: true,
  // A capture removes no package.
  comparedSince: (item, { compared }) =>
    PACKAGE.read(item)?.version === NOT_INSTALLED ? undefined : compared,
  derive: withPackages,
  deriveFromResult: ({ host }) => Promise.resolve(lostEditProblems(host)),
  declare: ({ packageName, version }) => ({ wish: [packageName, version] }),
  async observer(scene) {
    await awaitTransaction(scene.host);
    const installed = await withMarks(
      scene,
      await installedOn(scene.host, scene.bundle, scene.state.originals),
    );
    return () => installed;
  },
  fields: {
    wish: ([name, version], installed) =>
      differenceFrom(version, installed.get(name)) ??
      unless(
        version !== ANY_VERSION || installed.get(name)?.isAutomatic !== true,
        'is installed only as a dependency',
      ),
  },
  circumstances({ item: { packageName: name, role }, observed, scene }) {
    if (role === undefined) return { isOnlyCompared: true };
    const isDependency = role === 'presence' && dependenciesOf(scene).has(observed.get(name)?.name ?? '');
    // The initramfs has neither the network nor the services that packages need.
    if (scene.host.isOffline) return { obstacle: LATER };
    const notes = { foreign: observed.has(`${name}.*`), mark: observed.get(name)?.isAutomatic };
    return {
      present: [
        [`${role} of ${name}`, isDependency ? NOT_INSTALLED : versionIn(observed, name)],
        ...Object.entries(notes).flatMap(([note, isTrue]) =>
          isTrue === true && role === 'presence' ? [[`${note} of ${name}`, ''] as const] : [],
        ),
      ],
    };
  },
  async changeTogether(sights) {
    await markAsManual(sights);
    const chosen = new Map<string, readonly [PackageSight, string]>();
    const ranked = sights.flatMap((sight) =>
      [wishOf(sight) ?? []].flat().map((wish) => ({ ...wish, sight })),
    );
    for (const { sight, version } of ranked.sort((a, b) => a.rank - b.rank))
      chosen.set(sight.declared.wish[0], [sight, version]);
    const adopted = sights[0] && (await adoptedInstead(sights[0].scene, chosen.values()));
    for (const [name, [sight, version]] of chosen) chosen.set(name, [sight, adopted?.get(name) ?? version]);
    const due = [...chosen].filter(
      ([name, [{ observed, scene }, version]]) =>
        isManaged(scene) && differenceFrom(version, observed.get(name)),
    );
    const newest = due.map(([, [sight]]) => sight).sort((a, b) => sinceOf(b) - sinceOf(a))[0];
    if (newest === undefined) return new Map();
    const { host } = newest.scene;
    if (!host.isRoot || host.isOffline)
      throw new Error('only root on the running system or in an image can change packages');
    // The packages of one commit change together. At a boot and in an undo, one missing package must not keep all others away.
    const groups = groupedBy(due, ([name, [sight]]) =>
      host.isBooting || sight.scene.state.records.get(sight.item.id)?.isEnded === true
        ? name
        : sinceOf(sight),
    );
    const wished = Array.from(
      groups.values(),
      (group) => new Map(group.map(([name, [, version]]) => [name, version])),
    );
    const reasons = await backoff.attempt(newest.scene, wished, () => change(newest, wished));
    return new Map(sights.map(({ item, declared: { wish } }) => [item.id, reasons.get(wish[0])]));
  },
  put({
    declared: {
      wish: [name, version],
    },
    observed,
    scene,
  }) {
    if (!isManaged(scene))
      throw new NotApplied({ code: 'unmanaged', detail: differenceFrom(version, observed.get(name)) ?? '' });
  },
  async restore({ item: { packageName: name, version, role }, scene }, [original]) {
    if (!isManaged(scene) || role !== 'presence') return;
    const manager = managerOf(scene.host);
    if (scene.state.originals.has(`mark of ${name}`)) await manager.mark(scene.host, [name], true);
    if (version === ANY_VERSION && original === NOT_INSTALLED)
      await followOriginals(scene, async () => manager.tidy?.(scene, [name]));
  },
};
