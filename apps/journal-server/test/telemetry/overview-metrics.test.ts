import { MemoryGroup } from '@pact-journal/fleet/internal/testing';
import { journal } from '@pact-journal/journal-proto';
import { deltaOf, SYSTEM_IDENTITY, type Change, type JournalCommand } from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { Registry } from 'prom-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  Fleet,
  countOverview,
  type OverviewCounts,
  InventoryTable,
  parseInventory,
  securityBacklog,
} from '@pact-journal/fleet/internal/server';
import { registerEntryCounts } from '../../src/server/metrics/entry-counts.ts';
import { OverviewMetrics } from '../../src/server/metrics/overview-metrics.ts';
import { anInventory, SSL_FIX } from '../../../../tests/support/server/inventories.ts';

const DAY_MS = 86_400_000;
const PLAN = {
  healthy_seconds: 0,
  rolling: { max_down: 9, max_failed: 9 },
  silent_seconds: 60,
  timeout_seconds: 60,
  waves: '100%',
};
const author = anIdentity({ role: 'pact-platform-admin' });

const changeOf = (key: string): Change => ({
  groups: [],
  moves: [],
  values: [{ scope: { VCluster: 'a' }, state_delta: deltaOf({ kernel: { [key]: '1' } }) }],
});
const seriesOf = async (registry: Registry): Promise<readonly string[]> =>
  (await registry.metrics()).match(/^pact_.*/gmu) ?? [];

/** Of each four nodes, the first is current, the second has failed, the third has left, and the fourth has never run. */
async function aSite(size: number) {
  const group = await MemoryGroup.start({ isManual: true });
  onTestFinished(() => group.stop());
  const { host } = group.leader;
  const submit = async (command: JournalCommand): Promise<number> =>
    (await host.writer.submitOwn(command)).sequence ?? -1;
  const nodes = Array.from({ length: size }, (_, at) => `n${at}`);
  await submit({
    type: 'CommitChange',
    author,
    change: { ...changeOf('vm.a'), moves: [{ from: null, nodes: nodes.toSorted(), to: 'a' }] },
    policy_ref: 'site:s',
  });
  const contacts = nodes.flatMap((nodeId, at) =>
    at % 4 === 3
      ? []
      : journal.NodeContact.create({
          nodeId,
          entryCount: 999,
          follows: true,
          hasLeft: at % 4 === 2,
          problems: at % 4 === 1 ? [`fault ${at}`] : [],
        }),
  );
  const count = (): Promise<OverviewCounts> =>
    countOverview(host, {
      driver: { verdictOf: () => undefined },
      fleet: new Fleet({
        ...host,
        contacts: { list: () => ({ contacts, hasMore: false }), servedEntries: () => 0 },
      }),
      updates: {
        hasReported: () => false,
        backlog: () =>
          securityBacklog(
            nodes.map((nodeId) => ({ nodeId, vcluster: 'a', row: undefined, lacksAdopted: false })),
            0,
          ),
      },
    });
  return { count, machine: host.machine, submit };
}

function aLeader(count: () => Promise<OverviewCounts>) {
  const [registry, job] = [new Registry(), new OverviewMetrics(count, { warn: () => undefined })];
  job.register(registry);
  job.start();
  return { job, scrape: () => seriesOf(registry) };
}

const exported = (counts: OverviewCounts) => aLeader(() => Promise.resolve(counts)).scrape();

test('10,000 nodes have the same series as 100', async () => {
  const [small, large] = [
    await exported(await (await aSite(100)).count()),
    await exported(await (await aSite(10_000)).count()),
  ];
  expect(large.map((line) => line.replace(/00$/u, ''))).toEqual(small);
  expect(large.filter((line) => !line.endsWith(' 0'))).toEqual([
    'pact_overview_complete 1',
    'pact_site_nodes{site="s",state="failed"} 2500',
    'pact_site_nodes{site="s",state="off"} 5000',
    'pact_site_nodes{site="s",state="in-effect"} 2500',
    ...['current', 'failed', 'silent', 'never-seen'].map((name) => `pact_nodes{condition="${name}"} 2500`),
    'pact_security_update_nodes{state="unknown"} 10000',
  ]);
});

test('the sites after the twentieth share one label', async () => {
  const { count, submit } = await aSite(1);
  for (let at = 1; at < 30; at += 1)
    await submit({ type: 'CommitChange', author, change: changeOf(`vm.k${at}`), policy_ref: `site:s${at}` });
  const { sites } = await count();
  expect([sites.size, sites.get('(other)')?.['in-effect']]).toEqual([21, 10]);
});

test('a node is not silent while a rollout reboots it, but it is after its time is over', async () => {
  const { count, submit } = await aSite(3);
  const id = await submit({
    type: 'CommitChange',
    author,
    change: changeOf('vm.b'),
    rollout: { ...PLAN, reboot: { boot_seconds: 600, max_down: 9 } },
  });
  const step = { type: 'StepRollout', author: SYSTEM_IDENTITY, nodes: ['n0', 'n2'] } as const;
  expect((await count()).nodes).toMatchObject({ silent: 1, rebooting: 0 });
  await submit({ ...step, rollout: { boots: ['aaaaaaaa', 'bbbbbbbb'], id, step: 'wave' } });
  expect((await count()).nodes).toMatchObject({ silent: 0, rebooting: 1 });
  await submit({ ...step, rollout: { id, step: 'aside' } });
  expect((await count()).nodes).toMatchObject({ silent: 1, rebooting: 0, 'set-aside': 1 });
});

test('a leader that has not looked at a rollout does not claim that none is stuck', async () => {
  const { count, submit } = await aSite(1);
  await submit({ type: 'CommitChange', author, change: changeOf('vm.b'), rollout: PLAN });
  const series = await exported(await count());
  expect(series).toContain('pact_overview_complete 0');
  expect(series.join()).not.toContain('stuck');
});

test('counts that fail, hang or belong to an earlier leadership are missing, and never 0', async () => {
  const counts = await (await aSite(4)).count();
  const [known, unknown] = [await exported(counts), ['pact_overview_complete 0']];
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  expect(await aLeader(() => Promise.reject(new Error('defect'))).scrape()).toEqual(unknown);
  const results = [counts];
  const { job, scrape } = aLeader(async () => results.pop() ?? (await new Promise<never>(() => undefined)));
  const slowScrape = async () => (await Promise.all([scrape(), vi.advanceTimersByTimeAsync(200)]))[0];
  expect([await scrape(), await slowScrape()]).toEqual([known, known]);
  vi.advanceTimersByTime(180_000);
  expect(await scrape()).toEqual(unknown);
  job.stop();
  results.push(counts);
  job.start();
  expect(await scrape()).toEqual(known);
  job.stop();
  expect(await scrape()).toEqual([]);
  job.start();
  expect(await slowScrape()).toEqual(unknown);
});

test('the policy of a change counts as a policy update, and the start of a rollout also as a step', async () => {
  const [{ machine, submit }, registry] = [await aSite(1), new Registry()];
  registerEntryCounts(registry, machine);
  const policies = [{ fields: { audit_retention_days: 4_000 }, vcluster_id: 'a' }];
  const id = await submit({
    type: 'CommitChange',
    author,
    change: { ...changeOf('vm.b'), policies },
    rollout: PLAN,
  });
  await submit({ type: 'StepRollout', author: SYSTEM_IDENTITY, rollout: { id, step: 'complete' } });
  expect(await seriesOf(registry)).toEqual([
    'pact_journal_entries_applied_total{entry_type="PolicyUpdate"} 2',
    'pact_journal_entries_applied_total{entry_type="Commit"} 1',
    'pact_journal_steps_applied_total{entry_type="PolicyUpdate"} 1',
    'pact_journal_steps_applied_total{entry_type="Commit"} 0',
  ]);
});

test.each([
  ['still lacks the fix', { pending: [SSL_FIX] }, 'pending', 40],
  ['has only got a new package', { installed: 'htop 1\nssl 1\n', pending: [SSL_FIX] }, 'pending', 40],
  [
    'has the fix, and lacks a newer one',
    { installed: 'ssl 2\n', pending: [{ ...SSL_FIX, from: '2', version: '3' }] },
    'pending',
    1,
  ],
  ['has the fix, but does not run it', { installed: 'ssl 2\n', awaitsReboot: ['ssl'] }, 'needs-reboot', 1],
  ['has the fix', { installed: 'ssl 2\n' }, 'patched', 0],
  ['lacks only another update', { pending: [{ name: 'ssl', from: '1', version: '2' }] }, 'patched', 0],
  ['has a pin', { pending: [{ ...SSL_FIX, heldBy: 'a pin' }] }, 'held', 0],
  ['cannot check', { unknown: 'the mirror is unreachable' }, 'unknown', 40],
])('the days without an update, for a node that %s', (_what, fields, state, days) => {
  const table = new InventoryTable();
  for (const [day, each] of [
    [1, { pending: [SSL_FIX] }],
    [40, fields],
  ] as const)
    table.report('n', parseInventory(Buffer.from(JSON.stringify(anInventory(each)))), day * DAY_MS);
  const on = (day: number) =>
    toEnd(
      securityBacklog(
        [{ nodeId: 'n', vcluster: 'a', row: table.get('n'), lacksAdopted: false }],
        day * DAY_MS,
      ),
    );
  expect(on(41)).toMatchObject({ nodes: { [state]: 1 }, unpatchedMs: days * DAY_MS });
  expect(on(44)).toMatchObject({ nodes: { unknown: 1 }, unpatchedMs: 0 });
});
