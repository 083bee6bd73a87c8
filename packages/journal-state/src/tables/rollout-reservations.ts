/** What the steps of a rollout mean for the nodes that its observer has reserved. A reservation lasts as long as the survey has `reserves`. */
import type { RolloutStep, Survey } from '../rollout-types.ts';
import type { ComputeNodeId } from '../types.ts';
import type { Place } from './rollout-nodes.ts';

interface Surveyed {
  survey?: Survey;
  readonly reached: ReadonlyMap<ComputeNodeId, Place>;
}

type Changing = Surveyed & { readonly reached: Map<ComputeNodeId, Place> };

/** Returns true if nodes are reserved, and none of them has the change without a result. */
export const awaitsCanary = ({ reached, survey }: Surveyed): boolean =>
  survey?.reserves === true && survey.nodes.every((nodeId) => reached.get(nodeId)?.proof !== 'reserved');

/** Returns the canaries and their peer, once they are chosen. */
export function chosenBy({ survey }: Surveyed): readonly ComputeNodeId[] {
  if (survey?.reserves !== true || survey.peers === undefined) return [];
  return survey.phase === 'reserve' ? survey.nodes : [...survey.nodes, ...survey.peers];
}

/** Call this after a wave has added these nodes. */
export function markReservedCanary({ reached, survey }: Changing, nodes: readonly ComputeNodeId[]): void {
  if (survey?.reserves !== true || survey.phase !== 'wave') return;
  for (const nodeId of survey.nodes) {
    const place = reached.get(nodeId);
    if (place?.wasOff === false && nodes.includes(nodeId))
      reached.set(nodeId, { ...place, proof: 'reserved' });
  }
}

/**
 * Call this before the step changes the rollout. A canary with the change stays reserved until it has passed its test, or a person has
 * accepted an unknown result. All other nodes return to users when the rollout stops.
 */
export function followReservation(
  rollout: Changing & { readonly unknown?: { readonly reason?: string } },
  { step, unknown }: RolloutStep,
  nodes: readonly ComputeNodeId[],
  isUndone: boolean,
): void {
  const { reached, survey } = rollout;
  if (survey?.reserves !== true || isUndone) return;
  const hasCanary = !awaitsCanary(rollout);
  const isAccepted = rollout.unknown?.reason === undefined;
  for (const canary of survey.nodes) {
    const found = reached.get(canary);
    if (found?.proof !== 'reserved') continue;
    const { proof: _proof, ...place } = found;
    const hasPassed =
      step === 'resume' ? place.result === 'passed' : step === 'pass' && isAccepted && nodes.includes(canary);
    if (step === 'aside' && nodes.includes(canary)) reached.set(canary, { ...place, proof: 'missed' });
    else if (hasPassed) reached.set(canary, place);
  }
  const { baseline: _baseline, peers: _peers, reserves: _reserves, ...others } = survey;
  const isOver = hasCanary
    ? awaitsCanary(rollout)
    : step === 'pause' || step === 'undo' || step === 'complete';
  if (isOver) rollout.survey = { ...others, nodes: [], phase: 'wave' };
  else if (step === 'pause' && unknown === true) rollout.survey = { ...survey, peers: [] };
}
