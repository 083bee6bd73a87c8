/** A feature is a function of a `JournalMember`. This file has its result, and runs its jobs. */
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { timestampToMs } from '@pact-journal/journal-state';
import type { RpcMethods } from '@pact-journal/rpc-server';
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
  const { catchUp, clock, group, journal, log, refusal } = member;
  const jobs = features.flatMap((feature) => feature.jobs ?? []);
  /** Counts the changes of the role, so that no job starts after its leadership. */
  let changes = 0;
  const begin = async (change: number): Promise<void> => {
    await catchUp();
    clock.continueFrom(timestampToMs(journal().clock) ?? 0);
    if (change === changes && refusal() === undefined) await Promise.all(jobs.map((job) => job.start()));
  };
  const follow = ({ role }: { readonly role: string }): void => {
    changes += 1;
    if (role !== 'leader') for (const job of jobs) job.stop?.();
    else
      begin(changes).catch((err: unknown) => log.debug({ err }, 'leadership ended before its tasks started'));
  };
  group.node.on('roleChange', follow);
  follow(group.node.status());
  return () => {
    group.node.off('roleChange', follow);
    follow({ role: 'stopping' });
  };
}
