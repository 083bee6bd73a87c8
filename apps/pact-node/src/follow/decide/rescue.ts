/**
 * A node that reaches no member after a change goes back. If that helps, it holds the change back. Otherwise the journal has an
 * outage, and the node applies the change again. Both results are final.
 */
import { isOfKind } from '@pact-journal/boot-files/internal/protocol';
import type { RunOutcome } from '../../apply/outcome.ts';
import {
  known,
  type TrialAttempt,
  type FollowAction,
  type FollowActions,
  type ResultOf,
  type Turn,
} from './model.ts';
import { keepChange, type Trials, type TriedChange } from './trials.ts';

/** A unit can still cut the node off this long after its start. In a rollout, the trial lasts until the node has passed. */
export const LOCKOUT_SECONDS = 25;
/** A member that accepts connections is only busy. But a wrong MTU looks the same, and does not pass. */
const BUSY_SECONDS_MAX = 600;
/** If a member answers later than this after the way back, an outage can have ended by chance. */
const PROMPT_SECONDS = 10;
/** A busy member gets more time with each attempt. */
const [PROBE_SECONDS, PROBE_SECONDS_MAX] = [5, 40];
const APPLY_PATIENCE_SECONDS = 20;

const entryOf = ({ origin }: TriedChange): string => `entry ${String(origin.since)}`;

function update({ state }: Turn, fields: Partial<TrialAttempt>): TrialAttempt {
  return (state.attempt = { ...known(state.attempt), ...fields });
}

/** Continues without deciding a trial. */
export function proceed(turn: Turn, then: TrialAttempt['then']): FollowActions {
  const { state, facts } = turn;
  state.attempt = undefined;
  if (then === 'report') return [{ type: 'report', outcome: known(state.outcome) }];
  if (state.task !== 'watch') return [{ type: 'fetch', patience: APPLY_PATIENCE_SECONDS }];
  const isOnTrial = state.isFrozen !== true && facts.trials.open?.phase === 'reached';
  return [{ type: 'fetch', patience: isOnTrial ? 1 : Infinity }];
}

/** Decides the open trial, if there is one. Without `outcome`, the last run might not have finished. */
export function settle(
  turn: Turn,
  then: TrialAttempt['then'],
  outcome: RunOutcome | undefined,
): FollowActions {
  const { now, trials } = turn.facts;
  const { open: change } = trials;
  if (change === undefined || turn.state.task === 'offline') return proceed(turn, then);
  const times = { began: now, reachingSince: now, deadline: now, patience: PROBE_SECONDS, isLast: false };
  turn.state.attempt = { change, then, step: 'run', ...times };
  const undoes = change.phase === 'back' ? change.origin.since : undefined;
  return outcome === undefined
    ? [{ type: 'runStored', undoes, isRescue: change.hasBooted }]
    : afterRun(turn, outcome);
}

/** Call this after a run that can have applied the change on trial. */
export function noteSettling({ state, facts }: Turn, outcome: RunOutcome | undefined): void {
  state.trialEnds = outcome?.isSettling === true ? facts.now + LOCKOUT_SECONDS : 0;
}

export function afterRun(turn: Turn, outcome: RunOutcome | undefined): FollowActions {
  const { change, then } = known(turn.state.attempt);
  if (outcome === undefined) return proceed(turn, then);
  turn.state.outcome = outcome;
  if (change.phase === 'kept')
    return save(turn, 'decided', keepChange(turn.facts.trials, outcome.differences));
  if (change.phase !== 'back') return beginReaching(turn);
  update(turn, { step: 'check' });
  const probe = { type: 'probe', seconds: PROBE_SECONDS, isLight: false } as const;
  return outcome.hasOwnJobs ? [{ type: 'runOwnJobs' }, probe] : [probe];
}

export function afterRestore(turn: Turn, { failures }: ResultOf<'restoreNetwork'>): FollowActions {
  update(turn, { isIncomplete: failures.length > 0 });
  return [
    ...failures.map(
      (failure) => ({ type: 'say', message: `cannot restore the network: ${failure}` }) as const,
    ),
    ...beginReaching(turn),
  ];
}

function beginReaching(turn: Turn): FollowActions {
  const { now } = turn.facts;
  update(turn, {
    step: 'reach',
    reachingSince: now,
    deadline: now + known(turn.state.attempt).change.seconds,
  });
  return [probeAt(turn, now)];
}

function probeAt(turn: Turn, time: number): FollowAction {
  const { change, patience } = update(turn, { isLast: time >= known(turn.state.attempt).deadline });
  // A new node changes /etc/hosts on all others, and that must not cost the members a handshake for each.
  const isLight = change.items.every(({ name }) => name === '' || isOfKind(name, 'files'));
  return { type: 'probe', seconds: patience, isLight };
}

export function afterProbe(turn: Turn, { reach }: ResultOf<'probe'>): FollowActions {
  const { now, random } = turn.facts;
  const attempt = known(turn.state.attempt);
  const { change, step, reachingSince, patience, isLast } = attempt;
  if (step === 'check')
    return reach === 'reached'
      ? beginReaching(turn)
      : [{ type: 'restoreNetwork', sequence: change.origin.since }];
  if (reach === 'reached') return change.phase === 'back' ? afterReturn(turn) : confirm(turn);
  const isBusy = reach === 'busy';
  const waitsLonger = isBusy && now < reachingSince + BUSY_SECONDS_MAX;
  const isLate = isLast && !waitsLonger;
  if (isLate && attempt.isIncomplete !== true) return giveUp(turn);
  // The change can still be the cause, so the node stays without it until a member answers.
  if (isLate && turn.state.task !== 'watch') return proceed(turn, attempt.then);
  if (isLate) return [{ type: 'sleep', seconds: (0.5 + random) * 10 }, probeAt(turn, now)];
  const isFirst = attempt.hasLostContact !== true && change.phase !== 'back';
  const note: FollowActions = isFirst ? [{ type: 'noteCutOff', sequence: change.origin.since }] : [];
  const { deadline } = update(turn, {
    hasLostContact: true,
    patience: isBusy ? Math.min(2 * patience, PROBE_SECONDS_MAX) : PROBE_SECONDS,
    deadline: waitsLonger ? now + change.seconds : attempt.deadline,
  });
  const next = Math.min(deadline, now + (0.5 + random) * (isBusy ? 10 : 2));
  return [...note, { type: 'sleep', seconds: next - now }, probeAt(turn, next)];
}

function confirm(turn: Turn): FollowActions {
  const { state, facts } = turn;
  const [{ change, then }, { differences, hasOwnJobs, isSettling }] = [
    known(state.attempt),
    known(state.outcome),
  ];
  const canStillCutOff =
    then === 'report' ? isSettling || state.header?.rollout !== undefined : facts.now < state.trialEnds;
  // After its own restart, the program must reach a member too.
  const staysOpen = (state.task === 'watch' && canStillCutOff) || hasOwnJobs;
  const open = staysOpen ? ({ ...change, phase: 'reached' } as const) : undefined;
  return save(turn, 'decided', { ...keepChange(facts.trials, differences), open });
}

function giveUp(turn: Turn): FollowActions {
  const { change } = known(turn.state.attempt);
  const entry = entryOf(change);
  return change.phase === 'back'
    ? turnTo(
        turn,
        { phase: 'kept' },
        `going back has not helped, so the journal has an outage: applying ${entry} again`,
      )
    : turnTo(
        turn,
        { phase: 'back' },
        `no member answers after ${entry}: going back to the last confirmed configuration`,
      );
}

/** A member answers without the change. */
function afterReturn(turn: Turn): FollowActions {
  const { change, reachingSince } = known(turn.state.attempt);
  if (change.isSecondTry === true) return holdBack(turn);
  return turn.facts.now - reachingSince < PROMPT_SECONDS ? [{ type: 'askUptime' }] : tryAgain(turn);
}

/** The change is to blame if the member was there before the node went back. */
export const afterUptime = (turn: Turn, { seconds }: ResultOf<'askUptime'>): FollowActions =>
  seconds > turn.facts.now - known(turn.state.attempt).began + PROBE_SECONDS
    ? holdBack(turn)
    : tryAgain(turn);

function holdBack(turn: Turn): FollowActions {
  const [{ change }, { trials }] = [known(turn.state.attempt), turn.facts];
  const message = `${entryOf(change)} has cut this node off: it is held back until the journal changes one of its items`;
  return [
    { type: 'say', message },
    ...save(turn, 'decided', { ...trials, open: undefined, held: [change, ...(trials.held ?? [])] }),
  ];
}

function tryAgain(turn: Turn): FollowActions {
  const message = `the journal may have had an outage: trying ${entryOf(known(turn.state.attempt).change)} once more`;
  return turnTo(turn, { phase: 'applied', isSecondTry: true }, message);
}

function turnTo(turn: Turn, fields: Partial<TriedChange>, message: string): FollowActions {
  const open = { ...known(turn.state.attempt).change, ...fields };
  return [{ type: 'say', message }, ...save(turn, 'turned', { ...turn.facts.trials, open })];
}

/** Changes nothing if another process has meanwhile decided or replaced the trial. */
function save(turn: Turn, step: 'turned' | 'decided', trials: Trials): FollowActions {
  const [{ change }, { trials: seen }] = [update(turn, { step }), turn.facts];
  const isSame = seen.open?.origin.since === change.origin.since && seen.open.phase === change.phase;
  return isSame ? [{ type: 'saveTrials', seen, trials }] : afterSave(turn);
}

export function afterSave(turn: Turn): FollowActions {
  const { step, then } = known(turn.state.attempt);
  return step === 'turned' ? settle(turn, then, undefined) : proceed(turn, then);
}

/** A boot that finds no journal starts without a change that no member has confirmed. `watch` decides about it afterward. */
export function goBackForBoot({ facts: { trials } }: Turn): FollowActions {
  const { open } = trials;
  return open?.phase === 'applied' && !open.hasBooted
    ? [{ type: 'saveTrials', seen: trials, trials: { ...trials, open: { ...open, phase: 'back' } } }]
    : [];
}
