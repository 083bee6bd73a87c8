/** The sources of the metrics that are read at each scrape. */
import type { JournalView } from '@pact-journal/journal-state';
import type { OverlayStats } from '@pact-journal/overlay-builder';
import type { RaftStatus } from '@pact-journal/raft-core';
import type { SubscriptionStats } from '@pact-journal/boot-stream';
import type { ClusterFacts, DiskFacts } from '@pact-journal/journal/internal/member';
import type { LokiLag } from '../../loki/index.ts';
import type { Alarm } from '../alarms/alarms.ts';

export interface MetricSources {
  readonly facts: () => ClusterFacts;
  readonly raft: () => RaftStatus;
  readonly journal: () => JournalView;
  readonly overlays: () => OverlayStats;
  readonly boots: () => BootCounts;
  readonly workers: () => { readonly running: number; readonly waiting: number };
  /** Returns the number of emergencies that have lasted longer than planned. */
  readonly staleEmergencies: () => number;
  /** Returns undefined if Loki is not configured. */
  readonly loki: () => LokiLag | undefined;
  readonly alarms: () => readonly Alarm[];
  readonly disk: () => Promise<DiskFacts | undefined>;
  /** Refused callers at the Raft port, by reason. */
  readonly refusedCallers: () => Readonly<Record<string, number>>;
  /** Refused calls and closed connections, by reason. Includes TLS handshakes on the Raft port. */
  readonly authFailures: () => ReadonlyMap<string, number>;
  /** Beyond this size, the member refuses proposals. */
  readonly pendingSizeBytesMax: number;
  readonly version: string;
}

export interface BootCounts extends SubscriptionStats {
  readonly bootsActive: number;
  readonly bootsRefused: number;
}
