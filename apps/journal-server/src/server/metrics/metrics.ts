/** The metrics for Prometheus. See https://prometheus.io/docs/practices/naming/ for their names. */
import { status } from '@grpc/grpc-js';
import type { OverlayEvent } from '@pact-journal/overlay-builder';
import { isNotLeaderError, isRaftError, type RaftEvents } from '@pact-journal/raft-core';
import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import { ROLES } from '@pact-journal/journal-auth/internal/roles';
import type { LokiObserver } from '../../loki/index.ts';
import { lokiMetrics } from './loki-metrics.ts';
import type { MetricSources } from './metric-sources.ts';
import { registerScrapedMetrics } from './scraped-metrics.ts';
import { collectProcessMetrics } from './process-metrics.ts';

const LATENCY_BUCKETS = [0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const BOOT_BUCKETS = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300];

export class ServerMetrics {
  readonly #registry = new Registry();
  readonly #calls: Counter<'method' | 'code'>;
  readonly #callSeconds: Histogram<'method'>;
  readonly #bootSeconds: Histogram;
  readonly #boots: Counter<'code'>;
  readonly #proposalSeconds: Histogram;
  readonly #appendSeconds: Histogram;
  readonly #appendBytes: Counter;
  readonly #leaderChanges: Counter;
  readonly #elections: Counter;
  readonly #snapshotSeconds: Histogram;
  readonly #snapshotTime: Gauge;
  readonly #overlaySeconds: Histogram;
  readonly #overlayFailures: Counter<'stage'>;
  readonly #failedProposals: Counter<'reason'>;
  readonly loki: LokiObserver;

  constructor() {
    const registers = [this.#registry];
    const counter = <Label extends string = never>(
      name: string,
      help: string,
      labelNames: Label[] = [],
    ): Counter<Label> => new Counter({ name, help, labelNames, registers });
    const histogram = <Label extends string = never>(
      name: string,
      help: string,
      buckets: number[],
      labelNames: Label[] = [],
    ): Histogram<Label> => new Histogram({ name, help, buckets, labelNames, registers });
    this.#calls = counter('pact_grpc_requests_total', 'Finished calls, by method and status code.', [
      'method',
      'code',
    ]);
    this.#callSeconds = histogram(
      'pact_grpc_request_duration_seconds',
      'Latency from a call to its response, or to the end of its stream.',
      LATENCY_BUCKETS,
      ['method'],
    );
    this.#boots = counter('pact_journal_boot_streams_total', 'Finished boots, by status code.', ['code']);
    this.#bootSeconds = histogram(
      'pact_journal_boot_stream_duration_seconds',
      'Time from a boot request to the end of its stream.',
      BOOT_BUCKETS,
    );
    this.#proposalSeconds = histogram(
      'pact_raft_proposal_duration_seconds',
      'Time from a proposal of this member until this member has applied it.',
      LATENCY_BUCKETS,
    );
    this.#appendSeconds = histogram(
      'pact_raft_append_duration_seconds',
      'Time to write entries to the log, including the sync to disk.',
      LATENCY_BUCKETS,
    );
    this.#appendBytes = counter(
      'pact_raft_append_bytes_total',
      'Bytes that were appended to the log of this member.',
    );
    this.#leaderChanges = counter(
      'pact_raft_leader_changes_total',
      'Changes of the leader that this member has seen, including its loss.',
    );
    this.#elections = counter('pact_raft_elections_total', 'Elections in which this member was a candidate.');
    this.#snapshotSeconds = histogram(
      'pact_raft_snapshot_duration_seconds',
      'Time to write a snapshot to disk.',
      BOOT_BUCKETS,
    );
    this.#snapshotTime = new Gauge({
      name: 'pact_raft_snapshot_timestamp_seconds',
      help: 'Time of the newest snapshot of this member, in seconds since 1970. 0 if there is none.',
      registers,
    });
    this.#overlaySeconds = histogram(
      'pact_journal_overlay_build_duration_seconds',
      'Time to build an overlay, including the time in the queue.',
      LATENCY_BUCKETS,
    );
    this.#overlayFailures = counter(
      'pact_journal_overlay_failures_total',
      'Overlays that could not be built or stored.',
      ['stage'],
    );
    this.#failedProposals = counter(
      'pact_raft_failed_proposals_total',
      'Proposals of this member that were not applied, by reason. `overloaded` means that the queue was full.',
      ['reason'],
    );
    // Create these series at the start. Otherwise, Prometheus sees no increase at the first failure.
    for (const reason of ['overloaded', 'notCommitted', 'outcomeUnknown'])
      this.#failedProposals.inc({ reason }, 0);
    for (const { path: method } of ROLES) this.#calls.inc({ method, code: 'INTERNAL' }, 0);
    for (const code of ['INTERNAL', 'FAILED_PRECONDITION']) this.#boots.inc({ code }, 0);
    for (const stage of ['build', 'store']) this.#overlayFailures.inc({ stage }, 0);
    this.loki = lokiMetrics(this.#registry);
    collectProcessMetrics(this.#registry);
  }

  /** Adds the metrics that are read at each scrape. */
  scrape(sources: MetricSources): void {
    registerScrapedMetrics(this.#registry, sources);
  }

  /** Adds the metrics of another part of the server. */
  add(register: (registry: Registry) => void): void {
    register(this.#registry);
  }

  /** Returns the metrics as text, and the content type. */
  async render(): Promise<{ readonly contentType: string; readonly body: string }> {
    return { contentType: this.#registry.contentType, body: await this.#registry.metrics() };
  }

  call(method: string, code: status, durationMs: number): void {
    this.#calls.inc({ method, code: status[code] });
    this.#callSeconds.observe({ method }, durationMs / 1_000);
  }

  boot(code: string, durationMs: number): void {
    this.#boots.inc({ code });
    this.#bootSeconds.observe(durationMs / 1_000);
  }

  overlay(event: OverlayEvent): void {
    if (event.type === 'built') this.#overlaySeconds.observe(event.duration_ms / 1_000);
    else if (event.type === 'buildFailed') this.#overlayFailures.inc({ stage: 'build' });
    else if (event.type === 'storeFailed') this.#overlayFailures.inc({ stage: 'store' });
  }

  appendDurable(event: RaftEvents['appendDurable']): void {
    this.#appendSeconds.observe(event.durationMs / 1_000);
    this.#appendBytes.inc(event.bytes);
  }

  proposalApplied(event: RaftEvents['proposalApplied']): void {
    this.#proposalSeconds.observe(event.durationMs / 1_000);
  }

  proposalFailed(error: unknown): void {
    // The member forwards these to the leader, so they have not failed.
    if (isNotLeaderError(error)) return;
    this.#failedProposals.inc({ reason: isRaftError(error) ? error.code : 'other' });
  }

  leaderChanged(): void {
    this.#leaderChanges.inc();
  }

  stoodForElection(): void {
    this.#elections.inc();
  }

  snapshotSaved(event: RaftEvents['snapshotSaved']): void {
    this.#snapshotSeconds.observe(event.durationMs / 1_000);
    this.snapshotOf(Date.now());
  }

  /** Call it with the time of the newest snapshot, in milliseconds since 1970. */
  snapshotOf(timeMs: number): void {
    this.#snapshotTime.set(timeMs / 1_000);
  }
}
