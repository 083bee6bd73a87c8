/** What all features of a member share. `create-member.ts` builds it. */
import type { RemoteRenderer } from '@pact-journal/boot-files/internal/translation';
import type { Access } from '@pact-journal/journal-auth/internal/access';
import type { Security } from '@pact-journal/journal-auth/internal/tls';
import type {
  EntrySearch,
  JournalCommand,
  JournalState,
  OperationSearch,
  Timestamp,
} from '@pact-journal/journal-state';
import type { Shortlist } from '@pact-journal/journal-state/internal/history';
import type { OverlayManager, OverlayObserver } from '@pact-journal/overlay-builder';
import type { NotLeaderError } from '@pact-journal/raft-core';
import type { ClusterFacts } from '../cluster/facts.ts';
import type { JournalGroup } from '../cluster/group.ts';
import type { JournalClock } from '../cluster/journal-clock.ts';
import type { LevelRaiser } from '../levels/level-raiser.ts';
import type { JournalMachine } from '../machine/journal-machine.ts';
import type { MemberLog, SpanRecorder } from '../observers.ts';
import type { LagGuard } from '../rpc/lag-guard.ts';
import type { LeaderClient } from '../rpc/leader-client.ts';
import type { LeaderHold } from '../rpc/leader-hold.ts';
import type { CallObserver, RpcHost } from '../rpc/rpc.ts';
import type { SecrecyGuard } from '../writes/secrecy-guard.ts';
import type { SecretKeys } from '../writes/store-command.ts';
import type { CommitCheck, JournalWriter } from '../writes/writer.ts';

/** Lets searches skip old records. */
export interface SearchIndex {
  /** False if waiting for the index is in vain. */
  readonly isAdvancing: boolean;
  entries(search: EntrySearch): Shortlist;
  operations(search: OperationSearch): Shortlist;
  /** Returns the positions that can have this operation, or undefined if the index does not reach `end`. */
  withId(id: string, occurredAt: string, end: number): readonly number[] | undefined;
}

/** What the program supplies: the server, or `startJournal`. */
export interface MemberHost {
  readonly group: JournalGroup;
  readonly machine: JournalMachine;
  readonly clock: JournalClock;
  readonly log: MemberLog;
  readonly security: Pick<Security, 'enforced' | 'memberChannel' | 'refused'>;
  /** Users can log in at an OpenID provider. */
  readonly hasProvider?: boolean;
  readonly keys: SecretKeys;
  readonly maxMessageBytes: number;
  readonly rebuildDelayMs: number;
  readonly isStopping: () => boolean;
  /** Returns why this member must neither boot compute nodes nor run the leader's jobs, or undefined. */
  readonly refusal: () => string | undefined;
  /** Returns a message if this member was removed from the cluster. It then refuses reads too. */
  readonly removal?: () => string | undefined;
  /** Returns another thread for templates, or undefined to render them in this one. */
  readonly rendererFor: (state: JournalState, purpose?: 'questions') => RemoteRenderer | undefined;
  readonly observer: CallObserver;
  readonly onOverlay: OverlayObserver;
  readonly tracing?: SpanRecorder | undefined;
  readonly index?: SearchIndex;
  readonly memoryCheck?: CommitCheck;
  readonly diskCheck?: CommitCheck;
}

export interface MemberParts {
  /** Returns the present state. Call it for each use, because a snapshot can replace the state. */
  readonly journal: () => JournalState;
  /** Returns the time of the journal. */
  readonly now: () => Timestamp;
  readonly facts: () => ClusterFacts;
  readonly leads: () => boolean;
  /** Returns undefined while this member is the leader. */
  readonly whoLeads: () => NotLeaderError | undefined;
  /** Resolves when this member has applied everything that was committed before the call. */
  readonly catchUp: () => Promise<unknown>;
  /** Like `catchUp` on the leader. Otherwise rejects with `NotLeaderError`, so that the call is forwarded. */
  readonly requireLeader: () => Promise<void>;
  readonly featureLevel: () => number;
  /** Rejects with `RpcError` if the command needs a higher feature level. Waits if the level is rising. */
  readonly checkLevel: (command: JournalCommand) => Promise<void>;
  readonly raiser: LevelRaiser;
  readonly writer: JournalWriter;
  readonly secrecy: SecrecyGuard;
  readonly overlays: OverlayManager;
  readonly access: Access;
  readonly rpc: RpcHost;
  readonly lag: LagGuard;
  readonly leaderClient: LeaderClient;
  readonly leaderHold: LeaderHold;
  /** Closes the connections to other members, and ends the threads. */
  readonly close: () => Promise<void>;
}

export type JournalMember = MemberHost & MemberParts;
