/** A change outlives its command. A revocation, a policy, a restore and a CI job must all take that into account. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import { afterAll, expect, test } from 'vitest';
import { LocalCluster } from '../../system/backup/local-cluster.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { ScriptedNode } from '../../system/rollouts/scripted-node.ts';

const PATIENCE = { timeout: 60_000, interval: 100 };
const CHANGE = 'set files /etc/access --vcluster lab --content';
const folder = mkdtempSync(join(tmpdir(), 'pact-unfinished-'));
const newPlace = () => mkdtempSync(join(folder, 'place-'));

afterAll(() => rmSync(folder, { recursive: true }));

/** Its nodes join their waves, but never pass. */
async function startSite() {
  const dataDir = newPlace();
  const cluster = await LocalCluster.start(1, '', { 'data-dir': dataDir });
  const attempt = (line: string) => runHere(line.split(' '), { env: { PACT_ENDPOINT: cluster.address(1) } });
  const pact = async (line: string) => {
    const { code, stdout, stderr } = await attempt(line);
    expect(code, `${line}: ${stderr}`).toBe(0);
    return stdout + stderr;
  };
  const connect = async (name: string) => {
    const node = new ScriptedNode(name, cluster.address(1));
    await node.fetch();
    node.poll();
  };
  const status = async (name: string) =>
    JSON.parse(await pact(`rollout status ${name} --json`)) as RolloutStatus;
  const start = async (line: string) => /rollout-\d+/u.exec(await pact(line))?.[0] ?? '';
  const becomes = (name: string, expected: Partial<RolloutStatus>) =>
    expect.poll(() => status(name), PATIENCE).toMatchObject(expected);
  await pact('node assign lab1 lab --create');
  await pact('policy set lab --set rollout=1,100%');
  await connect('lab1');
  return { attempt, becomes, cluster, connect, dataDir, pact, start, status };
}

test("a revocation ends and lists the user's rollouts and requests, and no others", async () => {
  const { attempt, becomes, cluster, pact, start, status } = await startSite();
  const running = await start(`${CHANGE} one --author cert:bob`);
  const queued = await start(`${CHANGE} two --queue --author cert:bob`);
  const other = await start(`${CHANGE} three --queue --author cert:ann`);
  await pact('node assign p1 guarded --create');
  await pact('policy set guarded --set two_person_approval=true');
  const request = async () =>
    /approve (\d+)/u.exec(await pact('set kernel vm.a 1 --vcluster guarded --author cert:bob'))?.[1] ?? '';
  const pending = await request();
  await pact('emergency start --node p1 -m repair --author cert:bob');

  const output = await pact('certs revoke bob --force');
  for (const name of [running, queued]) expect(output).toContain(`${name} (vcluster lab) is reverted`);
  expect(output).toContain(`request ${pending} is denied`);
  expect(output).toContain(`releases the queued ${other}`);
  await pact(/emergency end [^"]+/u.exec(output)?.[0] ?? '');
  expect(await status(queued)).toMatchObject({ wave: 0, reason: 'its author cert:bob was revoked' });
  expect(await cluster.journal.approvals()).toEqual([]);
  expect(await status(other)).toMatchObject({ state: 'running' });

  // Without authentication, the name can still write. This stands for work that an interrupted revocation has left.
  await becomes(await start(`${CHANGE} four --queue --author cert:bob`), { state: 'undone', wave: 0 });
  expect((await attempt(`policy approve ${await request()} --author ann`)).stderr).toContain('was revoked');
});

test.each(['--to-sequence', '--to-time'])(
  'after a restore with %s, rollouts wait for a person',
  async (flag) => {
    const { becomes, cluster, connect, dataDir, pact, start, status } = await startSite();
    const running = await start(`${CHANGE} one`);
    await becomes(running, { wave: 1 });
    const queued = await start(`${CHANGE} two --queue`);
    await cluster.stop();
    const point = flag === '--to-time' ? new Date().toISOString() : queued.replace('rollout-', '');
    const [restored, before] = [newPlace(), String(Number(running.replace('rollout-', '')) - 1)];
    for (const more of [' --dry-run', '']) {
      const output = await pact(`restore --from ${dataDir} --data-dir ${restored} ${flag} ${point}${more}`);
      expect(output).toMatch(
        new RegExp(`${running} by .*in effect on lab1.*paused.*--to-sequence ${before}\n`, 'u'),
      );
      expect(output).toContain(`rollout resume ${queued}`);
    }
    await pact(`verify ${restored}`);
    await cluster.startMember(1, { 'data-dir': restored });
    await connect('lab1');
    expect(await pact(`rollout status ${running}`)).toMatch(/paused.*a decision after the restore/u);
    await pact(`rollout abort ${running}`);
    expect(await status(queued)).toMatchObject({ state: 'paused', wave: 0 });
    await pact(`rollout resume ${queued}`);
    await becomes(queued, { state: 'running', wave: 1 });
  },
);

test('a restore does not stop between a change and its policies', async () => {
  const { attempt, cluster, dataDir, pact } = await startSite();
  const site = join(newPlace(), 'site.toml');
  writeFileSync(site, '[vclusters.lab]\nkernel.vm.a = 1\npolicy.emergency_allowed = false');
  await pact(`apply ${site} --now`);
  const { sequence } = JSON.parse(await pact('history kernel vm.a --json')) as { sequence: number };
  await cluster.stop();
  const { code, stderr } = await attempt(
    `restore --from ${dataDir} --data-dir ${newPlace()} --to-sequence ${String(sequence - 1)}`,
  );
  expect([code, stderr]).toEqual([
    4,
    expect.stringContaining(`--to-sequence ${String(sequence - 2)} to leave it out`),
  ]);
});

test("the manual's CI recipe fails if its change is reverted", async () => {
  const { attempt, pact } = await startSite();
  const manual = readFileSync(new URL('../../../docs/guides/site-file.md', import.meta.url), 'utf8');
  const flags = /# After the merge[^]*?pact-journal apply \. (.*)/u.exec(manual)?.[1] ?? '';
  const site = newPlace();
  // The running node is held in another rollout, so it has no undo to confirm.
  await pact(`${CHANGE} one`);
  writeFileSync(join(site, 'site.toml'), 'vclusters.lab.kernel.vm.a = 1');
  const job = attempt(`apply ${site} ${flags}`);
  await expect.poll(() => pact('rollout status'), PATIENCE).toContain('$subject');
  await pact(`rollout abort ${/rollout-\d+/u.exec(await pact('rollout status'))?.[0] ?? ''}`);
  const { code, stderr } = await job;
  expect([code, stderr]).toEqual([1, expect.stringContaining('was reverted')]);
});
