/** Protects the journal: exports it to a backup, and compares the members. */
import type { ServerConfig } from '../../config/index.ts';
import type { Alarms } from '../alarms/alarms.ts';
import type { History } from '../history/history.ts';
import type { Checkpoints } from '../raft/checkpoints.ts';
import type { LeaderClient } from '../rpc/leader-client.ts';
import type { JournalMachine } from '../raft/journal-machine.ts';
import type { Logger } from '../lifecycle/log.ts';
import type { OwnMembership } from '../raft/own-membership.ts';
import type { RaftGroup } from '../raft/raft-group.ts';
import type { JournalWriter } from '../raft/writer.ts';
import { BackupExport } from './backup-export.ts';
import { fetchLeaderState, type FetchedState } from './rebuild.ts';
import { installSnapshot } from '../raft/install-snapshot.ts';
import { ReplicaCheck } from './replica-check.ts';

export interface DataProtectionOptions {
  readonly config: ServerConfig;
  readonly group: RaftGroup;
  readonly history: Pick<History, 'peerChunks'>;
  readonly membership: OwnMembership;
  readonly machine: JournalMachine;
  readonly checkpoints: Checkpoints;
  readonly leaderClient: LeaderClient;
  readonly writer: JournalWriter;
  readonly alarms: Alarms;
  readonly log: Logger;
  /** Stops the server, calls `between`, and starts the server again. */
  readonly restart: (between: () => Promise<void>) => void;
}

export class DataProtection {
  readonly check: ReplicaCheck;
  readonly backup: BackupExport;
  readonly checkpoints: Checkpoints;
  readonly #options: DataProtectionOptions;
  readonly #stopping = new AbortController();

  constructor(options: DataProtectionOptions) {
    const { config, group, membership, machine, checkpoints, leaderClient, alarms, log } = options;
    this.#options = options;
    this.checkpoints = checkpoints;
    this.check = new ReplicaCheck({
      facts: () => group.facts(),
      machine,
      checkpoints,
      leaderClient,
      alarms,
      log,
      transferLeadership: (to) => group.transferLeadership(to),
      setCampaignPriority: (priority) => group.node.setCampaignPriority(priority),
      contradicting: () => group.node.status().participation.conflicting,
      removed: (index) => {
        membership.removed(index);
      },
      onBackups: (memberIds) => this.backup.configuredOn(memberIds),
      intervalMs: config.storage.digestInterval,
    });
    this.backup = new BackupExport({
      config,
      group,
      machine,
      checkpoints,
      alarms,
      log,
      peerChunks: options.history.peerChunks,
      moveCursor: (cursor) => options.writer.submit({ type: 'MoveCursor', cursor }, undefined),
      refusal: () => this.check.refusal,
    });
    group.node.on('roleChange', ({ role }) => {
      if (role === 'leader') this.check.handOn();
    });
  }

  /** The reason why this member must not boot compute nodes or be the leader, or undefined. */
  get refusal(): string | undefined {
    return this.check.refusal;
  }

  /** Copies the leader's state, and then restarts the server with it. */
  async rebuild(): Promise<FetchedState> {
    const { config, group, leaderClient, restart, log } = this.#options;
    const fetched = await fetchLeaderState({ group, leaderClient }, this.#stopping.signal);
    log.warn({ index: fetched.stored.meta.index }, 'copying the state of the leader to this member');
    restart(() => installSnapshot(config, fetched.stored));
    return fetched;
  }

  /** Stops everything except the export, which needs `backup.stop` after the last commit. */
  beginStop(): void {
    this.#stopping.abort();
    this.check.stop();
    this.backup.hurry();
  }
}
