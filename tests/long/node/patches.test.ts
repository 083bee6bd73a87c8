/** Nodes of the example site get small changes as patches. `PACT_TEST_RACKS=80` makes it a site of 20,000 nodes. */
import { execFileSync } from 'node:child_process';
import { createHash, hash } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import type { IncomingMessage } from 'node:http';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, assert, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { ChangeWaits, appliedBy, NodeView } from '@pact-journal/fleet/internal/server';
import { runCli } from '../../support/server/run-cli.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { startWorker } from '../../support/server/workers.ts';
import { freePorts } from '../../support/server/test-cluster.ts';
import { admin, Image } from '../../system/node/image.ts';

const EXAMPLE = join(import.meta.dirname, '../../../apps/examples/slurm-site');
const RACKS = Number(process.env['PACT_TEST_RACKS'] ?? 4);
const CHANGE_BYTES_MAX = 2_000;
/** A slow node sends a sign of life every few seconds. It gets two TLS records: the answer to a ping, and a 412. */
const SIGN_OF_LIFE_BYTES = 39 + 60;
const STORED = '/etc/pact/state/bundle';
const LINES = createHash('shake256', { outputLength: RACKS * 100_000 })
  .digest('base64')
  .replaceAll(/.{76}/gu, '$&\n');

const folder = mkdtempSync(join(tmpdir(), 'pact-patches-'));
const serve: ChangeWaits['serve'] = Reflect.get(ChangeWaits.prototype, 'serve');
const requests = vi.spyOn(ChangeWaits.prototype, 'serve');
const prepareStamp: NodeView['prepareStamp'] = Reflect.get(NodeView.prototype, 'prepareStamp');
const comparisons = vi.spyOn(NodeView.prototype, 'prepareStamp');
const waits = vi.spyOn(NodeView.prototype, 'confirm');
let cluster: SecuredCluster;
let added = 0;

/** For a large site, a command in this process would hold up the member until the node drops its connection. */
async function pact(...args: string[]): Promise<void> {
  if (RACKS < 10) await admin(cluster, ...args);
  else expect(await runCli(['--endpoint', cluster.localSocket(1), ...args])).toMatchObject({ code: 0 });
}

const port = (): number => Number(cluster.only.grpc.split(':')[1]);

async function addNodes(nodes: string, addresses: string): Promise<void> {
  const site = `name = "more${String((added += 1))}"
    vclusters.compute.nodes = "${nodes}"
    [nodes."${nodes}"]
    variables = { hardware = "CPUs=1", switch = "leaf2" }
    network.eth0.addresses = ["10.2.${addresses}/16"]
    network.ib0.addresses = ["10.3.${addresses}/16"]`;
  writeFileSync(join(folder, 'more.toml'), site);
  await pact('apply', join(folder, 'more.toml'));
}

/** Declares a large file with this line in its middle, and returns the content. */
async function declare(path: string, line: string, ...flags: string[]): Promise<string> {
  const text = `${LINES.slice(0, 77_000)}${line}\n${LINES.slice(77_000)}end`;
  writeFileSync(join(folder, 'content'), text);
  await pact('set', 'files', path, '--from', join(folder, 'content'), ...flags);
  return text;
}

beforeAll(async () => {
  const computeNodes = ['cpu001', 'cpu002', 'cpu003', 'gpu001', 'a1', 'a2', 'c1'];
  const flags = { 'max-workers': '1', 'max-header-size': '4KiB' };
  cluster = await SecuredCluster.start({ days: 3, computeNodes, flags });
  await pact('apply', EXAMPLE);
  for (const name of ['compute', 'service']) await pact('policy', 'set', name, '--set', 'rollout=');
  await addNodes(`n[00001-${String(RACKS * 250).padStart(5, '0')}]`, `[1-${String(RACKS)}].[1-250]`);
  await declare('/etc/large', 'first', '--vcluster', 'compute');
});

afterAll(async () => {
  await cluster.stop();
  rmSync(folder, { recursive: true });
});

const metric = async (name: string): Promise<string | undefined> =>
  new RegExp(`^${name}\\S* (.*)`, 'mu').exec(
    await (await fetch(`http://${cluster.only.metrics}/metrics`)).text(),
  )?.[1];

/** After so many connections, a worker gets the next one. */
const wave = () =>
  Promise.all(
    Array.from({ length: 150 }, async () => {
      const socket = connect({ host: '127.0.0.1', port: port(), localAddress: '127.0.8.1' });
      await once(socket, 'connect');
      socket.destroy();
    }),
  );

/** Starts `pact-node watch` behind a proxy. */
async function watching(name: string, { caches = '', isInWave = false } = {}) {
  const sockets: Socket[] = [];
  const proxy = createServer((node) => {
    void Promise.resolve(isInWave && wave()).then(() => {
      const member = connect({ host: '127.0.0.1', port: port(), localAddress: '127.0.8.2' });
      sockets.push(member);
      for (const socket of [node, member])
        socket.on('error', () => [node, member].map((each) => each.destroy()));
      node.pipe(member).pipe(node);
    });
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  onTestFinished(() => void proxy.close());
  const image = new Image(cluster, name);
  const members = `127.0.0.1:${String((proxy.address() as AddressInfo).port)}`;
  image.put('/etc/pact/node.conf', `MEMBERS="${members}"\nCACHES="${caches}"\n`);
  image.watch();
  /** Resolves with the node's entry when it has applied a later one than this, has reported, and waits again. */
  const waitsAfter = async (entry: number): Promise<number> => {
    const find = () => waits.mock.calls.findLast(([node, applied]) => node === name && applied > entry);
    return (await vi.waitUntil(find, 60_000))[1];
  };
  const used = () => sockets.filter(({ bytesRead }) => bytesRead > 0);
  const received = (): number => sockets.reduce((sum, { bytesRead }) => sum + bytesRead, 0);
  /** What the node had received at the start of each wait. A sign of life is a wait with the entry -1. */
  const marks: { applied: number; bytes: number; connections: number }[] = [];
  requests.mockImplementation(function (this: ChangeWaits, exchange, node, wishes) {
    if (node === name)
      marks.push({ applied: appliedBy(exchange), bytes: received(), connections: used().length });
    return serve.call(this, exchange, node, wishes);
  });
  // The member pings a waiting node, so the count begins with the comparison that finds the change.
  comparisons.mockImplementation(function (this: NodeView, node, applied) {
    const last = marks.at(-1);
    if (node === name && last?.applied === applied && applied >= 0)
      marks.push({ ...last, bytes: received() });
    return prepareStamp.call(this, node, applied);
  });
  /** `change` returns a test of whether it has arrived. The bytes of TLS and HTTP count too. */
  const expectSmall = async (change: () => Promise<() => boolean | undefined>): Promise<void> => {
    const entry = await waitsAfter(-1);
    const hasArrived = await change();
    await waitsAfter(entry);
    expect(hasArrived()).toBe(true);
    // Without its programs, the node retries some items now and then. So only the round that brings the change counts.
    const [before, ...signsOfLife] = marks.slice(
      marks.findLastIndex(({ applied }) => applied === entry),
      marks.findIndex(({ applied }) => applied > entry),
    );
    const after = marks.find(({ applied }) => applied > entry);
    assert(before && after);
    const bytes = after.bytes - before.bytes - signsOfLife.length * SIGN_OF_LIFE_BYTES;
    expect(bytes).toBeLessThan(CHANGE_BYTES_MAX);
    expect(after.connections).toBe(before.connections);
  };
  return {
    used,
    waitsAfter,
    getsNode: () =>
      expectSmall(async () => {
        const node = `extra-${(added + 9).toString(36)}`;
        await addNodes(node, `200.${String(added)}`);
        return () =>
          ['/etc/hosts', '/etc/slurm/slurm.conf'].every((path) => image.read(path)?.includes(node));
      }),
    getsLine: () =>
      expectSmall(async () => {
        const text = await declare('/etc/large', name, '--vcluster', 'compute');
        return () => image.read('/etc/large') === text;
      }),
  };
}

it('a new node or a new line costs a node under 2 KB, also after a restart of the member', async () => {
  const node = await watching('cpu001');
  await node.getsNode();
  await node.getsLine();
  await cluster.only.server.stop();
  waits.mockClear();
  await cluster.startAlone(1);
  await node.getsNode();
});

it('a node needs no cache for a patch', async () => {
  const node = await watching('gpu001', { caches: `http://127.0.0.1:${String(await freePorts(1))}` });
  await node.getsNode();
  await node.getsLine();
});

it('a node stores what a cold boot gets, and asks for whole parts if a patch has a wrong result', async () => {
  const download = async (image: Image): Promise<{ output: string; sum: string }> => {
    const { output } = await image.run('fetch');
    cpSync(image.at('/run/pact-node/download'), image.at(STORED));
    const list = 'tar -xzf "$0" --to-command \'echo "$TAR_FILENAME $(sha256sum)"\' | sort';
    return { output, sum: execFileSync('sh', ['-c', list, image.at(STORED)]).toString() };
  };
  const image = new Image(cluster, 'cpu003');
  await download(image);
  await declare('/etc/large', 'patched', '--vcluster', 'compute');
  expect(await download(image)).toEqual(await download(new Image(cluster, 'cpu003')));

  const tar = gunzipSync(readFileSync(image.at(STORED)));
  tar.write('damage', tar.indexOf(LINES.slice(7_700, 7_770)));
  writeFileSync(image.at(STORED), gzipSync(tar));
  await declare('/etc/large', 'whole', '--vcluster', 'compute');
  expect(await download(image)).toEqual({
    ...(await download(new Image(cluster, 'cpu003'))),
    output: 'pact-node: asking for whole parts, because a patch has failed: the result has a wrong hash\n',
  });
});

it('a patch starts only from parts that the same node has had, and ends with a move or an erasure', async () => {
  const ask = async (node: string, parts = '', patches = 'zstd') => {
    const headers = { 'pact-parts': parts, 'pact-patches': patches };
    const options = { ...cluster.tls(cluster.identity(`node-${node}/client`)), headers, agent: false };
    const [answer] = await once(get(`https://${cluster.only.grpc}/boot/self/bundle`, options), 'response');
    const text = gunzipSync(await buffer(answer as IncomingMessage)).toString();
    return {
      parts: text.match(/(?<=^part )\S+/gmu)?.join(' '),
      isPatched: /patches\/[\da-f]{8}/u.test(text),
    };
  };
  const secret = (line: string, vcluster = 'a') =>
    declare('/etc/secret', line, '--secret', '--vcluster', vcluster);
  await pact('node', 'assign', 'a1', 'a', '--create');
  await pact('node', 'assign', 'a2', 'b', '--create');
  const first = await secret('one');
  const old = await ask('a1');
  await secret('two');
  await secret('other', 'b');
  expect((await ask('a1', old.parts)).isPatched).toBe(true);
  expect((await ask('a1', old.parts, '')).isPatched).toBe(false);
  const beforeMove = await ask('a2');
  expect((await ask('a2', old.parts)).isPatched).toBe(false);
  await pact('node', 'assign', 'a2', 'a');
  for (const { parts } of [beforeMove, old]) expect((await ask('a2', parts)).isPatched).toBe(false);
  expect((await ask('a1', old.parts)).isPatched).toBe(true);
  await pact('secret', 'erase', `sha256:${hash('sha256', first)}`, '-m', 'leaked', '--yes');
  expect((await ask('a1', old.parts)).isPatched).toBe(false);
});

it('the request of a node with many own values fits the lowest limit for headers', async () => {
  const files = Array.from(
    { length: 400 },
    (_, at) => `files."/etc/own/${at}" = { content = "{{node.name}} ${at}", template = true }`,
  );
  writeFileSync(
    join(folder, 'own.toml'),
    ['name = "own"', '[vclusters.c]', 'nodes = "c1"', ...files].join('\n'),
  );
  await pact('apply', join(folder, 'own.toml'));
  const node = await watching('c1');
  const entry = await node.waitsAfter(-1);
  const connections = node.used().length;
  await pact('set', 'files', '/etc/motd', '--content', 'new', '--vcluster', 'c');
  await node.waitsAfter(entry);
  expect(node.used()).toHaveLength(connections);
});

it('a worker sends patches too', async () => {
  await startWorker(wave);
  const node = await watching('cpu002', { isInWave: true });
  await node.getsNode();
  await node.getsLine();
  expect(await metric('pact_journal_workers')).toBe('1');
});
