/** Combines what all rollouts ask of one node. A node can have several changes, but is checked for one at a time. */
import { checkedAs, type Place } from '../tables/rollout-nodes.ts';
import type { ActiveRollout, RolloutTable } from '../tables/rollouts.ts';
import type { ComputeNodeId } from '../types.ts';
import type { TurnOrder } from './facts.ts';
import { orderOf, reservationOf, type ObserverOrder, type ReservationOrder } from './observers/findings.ts';
import { rebootOf } from './settings.ts';

export interface Duty {
  /** What the node must test as an observer. */
  readonly observe?: readonly ObserverOrder[];
  /** What it must keep reserved as an observer. @internal */
  readonly reservations?: readonly ReservationOrder[];
  /** The rollout for which the node is checked. */
  readonly check?: {
    readonly rollout: ActiveRollout;
    readonly place: Place;
    /** `retry`: the node is set aside. `watch`: it has passed. Undefined for a strict plan. */
    readonly phase: 'try' | 'retry' | 'watch' | undefined;
    /** The node keeps running jobs. */
    readonly isLive: boolean;
  };
  /** The other rollouts that share that check, because they share its reboot. */
  readonly shared?: readonly ActiveRollout[];
  /** `id`: the entry of the rollout or of its undo. `boot`: the boot that must end, or for `wait` the one before the change. */
  readonly reboot?: {
    readonly id: number;
    readonly phase: 'forward' | 'wait' | 'back';
    readonly boot: string;
  };
  readonly turn?: TurnOrder;
  /** Passing a check must not resume the node: another rollout has reserved it, or has drained it and set it aside. */
  readonly staysDrained?: boolean;
}

type Check = NonNullable<Duty['check']>;

const NO_DUTY: Duty = {};
/** No boot has this ID, so a node that gets it as the one before the change asks for a reboot. */
const ENDED_BOOT = 'ended';
const TASKS_BY_URGENCY: readonly TurnOrder['task'][] = ['prepare', 'drain', 'report'];

const numberOf = ({ rollout, place }: Check): number => checkedAs(rollout.id, place);

/** A lower number goes first. A node that joined while it was off or occupied finishes its other check before. */
function rankOf({ phase, place }: Check): number {
  if (phase === 'watch' || phase === 'retry') return phase === 'watch' ? 4 : 3;
  if (phase === undefined) return 0;
  return place.wasOff ? 2 : 1;
}

function checkIn(rollout: ActiveRollout, nodeId: ComputeNodeId): Check | undefined {
  const place = rollout.reached.get(nodeId);
  if (place === undefined || rollout.partOf !== undefined) return undefined;
  // A node that was off must not drain beyond the limit, so it takes the change like a commit.
  if (rebootOf(rollout.plan, nodeId) && place.boot === undefined) return undefined;
  if (rollout.plan.rolling === undefined) return { rollout, place, phase: undefined, isLive: false };
  if (place.result === 'passed' && rollout.isResting === true) return undefined;
  const phase = place.result === undefined ? 'try' : place.result === 'aside' ? 'retry' : 'watch';
  return { rollout, place, phase, isLive: place.drains !== true };
}

function turnIn(
  { id, isPaused, successor, waiting }: ActiveRollout,
  nodeId: ComputeNodeId,
): TurnOrder | undefined {
  const turn = waiting?.get(nodeId);
  if (turn === undefined || (successor !== undefined && turn.invited === undefined)) return undefined;
  if (isPaused) return { entry: id, task: 'report' };
  if (turn.task === 'prepare') return { entry: id, task: 'prepare' };
  return turn.invited ? { entry: turn.invited.entry, task: 'drain' } : { entry: id, task: 'report' };
}

/** Returns true if the node has left the way back of an older rollout for this one's reboot, which might not have happened. */
const runsReplacedBoot = (
  { returning }: RolloutTable,
  { id }: ActiveRollout,
  nodeId: ComputeNodeId,
): boolean =>
  [...returning.values()].some(
    (older) =>
      older.id < id &&
      rebootOf(older.plan, nodeId) &&
      !older.reached.has(nodeId) &&
      older.held?.includes(nodeId),
  );

function wayBackOf(table: RolloutTable, nodeId: ComputeNodeId): Duty['reboot'] {
  for (const rollout of [...table.returning.values()].sort((a, b) => a.id - b.id)) {
    const { end = 0, plan, reached, waiting } = rollout;
    const { boot, bootBack, result } = reached.get(nodeId) ?? {};
    if (boot === undefined || !rebootOf(plan, nodeId) || waiting?.has(nodeId) === true) continue;
    if (bootBack !== undefined) return { id: end, phase: 'back', boot: bootBack };
    const mustReboot = result !== 'passed' && runsReplacedBoot(table, rollout, nodeId);
    return { id: end, phase: 'wait', boot: mustReboot ? ENDED_BOOT : boot };
  }
  return undefined;
}

export function dutyOf(table: RolloutTable, nodeId: ComputeNodeId): Duty {
  if (table.active.size + table.catchingUp.size + table.returning.size === 0) return NO_DUTY;
  const isOwn = ({ survey }: ActiveRollout): boolean => survey?.observer === nodeId;
  const open = [...table.active.values(), ...table.catchingUp.values()].filter(isOwn);
  const undone = [...table.returning.values()].filter(isOwn);
  if (open.length + undone.length === 0) return ownDutyOf(table, nodeId);
  const observe = [...open, ...undone.filter(({ survey }) => survey?.phase === 'revert')]
    .flatMap((rollout) => orderOf(rollout) ?? [])
    .sort((a, b) => a.entry - b.entry);
  const reservations = [...open, ...undone].flatMap((rollout) => reservationOf(rollout) ?? []);
  return {
    ...ownDutyOf(table, nodeId),
    ...(observe.length > 0 && { observe }),
    ...(reservations.length > 0 && { reservations: reservations.sort((a, b) => a.rollout - b.rollout) }),
  };
}

function ownDutyOf(table: RolloutTable, nodeId: ComputeNodeId): Duty {
  const undone = [...table.returning.values()].filter(({ waiting }) => waiting?.has(nodeId));
  const rollouts = [...table.active.values(), ...table.catchingUp.values(), ...undone];
  const [first, ...others] = rollouts
    .flatMap((rollout) => checkIn(rollout, nodeId) ?? [])
    .sort(
      (a, b) => rankOf(a) - rankOf(b) || Number(a.isLive) - Number(b.isLive) || b.place.wave - a.place.wave,
    );
  const [turn] = rollouts
    .flatMap((rollout) => turnIn(rollout, nodeId) ?? [])
    .sort((a, b) => TASKS_BY_URGENCY.indexOf(a.task) - TASKS_BY_URGENCY.indexOf(b.task) || b.entry - a.entry);
  const wayBack = wayBackOf(table, nodeId);
  const isReserved = rollouts.some(({ waiting }) => waiting?.get(nodeId)?.reservedMs !== undefined);
  if (first === undefined || (wayBack !== undefined && rankOf(first) > 1))
    return {
      ...(wayBack && { reboot: wayBack }),
      ...(turn && { turn }),
      ...(isReserved && { staysDrained: true }),
    };
  const boot = first.isLive || !rebootOf(first.rollout.plan, nodeId) ? undefined : first.place.boot;
  const isShared = (other: Check): boolean => numberOf(other) === numberOf(first);
  return {
    check: first,
    ...(others.some(isShared) && { shared: others.filter(isShared).map(({ rollout }) => rollout) }),
    ...(boot !== undefined && { reboot: { id: numberOf(first), phase: 'forward', boot } }),
    ...(turn && { turn }),
    staysDrained:
      isReserved || others.some((other) => other.phase === 'retry' && !other.isLive && !isShared(other)),
  };
}

/** Returns true if the leader no longer needs to remember that the node has failed this rollout. */
export const hasRecorded = ({ check }: Duty, rollout: number): boolean =>
  check === undefined || numberOf(check) !== rollout || check.phase === 'retry';

/** Returns true if the node must get no user's job yet. */
export const isUntested = ({ phase, place: { proof } }: Check): boolean =>
  proof === 'reserved' || (proof === 'missed' && phase !== 'watch');

/** A duty as the header of a bundle carries it. */
export interface DutyFields extends Omit<Duty, 'check' | 'shared'> {
  /** The node must get no user's job before a test job has passed it. @internal */
  readonly isUntested?: true;
  readonly rollout?: { readonly id: number; readonly healthySeconds: number } & Pick<
    Check,
    'isLive' | 'phase'
  >;
}

export function fieldsOfDuty({ check, shared = [], ...others }: Duty): DutyFields {
  if (check === undefined) return others;
  const { isLive, phase, rollout } = check;
  const healthySeconds =
    phase === 'watch' ? 0 : Math.max(...[rollout, ...shared].map(({ plan }) => plan.healthy_seconds));
  return {
    ...others,
    ...(isUntested(check) && { isUntested: true }),
    rollout: { id: numberOf(check), healthySeconds, isLive, phase },
  };
}
