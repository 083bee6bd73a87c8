/** Installs and reverts adopted updates in one transaction. */
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { failedWith } from '../../messages.ts';
import { listUnits } from '../../units/systemd.ts';
import type { Sight } from '../kind.ts';
import type { PackageFailures } from '../packages/backoff.ts';
import { versionIn } from '../packages/history.ts';
import { eraseKernels } from '../packages/kernels.ts';
import { managerOf } from '../packages/managers.ts';
import { followOriginals } from '../packages/originals.ts';
import type { PackagePlanner } from '../packages/planner.ts';
import { watchServices } from '../packages/services.ts';
import { explain, refreshInTurn, runPlan } from '../packages/transaction.ts';
import { heldUpdate, readBacklog, saveUpdateLog, type UpdateBacklog, type UpdateLog } from './backlog.ts';
import { holdIn } from './holds.ts';
import { planUpdates } from './planning.ts';
import { noteReplaced, restartOutdated } from './restarts.ts';

type UpdatesSight = Pick<Sight<unknown, unknown>, 'scene' | 'item'>;

const ROUNDS_MAX = 3;

export const planBacklog = (backlog: UpdateBacklog): Promise<PackagePlanner> =>
  planUpdates(backlog, backlog.wishes, { adopted: backlog.adopted.versions, reverted: backlog.reverted });

/** Returns the log with the planned steps. It is stored before the transaction, so that a killed run can be reverted. */
function logWith(
  { scene }: UpdatesSight,
  backlog: UpdateBacklog,
  { plan, refusals, displaced }: PackagePlanner,
): UpdateLog {
  const { adopted, installed, log, reverted, wishes } = backlog;
  const { vcluster, rollout } = scene.bundle.header;
  const causes = new Set(
    [...wishes.keys()].flatMap((name) => (reverted.has(name) ? [] : adopted.versions.get(name)?.adoption)),
  );
  const newest = adopted.adoptions.findLast((id) => causes.has(id));
  const added = [...(plan?.changes ?? [])].flatMap(([name, to]) => {
    const listed = adopted.versions.get(name);
    const [adoption, from] = [listed?.version === to ? listed.adoption : newest, versionIn(installed, name)];
    const isLogged = log.steps.some(
      (step) => step.name === name && step.to === to && step.adoption === adoption,
    );
    return adoption === undefined || reverted.has(name) || isLogged || from === to
      ? []
      : { name, from, to, adoption, vcluster, rollout: rollout?.id };
  });
  const held = [...refusals].flatMap(([name, refusal]) =>
    reverted.has(name) || (displaced.get(name) ?? holdIn(backlog, name, refusal)) === undefined
      ? []
      : heldUpdate(backlog, name, wishes.get(name) ?? '', displaced.get(name)),
  );
  // If only removals are refused, other packages need these dependencies by now.
  const areNeeded = [...refusals.keys()].every(
    (name) => !reverted.has(name) || wishes.get(name) === NOT_INSTALLED,
  );
  const kept = log.steps.filter(({ name }) => !(areNeeded && reverted.has(name) && refusals.has(name)));
  return { steps: [...kept, ...added], held: [...log.held, ...held] };
}

/** Installs what is possible, and schedules the restarts. */
export async function installUpdates(
  sight: UpdatesSight,
  backlog: UpdateBacklog,
  round = 1,
): Promise<PackageFailures> {
  const [{ scene }, { host, installed, surplus, wishes }] = [sight, backlog];
  const manager = managerOf(host);
  const refresh = wishes.size === 0 ? '' : await refreshInTurn(host, scene.bundle);
  await manager.repair?.(host);
  const planner = await planBacklog(backlog);
  const changes = planner.plan?.changes ?? new Map<string, string>();
  saveUpdateLog(host, logWith(sight, backlog, planner));
  const units = host.hasSystemd && changes.size > 0 ? await listUnits(host) : undefined;
  await noteReplaced(
    backlog,
    [...changes.keys()].filter((name) => installed.has(name)),
  );
  const automatic = new Set(await manager.automatic?.(host));
  const errors = await followOriginals(scene, () => runPlan(host, planner, installed));
  // The manager takes each package that it gets by name for an administrator's choice.
  const dependencies = [...changes].flatMap(([name, version]) =>
    version !== NOT_INSTALLED && (automatic.has(name) || !installed.has(name)) ? name : [],
  );
  if (dependencies.length > 0) await manager.mark?.(host, dependencies, true);
  if (units !== undefined) {
    await watchServices(sight, changes, units);
    await restartOutdated(sight);
  }
  if (surplus.length > 0) await eraseKernels(host, surplus);
  const next = await readBacklog(scene);
  const left = next.wishes;
  // An update can end the conflict that has held another one back.
  if (round < ROUNDS_MAX && [...left.keys()].some((name) => !wishes.has(name)))
    return installUpdates(sight, next, round + 1);
  await explain(host, planner, left, refresh);
  return new Map(
    Array.from(left, ([name, version]) => {
      const cause = (planner.refusals.get(name) ?? errors).replaceAll(/\s+/gu, ' ').trim();
      const action = version === NOT_INSTALLED ? `remove ${name}` : `install ${name} ${version}`;
      const remedy = backlog.reverted.has(name)
        ? `. To keep it, run updates adopt ${name}=${versionIn(installed, name)}`
        : '';
      return [name, failedWith(`cannot ${action}: ${cause || 'read /run/pact-node/packages.log'}${remedy}`)];
    }),
  );
}
