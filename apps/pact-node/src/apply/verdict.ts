/** Turns the last observation of a run into its outcome. */
import { reasonIn, type Reason, type ReasonCode } from '@pact-journal/boot-files/internal/protocol';
import { LATER } from '../kinds/kind.ts';
import { kindOf, KINDS_BY_STAGE } from '../kinds/table.ts';
import type { Scene } from '../scene.ts';
import { isCommand, type Origin } from '../state/records.ts';
import { findUnitProblems } from '../units/health.ts';
import { isOwnUnit, type UnitMemory } from '../units/memory.ts';
import type { ItemFinding } from './observe.ts';
import type { Difference, RunOutcome } from './outcome.ts';

/** Another run changes nothing about these. */
const LASTING: readonly ReasonCode[] = ['needsReboot', 'unmanaged', 'leftOut', 'tooOld', 'ended'];

/** A move or an undo that brings an old capture to the node is not the cause of its differences. */
const withoutBlame = (origin: Origin | undefined, compared: number): Origin | undefined =>
  origin && {
    since: Math.min(origin.since, compared),
    rollout: compared >= (origin.rollout ?? 0) ? origin.rollout : undefined,
  };

function rolloutUnitsOf({ bundle, state }: Scene, { started }: UnitMemory): RunOutcome['rolloutUnits'] {
  const { rollout } = bundle.header;
  if (rollout === undefined) return { started: [], named: [] };
  return {
    started: [...started].flatMap(([unit, { origin }]) => (origin.rollout === rollout.id ? unit : [])),
    named: bundle.items
      .filter(({ id }) => state.records.get(id)?.origin.rollout === rollout.id)
      .flatMap((item) =>
        kindOf(item).namesUnit === true
          ? item.key
          : item.jobs.flatMap((job) => /^re\w+\/(.*)/u.exec(job)?.[1] ?? []),
      ),
  };
}

/** `failures`: the reasons of the steps that have failed, by the IDs of their items. */
export async function outcomeOf(
  scene: Scene,
  memory: UnitMemory,
  { declared, ended }: Readonly<Record<'declared' | 'ended', readonly ItemFinding[]>>,
  failures: ReadonlyMap<string, Reason>,
): Promise<RunOutcome> {
  const { records, jobs } = scene.state;
  const units = scene.host.hasSystemd
    ? await findUnitProblems(scene, memory)
    : { problems: [], isSettling: false };
  const unchecked = scene.bundle.header.isPartial
    ? []
    : KINDS_BY_STAGE.flatMap((kind) => kind.unchecked?.(scene) ?? []);
  const differences: Difference[] = [...units.problems, ...unchecked];
  const note = ({ item, obstacle }: ItemFinding, found: ItemFinding['difference']): void => {
    if (found === undefined || found === LATER) return;
    const [record, compared] = [
      records.get(item.id),
      kindOf(item).comparedSince?.(item, scene.bundle.header),
    ];
    const origin = record?.progress === 'done' && obstacle === undefined ? record.harmedBy : record?.origin;
    differences.push({
      name: item.name,
      reason: failures.get(item.id) ?? found,
      ...(compared === undefined
        ? { origin }
        : { origin: withoutBlame(origin, compared), isOnlyCompared: true }),
    });
  };
  for (const finding of declared) note(finding, finding.difference);
  for (const finding of ended) note(finding, finding.obstacle ?? { code: 'ended' });
  for (const { name = '', failure, origin } of [...jobs.values()].filter(isCommand))
    if (failure !== undefined) differences.push({ name, reason: reasonIn(failure), origin });
  const canHeal = ({ reason, origin }: Difference): boolean =>
    origin !== undefined && !LASTING.includes(reason.code);
  return {
    differences: differences.filter(({ name }) => name !== ''),
    isPending:
      units.isSettling ||
      unchecked.length > 0 ||
      differences.some(canHeal) ||
      declared.some(({ isSettling }) => isSettling),
    isSettling: units.isSettling,
    rolloutUnits: rolloutUnitsOf(scene, memory),
    hasOwnJobs: [...jobs.values()].some(({ target }) => isOwnUnit(target)),
  };
}
