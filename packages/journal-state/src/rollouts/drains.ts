/**
 * One drain serves all: decides which rollouts a drained node takes, and in which order.
 *
 * The invariant: before a node takes one rollout, all others in its queue have reserved it. It then stays drained, and keeps its place,
 * until the last of them is done. All decisions compute the same queue, because it depends only on recorded results.
 */
import { waveSizes } from '../parse/waves.ts';
import { keysOf } from '../policy/reach.ts';
import { chosenBy } from '../tables/rollout-reservations.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { ComputeNodeId } from '../types.ts';
import type { SharedFacts, RolloutDecision } from './facts.ts';
import { requiredOfObserver } from './observers/policy.ts';
import { owesReboot, phaseOf } from './phases.ts';
import { warnsOfOutage } from './reports.ts';
import { rebootOf, settingsOf } from './settings.ts';

type Nodes = readonly ComputeNodeId[];

/** What the journal has recorded about a rollout. */
interface Progress {
  /** Returns true if a node of the same kind has passed, and each of this node's values has passed too. */
  readonly isProven: (nodeId: ComputeNodeId) => boolean;
  /** How many more drained nodes its waves and its `maxDown` allow now. */
  readonly room: number;
  /** The nodes in their first check. */
  readonly trying: Nodes;
}

function progressOf(facts: SharedFacts, rollout: ActiveRollout): Progress {
  const { end, isResting, plan, reached } = rollout;
  const known = facts.knownAbout(rollout);
  const [passed, trying]: [ComputeNodeId[], ComputeNodeId[]] = [[], []];
  for (const [nodeId, { output, result, wasOff }] of plan.rolling ? reached : [])
    if (result === 'passed' && !warnsOfOutage(output)) passed.push(nodeId);
    else if (result === undefined && !wasOff) trying.push(nodeId);
  const kinds = new Set(passed.map((nodeId) => known?.kinds?.get(nodeId)));
  const isUntried = known?.trials?.untriedAfter(passed);
  const size =
    end === undefined
      ? waveSizes(plan.waves, known?.affected.length ?? 1).find((each) => each > passed.length)
      : undefined;
  const drained = trying.filter((nodeId) => reached.get(nodeId)?.drains);
  return {
    isProven: (nodeId) =>
      isResting === true ||
      (known !== undefined && kinds.has(known.kinds?.get(nodeId)) && isUntried?.(nodeId) !== true),
    room: Math.min(
      (size ?? Infinity) - passed.length - trying.length,
      settingsOf(plan).maxDown - drained.length,
    ),
    trying,
  };
}

function remembered<Key, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const known = new Map<Key, Value>();
  return (key) => {
    const value = known.get(key) ?? compute(key);
    known.set(key, value);
    return value;
  };
}

const nodesOf = ({ held = [], reached, waiting }: ActiveRollout): Nodes => [
  ...held,
  ...reached.keys(),
  ...(waiting?.keys() ?? []),
];

export const isReservedFor = ({ waiting }: ActiveRollout, nodeId: ComputeNodeId): boolean =>
  waiting?.get(nodeId)?.reservedMs !== undefined;

/** Computes each answer on demand, and keeps it. So create one per decision. */
export class Drains {
  readonly #facts: SharedFacts;
  #chosen: ReadonlyMap<ComputeNodeId, ActiveRollout> | undefined;

  constructor(facts: SharedFacts) {
    this.#facts = facts;
  }

  readonly progressOf: (rollout: ActiveRollout) => Progress = remembered((rollout) =>
    progressOf(this.#facts, rollout),
  );

  /** Returns how many more nodes of a rollout can be out of service. */
  readonly placesOf: (rollout: ActiveRollout) => number = remembered((rollout) => {
    const { limits, maxDown } = settingsOf(rollout.plan);
    // One undo also sends back the nodes of the rollouts that it has replaced, so all of them share their places.
    const newestOf = ({ id, successor = id }: ActiveRollout): number => successor;
    const partners = this.#facts.returning.includes(rollout)
      ? this.#facts.returning.filter((each) => newestOf(each) === newestOf(rollout))
      : [];
    const nodes = new Set([rollout, ...partners].flatMap(nodesOf));
    return maxDown - [...nodes].filter((nodeId) => phaseOf(this.#facts, limits, nodeId).isDown).length;
  });

  /** The newer rollouts that change a key of a committed one. They go first, so that a waiting node never gets the replaced value. */
  readonly #successorsOf: (rollout: ActiveRollout) => readonly ActiveRollout[] = remembered(
    ({ change, end, id }) =>
      this.#facts.open.filter(
        (other) =>
          end !== undefined &&
          other.id > id &&
          [...keysOf(change)].some((key) => keysOf(other.change).has(key)),
      ),
  );

  /** Returns the undos and the proven changes that wait for the node's drain, in the order in which it takes them. */
  readonly queueOf: (nodeId: ComputeNodeId) => readonly ActiveRollout[] = remembered((nodeId) => {
    const { open, reportOf, returning } = this.#facts;
    const proof = this.proofOn(nodeId);
    if (proof !== undefined) return returning.includes(proof) && proof.reached.has(nodeId) ? [proof] : [];
    const undos = returning.filter(
      (each) =>
        !each.isPaused &&
        (each.waiting?.get(nodeId)?.invited !== undefined || owesReboot(each, nodeId, reportOf(nodeId))),
    );
    const changes = open.filter((each) => this.#isDue(each, nodeId));
    const rankOf = (each: ActiveRollout): number =>
      2 * this.#newerOn(each, nodeId).length + (rebootOf(each.plan, nodeId) ? 1 : 0);
    return [
      ...undos.sort((a, b) => a.id - b.id),
      ...changes.sort((a, b) => rankOf(a) - rankOf(b) || a.id - b.id),
    ];
  });

  /** Returns the rollout that has chosen the node for its test jobs. Its observer can lift the node's drain, so no other change may use that drain. */
  proofOn(nodeId: ComputeNodeId): ActiveRollout | undefined {
    const { open, returning } = this.#facts;
    this.#chosen ??= new Map(
      [...open, ...returning].flatMap((rollout) => chosenBy(rollout).map((each) => [each, rollout] as const)),
    );
    return this.#chosen.get(nodeId);
  }

  /** Returns true if another rollout or a test job gets the node before this rollout. */
  mustYield(rollout: ActiveRollout, nodeId: ComputeNodeId): boolean {
    const { open, returning } = this.#facts;
    const proof = this.proofOn(nodeId);
    if (proof !== undefined) return proof !== rollout || proof.survey?.nodes.includes(nodeId) !== true;
    if (open.length + returning.length === 1) return false;
    const next =
      this.queueOf(nodeId)[0] ??
      open.find((each) => isReservedFor(each, nodeId) && this.#newerOn(each, nodeId).length === 0);
    return (next ?? rollout) !== rollout || this.#newerOn(rollout, nodeId).length > 0;
  }

  /** Returns the other rollouts that the node will take in this drain. */
  followersOf(rollout: ActiveRollout, nodeId: ComputeNodeId): readonly ActiveRollout[] {
    return this.canReserve
      ? this.queueOf(nodeId).filter((each) => each !== rollout && each.waiting?.has(nodeId))
      : [];
  }

  /** Returns the other rollouts that share the node's reboot for this one. */
  ridersOf(rollout: ActiveRollout, nodeId: ComputeNodeId): readonly ActiveRollout[] {
    return rebootOf(rollout.plan, nodeId)
      ? this.followersOf(rollout, nodeId).filter(({ plan }) => rebootOf(plan, nodeId))
      : [];
  }

  /** Returns true if the node would soon need a second reboot, for a change whose canary is being checked now. */
  expectsRider(rollout: ActiveRollout, nodeId: ComputeNodeId): boolean {
    const reboots = (each: ActiveRollout): boolean =>
      rebootOf(each.plan, nodeId) !== undefined && each.waiting?.has(nodeId) === true;
    return (
      reboots(rollout) &&
      this.canReserve &&
      this.#isDue(rollout, nodeId) &&
      this.#facts.open.some(
        (other) =>
          reboots(other) &&
          !this.progressOf(other).isProven(nodeId) &&
          this.progressOf(other).trying.some((each) => other.reached.get(each)?.isCanary),
      )
    );
  }

  /** Only another rollout can need a node's drain, or take its place. */
  get canReserve(): boolean {
    const { open, returning } = this.#facts;
    return open.length + returning.length > 1;
  }

  /** Returns the step that another rollout must take before these drained nodes take this one. */
  reservationBefore(rollout: ActiveRollout, nodes: Nodes): RolloutDecision | undefined {
    const missing = (nodeId: ComputeNodeId): readonly ActiveRollout[] =>
      this.followersOf(rollout, nodeId).filter((each) => !isReservedFor(each, nodeId));
    const [other] = nodes.flatMap(missing);
    return (
      other && {
        of: other,
        nodes: nodes.filter((nodeId) => missing(nodeId).includes(other)),
        step: 'reserve',
      }
    );
  }

  /** Reserves the nodes that were already `down` when the rollout became due, and releases those that cannot take it after all. */
  upkeep(rollout: ActiveRollout, down: Nodes): RolloutDecision | undefined {
    const isDown = new Set(down);
    const lost: ComputeNodeId[] = [];
    for (const [nodeId, { reservedMs }] of rollout.waiting ?? [])
      if (reservedMs !== undefined && (!isDown.has(nodeId) || this.isHidden(rollout, nodeId)))
        lost.push(nodeId);
    if (lost.length > 0) return { nodes: lost, step: 'release' };
    const nodes = down.filter(
      (nodeId) =>
        rollout.waiting?.has(nodeId) === true &&
        !isReservedFor(rollout, nodeId) &&
        // Its next wave makes the reservations that it needs.
        phaseOf(this.#facts, settingsOf(rollout.plan).limits, nodeId).name !== 'drained' &&
        this.canStay(nodeId) &&
        this.queueOf(nodeId).includes(rollout),
    );
    return nodes.length > 0 ? { nodes, step: 'reserve' } : undefined;
  }

  /** A drained node cannot join a wave during the check of a live change, and its offer ends before that check. So this keeps it drained. */
  reservationDuringCheck(rollout: ActiveRollout, checked: Nodes): RolloutDecision | undefined {
    const nodeId = checked.find(
      (each) =>
        this.#facts.reportOf(each).turn?.state === 'drained' &&
        this.queueOf(each)[0] === rollout &&
        this.canStay(each) &&
        !this.isHidden(rollout, each) &&
        this.queueOf(each).every((other) => !isReservedFor(other, each) && this.placesOf(other) > 0),
    );
    return nodeId === undefined ? undefined : { nodes: [nodeId], step: 'reserve' };
  }

  /** Returns false if the node must resume after its present check: for a strict plan, or for a required test job. */
  canStay(nodeId: ComputeNodeId): boolean {
    const facts = this.#facts;
    const mustResume = ({ plan, reached, survey }: ActiveRollout): boolean =>
      reached.has(nodeId) &&
      reached.get(nodeId)?.result === undefined &&
      (plan.rolling === undefined ||
        (survey?.nodes.includes(nodeId) === true && requiredOfObserver({ facts }, nodeId) !== undefined));
    return this.canReserve && !facts.open.some(mustResume);
  }

  /** Returns true if the node must first take a newer value, which has not passed its canaries yet. */
  isHidden(rollout: ActiveRollout, nodeId: ComputeNodeId): boolean {
    return this.#newerOn(rollout, nodeId).some(
      (each) => !this.#isDue(each, nodeId) && !isReservedFor(each, nodeId),
    );
  }

  /** Returns what the rollouts are checking. A server reboots alone, because the checks of all other nodes can depend on it. */
  get activity(): 'server' | 'nodes' | 'none' {
    const { knownAbout, open, reportOf } = this.#facts;
    const trials = open.flatMap((rollout) =>
      this.progressOf(rollout)
        .trying.filter(
          (nodeId) =>
            reportOf(nodeId).code !== 'draining' || knownAbout(rollout)?.kinds?.get(nodeId)?.isServer,
        )
        .map(
          (nodeId) =>
            rebootOf(rollout.plan, nodeId) !== undefined &&
            knownAbout(rollout)?.kinds?.get(nodeId)?.isServer === true,
        ),
    );
    return trials.includes(true) ? 'server' : trials.length > 0 ? 'nodes' : 'none';
  }

  #newerOn(rollout: ActiveRollout, nodeId: ComputeNodeId): readonly ActiveRollout[] {
    return this.#facts.open.includes(rollout)
      ? this.#successorsOf(rollout).filter(({ waiting }) => waiting?.has(nodeId))
      : [];
  }

  #isDue(rollout: ActiveRollout, nodeId: ComputeNodeId): boolean {
    return (
      !rollout.isPaused &&
      rollout.waiting?.get(nodeId)?.task === 'drain' &&
      this.progressOf(rollout).isProven(nodeId) &&
      this.#newerOn(rollout, nodeId).every((each) => this.#isDue(each, nodeId))
    );
  }
}
