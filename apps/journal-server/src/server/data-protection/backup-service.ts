/** BackupService: creates restore points, and reports the status of the export. */
import { journal } from '@pact-journal/journal-proto';
import { status } from '@grpc/grpc-js';
import { isBackupError } from '@pact-journal/journal-backup';
import { isTemporary } from '@pact-journal/journal-backup/internal/backup';
import { RpcError } from '@pact-journal/rpc-server';
import { notPossible, wasForwarded, type ServiceMethods } from '@pact-journal/journal/internal/member';
import type { BackupExport } from './backup-export.ts';
import type { ServerMember } from '../member.ts';

const methods = journal.BackupServiceDefinition;
/** How long clients may repeat an export that fails, in milliseconds. */
const PATIENCE_MS = 60_000;
/** A call continues a series of failures if it starts this soon after the last one, in milliseconds. */
const SERIES_MS = 300_000;

export function backupService(
  { facts, rpc, whoLeads }: ServerMember,
  backup: BackupExport,
  refusal: () => string | undefined,
): ServiceMethods<typeof methods> {
  const failures = new StoreFailures();
  return {
    createBackup: rpc.leader(methods.createBackup, async ({ start = false }, { call }) => {
      const elsewhere = start ? whoLeads() : undefined;
      if (elsewhere !== undefined) throw elsewhere;
      const { url } = backup.status();
      if (url === '') throw notPossible('no backup is configured on this member: set backup.url');
      const wrong = refusal();
      if (wrong !== undefined) throw notPossible(wrong);
      const cancelled = new AbortController();
      call.onCancel(() => cancelled.abort());
      const upload = start ? backup.startNew(cancelled.signal) : backup.create(cancelled.signal);
      const { record, sizeBytes, sentBytes } = await failures.watch(upload);
      const { index, term, entries, digest } = record;
      return { index, term, entries, sizeBytes, sentBytes, digest, url };
    }),
    getBackupStatus: rpc.leader(methods.getBackupStatus, (_request, { call }) => {
      const elsewhere = whoLeads();
      if (elsewhere !== undefined && !wasForwarded(call)) throw elsewhere;
      const now = backup.status();
      const ms = now.lastSnapshot?.getTime();
      return {
        nodeId: facts().nodeId,
        url: now.url,
        exporting: now.exporting,
        exportedIndex: now.exportedIndex,
        lagEntries: now.lagEntries,
        lagSeconds: now.lagSeconds,
        failure: now.failure ?? '',
        lastSnapshot:
          ms === undefined ? undefined : { seconds: Math.floor(ms / 1_000), nanos: (ms % 1_000) * 1_000_000 },
      };
    }),
  };
}

/**
 * Converts errors of the store. Clients repeat UNAVAILABLE until their deadline, which is hours away for a large export.
 * So a store that keeps failing ends the call with FAILED_PRECONDITION.
 */
class StoreFailures {
  #firstMs = 0;
  #lastMs = -Infinity;

  async watch<Result>(work: Promise<Result>): Promise<Result> {
    if (performance.now() - this.#lastMs > SERIES_MS) this.#firstMs = performance.now();
    try {
      const result = await work;
      this.#lastMs = -Infinity;
      return result;
    } catch (error) {
      if (!isBackupError(error)) throw error;
      const again = isTemporary(error) && performance.now() - this.#firstMs < PATIENCE_MS;
      this.#lastMs = again ? performance.now() : -Infinity;
      throw new RpcError(again ? status.UNAVAILABLE : status.FAILED_PRECONDITION, error.message);
    }
  }
}
