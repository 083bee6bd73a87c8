/** Protects the journal: exports it to a backup, and compares the members. */
import { journal } from '@pact-journal/journal-proto';
import { byPath } from '@pact-journal/journal/internal/member';
import type { Feature, ServerMember } from '../member.ts';
import { installSnapshot } from '../raft/install-snapshot.ts';
import { BackupExport } from './backup-export.ts';
import { backupService } from './backup-service.ts';
import { registerDataProtection } from './metrics.ts';
import { fetchLeaderState, type FetchedState } from './rebuild.ts';
import { ReplicaCheck } from './replica-check.ts';

export interface DataProtection extends Feature {
  readonly backup: BackupExport;
  /** Copies the leader's state, and then restarts the server with it. */
  readonly rebuild: () => Promise<FetchedState>;
}

export function dataProtection(member: ServerMember): DataProtection {
  const { config, log } = member;
  const check: ReplicaCheck = new ReplicaCheck(member, (memberIds) => backup.configuredOn(memberIds));
  const refusal = (): string | undefined => check.refusal;
  const backup = new BackupExport({
    ...member,
    peerChunks: member.history.peerChunks,
    moveCursor: (cursor) => member.writer.submit({ type: 'MoveCursor', cursor }, undefined),
    refusal,
  });
  member.metrics.add((registry) => registerDataProtection(registry, backup, check));
  return {
    backup,
    refusal,
    methods: byPath(journal.BackupServiceDefinition, backupService(member, backup, refusal)),
    rebuild: async () => {
      const fetched = await fetchLeaderState(member, member.signal);
      log.warn({ index: fetched.stored.meta.index }, 'copying the state of the leader to this member');
      member.restart(() => installSnapshot(config, fetched.stored));
      return fetched;
    },
    drain: () => {
      check.stop();
      backup.hurry();
    },
    // The export goes on until after the last commit.
    close: (timeoutMs) => backup.stop(timeoutMs),
  };
}
