/** Plans updates with exact versions, whatever else the mirror offers by now. It changes nothing. */
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { messageOf } from '../../messages.ts';
import type { OwnAdoptions } from '../packages/adopted.ts';
import { versionIn } from '../packages/history.ts';
import { withoutArchitecture, type PackagePlan, type PackageWishes } from '../packages/manager.ts';
import { managerOf } from '../packages/managers.ts';
import { PackagePlanner } from '../packages/planner.ts';
import { onlyUpgrades } from '../packages/version-order.ts';
import { holdIn, holdOn, namedIn, type UpdateContext } from './holds.ts';

interface Freeze {
  readonly adopted: OwnAdoptions['versions'];
  /** The packages of a revert. Only a plan with one of them may install older versions. */
  readonly reverted: ReadonlySet<string>;
}

/**
 * Packages from one source, such as a library and its headers, need each other's exact version. The adopted versions can lack one of them,
 * or come from reports of different days. Returns the version of such a sibling for each of the `names` that can follow it.
 */
async function inLockstep(
  context: UpdateContext,
  wishes: PackageWishes,
  names: readonly string[],
): Promise<PackageWishes> {
  const { host, installed } = context;
  const offers = names.flatMap((name) => {
    const own = versionIn(installed, name);
    return [...wishes].flatMap(([other, version]) =>
      own !== NOT_INSTALLED &&
      versionIn(installed, other) === own &&
      holdOn(context, name, version) === undefined
        ? { name, version, versions: (wishes.get(name) ?? own).split(',') }
        : [],
    );
  });
  const upgrades = await onlyUpgrades(host, managerOf(host), offers);
  if (upgrades.length === 0) return new Map();
  const offered = await managerOf(host).offered(host, names);
  return new Map(
    upgrades
      .filter(({ name, version }) => offered.has(`${withoutArchitecture(name)} ${version}`))
      .map(({ name, version }) => [name, version]),
  );
}

/** Each repetition raises a version, so this ends. */
async function planInLockstep(context: UpdateContext, wishes: PackageWishes): Promise<PackagePlan> {
  const { host, installed } = context;
  const attempt = managerOf(host).plan(host, wishes, installed, true);
  const obstacles = await attempt.then(
    ({ changes }) => [...changes].flatMap(([name, version]) => (version === NOT_INSTALLED ? name : [])),
    (error: unknown) => namedIn(context, messageOf(error)),
  );
  const siblings = await inLockstep(context, wishes, obstacles);
  return siblings.size === 0 ? attempt : planInLockstep(context, new Map([...wishes, ...siblings]));
}

/** The manager picks the newest version of a dependency, so the plan is repeated with the adopted one. */
async function frozenPlan(
  context: UpdateContext,
  freeze: Freeze,
  wishes: PackageWishes,
): Promise<PackagePlan> {
  const { host, installed } = context;
  if ([...wishes.keys()].some((name) => freeze.reverted.has(name)))
    return managerOf(host).plan(host, wishes, installed, true);
  const plan = await planInLockstep(context, wishes);
  const others = [...plan.changes].flatMap(([name, version]) =>
    wishes.has(name) || version === NOT_INSTALLED
      ? []
      : { name, version, versions: installed.get(name)?.versions ?? [] },
  );
  const upgrades = await onlyUpgrades(host, managerOf(host), others);
  for (const other of others) {
    if (!upgrades.includes(other)) throw new Error(`that would downgrade the package ${other.name}`);
    if (holdOn(context, other.name, other.version) !== undefined)
      throw new Error(`that would change the held package ${other.name}`);
  }
  const moved = others.flatMap((other) => {
    const { version } = freeze.adopted.get(other.name) ?? other;
    return version === other.version ? [] : { ...other, version };
  });
  const exact = (await onlyUpgrades(host, managerOf(host), moved)).map(
    ({ name, version }) => [name, version] as const,
  );
  return exact.length === 0 ? plan : frozenPlan(context, freeze, new Map([...wishes, ...exact]));
}

/** Plans as many of the wishes as possible. Removals come last, because each one is optional. */
export async function planUpdates(
  context: UpdateContext,
  wishes: PackageWishes,
  freeze: Freeze = { adopted: new Map(), reverted: new Set() },
): Promise<PackagePlanner> {
  const planner = new PackagePlanner(context.declared, context.installed, (some) =>
    frozenPlan(context, freeze, some),
  );
  const add = (isWanted: (name: string, version: string) => boolean): Promise<void> =>
    planner.add(
      [...wishes].filter((wish) => isWanted(...wish)).map((wish) => new Map([wish])),
      wishes,
    );
  await add((_, version) => version !== NOT_INSTALLED);
  // Packages that need each other's exact version can fail one by one, if the search for a refused wish has separated them.
  const separated = [...planner.refusals].flatMap(([name, refusal]) =>
    holdIn(context, name, refusal) === undefined ? name : [],
  );
  if (separated.length > 0 && separated.length < wishes.size) {
    for (const name of separated) planner.refusals.delete(name);
    await add((name) => separated.includes(name));
  }
  await add((_, version) => version === NOT_INSTALLED);
  return planner;
}
