/** Creates the task that sends journal entries to Loki. */
import { setTimeout as sleep } from 'node:timers/promises';
import { AUDIT_RECORDS, LokiShipper, type LokiShipperOptions } from '../../loki/index.ts';
import { journal } from '@pact-journal/journal-proto';
import { byPath, type ReplicaSource } from '@pact-journal/journal/internal/member';
import { unconfirmed } from '../alarms/conditions.ts';
import { lokiService } from './loki-service.ts';
import type { Feature, ServerMember } from '../member.ts';

const AUDIT_POLL_MS = 500;

export function lokiExport(
  member: ServerMember,
  source: ReplicaSource,
): Feature & { readonly loki: LokiShipper | undefined } {
  const loki = createShipper(member, source);
  return {
    loki,
    methods: byPath(journal.LokiServiceDefinition, lokiService(member, loki)),
    jobs: loki === undefined ? [] : [loki],
    alarms: () => unconfirmed('lokiFailing', loki?.overdue()),
  };
}

/** Returns undefined if Loki is not configured. */
function createShipper(
  { clock, config, group, log, machine, metrics, writer }: ServerMember,
  source: ReplicaSource,
): LokiShipper | undefined {
  const { url, tenant, username, passwordFile, tokenFile, ca, timeout, ...limits } = config.loki;
  if (url === '') return undefined;
  const options: LokiShipperOptions = {
    target: { url, tenant, username, passwordFile, tokenFile, ca, timeoutMs: timeout },
    clusterId: config.cluster.id,
    batchSizeBytesMax: limits.batchSize,
    batchWaitMs: limits.batchWait,
    lineSizeBytesMax: limits.maxLineSize,
    entryAgeMsMax: limits.maxEntryAge,
    nowMs: () => clock.agreed(),
    nameOf: (principal) => machine.state.audit.names.shown(principal),
    journal: () => machine.state,
    appended: (sequence, signal) => source.waitForSequence(sequence, signal),
    confirmLeadership: async () => {
      await group.node.linearizableRead();
      const elsewhere = group.whoLeads();
      if (elsewhere !== undefined) throw elsewhere;
    },
    moveCursor: (cursor) => writer.submit({ type: 'MoveCursor', cursor }, undefined),
    observer: metrics.loki,
    log,
  };
  const companion = new LokiShipper({
    ...options,
    source: AUDIT_RECORDS,
    log: log.child({ log: 'audit' }),
    appended: async (position, signal) => {
      while (AUDIT_RECORDS.end(machine.state) <= position) await sleep(AUDIT_POLL_MS, undefined, { signal });
    },
  });
  return new LokiShipper({ ...options, companion });
}
