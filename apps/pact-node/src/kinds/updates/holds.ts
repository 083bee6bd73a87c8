/** Decides which updates a node must not install, and plans the others with exact versions. */
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Host } from '../../system/host.ts';
import type { OwnAdoptions } from '../packages/adopted.ts';
import {
  isAmong,
  isKernel,
  packagesIn,
  withoutArchitecture,
  type InstalledPackages,
  type PackagePlan,
  type PackageWishes,
} from '../packages/manager.ts';
import { managerOf } from '../packages/managers.ts';
import { PackagePlanner } from '../packages/planner.ts';
import { onlyUpgrades } from '../packages/version-order.ts';
import { isDiskless } from '../storage/file-systems.ts';

export interface UpdateContext {
  readonly host: Host;
  readonly installed: InstalledPackages;
  /** See `declaredPackages`. */
  readonly declared: PackageWishes;
  /** The packages that are on hold in the manager. */
  readonly manualHolds?: readonly string[] | undefined;
}

export const KERNEL_OF_IMAGE = 'the boot image, which has the kernel';

/** A reboot takes such a node back to the packages of its image. */
export const bootsFromImage = (host: Host): boolean => host.isLive && isDiskless(host);

export const hasKernelPin = (declared: PackageWishes): boolean => kernelPinIn(declared) !== undefined;

const kernelPinIn = (declared: PackageWishes): string | undefined =>
  [...declared].find(
    ([name, version]) => isKernel(name) && version !== ANY_VERSION && version !== NOT_INSTALLED,
  )?.[0];

/** The modules and headers must match the kernel that runs. */
const isKernelPart = (name: string): boolean =>
  isKernel(name) ||
  /^(?:kernel-(?:.*-)?(?:modules|devel|extra|optional|uki)|linux-(?:headers|modules|generic|virtual))\b/u.test(
    name,
  );

/** Returns what keeps the package itself from getting this version, or undefined. */
export function holdOn(
  { host, declared, manualHolds }: UpdateContext,
  name: string,
  version: string,
): string | undefined {
  const plain = withoutArchitecture(name);
  if (!isAmong(declared.get(plain) ?? ANY_VERSION, version)) return `the pin of ${plain}`;
  if (manualHolds?.includes(name) === true) return `the hold on ${name}`;
  if (!isKernelPart(name)) return undefined;
  if (bootsFromImage(host)) return KERNEL_OF_IMAGE;
  const kernel = kernelPinIn(declared);
  return kernel && `the pin of ${kernel}`;
}

/** Returns the hold on another package that the refusal of an update names. rpm's managers append a version to each name. */
export function holdIn(context: UpdateContext, refused: string, refusal: string): string | undefined {
  const words = new Set(
    refusal
      .match(/\w[\w+.:~^-]*[\w+]/gu)
      ?.flatMap((word) => [withoutArchitecture(word), word.replace(/-[^-]+-[^-]+\.\w+$/u, '')]),
  );
  const others = [
    ...packagesIn(context.installed).map(({ name }) => name),
    ...context.declared.keys(),
  ].filter(
    (name) =>
      words.has(withoutArchitecture(name)) && withoutArchitecture(name) !== withoutArchitecture(refused),
  );
  // Only a package without a pin accepts an empty version.
  return others.map((name) => holdOn(context, name, '')).find((hold) => hold !== undefined);
}

interface Freeze {
  readonly adopted: OwnAdoptions['versions'];
  /** The packages of a revert. Only a plan with one of them may install older versions. */
  readonly reverted: ReadonlySet<string>;
}

/** The manager picks the newest version of a dependency, so the plan is repeated with the adopted one. */
async function frozenPlan(
  context: UpdateContext,
  freeze: Freeze,
  wishes: PackageWishes,
): Promise<PackagePlan> {
  const { host, installed } = context;
  const plan = await managerOf(host).plan(host, wishes, installed, true);
  if ([...wishes.keys()].some((name) => freeze.reverted.has(name))) return plan;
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
