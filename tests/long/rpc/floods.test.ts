/** Tests that many connections cannot use up the file descriptors that the log needs. */
import { mkdtemp, rm } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { portLimits, limitsOf } from '../../../apps/journal-server/src/server/rpc/port-limits.ts';
import { isThisMachine } from '../../../apps/journal-server/src/server/health/http.ts';
import { append, commitOf, stubs } from '../../support/server/calls.ts';
import { freePorts, killAllNodes, TestNode } from '../../support/server/test-cluster.ts';

const OPEN_FILES = 1_024;
/** Number of connections per port. It exceeds the limit of open files. */
const CONNECTIONS = 1_100;

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  await killAllNodes();
});

/** Starts a server, and returns it with the address for boots without TLS. */
async function startNode(): Promise<{ readonly node: TestNode; readonly boots: string }> {
  const folder = await mkdtemp(join(tmpdir(), 'pact-floods-'));
  cleanups.push(() => rm(folder, { recursive: true, force: true }));
  const first = await freePorts(4);
  const address = (at: number): string => `127.0.0.1:${String(first + at)}`;
  const place = {
    id: 1,
    dataDir: join(folder, 'data'),
    grpc: address(0),
    raft: address(1),
    metrics: address(2),
  };
  // With this option, every second entry needs a new file.
  const flags = ['--entries-per-file', '2', '--listen-boot-http', address(3)];
  const node = new TestNode(place, flags, { openFilesMax: OPEN_FILES });
  await node.ready();
  return { node, boots: address(3) };
}

/** Opens connections that send nothing, or only an incomplete request. */
async function flood(address: string, beginning: string): Promise<void> {
  const port = Number(address.split(':')[1]);
  const sockets = Array.from({ length: CONNECTIONS }, (): Socket => {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    if (beginning !== '') socket.write(beginning);
    return socket.resume();
  });
  cleanups.push(() => sockets.forEach((socket) => socket.destroy()));
  await Promise.all(
    sockets.map((socket) => new Promise((resolve) => socket.once('connect', resolve).once('close', resolve))),
  );
}

describe('a server with a limit of 1,024 open files and 1,100 connections per port', () => {
  it('accepts commits, new clients and health checks', async () => {
    const { node, boots } = await startNode();
    const { grpc, raft, metrics } = node.place;
    const known = stubs(grpc);
    cleanups.push(() => known.close());
    expect(await append(known, commitOf('a.b', '0'))).toBe(0);
    await flood(grpc, '');
    await flood(raft, '');
    await flood(metrics, 'GET /health HTTP/1.1\r\nx: ');
    await flood(boots, 'GET /boot/n1.tar HTTP/1.1\r\nx: ');
    for (let count = 1; count <= 20; count += 1)
      expect(await append(known, commitOf('a.b', String(count)))).toBe(count);
    const stranger = stubs(grpc);
    cleanups.push(() => stranger.close());
    expect(await append(stranger, commitOf('a.b', 'new'))).toBe(21);
    expect((await node.http('/health')).status).toBe(200);
    expect((await fetch(`http://${boots}/boot/n1.tar`)).status).toBe(403);
    expect(node.running).toBe(true);
  });
});

describe('the connection limits', () => {
  it('do not limit the connection rate of this machine', () => {
    const { isExempt, rates } = limitsOf(64);
    expect(rates?.connectionsBurst).toBeLessThan(Infinity);
    expect(
      ['127.0.0.1', '::ffff:127.0.0.1', '::1', '192.0.2.1'].map((address) => isExempt?.(address)),
    ).toEqual([true, true, true, false]);
  });

  it.each([1_024, 4_096, 65_536, Number.MAX_SAFE_INTEGER])(
    'reserve a quarter of %i open files for the log',
    (openFiles) => {
      const { clients, raft, metrics } = portLimits(32_768, openFiles);
      expect(clients + raft + metrics).toBeLessThanOrEqual(openFiles * (3 / 4));
      expect(Math.min(clients, raft, metrics)).toBeGreaterThanOrEqual(64);
    },
  );
});

describe('this machine', () => {
  it.each([
    ['127.0.0.1', true],
    ['::ffff:127.0.0.1', true],
    ['::1', true],
    ['192.0.2.1', false],
    [undefined, false],
  ])('has the address %s: %s', (address, expected) => {
    expect(isThisMachine(address)).toBe(expected);
  });
});
