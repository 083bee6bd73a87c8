/** Lists a node's packages and their available updates. It downloads the lists of the repositories, and changes no package. */
import type { PackageInventory, PendingUpdate } from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { messageOf, say } from '../../messages.ts';
import type { Host } from '../../system/host.ts';
import { adoptedOn, systemOf, type OwnAdoptions } from '../packages/adopted.ts';
import {
  awaitTransaction,
  damageOf,
  isKernel,
  outputOf,
  packagesIn,
  withoutArchitecture,
  type PackageWishes,
} from '../packages/manager.ts';
import { managerOf, readInstalled } from '../packages/managers.ts';
import { onlyUpgrades } from '../packages/version-order.ts';
import { findIrreplaceable } from '../packages/way-back.ts';
import { readUpdateLog } from './backlog.ts';
import { bootsFromImage, holdIn, holdOn, KERNEL_OF_IMAGE, pinsIn, type UpdateContext } from './holds.ts';
import { planUpdates } from './planning.ts';
import { findServices, SERVICE_MANAGER, type RunningService } from './processes.ts';
import { filesOf, findOutdated, readKernels, runsOldKernel, runsUnpinnedKernel } from './restarts.ts';

type FoundUpdates = Pick<PackageInventory, 'pending' | 'marksSecurity' | 'unknown'>;

/** A pin or a lock hides an update from the manager's list. Returns the newest version of each of these packages that has a newer one. */
async function hiddenUpdates(
  { host, installed }: UpdateContext,
  names: readonly string[],
): Promise<PackageWishes> {
  const offered = names.length === 0 ? [] : [...(await managerOf(host).offered(host, names))];
  const offers = names.flatMap((name) => {
    const start = `${withoutArchitecture(name)} `;
    const all = offered.flatMap((each) => (each.startsWith(start) ? each.slice(start.length) : []));
    const own = installed.get(name)?.versions ?? [];
    return all.map((version) => ({
      name,
      version,
      versions: [...own, ...all.filter((other) => other !== version)],
    }));
  });
  return new Map(
    (await onlyUpgrades(host, managerOf(host), offers)).map(({ name, version }) => [name, version]),
  );
}

/** Returns the services that have loaded a file of each package. Few packages have any, so halving saves most questions. */
async function usersOfPackages(
  host: Host,
  names: readonly string[],
  services: readonly RunningService[],
): Promise<ReadonlyMap<string, readonly RunningService[]>> {
  if (services.length === 0) return new Map();
  const paths = new Set(await filesOf(host, names));
  const users = services.filter(({ files }) => files.some((path) => paths.has(path)));
  const half = Math.floor(names.length / 2);
  if (half === 0) return new Map(names.map((name) => [name, users]));
  return new Map([
    ...(await usersOfPackages(host, names.slice(0, half), users)),
    ...(await usersOfPackages(host, names.slice(half), users)),
  ]);
}

/** Returns what the update of each package needs to take effect. */
async function findNeeds(
  context: UpdateContext,
  names: readonly string[],
): Promise<ReadonlyMap<string, Pick<PendingUpdate, 'needsReboot' | 'restarts'>>> {
  const { host } = context;
  if (names.length === 0) return new Map();
  const users = await usersOfPackages(host, names, await findServices(host, 'all'));
  const [hasDisk, ownsKernel] = [!bootsFromImage(host), (await readKernels(context)).running.length > 0];
  return new Map(
    names.map((name) => {
      const services = users.get(name) ?? [];
      const isStuck = (ownsKernel && isKernel(name)) || services.some(({ canRestart }) => !canRestart);
      const units = services.flatMap(({ unit, canRestart, dependents }) =>
        canRestart ? [unit === SERVICE_MANAGER ? 'systemd' : unit, ...dependents] : [],
      );
      return [name, { needsReboot: (hasDisk && isStuck) || undefined, restarts: [...new Set(units)].sort() }];
    }),
  );
}

/** Returns what the manager would change for these candidates, and why it would leave out the others. */
async function tryCandidates(
  context: UpdateContext,
  candidates: PackageWishes,
): Promise<Readonly<Record<'changes' | 'holds', ReadonlyMap<string, string>>>> {
  const holds = new Map<string, string>();
  for (const [name, version] of candidates) {
    const hold = context.installed.has(name)
      ? holdOn(context, name, version)
      : 'a change of its architecture';
    if (hold !== undefined) holds.set(name, hold);
  }
  const { plan, refusals } = await planUpdates(
    context,
    new Map([...candidates].filter(([name]) => !holds.has(name))),
  );
  for (const [name, refusal] of refusals) {
    const hold = holdIn(context, name, refusal);
    if (hold === undefined) say(`cannot update ${name}: ${refusal}`);
    holds.set(name, hold ?? 'a conflict, which pact-node updates explains');
  }
  return { changes: plan?.changes ?? new Map(), holds };
}

const whyWithheld = (context: UpdateContext, name: string, version: string): string =>
  holdOn(context, name, version) ??
  (version === NOT_INSTALLED ? 'its replacement by another package' : 'a setting of the package manager');

/** The plans add the dependencies, so that an adoption can freeze their versions too. */
async function findUpdates(base: UpdateContext): Promise<FoundUpdates> {
  const { host, installed, declared } = base;
  const context = { ...base, manualHolds: await managerOf(host).held?.(host) };
  const {
    candidates,
    blocked = [],
    withheld = new Map<string, string>(),
    insecure,
  } = await managerOf(host).updates(host, installed);
  const { changes, holds } = await tryCandidates(context, candidates);
  const fixes = new Map([...changes].filter(([name]) => insecure?.has(name)));
  const forFixes = fixes.size === changes.size ? changes : (await planUpdates(context, fixes)).plan?.changes;
  const mayBeHidden = (name: string): boolean =>
    !candidates.has(name) &&
    !withheld.has(name) &&
    (blocked.includes(name) ||
      insecure?.has(name) === true ||
      (declared.get(withoutArchitecture(name)) ?? ANY_VERSION) !== ANY_VERSION);
  const hidden = await hiddenUpdates(
    context,
    packagesIn(installed)
      .map(({ name }) => name)
      .filter(mayBeHidden),
  );
  const reasons = new Map([...holds, ...(await tryCandidates(context, hidden)).holds]);
  const replaced = [...changes.keys()].flatMap((name) => installed.get(name) ?? []);
  const irreversible = (await findIrreplaceable(host, replaced)).map(({ name }) => name);
  const needs = await findNeeds(
    context,
    replaced.map(({ name }) => name),
  );
  const pending = Array.from(
    new Map([...withheld, ...hidden, ...candidates, ...changes]),
    ([name, version]): PendingUpdate => ({
      name,
      version,
      from: installed.get(name)?.versions.join(),
      security:
        insecure?.has(name) === true ? 'fix' : forFixes?.has(name) === true ? 'dependency' : undefined,
      heldBy: changes.has(name) ? undefined : (reasons.get(name) ?? whyWithheld(context, name, version)),
      ...(needs.get(name) ?? { restarts: [] }),
      isIrreversible: irreversible.includes(name) || undefined,
    }),
  );
  return {
    pending: pending.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    marksSecurity: insecure !== undefined,
  };
}

/** A mirror that lags must not make the next adoption lower a version. */
async function withoutSetbacks(
  host: Host,
  pending: readonly PendingUpdate[],
  adopted: OwnAdoptions,
): Promise<readonly PendingUpdate[]> {
  const offers = pending.map(({ name, version }) => ({
    name,
    versions: [version],
    version: adopted.versions.get(name)?.version ?? version,
  }));
  const newer = await onlyUpgrades(host, managerOf(host), offers);
  return pending.map((update) => {
    const version = newer.find(({ name }) => name === update.name)?.version;
    return {
      ...update,
      heldBy: update.heldBy ?? (version && `the adopted version ${version}, which is newer`),
    };
  });
}

/** The manager's own words stay on the node, because the address of a mirror can contain a password. */
async function askMirror(
  context: UpdateContext,
  bundle: Pick<Bundle, 'items' | 'contents'>,
): Promise<FoundUpdates> {
  try {
    outputOf(await managerOf(context.host).refresh(context.host, bundle));
    const found = await findUpdates(context);
    return {
      ...found,
      pending: await withoutSetbacks(context.host, found.pending, adoptedOn(context.host, bundle)),
    };
  } catch (error) {
    say(`cannot find the updates: ${messageOf(error)}`);
    return { pending: [], marksSecurity: false, unknown: 'the package manager cannot read its repositories' };
  }
}

/** Throws if the node cannot read its own packages or processes. */
export async function takeInventory(
  host: Host,
  bundle: Pick<Bundle, 'items' | 'contents'>,
): Promise<PackageInventory> {
  await awaitTransaction(host);
  const context = { host, installed: await readInstalled(host), declared: pinsIn(bundle) };
  // rpm lists its trusted keys as packages without an architecture.
  const packages = packagesIn(context.installed).filter(({ name }) => !name.startsWith('gpg-pubkey.'));
  if (packages.length === 0) throw new Error('neither dpkg nor rpm has installed a package on this system');
  const found = await askMirror(context, bundle);
  const outdated = await findOutdated(host);
  const units = (isRestart: boolean): readonly string[] =>
    outdated.flatMap(({ unit, canRestart }) => (canRestart === isRestart ? unit : [])).toSorted();
  const missing = [
    ...readUpdateLog(host).steps,
    ...found.pending.filter(({ heldBy }) => heldBy === KERNEL_OF_IMAGE),
  ];
  return {
    system: systemOf(host),
    installed: packages
      .map(({ name, versions }) => `${name} ${versions.join()}\n`)
      .toSorted()
      .join(''),
    ...found,
    awaitsRestart: units(true),
    awaitsReboot: [
      ...((await runsOldKernel(context, () => true)) || (await runsUnpinnedKernel(context))
        ? ['kernel']
        : []),
      ...units(false),
    ],
    broken: packages.flatMap((each) => (damageOf(each) === undefined ? [] : each.name)).toSorted(),
    imageLacks: bootsFromImage(host) ? new Set(missing.map(({ name }) => name)).size : undefined,
  };
}
