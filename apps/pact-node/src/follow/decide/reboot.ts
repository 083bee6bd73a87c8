/**
 * Drains, reboots and checks the node for a rollout or its undo. The journal names the boot that must end, so a node without a disk
 * reboots only once.
 */
import { isOfKind, textOf, type BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { known, type FollowActions, type ResultOf, type Turn } from './model.ts';
import { checking, conclude, failed, PASSED, pauseWith, spoilsUndo } from './pause.ts';
import { isUnfinished } from './trials.ts';
import { checkWave, describe, problemsOf, WAITS_UNTIL_IDLE } from './wave.ts';

type Order = NonNullable<BundleHeader['reboot']>;

/** A shutdown that takes longer was cancelled. */
const SHUTDOWN_SECONDS = 600;
const REBOOTS = checking('reboots');

export const isShuttingDown = ({ state, facts }: Turn): boolean => facts.now < state.shutdownEnds;

/** Comes before the node applies the bundle. */
export function noticeOrder(turn: Turn): FollowActions {
  const { state, facts } = turn;
  const [{ reboot: order }, { rebootDue, rebootedFrom }] = [known(state.header), facts];
  if (order === undefined || isShuttingDown(turn)) return [];
  // The leader can name a boot that had already ended. If the present one lacks the change, it began too early.
  const lacksChange =
    order.phase === 'forward' &&
    facts.bootsWithChanges &&
    facts.appliedRollout !== order.id &&
    // A node that is set aside can have been checked for other rollouts since its reboot.
    (state.header?.rollout?.phase !== 'retry' || rebootedFrom !== order.boot);
  if (order.boot === facts.boot || lacksChange)
    return order.phase === 'wait' || rebootDue === order.id ? [] : [{ type: 'noteRebootDue', id: order.id }];
  // Without a disk, the node has forgotten that it is drained.
  return rebootedFrom === order.boot
    ? []
    : [{ type: 'noteDrained' }, { type: 'noteRebooted', from: order.boot }];
}

/** Takes the next step after the node has applied the bundle. */
export function followOrder(turn: Turn, order: Order): FollowActions {
  const { state, facts } = turn;
  const own = problemsOf(turn, order.id);
  if (isShuttingDown(turn)) return pauseWith(turn, REBOOTS);
  if (facts.rebootDue === order.id) {
    // Units and drivers can need the reboot.
    const obstacle = own.find(
      ({ name, reason }) => !isOfKind(name, 'services', 'gpu') && !isUnfinished(reason),
    );
    return obstacle === undefined ? rebootWhenIdle(turn, order) : pauseWith(turn, failed(describe(obstacle)));
  }
  if (state.header?.rollout !== undefined) {
    const unchanged = own.find(({ reason }) => reason.code === 'needsReboot');
    return unchanged === undefined
      ? checkWave(turn, true)
      : pauseWith(
          turn,
          failed(
            `${describe(unchanged)}, although the node has rebooted${unchanged.reason.detail ? `: ${unchanged.reason.detail}` : ''}`,
          ),
        );
  }
  if (order.phase === 'wait' && order.boot !== facts.boot)
    return pauseWith(turn, checking(textOf({ code: facts.isDrained ? 'drained' : 'awaitsReboot' })));
  if (!facts.isDrained) return conclude(turn, PASSED);
  const broken = known(state.outcome).differences.find((each) => spoilsUndo(each, order.id));
  return broken === undefined ? [{ type: 'checkHealth' }] : pauseWith(turn, failed(describe(broken)));
}

/** Runs `idle` also if it has run before the change, because a person can have resumed the node since. */
function rebootWhenIdle(turn: Turn, { id }: Order): FollowActions {
  const { hasIdleHook, idle } = turn.facts;
  if (!hasIdleHook)
    return pauseWith(turn, failed(textOf({ code: 'cannotReboot', detail: ': the node has no hook idle' })));
  if (idle?.id !== id || !idle.isForReboot)
    return [{ type: 'startIdle', id, isForReboot: true }, ...pauseWith(turn, WAITS_UNTIL_IDLE, true)];
  if (!idle.hasEnded) return pauseWith(turn, WAITS_UNTIL_IDLE, true);
  const next: FollowActions =
    idle.failure === undefined ? [{ type: 'reboot', id }] : pauseWith(turn, failed(idle.failure));
  return [{ type: 'endIdle' }, ...next];
}

export function afterReboot(turn: Turn, { failure }: ResultOf<'reboot'>): FollowActions {
  if (failure !== undefined)
    return pauseWith(turn, failed(textOf({ code: 'cannotReboot', detail: `\n${failure}` })));
  turn.state.shutdownEnds = turn.facts.now + SHUTDOWN_SECONDS;
  return pauseWith(turn, REBOOTS);
}
