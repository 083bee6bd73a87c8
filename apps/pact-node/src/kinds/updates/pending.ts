/** Finds the updates that the manager would install, and what holds the others back. It downloads the lists, and changes no package. */
import { HELD_BY_PHASING, type PendingUpdate } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../../bundle/bundle.ts';
import { say } from '../../messages.ts';
import {
  offersIn,
  withoutArchitecture,
  type AvailableUpdates,
  type PackageOffers,
  type PackageWishes,
} from '../packages/manager.ts';
import { managerOf } from '../packages/managers.ts';
import { oneByOne, type PackagePlanner } from '../packages/planner.ts';
import { findUnsavable } from '../packages/saved.ts';
import { findReplaced } from '../packages/way-back.ts';
import { bootsFromImage, holdAmong, holdOn, type UpdateContext } from './holds.ts';
import { findNeeds } from './needs.ts';
import {
  addPlanned,
  addRemaining,
  exactPlanner,
  isRemoval,
  limitsOf,
  only,
  planOwnUpgrade,
  rulesForUpdates,
  type OwnUpgrade,
} from './planning.ts';

const SETTING = 'a setting of the package manager';

interface Listing extends UpdateContext {
  readonly available: AvailableUpdates;
  readonly hidden: PackageOffers;
  readonly upgrade: OwnUpgrade;
}

/** Returns a planner that has these parts of the manager's upgrade, with all that they need. */
async function planFor(listing: Listing, wishes: PackageWishes): Promise<PackagePlanner> {
  const planner = exactPlanner(listing, listing.hidden);
  await addPlanned(planner, listing, wishes, listing.upgrade);
  await addRemaining(planner, listing, wishes, listing.upgrade);
  return planner;
}

/** Returns the manager's own upgrade, or as much of it as the declarations allow. */
async function allowedChanges(listing: Listing): Promise<PackageWishes> {
  const { available, installed, upgrade } = listing;
  const { changes } = upgrade;
  const { former } = rulesForUpdates(listing, upgrade);
  const isAllowed = ([name, version]: readonly [string, string]): boolean =>
    holdOn(listing, name, version) === undefined && (!isRemoval(name, version) || former.has(name));
  if (changes !== undefined && [...changes].every(isAllowed)) return changes;
  const wishes = only(changes ?? available.newer, (...wish) => installed.has(wish[0]) && isAllowed(wish));
  return (await planFor(listing, wishes)).changes;
}

/** Returns what holds each of these updates back. The manager gives a reason only if it gets them by name. */
async function findHolds(
  listing: Listing,
  changes: PackageWishes,
  left: PackageWishes,
): Promise<ReadonlyMap<string, string>> {
  const known = (name: string, version: string): string | undefined =>
    holdOn(listing, name, version) ?? (listing.available.phased?.has(name) ? HELD_BY_PHASING : undefined);
  const planner = exactPlanner(listing, listing.hidden);
  planner.wishes = only(changes, (name, version) => !isRemoval(name, version));
  const open = only(left, (name, version) => known(name, version) === undefined && !isRemoval(name, version));
  await planner.add(oneByOne(open), rulesForUpdates(listing, listing.upgrade));
  const reasonOf = (name: string, version: string): string => {
    const refusal = planner.refusals.get(name);
    if (isRemoval(name, version)) return `the declaration of ${withoutArchitecture(name)}`;
    if (refusal === undefined) return SETTING;
    const hold = holdAmong(listing, name, refusal.obstacles);
    if (hold !== undefined) return hold;
    say(`cannot update ${name}: ${refusal.text}`);
    return /No match|find a match|exclude|\block/u.test(refusal.text)
      ? SETTING
      : 'a conflict, which pact-node updates explains';
  };
  return new Map(Array.from(left, (wish) => [wish[0], known(...wish) ?? reasonOf(...wish)]));
}

/** Returns the changes of an adoption with `--security`. A security pocket can have a smaller fix than the newest version. */
async function securityChanges(listing: Listing, changes: PackageWishes): Promise<PackageWishes> {
  const { insecure, fixes = new Map<string, string>(), newer } = listing.available;
  const smaller = only(
    fixes,
    (name, version) =>
      version !== (changes.get(name) ?? newer.get(name)) && holdOn(listing, name, version) === undefined,
  );
  const wishes = new Map([...only(changes, (name) => insecure?.has(name) === true), ...smaller]);
  if (smaller.size === 0 && wishes.size === changes.size) return changes;
  return (await planFor(listing, wishes)).changes;
}

/** Returns the packages of these changes whose installed version is lost. */
async function findLost(
  { host, installed }: Listing,
  changes: PackageWishes,
  offersFor: (names: readonly string[]) => Promise<PackageOffers>,
): Promise<ReadonlySet<string>> {
  const replaced = bootsFromImage(host) ? [] : await findReplaced(host, changes, installed);
  const offers = await offersFor(replaced.map(({ name }) => name));
  return new Set((await findUnsavable(host, replaced, offers)).map(({ name }) => name));
}

/** Returns the packages that a revert would leave: the lost ones, and all that their new versions need. */
async function findIrreversible(listing: Listing, lost: PackageWishes): Promise<ReadonlySet<string>> {
  return new Set([...lost.keys(), ...(await planFor(listing, lost)).changes.keys()]);
}

/** Throws if a repository cannot be read. The list includes dependencies, so that an adoption freezes the whole plan. */
export async function findPending(
  context: UpdateContext,
  bundle: Pick<Bundle, 'items'>,
): Promise<{ readonly pending: readonly PendingUpdate[]; readonly marksSecurity: boolean }> {
  const { host, installed } = context;
  const available = await managerOf(host).updates(host, installed, bundle);
  const { newer, insecure } = available;
  const offersFor = async (names: readonly string[]): Promise<PackageOffers> =>
    available.offers ?? (names.length === 0 ? offersIn([]) : managerOf(host).offered(host, names));
  const limits = limitsOf(
    context,
    await offersFor([...only(newer, (name) => !!holdOn(context, name, '')).keys()]),
  );
  const listing = {
    ...context,
    available,
    hidden: limits.hidden,
    upgrade: await planOwnUpgrade(context, limits),
  };
  const changes = await allowedChanges(listing);
  const replacements = only(listing.upgrade.changes ?? new Map(), isRemoval);
  const left = only(new Map([...newer, ...replacements]), (name) => !changes.has(name));
  const holds = await findHolds(listing, changes, left);
  const forFixes = await securityChanges(listing, changes);
  const possible = new Map([...forFixes, ...changes]);
  const lost = await findLost(listing, possible, offersFor);
  const lostAmong = (some: PackageWishes): PackageWishes => only(some, (name) => lost.has(name));
  const irreversible = await findIrreversible(listing, lostAmong(possible));
  const marksFix = [...forFixes].some(
    ([name, version]) => irreversible.has(name) && !lost.has(name) && !isRemoval(name, version),
  );
  const irreversibleFixes =
    marksFix && lostAmong(forFixes).size < lost.size
      ? await findIrreversible(listing, lostAmong(forFixes))
      : irreversible;
  const needs = await findNeeds(
    context,
    [...possible.keys()].filter((name) => installed.has(name)),
  );
  const pending = Array.from(
    new Map([...forFixes, ...left, ...changes]),
    ([name, version]): PendingUpdate => {
      const heldBy = changes.has(name)
        ? undefined
        : (holds.get(name) ?? 'a newer update that does not need it');
      const fix = forFixes.get(name);
      return {
        name,
        version,
        from: installed.get(name)?.versions.join(),
        security: insecure?.has(name) === true ? 'fix' : fix === undefined ? undefined : 'dependency',
        securityVersion: fix !== version || heldBy !== undefined ? fix : undefined,
        heldBy,
        ...(needs.get(name) ?? { restarts: [] }),
        isIrreversible: irreversible.has(name) || undefined,
        isFixReversible:
          (fix !== undefined && irreversible.has(name) && !irreversibleFixes.has(name)) || undefined,
      };
    },
  );
  return {
    pending: pending.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    marksSecurity: insecure !== undefined,
  };
}
