/** The leader's metrics about changes, sites, compute nodes and security updates. A value that is unknown has no series. */
import { orAfter } from '@pact-journal/utilities/internal/timing';
import { Gauge, type Registry } from 'prom-client';
import type { LabelCounts, OverviewCounts } from '@pact-journal/fleet/internal/server';
import type { Logger } from '../lifecycle/log.ts';

/** A scrape waits this long for new counts, and then gets the previous ones. */
const PATIENCE_MS = 200;
const AGE_MS_MAX = 180_000;
/** The next count starts only after this many times the duration of the last one. */
const REST_FACTOR = 20;
const REST_MS_MAX = 30_000;

/** Times are from performance.now. */
interface Leadership {
  last?: { readonly counts: OverviewCounts; readonly startedMs: number } | undefined;
  /** It is infinite during a count. */
  nextMs: number;
  waiting?: Promise<void>;
}

type Sample = readonly [labels: readonly string[], value: number];

const samplesOf = (counts: LabelCounts = {}, ...first: readonly string[]): readonly Sample[] =>
  Object.entries(counts).map(([label, count]) => [[...first, label], count]);

/** A job of the leader. Only a scrape starts a count, so it costs nothing without Prometheus. */
export class OverviewMetrics {
  readonly #count: () => Promise<OverviewCounts>;
  readonly #log: Pick<Logger, 'warn'>;
  #leadership: Leadership | undefined;

  constructor(count: () => Promise<OverviewCounts>, log: Pick<Logger, 'warn'>) {
    this.#count = count;
    this.#log = log;
  }

  start(): void {
    this.#leadership ??= { nextMs: 0 };
  }

  stop(): void {
    this.#leadership = undefined;
  }

  register(registry: Registry): void {
    const add = (
      name: string,
      help: string,
      labelNames: readonly string[],
      read: (counts?: OverviewCounts) => readonly Sample[],
    ): void => {
      const gauge: Gauge = new Gauge({
        name,
        help: `${help} Only on the leader.`,
        labelNames,
        registers: [registry],
        collect: async () => {
          const counts = await this.#recent();
          gauge.reset();
          // After a reset, a gauge without labels has the value 0.
          gauge.remove({});
          for (const [labels, value] of this.#leadership ? read(counts) : [])
            gauge.labels(...labels).set(value);
        },
      });
    };
    add(
      'pact_overview_complete',
      '1 if the metrics about changes, sites, nodes and security updates are known, and 0 if some are missing.',
      [],
      (counts) => [[[], Number(counts?.changes['stuck'] !== undefined)]],
    );
    add(
      'pact_overview_silent_members',
      'Members that did not list their compute nodes, which can therefore count as silent.',
      [],
      (counts) => (counts ? [[[], counts.silentMembers]] : []),
    );
    add(
      'pact_changes_troubled',
      'Changes that need a person, by trouble: `reverted`, `paused` or `stuck`.',
      ['trouble'],
      (counts) => samplesOf(counts?.changes),
    );
    add(
      'pact_site_nodes',
      'Compute nodes by site and state: `in-effect`, or the reason why they lack its newest revision.',
      ['site', 'state'],
      (counts) => [...(counts?.sites ?? [])].flatMap(([site, states]) => samplesOf(states, site)),
    );
    add(
      'pact_nodes',
      'Compute nodes by condition, except for decommissioned ones.',
      ['condition'],
      (counts) => samplesOf(counts?.nodes),
    );
    add(
      'pact_security_update_nodes',
      'Compute nodes by the state of their security updates.',
      ['state'],
      (counts) => samplesOf(counts?.security.nodes),
    );
    add(
      'pact_security_unpatched_seconds',
      'Longest time since the last package update, among the compute nodes that lack a security update or whose check fails.',
      [],
      (counts) => (counts ? [[[], Math.floor(counts.security.unpatchedMs / 1_000)]] : []),
    );
  }

  async #recent(): Promise<OverviewCounts | undefined> {
    const own = this.#leadership;
    if (own !== undefined && performance.now() >= own.nextMs)
      own.waiting = orAfter(this.#refresh(own), PATIENCE_MS, () => undefined);
    await own?.waiting;
    const last = this.#leadership?.last;
    return last && performance.now() - last.startedMs <= AGE_MS_MAX ? last.counts : undefined;
  }

  async #refresh(own: Leadership): Promise<void> {
    const startedMs = performance.now();
    own.nextMs = Infinity;
    try {
      own.last = { counts: await this.#count(), startedMs };
    } catch (error) {
      own.last = undefined;
      this.#log.warn({ err: error }, 'cannot count the changes and nodes for the metrics');
    }
    const endedMs = performance.now();
    own.nextMs = endedMs + Math.min(REST_FACTOR * (endedMs - startedMs), REST_MS_MAX);
  }
}
