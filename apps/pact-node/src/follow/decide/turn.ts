/**
 * What a node does before its wave of a rolling plan: it reports its jobs, drains, or records what works. It has no part of the change
 * yet, so it keeps applying other commits. docs/internals/rollouts.md explains how long a drained node keeps its turn.
 */
import {
  hasEmergency,
  known,
  type FollowActions,
  type ResultOf,
  type Turn,
  type WaitingState,
} from './model.ts';

/** A drained node waits this long for its wave. It then withdraws, but stays drained a little longer for a wave that is on its way. */
const [OFFER_SECONDS, WITHDRAWAL_SECONDS] = [1_800, 5];
/** How often the node asks for its jobs. While it drains, only their time limits can change. */
const [JOBS_SECONDS, DRAINING_SECONDS] = [60, 600];

/** Returns undefined if the node has no order, or is drained for a wave or a reboot right now. */
export function currentOrder(turn: Turn): WaitingState['order'] | undefined {
  const { state, facts } = turn;
  const { reboot, rollout, turn: order } = known(state.header);
  const isInWave = rollout !== undefined && rollout.isLive !== true && rollout.phase !== 'retry';
  const isRebooting =
    (reboot !== undefined && facts.rebootDue === reboot.id) || facts.now < state.shutdownEnds;
  return isInWave || isRebooting || hasEmergency(turn) ? undefined : order;
}

/** Returns true if the node may get jobs again once its own check has passed. */
export const mayResume = ({ state, facts }: Turn): boolean =>
  facts.isDrained &&
  state.waiting?.keepsDrain !== true &&
  state.header?.staysDrained !== true &&
  state.isExposed !== true;

/** Returns the question that must come before `takeTurn`, if there is one. */
export function askBeforeTurn(turn: Turn): FollowActions | undefined {
  const { state, facts } = turn;
  const order = currentOrder(turn);
  if (order?.entry !== state.waiting?.order.entry || order?.task !== state.waiting?.order.task)
    state.waiting = undefined;
  if (order === undefined) return undefined;
  if (order.task === 'prepare')
    return state.baseline?.id === order.entry ? undefined : [{ type: 'recordHealth', id: order.entry }];
  return facts.now < (state.waiting?.nextAsk ?? 0) ? undefined : [{ type: 'askJobs' }];
}

export function noteJobs(turn: Turn, { jobs }: ResultOf<'askJobs'>): void {
  const { state, facts } = turn;
  const order = known(state.header?.turn);
  const hasWithdrawn = state.waiting?.hasWithdrawn === true && jobs.state !== 'busy';
  const seconds = order.task === 'drain' && !hasWithdrawn ? DRAINING_SECONDS : JOBS_SECONDS;
  const nextAsk = facts.now + seconds;
  // The hook `idle` finds the jobs by itself. Without it, nothing shows that the node is idle.
  const report = jobs.state === 'failed' && facts.hasIdleHook ? ({ state: 'unknown' } as const) : jobs;
  state.waiting = {
    ...state.waiting,
    order,
    hasWithdrawn,
    nextAsk,
    outage: jobs.state === 'idle' ? jobs.output : undefined,
    report: hasWithdrawn ? { state: 'idle' } : report,
  };
}

/** Updates the report for the leader. Other actions must follow the returned ones. */
export function takeTurn(turn: Turn): FollowActions {
  const { state, facts } = turn;
  const order = currentOrder(turn);
  if (order?.task === 'prepare')
    state.waiting = { order, nextAsk: Infinity, report: { state: 'prepared' }, keepsDrain: true };
  const { waiting } = state;
  if (order?.task !== 'drain' || waiting === undefined || waiting.hasWithdrawn === true) return [];
  const update = (fields: Partial<WaitingState>, ...actions: FollowActions): FollowActions => {
    state.waiting = { ...waiting, keepsDrain: true, wakes: undefined, ...fields };
    return actions;
  };
  if (!facts.hasIdleHook)
    return update(
      waiting.report.state === 'busy' || waiting.report.state === 'failed'
        ? { nextAsk: Math.min(waiting.nextAsk, facts.now + JOBS_SECONDS) }
        : { report: { state: 'drained' } },
    );
  const idle = facts.idle?.id === order.entry ? facts.idle : undefined;
  if (idle?.hasEnded !== true) {
    if (waiting.report.state === 'failed') return [];
    const report = waiting.report.state === 'busy' ? waiting.report : ({ state: 'unknown' } as const);
    const start = { type: 'startIdle', id: order.entry, isForReboot: false } as const;
    return update({ report, drainedAt: undefined, wakes: 'idle' }, ...(idle ? [] : [start]));
  }
  const released = { keepsDrain: false, nextAsk: facts.now + JOBS_SECONDS };
  if (idle.failure !== undefined)
    return update(
      { ...released, report: { state: 'failed', output: idle.failure } },
      { type: 'endIdle' },
      { type: 'say', message: idle.failure },
    );
  const { drainedAt = facts.now } = waiting;
  const [offerEnds, drainEnds] = [drainedAt + OFFER_SECONDS, drainedAt + OFFER_SECONDS + WITHDRAWAL_SECONDS];
  if (facts.now < offerEnds) return update({ drainedAt, report: { state: 'drained' }, wakes: offerEnds });
  if (facts.now < drainEnds) return update({ report: { state: 'idle' }, wakes: drainEnds });
  return update({ ...released, report: { state: 'idle' }, hasWithdrawn: true }, { type: 'endIdle' });
}

/** Adds the report to the wait at the end of a round, and shortens that wait until the next step is due. */
export function withTurnReport(turn: Turn, actions: FollowActions): FollowActions {
  const [{ waiting }, last] = [turn.state, actions.at(-1)];
  if (waiting === undefined || last?.type !== 'wait') return actions;
  const { nextAsk, order, outage, report, wakes } = waiting;
  const due = Math.min(nextAsk, typeof wakes === 'number' ? wakes : Infinity);
  return actions.with(-1, {
    ...last,
    progress: {
      ...last.progress,
      turn: { ...(outage !== undefined && { output: outage }), ...report, entry: order.entry },
    },
    seconds: Math.min(last.seconds, Math.max(1, due - turn.facts.now)),
    untilIdle: last.untilIdle === true || wakes === 'idle',
  });
}
