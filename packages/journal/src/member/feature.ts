/** A feature is a function of a `JournalMember`. This file has its result, and runs its jobs. */
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { RpcMethods } from '@pact-journal/rpc-server';
import { continueClock } from '../cluster/clock-keeper.ts';
import type { JournalMember } from './member.ts';

/** Work that only the leader does. It starts when the leader has applied all entries of earlier leaders. */
export interface LeaderJob {
  start(): unknown;
  /** Idempotent. */
  stop?(): void;
}

export interface JournalFeature {
  readonly methods?: RpcMethods<Caller>;
  readonly jobs?: readonly LeaderJob[];
  /** Takes no more work. A leader then hands over. */
  readonly stop?: () => unknown;
  /** After the handover: resolves when the running calls have ended. */
  readonly drain?: () => unknown;
}

export const methodsOf = (features: readonly JournalFeature[]): RpcMethods<Caller> =>
  Object.fromEntries(features.flatMap(({ methods = {} }) => Object.entries(methods)));

/** Runs the jobs whenever this member leads. Returns a function that ends them for good. */
export function runLeaderJobs(member: JournalMember, features: readonly JournalFeature[]): () => void {
  const { clock, group, log, refusal } = member;
  const jobs = features.flatMap((feature) => feature.jobs ?? []);
  const stop = (): void => jobs.forEach((job) => job.stop?.());
  const start = (): void => {
    if (refusal() !== undefined) return;
    // A rejection would stop the other jobs too, and one slow job would delay them all in the next leadership.
    Promise.all(jobs.map(async (job) => await job.start())).catch((err: unknown) =>
      log.debug({ err }, 'leadership ended before its tasks started'),
    );
  };
  const resign = (): void => {
    clock.onSetBack(undefined);
    clock.stopContinuing();
    stop();
  };
  const end = group.node.whileLeading(({ signal }) => {
    signal.addEventListener('abort', resign);
    continueClock(member);
    // The jobs remember times, and would wait until the journal reaches them again.
    clock.onSetBack(() => {
      stop();
      start();
    });
    start();
  });
  return () => {
    end();
    resign();
  };
}
