/** Prometheus watches three members while a site removes a root key, and an unrelated failure gives the key back. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { ScriptedNode } from '../../system/rollouts/scripted-node.ts';
import { RULES_FILE } from '../../support/server/alert-rules.ts';
import { LokiReceiver } from '../../support/server/loki-receiver.ts';
import { needs } from '../../support/programs.ts';
import { PrometheusServer } from '../../support/server/prometheus.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

const WAIT = { timeout: 60_000, interval: 500 };
const REVERTED = 'ALERTS{alertname="PactChangeReverted", alertstate="firing"}';
const OTHERS = 'ALERTS{alertname!="PactOverviewUnknown"}';

/** Returns the rules about changes and nodes, without their delays, and with a shorter bridge between leaders. */
const quickRules = (): string =>
  readFileSync(RULES_FILE, 'utf8')
    .replace(/(?<=groups:\n).*(?= {2}- name: pact-journal-changes)/su, '')
    .replaceAll(/^ +for: .*\n/gmu, '')
    .replaceAll('[5m]', '[20s]');

test('good changes raise no alert, and a reverted one raises one until its repair, under any leader', async (context) => {
  needs(context, 'prometheus');
  const folder = mkdtempSync(join(tmpdir(), 'pact-reverted-'));
  const [rules, site] = [join(folder, 'rules.yml'), join(folder, 'site.toml')];
  writeFileSync(rules, quickRules());
  const loki = await LokiReceiver.start();
  const cluster = await TestCluster.start({ nodes: 3, flags: ['--loki-url', loki.url] });
  const prometheus = await PrometheusServer.start(
    cluster.places.map(({ metrics }) => metrics),
    rules,
  );
  onTestFinished(async () => {
    await Promise.all([prometheus.stop(), cluster.stop()]);
    await loki.close();
    rmSync(folder, { recursive: true });
  });
  const leader = await cluster.leader();
  const endpoint = cluster.running.find((member) => member !== leader)?.place.grpc ?? '';
  const value = async (query: string): Promise<number> =>
    Number((await prometheus.query(query))[0]?.value[1]);
  const reaches = (query: string, expected: number) => expect.poll(() => value(query), WAIT).toBe(expected);
  const apply = async (keys: string, flags: string, state = 'committed'): Promise<void> => {
    const file = `files."/etc/ssh/authorized_keys/root" = { content = "${keys}", secret = false }`;
    writeFileSync(site, `name = "hpc"\n[vclusters.lab]\nnodes = "n[1-3]"\n${file}\n`);
    const result = await runHere(['--endpoint', endpoint, 'apply', site, ...flags.split(' ')]);
    expect(result.code, result.stdout + result.stderr).toBe(0);
    const newest = async () =>
      (await runHere(['--endpoint', endpoint, 'log', '--changes', '-n', '1'])).stdout;
    await expect.poll(newest, WAIT).toContain(` ${state} `);
  };
  const staged = '--rollout 1,100% --healthy-for 0s --max-failed 1 --silent-after 15s';

  // n3 never runs.
  await apply('ada', '--create');
  let verdict = 'passed';
  for (const name of ['n1', 'n2'])
    await new ScriptedNode(name, endpoint).follow(({ live, rollout = live }) => ({
      ...(rollout && { 'pact-rollout': `${parseInt(rollout)} ${verdict}` }),
    }));
  await reaches('pact_nodes{condition="never-seen"}', 1);
  for (const other of ['bob', 'eve', 'kim', 'lee', 'leaver']) await apply(`ada\\n${other}`, staged);
  await reaches('pact_site_nodes{site="hpc", state="in-effect"}', 2);
  await reaches('max(pact_journal_steps_applied_total{entry_type="PolicyUpdate"}) >= bool 5', 1);
  expect(await prometheus.query(`count_over_time(${OTHERS}[1h])`)).toEqual([]);

  verdict = `failed ${btoa('the hook health has ended with status 1')}`;
  await apply('ada', `${staged} -m offboarding`, 'reverted');
  await reaches(REVERTED, 1);
  expect(await value('pact_site_nodes{state="reverted"}')).toBe(3);
  const activeSince = 'ALERTS_FOR_STATE{alertname="PactChangeReverted"}';
  const since = await value(activeSince);
  expect(since).toBeGreaterThan(0);

  await leader.kill('SIGKILL');
  await reaches(`absent_over_time(pact_changes_troubled{instance="${leader.place.metrics}"}[25s])`, 1);
  expect([await value(REVERTED), await value(activeSince)]).toEqual([1, since]);
  expect(await value('pact_overview_silent_members')).toBe(1);

  verdict = 'passed';
  await apply('ada', `${staged} -m again`);
  await reaches('absent(ALERTS)', 1);
  expect(await value('pact_changes_troubled{trouble="reverted"}')).toBe(0);
  const outcomes = loki
    .lines()
    .map(({ line }) => JSON.parse(line) as { outcome?: string })
    .filter(({ outcome }) => outcome);
  expect(outcomes).toHaveLength(8);
  expect(outcomes.filter(({ outcome }) => outcome !== 'committed')).toMatchObject([
    { outcome: 'reverted', change_message: 'offboarding', site: 'hpc' },
  ]);
}, 600_000);
