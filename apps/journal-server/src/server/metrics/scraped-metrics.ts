/** Registers the metrics that are read at each scrape. */
import type { BuildReason } from '@pact-journal/overlay-builder';
import type { DiskFacts } from '@pact-journal/journal/internal/member';
import { Gauge, type Registry } from 'prom-client';
import { counted, watched } from './metric-kinds.ts';
import type { MetricSources } from './metric-sources.ts';
import { registerOperatorMetrics } from './operator-metrics.ts';

export function registerScrapedMetrics(registry: Registry, sources: MetricSources): void {
  registerRaftGauges(registry, sources);
  registerQueues(registry, sources);
  registerJournalMetrics(registry, sources);
  registerHostMetrics(registry, sources);
  registerOperatorMetrics(registry, sources);
}

function registerHostMetrics(
  registry: Registry,
  { refusedCallers, authFailures, disk }: MetricSources,
): void {
  counted(
    registry,
    'pact_raft_callers_refused_total',
    'Refused connections to the Raft port, by reason.',
    ['reason'],
    (counter) => {
      for (const [reason, count] of Object.entries(refusedCallers())) counter.inc({ reason }, count);
    },
  );
  counted(
    registry,
    'pact_auth_failures_total',
    'Rejected calls and connections, including TLS handshakes on the Raft port, by reason.',
    ['reason'],
    (counter) => {
      for (const [reason, count] of authFailures()) counter.inc({ reason }, count);
    },
  );
  const gauge = (name: string, help: string, bytes: (facts: DiskFacts) => number): void => {
    const registered: Gauge = new Gauge({
      name,
      help,
      registers: [registry],
      collect: async () => {
        const facts = await disk();
        if (facts !== undefined) registered.set(bytes(facts));
      },
    });
  };
  gauge('pact_disk_used_bytes', 'Size of the data directory.', ({ usedBytes }) => usedBytes);
  gauge(
    'pact_disk_free_bytes',
    'Bytes that the journal can still use on its file system.',
    (facts) => facts.freeBytes,
  );
  gauge(
    'pact_disk_size_bytes',
    'Size of the file system that contains the data directory.',
    (facts) => facts.totalBytes,
  );
}

function registerRaftGauges(registry: Registry, { facts, version }: MetricSources): void {
  watched(registry, 'pact_raft_leader', '1 on the leader, 0 on other members.', () =>
    facts().role === 'leader' ? 1 : 0,
  );
  watched(registry, 'pact_raft_term', 'Raft term.', () => facts().term);
  watched(registry, 'pact_raft_has_leader', '1 while this member knows the leader.', () =>
    facts().leaderId === 0 ? 0 : 1,
  );
  watched(
    registry,
    'pact_raft_log_entries',
    'Entries in the Raft log of this member.',
    () => facts().lastIndex - facts().firstIndex + 1,
  );
  watched(
    registry,
    'pact_raft_commit_index',
    'Highest log index that this member knows to be committed.',
    () => facts().commitIndex,
  );
  watched(
    registry,
    'pact_raft_applied_index',
    'Highest log index that this member has applied.',
    () => facts().appliedIndex,
  );
  watched(
    registry,
    'pact_raft_snapshot_index',
    'Log index of the newest snapshot of this member. 0 if there is none.',
    () => facts().snapshotIndex,
  );
  watched(
    registry,
    'pact_raft_members',
    'Members of the cluster, including learners.',
    () => facts().members.length,
  );
  const build = new Gauge({
    name: 'pact_build_info',
    help: 'Always 1. The labels contain the versions.',
    labelNames: ['version', 'node_version'],
    registers: [registry],
  });
  build.set({ version, node_version: process.versions.node }, 1);
}

/** Registers the sizes of the queues. They show in advance that a queue becomes full. */
function registerQueues(registry: Registry, { raft }: MetricSources): void {
  const queues: Gauge<'queue'> = new Gauge({
    name: 'pact_raft_queue_bytes',
    help: 'Bytes in the queues of this member: proposals, received messages, appends to the log, entries to apply.',
    labelNames: ['queue'],
    registers: [registry],
    collect: () => {
      const { proposalsBytes, inboxBytes, appendBytes, applyBytes } = raft().queues;
      queues.set({ queue: 'proposals' }, proposalsBytes);
      queues.set({ queue: 'inbox' }, inboxBytes);
      queues.set({ queue: 'append' }, appendBytes);
      queues.set({ queue: 'apply' }, applyBytes);
    },
  });
  watched(
    registry,
    'pact_raft_snapshot_size_bytes',
    'Size of the newest snapshot, including all of its chunks.',
    () => raft().snapshot?.sizeBytes ?? 0,
  );
  counted(
    registry,
    'pact_raft_dropped_messages_total',
    'Received Raft messages that were dropped because the queue was full.',
    [],
    (counter) => {
      counter.inc(raft().droppedMessages);
    },
  );
}

function registerJournalMetrics(
  registry: Registry,
  { journal, overlays, boots, staleEmergencies }: MetricSources,
): void {
  counted(registry, 'pact_journal_entries_total', 'Entries in the journal.', [], (counter) => {
    counter.inc(journal().entryCount);
  });
  counted(registry, 'pact_journal_operations_total', 'Operations in the audit log.', [], (counter) => {
    counter.inc(journal().operationCount);
  });
  counted(
    registry,
    'pact_journal_overlay_builds_total',
    'Overlays that this member has built, by reason.',
    ['reason'],
    (counter) => {
      const { builds } = overlays();
      for (const reason of Object.keys(builds) as BuildReason[]) counter.inc({ reason }, builds[reason]);
    },
  );
  watched(
    registry,
    'pact_journal_overlays_stale',
    'Virtual clusters whose stored overlay is missing or older than their configuration.',
    () => overlays().stale,
  );
  watched(registry, 'pact_journal_boot_streams_active', 'Boots in progress.', () => boots().bootsActive);
  watched(registry, 'pact_journal_subscribers_active', 'Open subscriptions.', () => boots().subscribers);
  counted(
    registry,
    'pact_journal_boots_refused_total',
    'Boots that were refused because too many others were in progress.',
    [],
    (counter) => {
      counter.inc(boots().bootsRefused);
    },
  );
  counted(
    registry,
    'pact_journal_subscribers_cut_off_total',
    'Subscriptions that were closed because the client read too slowly.',
    [],
    (counter) => {
      counter.inc(boots().cutOff);
    },
  );
  watched(
    registry,
    'pact_emergency_sessions_stale',
    'Emergencies that have lasted longer than planned and have not ended.',
    staleEmergencies,
  );
}
