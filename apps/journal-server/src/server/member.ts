/** What every feature of the server gets, and what it returns. `features.ts` lists them. */
import type { FleetFeature, FleetHost } from '@pact-journal/fleet/internal/server';
import type { Security } from '@pact-journal/journal-auth/internal/tls';
import type { MemberHost, MemberParts } from '@pact-journal/journal/internal/member';
import type { ServerConfig } from '../config/index.ts';
import type { Alarm, Alarms } from './alarms/alarms.ts';
import type { DiskUsage } from './alarms/disk-usage.ts';
import type { History } from './history/history.ts';
import type { HistoryIndex } from './index/history-index.ts';
import type { Logger } from './lifecycle/log.ts';
import type { ServerMetrics } from './metrics/metrics.ts';
import type { OwnMembership } from './raft/own-membership.ts';
import type { RaftGroup } from './raft/raft-group.ts';
import type { KeyRing } from './secrets/key-ring.ts';
import type { Tracing } from './traces/tracing.ts';

export interface ServerHost extends MemberHost {
  readonly config: ServerConfig;
  readonly version: string;
  readonly log: Logger;
  readonly group: RaftGroup;
  readonly security: Security;
  readonly keys: KeyRing;
  readonly tracing: Tracing | undefined;
  readonly index: HistoryIndex;
  readonly history: History;
  readonly membership: OwnMembership;
  readonly metrics: ServerMetrics;
  readonly usage: DiskUsage;
  readonly alarms: Alarms;
  /** Returns these alarms, and the alarms of all features. */
  readonly allAlarms: () => readonly Alarm[];
  /** Aborts when the server begins to stop. */
  readonly signal: AbortSignal;
  /** A time of performance.now. */
  readonly startedMs: number;
  /** Stops the server, calls `between`, and starts the server again. */
  readonly restart: (between: () => Promise<void>) => void;
  /** Returns the reason why consensus or storage has stopped, or undefined. */
  readonly fatal: () => string | undefined;
}

export interface ServerMember extends ServerHost, MemberParts, Pick<FleetHost, 'askMember'> {}

export interface Feature extends Omit<FleetFeature, 'alarms'> {
  readonly alarms?: () => readonly Alarm[];
  /** Returns why this member must neither boot compute nodes nor lead, or undefined. */
  readonly refusal?: () => string | undefined;
  /** Runs after the ports have closed, and should end within this time. */
  readonly close?: (timeoutMs: number) => unknown;
}
