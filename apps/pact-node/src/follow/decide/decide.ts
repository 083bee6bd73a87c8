/**
 * All decisions about trials, waves and reboots. A round of `watch` is:
 *
 *   settle the open trial, fetch, become idle, apply, settle the new trial, report, take a turn, check the wave or reboot, resume, wait
 *
 * `apply` ends after the report.
 */
import { afterBeginning, afterBootProbe, afterLook, afterTakingBack } from './boot.ts';
import {
  hasEmergency,
  known,
  type FollowAction,
  type FollowActions,
  type FollowEvent,
  type FollowState,
  type ResultOf,
  type Turn,
} from './model.ts';
import {
  afterResume,
  conclude,
  failed,
  FIRST_RETRY_SECONDS,
  PASSED,
  pauseForShutdown,
  rest,
  spoilsUndo,
} from './pause.ts';
import { afterReboot, followOrder, isShuttingDown, noticeOrder } from './reboot.ts';
import {
  afterProbe,
  afterRestore,
  afterRun,
  afterSave,
  afterUptime,
  goBackForBoot,
  noteSettling,
  proceed,
  settle,
} from './rescue.ts';
import { askBeforeTurn, noteJobs, takeTurn, withTurnReport } from './turn.ts';
import {
  afterReservation,
  afterUnits,
  applyWhenIdle,
  checkWave,
  judgeWave,
  noticeChange,
  recallDrain,
} from './wave.ts';

export interface FollowDecision {
  readonly state: FollowState;
  readonly actions: FollowActions;
}

export const firstState = (task: FollowState['task']): FollowState => ({
  task,
  isReported: true,
  trialEnds: 0,
  shutdownEnds: 0,
  retrySeconds: FIRST_RETRY_SECONDS,
});

/** The caller carries out the actions in their order, and passes the result of the last one as the next event. No action means the end. */
export function decide(state: FollowState, event: FollowEvent): FollowDecision {
  const turn: Turn = { state: { ...state }, facts: event.facts };
  return { actions: withTurnReport(turn, actionsAfter(turn, event)), state: turn.state };
}

function actionsAfter(turn: Turn, event: FollowEvent): FollowActions {
  const { state } = turn;
  if (state.task === 'fallback') return event.type === 'start' ? goBackForBoot(turn) : [];
  switch (event.type) {
    case 'start':
      return state.task === 'guard' ? [{ type: 'beginBoot' }] : beginRound(turn);
    case 'runStored':
      noteSettling(turn, event.outcome);
      return afterRun(turn, event.outcome);
    case 'probe':
      return state.task === 'guard' ? afterBootProbe(turn, event) : afterProbe(turn, event);
    case 'restoreNetwork':
      return afterRestore(turn, event);
    case 'askUptime':
      return afterUptime(turn, event);
    case 'saveTrials':
      return afterSave(turn);
    case 'fetch':
      return afterFetch(turn, event);
    case 'checkWayBack':
      state.wayBack = { id: known(state.header?.rollout).id, refusal: event.refusal };
      return applyWhenIdle(turn);
    case 'apply':
      return afterApply(turn, event);
    case 'report':
      return afterReport(turn, event);
    case 'checkReservation':
      return afterReservation(turn, event);
    case 'checkUnits':
      return afterUnits(turn, event);
    case 'checkHealth':
      return afterHealth(turn, event);
    case 'recordHealth':
      state.baseline = { id: event.id, isHealthy: event.isHealthy };
      return state.header?.rollout?.id === event.id ? applyWhenIdle(turn) : afterHooks(turn);
    case 'askJobs':
      noteJobs(turn, event);
      return afterHooks(turn);
    case 'finishUndo':
      state.undoFailure = event.failure;
      return afterHooks(turn);
    case 'reboot':
      return afterReboot(turn, event);
    case 'resume':
      return afterResume(turn, event);
    case 'wait':
      if (event.hasChanged && state.baseline?.notice === 'sent')
        state.baseline = { ...state.baseline, notice: 'received' };
      state.retrySeconds = event.hasChanged ? FIRST_RETRY_SECONDS : 2 * state.retrySeconds;
      return beginRound(turn);
    case 'beginBoot':
      return afterBeginning(turn, event);
    case 'lookAtBoot':
      return afterLook(turn, event);
    case 'takeBackBoot':
      return afterTakingBack(event);
    case 'confirmBoot':
    case 'rebootNow':
      return [];
    default:
      throw new TypeError(`${event.type} cannot be the last action`);
  }
}

const beginRound = (turn: Turn): FollowActions =>
  turn.state.isFrozen === true ? proceed(turn, 'fetch') : settle(turn, 'fetch', turn.state.outcome);

function afterFetch(turn: Turn, { header, stored }: ResultOf<'fetch'>): FollowActions {
  if (header === undefined) return beginRound(turn);
  const { state, facts } = turn;
  // A commit can also arrive between two waits.
  if (header.stamp !== state.header?.stamp) state.retrySeconds = FIRST_RETRY_SECONDS;
  // After a restore, a later rollout can have the same number.
  if (header.rollout === undefined && header.reboot === undefined) {
    delete state.idleFor;
    delete state.wayBack;
    if (header.turn?.task !== 'prepare') delete state.baseline;
  }
  if (header.isUntested !== true) delete state.isExposed;
  state.header = header;
  state.applied = stored?.sequence;
  if (state.task !== 'watch') return [{ type: 'apply', task: 'correct' }];
  noticeChange(turn, stored);
  const { idle } = facts;
  const cause =
    idle?.isForReboot === true ? (hasEmergency(turn) ? undefined : header.reboot) : header.rollout;
  const isInvited = header.turn?.task === 'drain' && header.turn.entry === idle?.id && !hasEmergency(turn);
  const ended: FollowActions =
    idle === undefined || idle.id === cause?.id || isInvited ? [] : [{ type: 'endIdle' }];
  return [...ended, ...recallDrain(turn), ...noticeOrder(turn), ...applyWhenIdle(turn)];
}

function afterApply(turn: Turn, { outcome }: ResultOf<'apply'>): FollowActions {
  const { state, facts } = turn;
  state.outcome = outcome;
  state.isFrozen = hasEmergency(turn);
  if (state.isFrozen || (state.task === 'watch' && facts.trials.open?.phase !== 'applied'))
    return proceed(turn, 'report');
  noteSettling(turn, outcome);
  return settle(turn, 'report', outcome);
}

function afterReport(turn: Turn, { isReported }: ResultOf<'report'>): FollowActions {
  const { state } = turn;
  if (state.task !== 'watch') return [];
  state.isReported = isReported;
  const jobs: FollowActions =
    known(state.outcome).hasOwnJobs && !hasEmergency(turn) ? [{ type: 'runOwnJobs' }] : [];
  const isUndone = turn.facts.undoneAt !== undefined && !hasEmergency(turn);
  return [...jobs, ...(isUndone ? [finishUndo(turn)] : afterHooks(turn))];
}

function finishUndo({ state, facts }: Turn): FollowAction {
  const { reboot } = known(state.header);
  if (reboot !== undefined && reboot.phase !== 'forward' && reboot.boot === facts.boot)
    return { type: 'finishUndo', remains: 'reboot' };
  const hasFailed = known(state.outcome).differences.some((each) => spoilsUndo(each, known(facts.undoneAt)));
  return { type: 'finishUndo', ...(hasFailed && { remains: 'repair' }) };
}

function afterHealth(turn: Turn, { failure, unchecked = [], wave }: ResultOf<'checkHealth'>): FollowActions {
  const { state } = turn;
  const warnings = new Set([...(state.outcome?.uncheckedSigns ?? []), ...unchecked]);
  state.outcome &&= { ...state.outcome, uncheckedSigns: [...warnings] };
  const obstacle = failure === undefined ? undefined : failed(failure);
  return wave ? judgeWave(turn, wave, obstacle) : conclude(turn, obstacle ?? PASSED);
}

const afterHooks = (turn: Turn): FollowActions =>
  askBeforeTurn(turn) ?? [...takeTurn(turn), ...checkNode(turn)];

function checkNode(turn: Turn): FollowActions {
  const { rollout, reboot } = known(turn.state.header);
  if (reboot !== undefined && !hasEmergency(turn)) return followOrder(turn, reboot);
  if (isShuttingDown(turn)) return pauseForShutdown(turn);
  return rollout === undefined || hasEmergency(turn) ? rest(turn) : checkWave(turn, false);
}
