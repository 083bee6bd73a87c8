/** Turns the last observation of a run into its outcome. */
import { LATER, NEEDS_REBOOT, type Scene } from '../kinds/kind.ts';
import { ONLY_COMPARED } from '../kinds/packages/package.ts';
import { isCommand } from '../state/records.ts';
import { findUnitProblems } from '../units/health.ts';
import { isOwnUnit, type UnitMemory } from '../units/memory.ts';
import type { ItemFinding } from './observe.ts';
import type { Difference, RunOutcome } from './outcome.ts';

/** A move or an undo that brings an old capture to the node is not the cause of its differences. A capture removes no package. */
function withoutBlame(difference: Difference, { bundle: { header } }: Scene): Difference {
  const { name, reason, origin } = difference;
  if (header.compared === undefined || !name.startsWith('packages ') || reason.startsWith('is installed'))
    return difference;
  return {
    ...difference,
    isOnlyCompared: true,
    origin: origin && {
      since: Math.min(origin.since, header.compared),
      rollout: header.compared >= (origin.rollout ?? 0) ? origin.rollout : undefined,
    },
  };
}

function rolloutUnitsOf({ bundle, state }: Scene, { started }: UnitMemory): RunOutcome['rolloutUnits'] {
  const { rollout } = bundle.header;
  if (rollout === undefined) return { started: [], named: [] };
  return {
    started: [...started].flatMap(([unit, { origin }]) => (origin.rollout === rollout.id ? unit : [])),
    named: bundle.items
      .filter(({ id }) => state.records.get(id)?.origin.rollout === rollout.id)
      .flatMap(({ type, args, jobs }) =>
        type === 'unit' ? args.slice(0, 1) : jobs.flatMap((job) => /^re\w+\/(.*)/u.exec(job)?.[1] ?? []),
      ),
  };
}

/** `failures`: the reasons of the steps that have failed, by the IDs of their items. */
export async function outcomeOf(
  scene: Scene,
  memory: UnitMemory,
  { declared, ended }: Readonly<Record<'declared' | 'ended', readonly ItemFinding[]>>,
  failures: ReadonlyMap<string, string>,
): Promise<RunOutcome> {
  const { records, jobs } = scene.state;
  const units = scene.host.hasSystemd
    ? await findUnitProblems(scene, memory)
    : { problems: [], isSettling: false };
  const differences: Difference[] = [...units.problems];
  const note = ({ item: { id, name }, obstacle }: ItemFinding, found: string | undefined): void => {
    if (found === undefined || found === LATER) return;
    const record = records.get(id);
    const origin = record?.progress === 'done' && obstacle === undefined ? record.harmedBy : record?.origin;
    differences.push({ name, reason: failures.get(id) ?? found, origin });
  };
  for (const finding of declared) note(finding, finding.difference);
  for (const finding of ended) note(finding, finding.obstacle ?? 'no longer declared');
  for (const { name = '', failure, origin } of [...jobs.values()].filter(isCommand))
    if (failure !== undefined) differences.push({ name, reason: failure, origin });
  const canHeal = ({ reason, origin }: Difference): boolean =>
    origin !== undefined &&
    reason !== NEEDS_REBOOT &&
    !reason.endsWith(ONLY_COMPARED) &&
    !/^(?:left out|needs a newer|no longer)/u.test(reason);
  return {
    differences: differences.filter(({ name }) => name !== '').map((each) => withoutBlame(each, scene)),
    isPending: units.isSettling || differences.some(canHeal) || declared.some(({ isSettling }) => isSettling),
    isSettling: units.isSettling,
    rolloutUnits: rolloutUnitsOf(scene, memory),
    hasOwnJobs: [...jobs.values()].some(({ target }) => isOwnUnit(target)),
  };
}
