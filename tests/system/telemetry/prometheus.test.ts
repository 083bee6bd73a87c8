/** Tests the metrics, the dashboard and the alerts with a real cluster. */
import { readFile } from 'node:fs/promises';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { alertRules, RULES_FILE } from '../../support/server/alert-rules.ts';
import { append, commitOf, stubs } from '../../support/server/calls.ts';
import { LokiReceiver } from '../../support/server/loki-receiver.ts';
import { isInstalled, needs } from '../../support/programs.ts';
import { PrometheusServer, promtool } from '../../support/server/prometheus.ts';
import { TestCluster, type TestNode } from '../../support/server/test-cluster.ts';

const DASHBOARD = new URL('../../../apps/journal-server/deploy/grafana/pact-journal.json', import.meta.url);
/** These metrics have a value only after an error, or if there is a backup or a site. */
const NOT_ALWAYS_THERE = [
  'pact_site_nodes',
  'pact_alarms_raised',
  'pact_raft_callers_refused_total',
  'pact_backup_failing',
  'pact_backup_failures_total',
  'pact_backup_lag_entries',
  'pact_backup_lag_seconds',
];

let cluster: TestCluster;
let loki: LokiReceiver;
let prometheus: PrometheusServer;

beforeEach((context) => {
  needs(context, 'prometheus', 'promtool');
});

beforeAll(async () => {
  if (!isInstalled('prometheus')) return undefined;
  loki = await LokiReceiver.start();
  cluster = await TestCluster.start({
    nodes: 3,
    flags: ['--loki-url', loki.url, '--loki-batch-wait', '50ms'],
  });
  prometheus = await PrometheusServer.start(
    cluster.places.map(({ metrics }) => metrics),
    RULES_FILE,
  );
  const leader = await cluster.leader();
  const client = stubs(leader.place.grpc);
  await append(client, commitOf('vm.scraped', '1', { VCluster: 'ml' }));
  await new Promise<void>((resolve, reject) => {
    const boot = client.boot.streamBootConfig({
      nodeId: 'n1',
      vclusterId: 'ml',
      lastKnownVersion: undefined,
    });
    boot
      .on('data', () => undefined)
      .on('error', reject)
      .on('end', resolve);
  });
  client.close();
  return async () => {
    await prometheus.stop();
    await cluster.stop();
    await loki.close();
  };
}, 600_000);

const exposition = async (node: TestNode): Promise<string> => (await node.http('/metrics')).text();

/** Returns the expressions of the dashboard, with values for its variables. */
async function dashboardExpressions(): Promise<readonly string[]> {
  const { panels } = JSON.parse(await readFile(DASHBOARD, 'utf8')) as {
    readonly panels: readonly { readonly targets?: readonly { readonly expr: string }[] }[];
  };
  return panels
    .flatMap(({ targets = [] }) => targets.map(({ expr }) => expr))
    .map((expr) =>
      expr
        .replaceAll('$__rate_interval', '10s')
        .replaceAll('$job', 'pact-journal')
        .replaceAll('$instance', '.*'),
    );
}

function metricsIn(expressions: readonly string[]): ReadonlySet<string> {
  return new Set(expressions.flatMap((text) => text.match(/\b(pact|nodejs|process)_\w+/g) ?? []));
}

describe('the metrics', () => {
  test('have valid names and types, on the leader and on followers', async () => {
    for (const node of cluster.running) {
      expect(await promtool(['check', 'metrics'], await exposition(node))).toEqual({ code: 0, output: '' });
    }
  });

  test('that the dashboard and the alerts use exist on every member', async () => {
    const used = metricsIn([
      ...(await dashboardExpressions()),
      ...alertRules().map(({ expression }) => expression),
    ]);
    expect(used.size).toBeGreaterThan(50);
    for (const node of cluster.running) {
      const text = await exposition(node);
      const families = new Set([...text.matchAll(/^# TYPE (\S+) /gm)].map(([, name]) => name));
      const missing = [...used].filter((name) => !families.has(name.replace(/_(bucket|sum|count)$/, '')));
      // The names of the series of a histogram start with its name.
      expect(missing.filter((name) => !families.has(name))).toEqual([]);
    }
    // Prometheus must have a value for each metric.
    const wanted = [...used].filter((name) => !NOT_ALWAYS_THERE.includes(name)).sort();
    await expect
      .poll(async () => {
        const known = await prometheus.metricNames();
        return wanted.filter((name) => !known.includes(name));
      })
      .toEqual([]);
  });

  test('are the same as on their page', async () => {
    const text = await exposition(await cluster.leader());
    const described = text.matchAll(/^# HELP (pact_\S+) (.*)\n# TYPE \S+ (\S+)$/gmu);
    const rows = Array.from(
      described,
      ([, name, help, type]) => `| \`${name}\` | ${type} | ${help} |`,
    ).sort();
    const page = [
      '# Metrics of a journal server',
      '',
      '| metric | type | meaning |',
      '|---|---|---|',
      ...rows,
      '',
    ];
    // `vitest -u` writes the page.
    await expect(page.join('\n')).toMatchFileSnapshot('../../../docs/reference/metrics.md');
  });

  test('of replication show the lag of a stopped follower', async () => {
    const leader = await cluster.leader();
    const follower = cluster.running.find((node) => node !== leader);
    const id = follower?.place.id ?? 0;
    const value = async (name: string): Promise<number> => {
      const line = new RegExp(`^${name}\\{follower="${String(id)}"\\} (\\S+)$`, 'm');
      return Number(line.exec(await exposition(leader))?.[1]);
    };
    await expect.poll(() => value('pact_raft_replication_lag')).toBe(0);
    expect(await value('pact_raft_follower_active')).toBe(1);
    await follower?.kill('SIGKILL');
    const client = stubs(leader.place.grpc);
    for (let i = 0; i < 20; i += 1) await append(client, commitOf('vm.lag', String(i), { Node: 'n1' }));
    client.close();
    expect(await value('pact_raft_replication_lag')).toBeGreaterThanOrEqual(20);
    expect(await value('pact_raft_replication_lag')).toBeLessThan(40);
    await expect.poll(() => value('pact_raft_replication_lag_seconds')).toBeGreaterThan(0.5);
    await expect.poll(() => value('pact_raft_follower_active')).toBe(0);
    await cluster.startNode(id).ready();
    await expect.poll(() => value('pact_raft_replication_lag')).toBe(0);
    await expect.poll(() => value('pact_raft_replication_lag_seconds')).toBe(0);
  });
});

describe('Prometheus', () => {
  test('scrapes all members and finds one leader with two followers', async () => {
    const value = async (expression: string): Promise<number> =>
      Number((await prometheus.query(expression))[0]?.value[1]);
    await expect.poll(() => value('sum(up{job="pact-journal"})')).toBe(3);
    await expect.poll(() => value('sum(pact_raft_leader)')).toBe(1);
    await expect.poll(() => value('count(pact_raft_replication_lag)')).toBe(2);
    await expect.poll(() => value('min(pact_journal_entries_total)')).toBeGreaterThan(0);
    await expect.poll(() => value('max(pact_loki_lag_entries)')).toBe(0);
    await expect.poll(() => value('sum(pact_loki_entries_total)')).toBeGreaterThan(0);
  });

  test('accepts every expression of the dashboard', async () => {
    for (const expression of await dashboardExpressions()) await prometheus.query(expression);
  });

  test('evaluates every alert, and none fires for a healthy cluster', async () => {
    await expect
      .poll(async () => (await prometheus.rules()).filter(({ health }) => health === 'ok').length)
      .toBe(alertRules().length);
    const firing = (await prometheus.rules()).filter(({ state }) => state === 'firing');
    expect(firing.map(({ name }) => name)).toEqual([]);
  });
});
