/** What exists before the parts of a server do. */
import type { Security } from '@pact-journal/journal-auth/internal/tls';
import type { ServerConfig } from '../../config/index.ts';
import type { Alarms } from '../alarms/alarms.ts';
import type { Checkpoints } from '../raft/checkpoints.ts';
import type { History } from '../history/history.ts';
import type { HistoryIndex } from '../index/history-index.ts';
import type { JournalClock } from '../clock/journal-clock.ts';
import type { JournalMachine } from '../raft/journal-machine.ts';
import type { Logger } from '../lifecycle/log.ts';
import type { OwnMembership } from '../raft/own-membership.ts';
import type { RaftGroup } from '../raft/raft-group.ts';
import type { Tracing } from '../traces/tracing.ts';

export interface PartsOptions {
  readonly config: ServerConfig;
  readonly version: string;
  readonly log: Logger;
  readonly alarms: Alarms;
  readonly clock: JournalClock;
  readonly machine: JournalMachine;
  readonly checkpoints: Checkpoints;
  readonly group: RaftGroup;
  readonly index: HistoryIndex;
  readonly history: History;
  readonly membership: OwnMembership;
  /** Undefined without tracing. */
  readonly tracing: Tracing | undefined;
  readonly security: Security;
  /** A time of performance.now. */
  readonly startedMs: number;
  /** Stops the server, calls `between`, and starts the server again. */
  readonly restart: (between: () => Promise<void>) => void;
  readonly stopping: () => boolean;
  /** Returns the reason why consensus or storage has stopped, or undefined. */
  readonly fatal: () => string | undefined;
}
