/** Installs and reverts adopted updates in one transaction. */
import type { Reason } from '@pact-journal/boot-files/internal/protocol';
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { failedWith, say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import type { Host } from '../../system/host.ts';
import { listUnits } from '../../units/systemd.ts';
import { NEEDS_REBOOT, type Sight } from '../kind.ts';
import type { PackageFailures } from '../packages/backoff.ts';
import { versionIn } from '../packages/history.ts';
import { eraseKernels } from '../packages/kernels.ts';
import {
  isOffered,
  withoutArchitecture,
  type PackageVersion,
  type PackageWishes,
} from '../packages/manager.ts';
import { managerOf } from '../packages/managers.ts';
import { followOriginals } from '../packages/originals.ts';
import { dropDamaged, savedFiles, savePackages } from '../packages/saved.ts';
import { watchServices } from '../packages/services.ts';
import { explain, refreshInTurn, runPlan } from '../packages/transaction.ts';
import { acceptsLossOf, findReplaced } from '../packages/way-back.ts';
import { readBacklog, readUpdateLog, saveUpdateLog, type UpdateBacklog } from './backlog.ts';
import { planCatchUp, wishesForMirror, type CatchUpPlan } from './catch-up.ts';
import { bootsFromImage } from './holds.ts';
import { excusedReverts, logWith } from './logging.ts';
import { only } from './planning.ts';
import { noteReplaced, restartOutdated, watchForReboot } from './restarts.ts';

type UpdatesSight = Pick<Sight<unknown, unknown>, 'scene' | 'item'>;

const ROUNDS_MAX = 3;

/**
 * Saves what a revert of these changes would need, and returns the versions that are lost. A diskless node loses none, because it can
 * return to its image. Its files take memory, so it saves only the versions that no repository has. While the mirror is down,
 * a failed download does not show that a version is lost.
 */
export async function secureWayBack(
  { host, installed, reverted }: UpdateBacklog,
  changes: PackageWishes,
  isMirrorDown: boolean,
): Promise<readonly PackageVersion[]> {
  const isDiskless = bootsFromImage(host);
  if (isDiskless && host.isBooting) return [];
  const updates = only(changes, (name) => !reverted.has(name));
  const replaced = await findReplaced(host, updates, installed);
  if (replaced.length === 0) return [];
  const offers = await managerOf(host).offered(
    host,
    replaced.map(({ name }) => name),
  );
  const wanted = replaced.filter((each) => !isDiskless || !isOffered(offers, each));
  const unsaved = await savePackages(host, wanted, offers);
  if (isDiskless) return [];
  const lost = unsaved.filter((each) => !(isMirrorDown ? isOffered(offers, each) : each.isInMirror));
  const risky = unsaved.flatMap((each) => (lost.includes(each) ? [] : each.name));
  if (risky.length > 0)
    say(`a revert will need the mirror, because these are not saved: ${risky.join(', ')}`);
  return lost;
}

/** Returns the packages that are only dependencies, before the transaction or after it. A successor inherits that from what it replaces. */
async function findAutomatic(
  { host, installed, log }: UpdateBacklog,
  { planner: { changes }, successors }: CatchUpPlan,
): Promise<ReadonlySet<string>> {
  if (changes.size === 0) return new Set();
  const before = new Set(await managerOf(host).automatic(host));
  const isManual = (name: string): boolean => {
    const removal = log.steps.findLast((step) => step.name === name && step.to === NOT_INSTALLED);
    if (removal !== undefined) return removal.isAutomatic !== true;
    return successors.get(name)?.some((replaced) => !before.has(replaced)) === true;
  };
  return new Set([
    ...before,
    ...[...changes.keys()].filter((name) => !installed.has(name) && !isManual(name)),
  ]);
}

/** Marks the dependencies of the last transaction. Its run can have been killed. */
export async function finishMarks(host: Host): Promise<void> {
  const { unmarked, ...log } = readUpdateLog(host);
  if (unmarked === undefined) return;
  const installed = await managerOf(host).installed(host);
  const present = unmarked.filter((name) => installed.has(name));
  if (present.length > 0) await managerOf(host).mark(host, present, true);
  saveUpdateLog(host, log);
}

function failureOf(
  { bundle }: Scene,
  { host, installed, reverted }: UpdateBacklog,
  [name, version]: readonly [string, string],
  cause: string,
  isMissing: boolean,
): Reason {
  const action = version === NOT_INSTALLED ? `remove ${name}` : `install ${name} ${version}`;
  const text = `cannot ${action}: ${cause.replaceAll(/\s+/gu, ' ').trim() || 'read /run/pact-node/packages.log'}`;
  if (!reverted.has(name))
    return failedWith(`${text}${isMissing ? '. To get a newer version, run updates adopt again' : ''}`);
  if (bootsFromImage(host))
    return bundle.header.reboot === undefined
      ? failedWith(`${text}. Reboot the node, or revert with --reboot, so that it returns to its image`)
      : { ...NEEDS_REBOOT, detail: text };
  const remedy = isMissing ? `revert with --accept-loss package:${withoutArchitecture(name)}, or run` : 'run';
  return failedWith(`${text}. To keep it, ${remedy} updates adopt ${name}=${versionIn(installed, name)}`);
}

/** Saves the way back, runs the plan, and schedules the restarts. Returns the errors of the manager. */
async function carryOut(
  sight: UpdatesSight,
  backlog: UpdateBacklog,
  plan: CatchUpPlan,
  isMirrorDown: boolean,
): Promise<string> {
  const [{ scene }, { host, installed }, { planner }] = [sight, backlog, plan];
  const { changes } = planner;
  const lost = new Set<string>();
  for (const { name, version } of await secureWayBack(backlog, changes, isMirrorDown))
    if (acceptsLossOf(scene.bundle, name)) lost.add(name);
    else say(`a revert cannot restore ${name} ${version}: it is neither saved nor in a repository`);
  const automatic = await findAutomatic(backlog, plan);
  saveUpdateLog(host, logWith(scene.bundle, backlog, { ...plan, lost, automatic }));
  for (const name of excusedReverts(scene.bundle, backlog, plan).keys())
    say(`${name} is not reverted: ${planner.refusals.get(name)?.text ?? ''}`);
  const units = host.hasSystemd && changes.size > 0 ? await listUnits(host) : undefined;
  await noteReplaced(
    backlog,
    [...changes.keys()].filter((name) => installed.has(name)),
  );
  const errors = await watchForReboot(host, changes, () =>
    followOriginals(scene, () => runPlan(host, planner, installed)),
  );
  await finishMarks(host);
  if (units !== undefined) {
    await watchServices(sight, changes, units);
    await restartOutdated(sight);
  }
  return errors;
}

/** One failed download stops a whole transaction. Returns true if that can have kept back a saved package. */
function waitsForMirror(next: UpdateBacklog, changes: PackageWishes): boolean {
  const left = only(next.wishes, (name) => changes.has(name));
  const remote = wishesForMirror({ ...next, wishes: left });
  return remote.size > 0 && remote.size < left.size;
}

/** Installs what is possible, and returns what is not. */
export async function installUpdates(
  sight: UpdatesSight,
  backlog: UpdateBacklog,
  round = 1,
): Promise<PackageFailures> {
  const [{ scene }, { host, surplus, wishes }] = [sight, backlog];
  await dropDamaged(host, savedFiles(host, wishes).values());
  const refresh = wishesForMirror(backlog).size === 0 ? '' : await refreshInTurn(host, scene.bundle);
  await managerOf(host).repair?.(host);
  const plan = await planCatchUp(backlog, scene.bundle.header);
  const { planner, missing } = plan;
  const errors = await carryOut(sight, backlog, plan, refresh !== '');
  if (surplus.length > 0) await eraseKernels(host, surplus);
  let next = await readBacklog(scene);
  if (waitsForMirror(next, planner.changes)) {
    const { reverted } = next;
    const reverts = { ...next, wishes: only(next.wishes, (name) => reverted.has(name)) };
    await carryOut(
      sight,
      reverts,
      await planCatchUp(reverts, scene.bundle.header, { withoutMirror: true }),
      true,
    );
    next = await readBacklog(scene);
  }
  // An update can end the conflict that has held another one back.
  if (round < ROUNDS_MAX && [...next.wishes.keys()].some((name) => !wishes.has(name)))
    return installUpdates(sight, next, round + 1);
  const refusals = await explain(host, planner, next.wishes, refresh);
  // A missing version comes first, because it is often the cause of the others.
  const left = [...next.wishes].sort(([a], [b]) => Number(missing.has(b)) - Number(missing.has(a)));
  return new Map(
    left.map((wish) => [
      wish[0],
      failureOf(scene, backlog, wish, refusals.get(wish[0]) ?? errors, missing.has(wish[0])),
    ]),
  );
}
