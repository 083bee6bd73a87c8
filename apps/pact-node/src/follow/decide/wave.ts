/** Drains the node for its wave of a rollout, and judges it afterward. Only problems of the change count. */
import { historyIn, isLockout, textOf, type BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import type { Difference } from '../../apply/outcome.ts';
import {
  hasEmergency,
  known,
  type FollowActions,
  type ResultOf,
  type Turn,
  type WaveCheck,
  type WaveMemory,
} from './model.ts';
import { awaitsLaterReboot, CHECK_SECONDS, checking, conclude, failed, PASSED } from './pause.ts';
import { LOCKOUT_SECONDS } from './rescue.ts';
import { isUnfinished } from './trials.ts';

export const WAITS_UNTIL_IDLE = checking(textOf({ code: 'draining' }));

export const describe = ({ name, reason }: Difference): string => `${name}: ${textOf(reason)}`;

export const problemsOf = ({ state }: Turn, rollout: number): readonly Difference[] =>
  known(state.outcome).differences.filter(({ origin }) => origin?.rollout === rollout);

/** A node without a disk has forgotten whether `idle` has run, and its rollout can have ended. So a hook is due once per boot. */
export function recallDrain({ state, facts }: Turn): FollowActions {
  const { appliedRollout = Infinity, firstEntry, hasIdleHook, rebootedFrom } = facts;
  if (rebootedFrom !== undefined) return [];
  const noted = { type: 'noteRebooted', from: 'unknown' } as const;
  return hasIdleHook && firstEntry !== undefined
    ? [
        {
          type: 'noteDrained',
          isGuess: firstEntry < appliedRollout || state.header?.rollout?.isLive === true,
        },
        noted,
      ]
    : [noted];
}

/** The first two parts of a stamp cover the node's items and the outputs of its templates. The others are orders. */
const configurationOf = ({ isPartial, stamp }: BundleHeader): string =>
  JSON.stringify([stamp.split('.', 2), historyIn(stamp), isPartial]);

/**
 * Skips the drain if the node already has the change, because it would apply no commit until its job ends. For example, a node that was
 * off boots with the changes of two rollouts, and can have a job by its second check.
 */
export function noticeChange({ state, facts }: Turn, stored: BundleHeader | undefined): void {
  const header = known(state.header);
  const { rollout } = header;
  if (rollout?.phase === undefined || rollout.isLive === true) return;
  // A bundle with an emergency is stored, but not applied.
  const isApplied =
    stored !== undefined &&
    stored.mode !== 'emergency' &&
    configurationOf(stored) === configurationOf(header);
  if (isApplied || facts.appliedRollout === rollout.id) state.idleFor = rollout.id;
}

/** Applies the fetched bundle, unless it begins a wave and the node has no way back or is not idle yet. */
export function applyWhenIdle(turn: Turn): FollowActions {
  const { state, facts } = turn;
  const { rollout, stamp, sequence } = known(state.header);
  if (rollout === undefined || hasEmergency(turn) || facts.appliedRollout === rollout.id)
    return [{ type: 'apply', task: 'follow' }];
  const { id, isLive = false, phase } = rollout;
  // The rollout has gone on without a node that is set aside. Refusing the change would also keep all later commits away.
  const isFirstTry = (phase ?? 'try') === 'try';
  if (isFirstTry && state.wayBack?.id !== id) return [{ type: 'checkWayBack' }];
  const refusal = isFirstTry ? state.wayBack?.refusal : undefined;
  // The turn for another rollout continues after the change is applied, and must not cut the waits before that short.
  state.waiting &&= isLive
    ? { ...state.waiting, wakes: undefined, nextAsk: facts.now + LOCKOUT_SECONDS }
    : undefined;
  const idle = facts.idle?.id === id && !facts.idle.isForReboot ? facts.idle : undefined;
  if (idle?.hasEnded === true && idle.failure === undefined) state.idleFor = id;
  if (refusal === undefined && (isLive || !facts.hasIdleHook || state.idleFor === id))
    return (phase === 'try' ? announce(turn, id) : undefined) ?? [{ type: 'apply', task: 'follow' }];
  const failure = refusal ?? idle?.failure;
  const { state: verdict, text: output } = failure === undefined ? WAITS_UNTIL_IDLE : failed(failure);
  const problems =
    refusal === undefined ? ([{ since: sequence, name: '', reason: { code: 'busy' } }] as const) : [];
  const wait = {
    type: 'wait',
    progress: { stamp, applied: state.applied, problems, check: { rollout: id, state: verdict, output } },
    seconds: facts.now < state.trialEnds ? LOCKOUT_SECONDS : CHECK_SECONDS,
    untilIdle: verdict === 'checking',
  } as const;
  if (!isFirstTry && failure !== undefined)
    return [{ type: 'endIdle' }, { ...wait, seconds: LOCKOUT_SECONDS }];
  return idle === undefined && refusal === undefined
    ? [{ type: 'startIdle', id, isForReboot: false }, wait]
    : [wait];
}

/** Records what works, and tells a member that the node will apply the change. Returns undefined when both are done. */
function announce({ state }: Turn, id: number): FollowActions | undefined {
  const { baseline } = state;
  if (baseline?.id !== id) return [{ type: 'recordHealth', id }];
  if (baseline.notice === 'received') return undefined;
  state.baseline = { ...baseline, notice: 'sent' };
  const output = textOf({ code: baseline.isHealthy ? 'accepted' : 'wasUnhealthy' });
  // A member responds at once to an outdated stamp, which confirms that it has the report.
  const progress = {
    stamp: `old${known(state.header).stamp}`,
    applied: state.applied,
    problems: [],
    check: { rollout: id, state: 'checking', output },
  } as const;
  return [{ type: 'wait', progress, seconds: LOCKOUT_SECONDS }];
}

export function checkWave(turn: Turn, hasRebooted: boolean): FollowActions {
  const { isUntested, rollout } = known(turn.state.header);
  return isUntested === true
    ? [{ type: 'checkReservation', id: known(rollout).id, hasRebooted }]
    : checkChange(turn, hasRebooted);
}

/** A canary whose observer has stopped renewing its reservation drains itself, until the reservation is back or the journal has a result. */
export function afterReservation(
  turn: Turn,
  { hasRebooted, isUnreserved }: ResultOf<'checkReservation'>,
): FollowActions {
  const { state, facts } = turn;
  const { id } = known(state.header?.rollout);
  const wasExposed = state.isExposed === true;
  state.isExposed = isUnreserved ?? state.isExposed;
  const next = checkChange(turn, hasRebooted);
  // Even a node that has run `idle` can be open, because the observer can have lifted its drain.
  if (state.isExposed !== true || (wasExposed && facts.idle?.failure === undefined)) return next;
  const message = `rollout-${String(id)}: this node has no reservation, and takes no job until its change is tested`;
  return [
    { type: 'say', message },
    { type: 'startIdle', id: facts.idle?.id ?? id, isForReboot: false },
    ...next,
  ];
}

function checkChange(turn: Turn, hasRebooted: boolean): FollowActions {
  const { state, facts } = turn;
  const { id, phase } = known(state.header?.rollout);
  // The journal has recorded the failure of a node that is set aside, so it can pass after a repair.
  const startsAgain = phase === 'retry' && facts.wave?.failure !== undefined;
  const wave = facts.wave?.id === id && !startsAgain ? facts.wave : { id, restarts: {} };
  return wave.failure === undefined
    ? [{ type: 'checkUnits', units: known(state.outcome).rolloutUnits, hasRebooted, wave }]
    : conclude(turn, wave.failure);
}

export function afterUnits(turn: Turn, { obstacle, wave }: ResultOf<'checkUnits'>): FollowActions {
  const isRolling = turn.state.header?.rollout?.phase !== undefined;
  const problems = problemsOf(turn, wave.id)
    .filter((each) => !awaitsLaterReboot(each))
    .map((each) =>
      isRolling && each.reason.code === 'needsReboot'
        ? failed(`${describe(each)}\nadd --reboot, or --now to leave it for the next boot`)
        : (isUnfinished(each.reason) ? checking : failed)(describe(each)),
    );
  const found = obstacle === undefined ? problems : [obstacle, ...problems];
  if (found.length === 0) return [{ type: 'checkHealth', wave }];
  return judgeWave(turn, wave, failureIn(found) ?? found[0]);
}

/** Returns the first failure. A lost login or sudo goes before its text, because only that stops a rollout after the canary. */
function failureIn(checks: readonly WaveCheck[]): WaveCheck | undefined {
  const [first, ...others] = checks.filter(({ state }) => state === 'failed');
  if (first === undefined || isLockout(first.text)) return first;
  const lockout = others.find(({ text }) => isLockout(text));
  return lockout === undefined ? first : failed(`${lockout.text}\n${first.text}`);
}

/** Without an obstacle, the change is in effect and the node is healthy. */
export function judgeWave(turn: Turn, wave: WaveMemory, obstacle: WaveCheck | undefined): FollowActions {
  const { now } = turn.facts;
  const { healthySince = now } = wave;
  const next: WaveMemory = {
    ...wave,
    failure: obstacle?.state === 'failed' ? obstacle : undefined,
    healthySince: obstacle === undefined ? healthySince : undefined,
  };
  const hasPassed = now - healthySince >= known(turn.state.header?.rollout).healthySeconds;
  return [
    { type: 'saveWave', wave: next },
    ...conclude(turn, obstacle ?? (hasPassed ? PASSED : checking('is healthy so far'))),
  ];
}
