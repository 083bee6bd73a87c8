/** A restore loses entry 3, and another entry gets its number. Nothing may mistake one for the other. */
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { journal, stream } from '@pact-journal/journal-proto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { ScriptedNode } from '../rollouts/scripted-node.ts';
import { usePlaces, WAIT } from './exporting-cluster.ts';
import { LocalCluster } from './local-cluster.ts';

const places = usePlaces();
const newPlace = (): string => mkdtempSync(join(places.directory, 'place-'));
const motd = (content: string): string => `set files /etc/motd --content ${content} --vcluster a`;

interface Site {
  readonly cluster: LocalCluster;
  readonly node: ScriptedNode;
  readonly run: (line: string) => Promise<CliResult>;
  readonly done: (line: string) => Promise<string>;
  readonly restore: () => Promise<void>;
  readonly restart: () => Promise<void>;
}

async function startSite(store = ''): Promise<Site> {
  const [old, restored] = [newPlace(), newPlace()];
  const cluster = await LocalCluster.start(1, store, { 'data-dir': old });
  const node = new ScriptedNode('n1', cluster.address(1));
  const run = (line: string): Promise<CliResult> =>
    runHere([...line.split(' '), '--endpoint', cluster.address(1)]);
  const done = async (line: string): Promise<string> => {
    const { code, stderr, stdout } = await run(line);
    expect(code, stderr).toBe(0);
    return stdout;
  };
  await done('node assign n1 a --create');
  await done(motd('good'));
  const restore = async (): Promise<void> => {
    node.switchOff();
    await cluster.stop();
    await done(`restore --from ${store || old} --data-dir ${restored} --to-sequence 2`);
    await cluster.startMember(1, { 'data-dir': restored });
  };
  const restart = async (): Promise<void> => {
    node.switchOff();
    await cluster.stop();
    await cluster.startMember(1, { 'data-dir': restored });
  };
  return { cluster, node, run, done, restore, restart };
}

const stored = ({ header }: ScriptedNode): Record<string, string> => ({
  'if-match': `"${header['stamp'] ?? ''}"`,
  'if-none-match': `"${header['tag'] ?? ''}"`,
  'pact-applied': header['sequence'] ?? '',
});

test('a waiting node counts as current only after it has fetched the new entry', async () => {
  const { node, run, done, restore } = await startSite();
  await done(motd('bad'));
  await node.fetch();
  await restore();
  const waiting = run(`${motd('fixed')} --accept-loss port --wait-timeout 2s`);
  await vi.waitFor(async () => expect(await done('file get /etc/motd --node n1')).toContain('fixed'), WAIT);
  const answer = node.request('changes', stored(node));
  expect((await waiting).stdout).toContain('applied on 0 of 1');
  expect((await answer).status).toBe(412);
  expect((await run('node status')).stdout).toContain('1 outdated');
  await node.fetch(3, stored(node));
  expect(node.header).toMatchObject({ sequence: '3', accept: 'port' });
  node.poll();
  await vi.waitFor(async () => expect(await done('node status')).toContain('1 current'), WAIT);
});

test.each([
  ['is unused', 'log'],
  ['belongs to a new entry', motd('fixed')],
])('a node that reports a lost version has drifted, if the number %s', async (_, command) => {
  const { node, run, done, restore } = await startSite();
  await node.report(2);
  await done(motd('bad'));
  await restore();
  await done(command);
  await node.report(3);
  expect((await run('node status')).stdout).toContain('/etc/pact/version differs');
  await node.fetch();
  await node.report(command === 'log' ? 2 : 3);
  await vi.waitFor(async () => expect(await done('node status')).toContain('1 current'), WAIT);
});

test('after a restart, a reused number counts only with a stamp, or if it was accepted before', async () => {
  const { cluster, node, run, done, restore, restart } = await startSite(newPlace());
  await done(motd('bad'));
  await node.fetch();
  await restore();
  await done(motd('fixed'));
  const statusAfterReport = async (stamp = '') => {
    await restart();
    const session = connect(`http://${cluster.address(1)}`);
    const request = session.request({
      ':method': 'POST',
      ':path': '/boot/n1/report',
      'pact-compared': stamp,
    });
    await once(request.end('version 3\n').resume(), 'close');
    session.close();
    return (await run('node status')).stdout;
  };
  expect(await statusAfterReport(node.header['stamp'])).toContain('/etc/pact/version differs');
  await node.fetch();
  expect(await statusAfterReport(node.header['stamp'])).toContain('1 current');
  expect(await statusAfterReport()).toContain('1 current');
});

test('ReportNodes accepts a reused number only from the nodes that have got the new entry', async () => {
  const { cluster, node, done, restore, restart } = await startSite();
  await done(motd('bad'));
  await restore();
  await done('node assign n2 a --create');
  await restart();
  await node.fetch();
  const client = new journal.NodeServiceClient(cluster.address(1), credentials.createInsecure());
  onTestFinished(() => client.close());
  const nodes = ['n1', 'n2'].map((nodeId) => ({ nodeId, bootedVersion: 3 }));
  expect(await new Promise((resolve) => client.reportNodes({ nodes, differences: [] }, resolve))).toBeNull();
  expect(await done('node show n1')).toMatch(/applied entry\W+3/u);
  expect(await done('node show n2')).toContain('/etc/pact/version');
});

test('a node leaves a lost rollout before it joins a new one with the same number', async () => {
  const { node, done, restore } = await startSite();
  const startRollout = async (content: string, verdict = {}): Promise<void> => {
    await done(`${motd(content)} --rollout 1`);
    await vi.waitFor(async () => {
      node.poll(verdict);
      expect(await done('file get /etc/motd --node n1')).toContain(content);
    }, WAIT);
  };
  await node.fetch();
  await startRollout('bad');
  await node.fetch();
  const { rollout } = node.header;
  await restore();
  await startRollout('fixed', { 'pact-rollout': '3 passed' });
  await node.fetch(0, stored(node));
  expect(node.header).not.toHaveProperty('rollout');
  expect((await node.request('changes', stored(node))).status).toBe(412);
  await node.fetch(0, stored(node));
  expect([rollout, node.header['rollout']]).toEqual([expect.stringMatching(/^3 /u), rollout]);
});

test('log --follow and --wait fail when they move to a restored cluster', async () => {
  const [store, restored] = [newPlace(), newPlace()];
  const { cluster, run, done } = await startSite(store);
  await done('node assign n2 b --create');
  await done('backup create');
  await done(`restore --from ${store} --data-dir ${restored}`);
  const successor = await LocalCluster.start(1, '');
  await successor.stop();
  const commands = [
    'log --follow',
    `${motd('bad')} --wait-timeout 5m`,
    'set kernel vm.swappiness 1 --vcluster b --rollout 1 --wait',
  ].map((line) => run(`${line} --endpoint ${successor.address(1)}`));
  await vi.waitUntil(async () => (await cluster.journal.status()).entries > 6, WAIT);
  await successor.startMember(1, { 'data-dir': restored });
  await successor.commit(1);
  await cluster.stop();
  for (const { code, stderr } of await Promise.all(commands))
    expect([code, stderr]).toEqual([4, expect.stringContaining('the journal was restored')]);
});

test('a Rust agent that resumes after a lost entry gets the policy with that number', async () => {
  const { cluster, done, restore, restart } = await startSite();
  await done(motd('bad'));
  await restore();
  await done('policy set a --set enforcement_mode=enforce');
  await restart();
  const agent = new stream.BootConfigServiceClient(cluster.address(1), credentials.createInsecure(), {
    'grpc.primary_user_agent': 'tonic/0.12.3',
  });
  onTestFinished(() => agent.close());
  const updates = agent.subscribeConfigUpdates({ nodeId: 'n1', vclusterId: 'a', fromSequence: 4 });
  expect(await once(updates, 'data')).toMatchObject([{ sequence: 3, update: { $case: 'policyChange' } }]);
  updates.on('error', () => undefined).cancel();
});
