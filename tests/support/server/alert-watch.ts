/** Watches a journal with Prometheus and the alerts of `rules.yml`. The alerts fire without a delay. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { alertRules, RULES_FILE } from './alert-rules.ts';
import { PrometheusServer } from './prometheus.ts';

/** Lower thresholds for tests. The normal ones would take too long to reach. */
const LOWERED: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  PactFollowerLags: { '> 30': '> 1' },
  PactLokiLags: { '> 600': '> 1' },
  PactNodesFailed: { '[5m]': '[5s]' },
  PactNodesSilent: { '[5m]': '[5s]' },
  PactOverviewUnknown: { '[5m]': '[5s]' },
  PactSecurityUpdatesOverdue: { '> 35 * 86400': '> 1' },
  PactSnapshotOverdue: { '> 500000': '> 300', '> 3600': '> 5' },
  PactSubscribersCutOff: { '> 0.1': '> 0' },
};

const WAIT = { timeout: 60_000, interval: 500 };

/** Returns the rules without `for` and with lower thresholds. */
async function quickRules(): Promise<string> {
  let text = (await readFile(RULES_FILE, 'utf8')).replaceAll(/^ +for: .*\n/gmu, '');
  for (const { name, expression } of alertRules()) {
    let quick = expression;
    for (const [threshold, lower] of Object.entries(LOWERED[name] ?? {})) {
      if (!quick.includes(threshold)) throw new Error(`${name} has no threshold "${threshold}"`);
      quick = quick.replace(threshold, lower);
    }
    text = text.replace(expression, () => quick);
  }
  return text;
}

export class AlertWatch {
  /** Names of all alerts that have fired. */
  static readonly provoked = new Set<string>();
  readonly #prometheus: PrometheusServer;
  readonly #directory: string;
  /** When Prometheus had the first metrics. The results of earlier evaluations do not count. */
  #scrapedMs = Infinity;

  private constructor(prometheus: PrometheusServer, directory: string) {
    this.#prometheus = prometheus;
    this.#directory = directory;
  }

  /** `targets` are the addresses of the metrics. */
  static async start(targets: readonly string[]): Promise<AlertWatch> {
    const directory = await mkdtemp(join(tmpdir(), 'pact-alerts-'));
    const file = join(directory, 'rules.yml');
    await writeFile(file, await quickRules());
    return new AlertWatch(await PrometheusServer.start(targets, file), directory);
  }

  /** Expects that these alerts do not fire before `provoke`, and fire after it. */
  async provokes(names: readonly string[], provoke: () => Promise<unknown>): Promise<void> {
    await this.#expectState(names, 'inactive');
    await provoke();
    await this.#expectState(names, 'firing');
    for (const name of names) AlertWatch.provoked.add(name);
    await this.#expectWholeTexts(names);
  }

  async #expectState(names: readonly string[], state: string): Promise<void> {
    const expected = names.map((name) => `${name} ${state}`);
    await vi.waitFor(async () => expect(await this.#states(names)).toEqual(expected), WAIT);
  }

  /** Checks that the texts are complete. A missing label or value would leave a gap. */
  async #expectWholeTexts(names: readonly string[]): Promise<void> {
    for (const { name, alerts = [] } of await this.#prometheus.rules()) {
      if (!names.includes(name)) continue;
      for (const { annotations } of alerts)
        for (const text of Object.values(annotations))
          expect(text, name).not.toMatch(/^ | {2}| $|: $|<no value>/u);
    }
  }

  async stop(): Promise<void> {
    await this.#prometheus.stop();
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #states(names: readonly string[]): Promise<readonly string[]> {
    if (this.#scrapedMs === Infinity && (await this.#scraped())) this.#scrapedMs = Date.now();
    const rules = await this.#prometheus.rules().catch(() => []);
    return names.map((name) => {
      const rule = rules.find((candidate) => candidate.name === name);
      const evaluated = rule?.health === 'ok' && Date.parse(rule.lastEvaluation) > this.#scrapedMs;
      return `${name} ${evaluated ? rule.state : 'not evaluated'}`;
    });
  }

  /** A scrape that has timed out does not count, because a rate misses what a counter has counted before its first sample. */
  async #scraped(): Promise<boolean> {
    const targets = await this.#prometheus.targets().catch(() => []);
    return (
      targets.length > 0 &&
      targets.every(({ health, lastError }) => health === 'up' || lastError.includes('connection refused'))
    );
  }
}
