/** Metrics for the on-call operator: alarms, lagging members and full queues. */
import { Gauge, type Registry } from 'prom-client';
import { counted, watched } from './metric-kinds.ts';
import type { MetricSources } from './metric-sources.ts';

export function registerOperatorMetrics(registry: Registry, sources: MetricSources): void {
  registerFollowers(registry, sources);
  registerPending(registry, sources);
  registerWorkers(registry, sources);
  registerLag(registry, sources);
  const raised: Gauge<'code'> = new Gauge({
    name: 'pact_alarms_raised',
    help: 'Alarms that this member has raised, by code. An operator must look at each of them.',
    labelNames: ['code'],
    registers: [registry],
    collect: () => {
      raised.reset();
      for (const { code } of sources.alarms()) raised.inc({ code });
    },
  });
}

/** Registers the lag of the followers. Only the leader has values. */
function registerFollowers(registry: Registry, { facts }: MetricSources): void {
  const lag: Gauge<'follower'> = new Gauge({
    name: 'pact_raft_replication_lag',
    help: 'Log entries that the follower has not confirmed yet. No value if this leader has never reached the follower.',
    labelNames: ['follower'],
    registers: [registry],
    collect: () => {
      const { members, nodeId, lastIndex } = facts();
      lag.reset();
      for (const { id, matchIndex, active } of members) {
        // A new leader starts with 0 for every member, even for those that never respond.
        if (id === nodeId || matchIndex === undefined || (matchIndex === 0 && active !== true)) continue;
        lag.set({ follower: String(id) }, Math.max(0, lastIndex - matchIndex));
      }
    },
  });
  const seconds: Gauge<'follower'> = new Gauge({
    name: 'pact_raft_replication_lag_seconds',
    help: 'Age of the oldest committed log entry that the follower has not confirmed yet. 0 if there is none.',
    labelNames: ['follower'],
    registers: [registry],
    collect: () => {
      const { members, nodeId } = facts();
      seconds.reset();
      for (const { id, lagMs } of members) {
        if (id !== nodeId && lagMs !== undefined) seconds.set({ follower: String(id) }, lagMs / 1_000);
      }
    },
  });
  const active: Gauge<'follower'> = new Gauge({
    name: 'pact_raft_follower_active',
    help: '1 if the follower has responded to the leader within an election timeout, otherwise 0.',
    labelNames: ['follower'],
    registers: [registry],
    collect: () => {
      const { members, nodeId } = facts();
      active.reset();
      for (const member of members) {
        if (member.id === nodeId || member.active === undefined) continue;
        active.set({ follower: String(member.id) }, member.active ? 1 : 0);
      }
    },
  });
}

function registerPending(registry: Registry, { raft, boots, pendingSizeBytesMax }: MetricSources): void {
  watched(
    registry,
    'pact_raft_pending_proposals',
    'Proposals of this member that are not finished.',
    () => raft().pendingProposals,
  );
  watched(
    registry,
    'pact_raft_pending_reads',
    'Linearizable reads that wait for a majority of the members.',
    () => raft().pendingReads,
  );
  watched(
    registry,
    'pact_raft_pending_proposals_limit_bytes',
    'Limit for the size of pending proposals. Beyond it, the member refuses writes.',
    () => pendingSizeBytesMax,
  );
  watched(
    registry,
    'pact_raft_receiving_snapshot',
    '1 while this member loads a snapshot from the leader.',
    () => Number(raft().receivingSnapshot),
  );
  watched(
    registry,
    'pact_raft_membership_change_pending',
    '1 while a change of the members is in progress.',
    () => Number(raft().membershipChangePending),
  );
  counted(
    registry,
    'pact_journal_subscription_updates_total',
    'Updates that were sent to subscribers.',
    [],
    (counter) => {
      counter.inc(boots().updatesSent);
    },
  );
}

function registerWorkers(registry: Registry, { workers }: MetricSources): void {
  watched(
    registry,
    'pact_journal_workers',
    'Worker processes for connections. They start with the first wave of connections.',
    () => workers().running,
  );
  watched(
    registry,
    'pact_journal_waiting_connections',
    'Connections to the client port that wait for a worker.',
    () => workers().waiting,
  );
}

function registerLag(registry: Registry, { loki }: MetricSources): void {
  watched(
    registry,
    'pact_loki_lag_entries',
    'Journal entries that Loki does not have yet. 0 if Loki is not configured.',
    () => loki()?.entries ?? 0,
  );
  watched(
    registry,
    'pact_loki_lag_seconds',
    'Age of the oldest journal entry that Loki does not have yet. 0 if Loki has all entries.',
    () => loki()?.seconds ?? 0,
  );
}
