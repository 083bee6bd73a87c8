/** What the entries of a rollout record about each of its nodes. */
import { nodesIn } from '../parse/scope.ts';
import type { RolloutPlan, RolloutStep } from '../rollout-types.ts';
import { timestampToMs } from '../timestamp.ts';
import type { ComputeNodeId, ConfigEntry, EntrySeq } from '../types.ts';

/** How a node has joined a rollout. Only a rolling plan sets the fields from `sinceMs` on. */
export interface Place {
  readonly wave: EntrySeq;
  /** The node was not connected when its wave began. */
  readonly wasOff: boolean;
  /** The boot that the node must end for the change. */
  readonly boot?: string;
  /** The boot that it must end after the undo. */
  readonly bootBack?: string;
  /** The time of its wave. */
  readonly sinceMs?: number;
  /** The rollout whose reboot and check it shares. @internal */
  readonly lead?: number;
  /** The node stays drained until it has passed. */
  readonly drains?: boolean;
  /** The node has passed after a drain, so an undo needs another one. */
  readonly hasDrained?: boolean;
  /** Any failure before it has passed stops the rollout. */
  readonly isCanary?: boolean;
  /** The node is the reserved canary of a proof. `missed`: it was set aside, so no test job has passed it. @internal */
  readonly proof?: 'reserved' | 'missed';
  /** Missing during its first check. */
  readonly result?: 'passed' | 'aside';
  /** The summary of its failure, or the vital signs that it could not check. */
  readonly output?: string;
  /** When it last failed with the change. A recovery does not clear this, because a node can crash and come back. */
  readonly failedMs?: number;
}

/** What a node must do before its wave, or before it reverts. */
export interface NodeTurn {
  readonly task: 'drain' | 'prepare';
  /** The newest entry that has asked the node to drain, and its time. */
  readonly invited?: { readonly entry: EntrySeq; readonly atMs: number };
  /** The change is committed, but the node keeps the earlier values. */
  readonly isHeld?: boolean;
  /** Since when the node stays drained for this rollout, after its turn in another one. @internal */
  readonly reservedMs?: number;
}

export const withoutReservation = ({ reservedMs: _ended, ...turn }: NodeTurn): NodeTurn => turn;

/** Returns true if the node has got its change in a drain, and so must not lose it under a job. */
export const wasDrained = (place: Place | undefined): boolean =>
  (place?.hasDrained ?? place?.drains) === true;

/** Returns the rollout under whose number the node reports its check. */
export const checkedAs = (id: number, { lead = id, result }: Place): number =>
  result === 'passed' ? id : lead;

export const isLate = ({ result }: Place): boolean => result !== 'passed';

/** Adds the nodes of the entry of a wave. */
export function addWave(
  reached: Map<ComputeNodeId, Place>,
  { rollout, scope, sequence: wave }: ConfigEntry,
): void {
  const [connected, off] = [
    { wave, wasOff: false },
    { wave, wasOff: true },
  ];
  for (const nodeId of nodesIn(scope)) reached.set(nodeId, connected);
  for (const nodeId of (rollout?.step === 'wave' && rollout.off) || []) reached.set(nodeId, off);
  if (rollout?.step === 'wave') addBoots(reached, nodesIn(scope), 'boot', rollout.boots);
}

export function addBoots(
  reached: Map<ComputeNodeId, Place>,
  nodes: readonly ComputeNodeId[],
  field: 'boot' | 'bootBack',
  boots?: readonly string[],
): void {
  let at = 0;
  for (const nodeId of boots ? nodes : []) {
    const place = reached.get(nodeId);
    if (place?.wasOff === false) reached.set(nodeId, { ...place, [field]: boots?.[at++] ?? '' });
  }
}

/**
 * Returns the nodes that keep an undone change: until their drain, or with `hasSuccessor` until they get the newer rollout. A node that has
 * failed reverts at once, because that can repair it.
 */
export function turnsAfterUndo(
  reached: ReadonlyMap<ComputeNodeId, Place>,
  { sequence, timestamp }: ConfigEntry,
  { failures = [], kept }: RolloutStep,
  hasSuccessor: boolean,
): Map<ComputeNodeId, NodeTurn> {
  const failed = new Set(failures.flatMap(({ nodes }) => nodes));
  const turn = { task: 'drain', invited: { entry: sequence, atMs: timestampToMs(timestamp) ?? 0 } } as const;
  const turns = new Map<ComputeNodeId, NodeTurn>();
  for (const [nodeId, { drains, hasDrained, result, wasOff }] of reached) {
    // A node resumes before the journal records its result, so it can have a job again. Only the leader can tell.
    const mayHavePassed = kept !== undefined && result === undefined && drains === true && !wasOff;
    if (
      !failed.has(nodeId) &&
      (mayHavePassed || (result === 'passed' && (hasSuccessor || hasDrained === true)))
    )
      turns.set(nodeId, hasSuccessor ? { task: 'drain' } : turn);
  }
  return turns;
}

/** Lets the nodes of a strict rollout keep replaced values like any others. All have drained, and all before its last wave have passed. */
export function asRolling({
  plan,
  reached,
}: {
  readonly plan: RolloutPlan;
  readonly reached: ReadonlyMap<ComputeNodeId, Place>;
}): { readonly plan: RolloutPlan; readonly reached: Map<ComputeNodeId, Place> } {
  const last = [...reached.values()].at(-1)?.wave;
  const tracked = (place: Place): Place =>
    place.wave === last ? { ...place, drains: true } : { ...place, hasDrained: true, result: 'passed' };
  return {
    plan: { ...plan, rolling: { max_down: Math.max(1, reached.size), max_failed: 0 } },
    reached: new Map(Array.from(reached, ([nodeId, place]) => [nodeId, tracked(place)])),
  };
}

/** Applies a step of a rolling plan to its nodes. For a wave, call `addWave` first. */
export function followNodes(
  reached: Map<ComputeNodeId, Place>,
  waiting: Map<ComputeNodeId, NodeTurn>,
  { scope, sequence, timestamp }: ConfigEntry,
  { canaries, failures = [], lead, off, step }: RolloutStep,
): void {
  const atMs = timestampToMs(timestamp) ?? 0;
  const [first, excused] = [new Set(canaries), new Set(off)];
  const outputs = new Map(failures.flatMap(({ nodes, output }) => nodes.map((name) => [name, output])));
  for (const nodeId of nodesIn(scope)) {
    const [place, turn, output = ''] = [reached.get(nodeId), waiting.get(nodeId), outputs.get(nodeId)];
    if (step === 'enlist' || step === 'prepare')
      waiting.set(nodeId, { task: step === 'enlist' ? 'drain' : step });
    else if (step === 'invite')
      waiting.set(nodeId, { ...turn, task: 'drain', invited: { entry: sequence, atMs } });
    else if (step === 'reserve')
      waiting.set(nodeId, { task: 'drain', invited: { entry: sequence, atMs }, ...turn, reservedMs: atMs });
    else if (step === 'revert') waiting.delete(nodeId);
    else if (place === undefined) continue;
    else if (step === 'wave') {
      const drains = turn?.task === 'drain';
      reached.set(nodeId, {
        ...place,
        sinceMs: atMs,
        drains,
        isCanary: first.has(nodeId),
        ...(lead !== undefined && { lead }),
      });
      waiting.delete(nodeId);
    } else if (step === 'pass')
      reached.set(nodeId, {
        ...place,
        ...(place.drains === true && { hasDrained: true }),
        drains: false,
        isCanary: false,
        result: 'passed',
        output,
      });
    else if (step === 'aside')
      reached.set(nodeId, {
        ...place,
        result: 'aside',
        output,
        ...(!excused.has(nodeId) && { failedMs: atMs }),
      });
  }
}

/** Replaces each time in the places and turns of a rollout. */
export function correctNodeTimes(
  reached: Map<ComputeNodeId, Place>,
  waiting: Map<ComputeNodeId, NodeTurn> | undefined,
  corrected: (ms: number) => number,
): void {
  for (const [nodeId, place] of reached) {
    const { failedMs, sinceMs } = place;
    reached.set(nodeId, {
      ...place,
      ...(sinceMs !== undefined && { sinceMs: corrected(sinceMs) }),
      ...(failedMs !== undefined && { failedMs: corrected(failedMs) }),
    });
  }
  for (const [nodeId, turn] of waiting ?? []) {
    const { invited, reservedMs } = turn;
    waiting?.set(nodeId, {
      ...turn,
      ...(invited !== undefined && { invited: { ...invited, atMs: corrected(invited.atMs) } }),
      ...(reservedMs !== undefined && { reservedMs: corrected(reservedMs) }),
    });
  }
}
