/** Creates the task that sends journal entries to Loki. */
import { setTimeout as sleep } from 'node:timers/promises';
import { AUDIT_RECORDS, LokiShipper, type LokiObserver, type LokiShipperOptions } from '../../loki/index.ts';
import type { ServerConfig } from '../../config/index.ts';
import type { JournalMachine } from '../raft/journal-machine.ts';
import type { Logger } from '../lifecycle/log.ts';
import type { RaftGroup } from '../raft/raft-group.ts';
import type { ReplicaSource } from '../boots/replica-source.ts';
import type { JournalWriter } from '../raft/writer.ts';

const AUDIT_POLL_MS = 500;

export interface LokiJobOptions {
  readonly config: ServerConfig;
  readonly machine: JournalMachine;
  readonly group: RaftGroup;
  readonly log: Logger;
}

/** Returns undefined if Loki is not configured. */
export function createLoki(
  { config, machine, group, log }: LokiJobOptions,
  parts: { readonly source: ReplicaSource; readonly writer: JournalWriter; readonly observer: LokiObserver },
): LokiShipper | undefined {
  const { url, tenant, username, passwordFile, tokenFile, ca, timeout, ...limits } = config.loki;
  if (url === '') return undefined;
  const { source, writer, observer } = parts;
  const options: LokiShipperOptions = {
    target: { url, tenant, username, passwordFile, tokenFile, ca, timeoutMs: timeout },
    clusterId: config.cluster.id,
    batchSizeBytesMax: limits.batchSize,
    batchWaitMs: limits.batchWait,
    lineSizeBytesMax: limits.maxLineSize,
    entryAgeMsMax: limits.maxEntryAge,
    nameOf: (principal) => machine.state.audit.names.shown(principal),
    journal: () => machine.state,
    appended: (sequence, signal) => source.waitForSequence(sequence, signal),
    confirmLeadership: async () => {
      await group.node.linearizableRead();
      const elsewhere = group.whoLeads();
      if (elsewhere !== undefined) throw elsewhere;
    },
    moveCursor: (cursor) => writer.submit({ type: 'MoveCursor', cursor }, undefined),
    observer,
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
