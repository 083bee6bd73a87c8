/** Tests the start and the end of a server. */
import { createServer, type Server } from 'node:net';
import { mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  credentials,
  loadPackageDefinition,
  status,
  type ClientReadableStream,
  type GrpcObject,
  type ServiceClientConstructor,
} from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { toJson } from '@pact-journal/journal-proto';
import { protoPath } from 'grpc-health-check';
import { failureLine, runCli, runHere } from '../../support/server/run-cli.ts';
import { append, call, commitOf, endOf, listing, stubs } from '../../support/server/calls.ts';
import { logFiles } from '../../support/server/log-files.ts';
import { freePorts, killAllNodes, TestNode, type NodePlace } from '../../support/server/test-cluster.ts';

let folder = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'pact-startup-'));
});

afterAll(async () => {
  await killAllNodes();
  await rm(folder, { recursive: true, force: true });
});

async function newPlace(name: string): Promise<NodePlace> {
  const base = await freePorts(3);
  const at = (offset: number): string => `127.0.0.1:${String(base + offset)}`;
  return { id: 1, grpc: at(0), raft: at(1), metrics: at(2), dataDir: join(folder, name) };
}

function serveFlags(place: NodePlace): readonly string[] {
  return [
    'serve',
    '--data-dir',
    place.dataDir,
    '--listen-grpc',
    place.grpc,
    '--listen-raft',
    place.raft,
    '--listen-metrics',
    place.metrics,
  ];
}

function watchHealth(endpoint: string): ClientReadableStream<unknown> {
  const health = (loadPackageDefinition(loadSync(protoPath))['grpc'] as GrpcObject)['health'] as GrpcObject;
  const service = (health['v1'] as GrpcObject)['Health'] as ServiceClientConstructor;
  const client = new service(endpoint, credentials.createInsecure()) as unknown as {
    watch(request: { readonly service: string }): ClientReadableStream<unknown>;
  };
  return client.watch({ service: '' });
}

async function holding<Result>(address: string, work: () => Promise<Result>): Promise<Result> {
  const port = Number(address.split(':')[1]);
  const server = await new Promise<Server>((resolve) => {
    const holder = createServer().listen(port, '127.0.0.1', () => {
      resolve(holder);
    });
  });
  try {
    return await work();
  } finally {
    await new Promise((resolve) => server.close(resolve));
  }
}

describe('a port in use', () => {
  test.each(['grpc', 'raft', 'metrics'] as const)(
    '%s: is reported in one line with the port, the flag and the process',
    async (name) => {
      const place = await newPlace('taken');
      const port = String(place[name].split(':')[1]);
      const line = failureLine(await holding(place[name], () => runCli(serveFlags(place))));
      expect(line).toContain(`port ${port} `);
      expect(line).toContain(`--listen-${name}`);
      if (process.platform === 'linux') expect(line).toContain(`process ${String(process.pid)} `);
    },
  );

  test('is reported by dev with its flag', async () => {
    const base = await freePorts(3);
    const result = await holding(`127.0.0.1:${String(base)}`, () =>
      runCli(['dev', '--nodes', '1', '--base-port', String(base), '--data-dir', join(folder, 'dev-taken')]),
    );
    expect(result.code).toBe(1);
    expect(failureLine(result)).toMatch(new RegExp(`port ${String(base)} .*--base-port`));
  });
});

describe('an invalid configuration', () => {
  test.each([
    [
      'an unknown key',
      '[node]\ndata_dri = "/x"\n',
      [],
      /bad\.toml:2: unknown key node\.data_dri; did you mean node\.data_dir\?/,
    ],
    [
      'a bad address',
      '[listen]\ngrpc = "nine"\n',
      [],
      /bad\.toml:2: listen\.grpc is "nine": expected host:port/,
    ],
    [
      'an address that other machines can reach, without --insecure',
      '',
      ['--listen-grpc', '0.0.0.0:9443'],
      /--listen-grpc: .*--insecure/,
    ],
    [
      'a flag that is not a number',
      '',
      ['--node-id', 'first'],
      /--node-id: node\.id is "first": expected a whole number/,
    ],
  ])(
    '%s is refused with one line and exit status 2, and changes nothing',
    async (_name, toml, flags, message) => {
      const file = join(folder, 'bad.toml');
      await writeFile(file, toml);
      const dataDir = join(folder, 'untouched');
      for (const command of [['serve'], ['config', 'check']]) {
        const result = await runCli([...command, '--config', file, '--data-dir', dataDir, ...flags]);
        expect(result.code).toBe(2);
        expect(result.stdout).toBe('');
        expect(failureLine(result)).toMatch(message);
      }
      await expect(readdir(dataDir)).rejects.toThrow('ENOENT');
    },
  );

  test('an unknown flag is reported with the most similar one', async () => {
    const result = await runCli(['serve', '--listen-gprc', '127.0.0.1:1']);
    expect(result.code).toBe(2);
    expect(failureLine(result)).toContain('--listen-grpc');
  });
});

describe('config check', () => {
  test('prints each value and its source', async () => {
    const file = join(folder, 'good.toml');
    await writeFile(file, '[node]\nid = 3\n');
    const result = await runCli(['config', 'check', '--config', file, '--log-level', 'debug', '--json'], {
      env: { PACT_JOURNAL_DATA_DIR: '/somewhere' },
    });
    expect(result).toMatchObject({ code: 0, stderr: '' });
    expect(JSON.parse(result.stdout)).toMatchObject({
      'node.id': { value: 3, origin: `${file}:2` },
      'node.data_dir': { value: '/somewhere', origin: '$PACT_JOURNAL_DATA_DIR' },
      'log.level': { value: 'debug', origin: '--log-level' },
      'listen.grpc': { value: '127.0.0.1:9443', origin: 'default' },
    });
    expect((await runCli(['config', 'check', '--config', file])).stdout).toMatch(
      /node\.id +3 +.*good\.toml:2/,
    );
  });
});

describe('a data directory', () => {
  test('of another member, of another cluster or of a running process is refused with exit status 4', async () => {
    const place = await newPlace('owned');
    const node = new TestNode(place, []);
    await node.ready();
    const elsewhere = { ...(await newPlace('unused')), dataDir: place.dataDir };
    const second = await runCli(serveFlags(elsewhere));
    expect(second.code).toBe(4);
    expect(failureLine(second)).toContain(place.dataDir);
    await node.kill('SIGTERM');
    const otherNode = await runCli([...serveFlags(elsewhere), '--node-id', '2']);
    expect(otherNode.code).toBe(4);
    expect(failureLine(otherNode)).toContain(place.dataDir);
    const otherCluster = await runCli([...serveFlags(elsewhere), '--cluster-id', 'other']);
    expect(otherCluster.code).toBe(4);
    expect(failureLine(otherCluster)).toMatch(/member 1 of cluster "other", .*: sudo mv /u);
  });

  test('of a server that started before its configuration was written is refused with a safe remedy', async () => {
    const place = await newPlace('too-early');
    const early = new TestNode(place, []);
    await early.ready();
    await early.kill('SIGTERM');
    const file = join(folder, 'too-early.toml');
    const check = async (clusterId: string): Promise<string> => {
      await writeFile(file, `[node]\ndata_dir = "${place.dataDir}"\n[cluster]\nid = "${clusterId}"\n`);
      return (await runHere(['doctor', '--config', file])).stdout;
    };
    const found = await check('room');
    expect(found).toContain('contains an empty journal of member 1 of cluster "pact"');
    const [, from = '', to = ''] = / sudo mv (\S+) (\S+)$/mu.exec(found) ?? [];
    await rename(from, to);

    const node = new TestNode(place, ['--cluster-id', 'room']);
    const client = stubs((await node.ready()).grpc);
    await append(client, commitOf('vm.x', '1'));
    client.close();
    await node.kill('SIGTERM');
    const used = await check('pact');
    expect(used).toContain('contains the journal of member 1 of cluster "room"');
    expect(used).not.toContain(' mv ');
  });

  test('with damage is refused with the file, the solution and exit status 5, and is not changed', async () => {
    const place = await newPlace('damaged');
    const node = new TestNode(place, ['--entries-per-file', '1']);
    const { grpc } = await node.ready();
    const client = stubs(grpc);
    for (const value of ['1', '2', '3']) await append(client, commitOf('vm.x', value));
    client.close();
    await node.kill('SIGKILL');
    const { folder, names } = logFiles(place.dataDir);
    const victim = join(folder, names.at(-3) ?? '');
    const bytes = await readFile(victim);
    bytes.writeUInt8(bytes.readUInt8(bytes.length - 20) ^ 1, bytes.length - 20);
    await writeFile(victim, bytes);
    const result = await runCli(serveFlags(place));
    expect(result.code).toBe(5);
    expect(failureLine(result)).toContain(victim);
    expect(await readFile(victim)).toEqual(bytes);
  });
});

describe('a disk that fails at run time', () => {
  test('ends the server with the reason in one line and exit status 1', async () => {
    const place = await newPlace('gone');
    const node = new TestNode(place, []);
    await node.ready();
    await rm(join(place.dataDir, 'raft'), { recursive: true });
    const client = stubs(place.grpc);
    await expect(append(client, commitOf('vm.x', '1'))).rejects.toMatchObject({ code: 14 });
    client.close();
    expect(await node.exited).toEqual({ code: 1, signal: null });
    const last = node.log.trim().split('\n').at(-1) ?? '';
    expect(last).toMatch(/^pact-journal: .*raft\/wal/);
  });
});

describe('a single server', () => {
  test('prints one ready line, keeps acknowledged entries after kill -9, and stops on SIGTERM', async () => {
    const place = await newPlace('single');
    const first = new TestNode(place, []);
    expect(await first.ready()).toEqual({
      id: 1,
      role: 'leader',
      grpc: place.grpc,
      raft: place.raft,
      metrics: place.metrics,
      data_dir: place.dataDir,
      pid: first.pid,
    });
    const client = stubs(place.grpc);
    await append(client, commitOf('vm.kept', '1', 'Global', { policy_ref: 'kept' }));
    await first.kill('SIGKILL');
    const second = new TestNode(place, []);
    await second.ready();
    const again = stubs(place.grpc);
    expect(await listing(again)).toEqual(['0 kept']);
    client.close();
    again.close();
    await second.kill('SIGTERM');
    expect(await second.exited).toEqual({ code: 0, signal: null });
  });

  test('ends the calls of subscribers when it stops, so that they use another member', async () => {
    const place = await newPlace('listeners');
    // A server that waited for these calls would outlast the test.
    const node = new TestNode(place, ['--drain-timeout', '5m']);
    await node.ready();
    const client = stubs(place.grpc);
    const appending = client.append.appendStream();
    const outcome = new Promise((resolve) => appending.once('data', resolve));
    appending.write({
      items: [
        {
          correlationId: 1,
          requestId: '',
          command: { $case: 'entry', value: toJson(commitOf('vm.x', '1')) },
        },
      ],
    });
    await outcome;
    const subscribed = client.boot.subscribeConfigUpdates({
      nodeId: 'n1',
      vclusterId: 'ml',
      fromSequence: 0,
    });
    const watching = watchHealth(place.grpc);
    const told = new Promise((resolve) => subscribed.once('metadata', resolve));
    const serving = new Promise((resolve) => watching.once('data', resolve));
    await Promise.all([told, serving]);
    const ends = Promise.all([endOf(appending), endOf(subscribed), endOf(watching)]);
    await node.kill('SIGTERM');
    expect((await node.exited).code).toBe(0);
    expect((await ends).slice(0, 2)).toEqual([status.UNAVAILABLE, status.UNAVAILABLE]);
    client.close();
  });

  test('logs JSON lines to stdout by default', async () => {
    const place = await newPlace('logs');
    const { startCli } = await import('../../support/server/run-cli.ts');
    const child = startCli(serveFlags(place));
    let out = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text));
    await expect.poll(() => out, { timeout: 60_000 }).toContain('"msg":"serving"');
    child.kill('SIGINT');
    const code = await new Promise((resolve) => child.once('close', resolve));
    expect(code).toBe(0);
    const lines = out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { msg: string; level: string });
    expect(lines.map(({ msg }) => msg)).toEqual(
      expect.arrayContaining(['leader', 'serving', 'stopping', 'stopped']),
    );
  });

  test('listens on other addresses with --insecure, and logs a warning', async () => {
    const place = await newPlace('insecure');
    const wildcard = place.grpc.replace('127.0.0.1', '0.0.0.0');
    const node = new TestNode(place, [
      '--listen-grpc',
      wildcard,
      '--advertise-grpc',
      place.grpc,
      '--insecure',
    ]);
    expect((await node.ready()).grpc).toBe(wildcard);
    await expect.poll(() => node.log, { timeout: 60_000 }).toContain('INSECURE');
    const { cluster, close } = stubs(place.grpc);
    const shown = await call(cluster, cluster.getStatus.bind(cluster), {});
    expect(shown).toMatchObject({ insecure: true, members: [{ grpc: place.grpc }] });
    close();
    await node.kill('SIGTERM');
  });

  test.each(['standalone', 'co-located'])('config/%s.toml runs', async (mode) => {
    const place = await newPlace(mode);
    const file = fileURLToPath(new URL(`../../../apps/journal-server/config/${mode}.toml`, import.meta.url));
    const node = new TestNode(place, ['--config', file]);
    expect((await node.ready()).role).toBe('leader');
    const client = stubs(place.grpc);
    expect(await append(client, commitOf('vm.x', '1'))).toBe(0);
    client.close();
    if (mode === 'co-located' && process.platform === 'linux') {
      const stat = await readFile(`/proc/${String(node.pid)}/stat`, 'utf8');
      expect(stat.slice(stat.lastIndexOf(')')).split(' ')[17]).toBe('5');
    }
    await node.kill('SIGTERM');
    expect((await node.exited).code).toBe(0);
  });
});
