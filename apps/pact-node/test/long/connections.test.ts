/** The requests of a node, against servers that fail in the ways of a network. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createSecureServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import { createServer as createHttpsServer } from 'node:https';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { initCerts } from '@pact-journal/journal-auth';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Journal } from '../../src/follow/journal.ts';
import type { NodeSettings } from '../../src/settings.ts';
import { SYSTEM_CLOCK } from '../../src/system/clock.ts';
import { hostAt } from '../../src/system/host.ts';
import { folderWith } from '../scratch.ts';

const PROGRESS = { stamp: 's', applied: 1, problems: [] };

let root: string;
/** Accepted by any server. */
let sockets: Socket[];
/** The next answers. Without one, a request stays open. */
let statuses: number[];

const certFile = (name: string): Buffer => readFileSync(`${root}/certs/${name}`);

function useIdentity(node: string): void {
  for (const ending of ['pem', 'key'])
    writeFileSync(`${root}/etc/pact/node.${ending}`, certFile(`node-${node}/client.${ending}`));
}

beforeEach(async () => {
  [root, sockets, statuses] = [folderWith({ 'etc/pact/node.conf': '' }), [], []];
  await initCerts({
    folder: `${root}/certs`,
    clusterId: 'c',
    members: [1],
    hosts: [],
    nodes: ['a', 'b'],
    days: 3,
  });
  useIdentity('a');
});

async function listen(server: Server): Promise<number> {
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

function member(protocol = 'h2'): Server {
  const pair = { cert: certFile('member-1/server.pem'), key: certFile('member-1/server.key') };
  const answer = (_: unknown, response: { writeHead(status: number): { end(): unknown } }): void => {
    for (const status of statuses.splice(0, 1)) response.writeHead(status).end();
  };
  return protocol === 'h2' ? createSecureServer(pair, answer) : createHttpsServer(pair, answer);
}

function settingsOf(ports: readonly number[], ca = 'server-ca'): NodeSettings {
  const members = ports.map((port) => `https://127.0.0.1:${String(port)}`);
  return {
    file: '',
    members,
    caches: [],
    caFile: `${root}/certs/${ca}.pem`,
    fallbackSeconds: 0,
    bootSeconds: 600,
    updatesSeconds: 0,
    confirmSeconds: 0,
  };
}

const journalAt = (...ports: readonly number[]): Journal => new Journal(hostAt(root), settingsOf(ports));

it('reports and waits share the connection of a probe, until the identity changes', async () => {
  const journal = journalAt(await listen(member()));
  statuses = [503, 200, 204, 412, 401];
  expect(await journal.probe()).toBe('reached');
  await journal.report('');
  expect([await journal.waitForChange(PROGRESS, Infinity), sockets.length]).toEqual(['changed', 1]);
  useIdentity('b');
  expect([await journal.waitForChange(PROGRESS, Infinity), sockets.length]).toEqual(['refused', 2]);
});

it('checks its connection before a report and after a pause, but not right after an answer', async () => {
  const uptime = vi.spyOn(SYSTEM_CLOCK, 'uptime').mockReturnValue(100);
  onTestFinished(() => uptime.mockRestore());
  const seen: string[] = [];
  const server = member()
    .on('session', (session: Server) => session.on('ping', () => seen.push('PING')))
    .on('request', ({ url }: { url: string }) => seen.push(url.replace('/boot/self/', '')));
  const journal = journalAt(await listen(server));
  statuses = [204, 412, 200, 204, 412];
  await journal.report('');
  await journal.waitForChange(PROGRESS, Infinity);
  await expect(journal.fetchBundle(undefined)).rejects.toThrow('the download is damaged');
  await journal.report('');
  uptime.mockReturnValue(102);
  await journal.waitForChange(PROGRESS, Infinity);
  expect(seen).toEqual(['report', 'changes', 'bundle', 'PING', 'report', 'PING', 'changes']);
});

it.each(['h2', 'http/1.1'])(
  'with %s, a wait ends at its limit or an abort, and outlasts a refusal',
  async (protocol) => {
    const server = member(protocol);
    const journal = journalAt(await listen(server));
    const end = new AbortController();
    server.once('request', () => end.abort());
    expect(await journal.waitForChange(PROGRESS, Infinity, end.signal)).toBe('unchanged');
    statuses = [503, 204, 412];
    expect(await journal.waitForChange(PROGRESS, Infinity)).toBe('changed');
    expect(await journal.waitForChange(PROGRESS, 0.1)).toBe('unchanged');
  },
);

it.each(['gpu1,gpu2', undefined])("a report has the node's names in Slurm as a header: %s", async (names) => {
  const server = member();
  const journal = journalAt(await listen(server));
  statuses = [204];
  const [request] = await Promise.all([once(server, 'stream'), journal.report('', undefined, names)]);
  const [, headers] = request as [ServerHttp2Stream, IncomingHttpHeaders];
  expect(headers['pact-slurm']).toBe(names);
});

it('a wait lasts while the member sends pings, and moves on without them', async () => {
  const server = member();
  const journal = journalAt(await listen(server));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const result = journal.waitForChange(PROGRESS, Infinity);
  const [stream, headers] = (await once(server, 'stream')) as [ServerHttp2Stream, IncomingHttpHeaders];
  expect(headers['pact-wait']).toBe('240');
  const ping = () => new Promise((resolve) => stream.session?.ping(resolve));
  for (let pings = 0; pings < 5; pings += 1) {
    await vi.advanceTimersByTimeAsync(54_000);
    expect(await ping()).toBeNull();
  }
  expect([stream.closed, sockets.length]).toEqual([false, 1]);
  statuses = [412];
  vi.advanceTimersByTime(55_000);
  vi.useRealTimers();
  expect([await result, sockets.length]).toEqual(['changed', 2]);
});

it('a wait gives a busy member more time for each handshake, and pauses longer, until it is served', async () => {
  const serving = member();
  const queue = createServer();
  const journal = journalAt(await listen(queue));
  const pauses: number[] = [];
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] });
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
  vi.spyOn(Math, 'random').mockReturnValue(1);
  vi.spyOn(SYSTEM_CLOCK, 'uptime').mockImplementation(() => Date.now() / 1_000);
  vi.spyOn(SYSTEM_CLOCK, 'sleep').mockImplementation(
    (seconds) => new Promise((resolve) => seconds < Infinity && pauses.push(seconds) && resolve()),
  );
  const patience = async () => {
    const [socket] = (await once(queue, 'connection')) as [Socket];
    await once(socket, 'data');
    const beganMs = Date.now();
    vi.advanceTimersToNextTimer();
    return (Date.now() - beganMs) / 1_000;
  };
  const end = new AbortController();
  const result = journal.waitForChange(PROGRESS, Infinity, end.signal);
  for (const seconds of [3, 5, 9, 17, 31, 31]) expect(await patience()).toBe(seconds);
  statuses = [503];
  serving.emit('connection', (await once(queue, 'connection'))[0]);
  expect(pauses).toEqual([2, 4, 8, 16, 30, 30]);
  // A balancer without a member closes at once.
  ((await once(queue, 'connection'))[0] as Socket).destroy();
  expect(await patience()).toBe(3);
  end.abort();
  expect(await result).toBe('unchanged');
});

it('replaces a connection that has died silently', async () => {
  const port = await listen(member());
  const relay = createServer((socket) =>
    socket.pipe(connect(port, '127.0.0.1').on('error', () => undefined)).pipe(socket),
  );
  const journal = journalAt(await listen(relay));
  statuses = [200, 200];
  await journal.report('');
  sockets[0]?.unpipe();
  await journal.report('');
  expect(statuses).toEqual([]);
});

it.for([false, true])(
  'a probe notices that only the established connection still works (light: %s)',
  async (isLight) => {
    const port = await listen(member());
    const relay = createServer((socket) =>
      socket.pipe(connect(port, '127.0.0.1').on('error', () => undefined)).pipe(socket),
    );
    const journal = journalAt(await listen(relay));
    statuses = [200, 200];
    await journal.report('');
    relay.close();
    expect(await journal.probe(5, isLight)).toBe('unreached');
  },
);

it('a probe tells a busy member from one that answers, and from one of another authority', async () => {
  const [silent, other] = [await listen(createServer()), await listen(member())];
  const journal = journalAt(silent);
  statuses = [429, 200];
  expect(await journal.probe()).toBe('busy');
  journal.reconfigure(settingsOf([silent, other]));
  expect(await journal.probe()).toBe('reached');
  journal.reconfigure(settingsOf([other], 'client-ca'));
  expect(await journal.probe()).toBe('unreached');
});
