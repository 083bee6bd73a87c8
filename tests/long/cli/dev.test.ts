/** Tests the start and the end of `pact-journal dev`. */
import { access, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { planCluster, type DevRequest } from '../../../apps/journal-server/src/dev/plan.ts';
import { failureLine, runCli, startCli, type CliProcess } from '../../support/server/run-cli.ts';
import { append, commitOf, listing, stubs } from '../../support/server/calls.ts';
import { printedCommands } from '../../support/server/site/site.ts';
import { freePorts, type ReadyLine } from '../../support/server/test-cluster.ts';

let folder = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'pact-dev-'));
});

afterAll(async () => {
  // The nodes detect the end of their parent and exit.
  for (const child of started) child.kill('SIGKILL');
  await rm(folder, { recursive: true, force: true });
});

interface Dev {
  readonly child: CliProcess;
  readonly nodes: readonly ReadyLine[];
  readonly exited: Promise<number | null>;
}

const started: CliProcess[] = [];

async function startDev(...flags: string[]): Promise<Dev> {
  const child = startCli(['dev', '--json', ...flags]);
  started.push(child);
  let errors = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
  const exited = new Promise<number | null>((resolve) => child.once('close', resolve));
  const nodes = await new Promise<readonly ReadyLine[]>((resolve, reject) => {
    createInterface({ input: child.stdout }).once('line', (line) => {
      resolve((JSON.parse(line) as { nodes: readonly ReadyLine[] }).nodes);
    });
    void exited.then(() => {
      reject(new Error(`dev exited before it was ready:\n${errors}`));
    });
  });
  return { child, nodes, exited };
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

async function allGone(nodes: readonly ReadyLine[]): Promise<void> {
  await expect
    .poll(() => nodes.filter(({ pid }) => isRunning(pid)).map(({ id }) => id), { timeout: 60_000 })
    .toEqual([]);
}

describe('a local cluster', () => {
  test('has a process, a directory and three ports per node, and continues after a restart with other ports', async () => {
    const dataDir = join(folder, 'cluster');
    const base = await freePorts(40);
    const first = await startDev(
      '--nodes',
      '3',
      '--learners',
      '1',
      '--base-port',
      String(base),
      '--data-dir',
      dataDir,
    );
    expect(first.nodes.map(({ id, role }) => [id, role === 'learner'])).toEqual([
      [1, false],
      [2, false],
      [3, false],
      [4, true],
    ]);
    expect(first.nodes.filter(({ role }) => role === 'leader')).toHaveLength(1);
    expect(first.nodes.map(({ grpc }) => grpc)).toEqual(
      [0, 10, 20, 30].map((offset) => `127.0.0.1:${String(base + offset)}`),
    );
    expect(new Set(first.nodes.map(({ pid }) => pid)).size).toBe(4);
    for (const { data_dir } of first.nodes) await access(join(data_dir, 'raft', 'vote.json'));
    const writer = stubs(first.nodes[3]?.grpc ?? '');
    await append(writer, commitOf('vm.x', '1', 'Global', { policy_ref: 'kept' }));
    writer.close();
    first.child.kill('SIGTERM');
    expect(await first.exited).toBe(0);
    await allGone(first.nodes);

    const elsewhere = await freePorts(40);
    const second = await startDev('--base-port', String(elsewhere), '--data-dir', dataDir);
    expect(second.nodes).toHaveLength(4);
    const reader = stubs(second.nodes[3]?.grpc ?? '');
    await append(reader, commitOf('vm.x', '2', 'Global', { policy_ref: 'written through the learner' }));
    await expect
      .poll(() => listing(reader), { timeout: 60_000 })
      .toEqual(['0 kept', '1 written through the learner']);
    reader.close();
    // A killed process cannot stop its nodes, so they must detect its end.
    second.child.kill('SIGKILL');
    await allGone(second.nodes);
  });

  test('is refused if the directory contains a cluster of another size', async () => {
    const dataDir = join(folder, 'shape');
    const base = String(await freePorts(3));
    const { child, exited, nodes } = await startDev(
      '--nodes',
      '1',
      '--base-port',
      base,
      '--data-dir',
      dataDir,
    );
    expect(nodes.map(({ role }) => role)).toEqual(['leader']);
    child.kill('SIGINT');
    expect(await exited).toBe(0);
    const result = await runCli(['dev', '--nodes', '3', '--base-port', base, '--data-dir', dataDir]);
    expect(result.code).toBe(2);
    expect(failureLine(result)).toContain('contains a cluster with 1 node, not with 3 nodes');
  });

  test.each([
    ['no voter', ['--nodes', '0'], /--nodes.*from 1 to 9/],
    [
      'ports above the maximum',
      ['--base-port', '65500', '--nodes', '5'],
      /--base-port 65500: .*at most 65493/,
    ],
  ])('refuses %s with the name of the flag', async (_name, flags, message) => {
    const result = await runCli(['dev', ...flags, '--data-dir', join(folder, 'refused')]);
    expect(result.code).toBe(2);
    expect(failureLine(result)).toMatch(message);
  });

  test('prints its addresses and examples on a terminal', async () => {
    const base = String(await freePorts(3));
    const child = startCli([
      'dev',
      '--nodes',
      '1',
      '--base-port',
      base,
      '--data-dir',
      join(folder, 'greeting'),
    ]);
    const chunks: string[] = [];
    child.stdout.setEncoding('utf8').on('data', (text: string) => chunks.push(text));
    await expect.poll(() => chunks.join(''), { timeout: 60_000 }).toContain('Ctrl-C');
    const out = chunks.find((text) => text.includes('The journal is running'));
    expect(out).toContain(`export PACT_ENDPOINT=127.0.0.1:${base}`);
    for (const command of ['init site', 'apply site', 'dev-node cpu001']) expect(out).toContain(command);
    child.kill('SIGINT');
    expect(await new Promise((resolve) => child.once('close', resolve))).toBe(0);
  });
});

test('dev-node passes over a dead member, and calls no pretended item applied', async () => {
  const base = await freePorts(4);
  const dataDir = join(folder, 'with-node');
  const dev = await startDev('--nodes', '1', '--base-port', String(base), '--data-dir', dataDir);
  const env = { PACT_ENDPOINT: `127.0.0.1:${String(base + 3)},127.0.0.1:${String(base)}` };
  for (const command of ['init site', 'apply site', 'dev-node cpu001'])
    expect(await runCli(command.split(' '), { cwd: folder, env })).toMatchObject({ code: 0 });
  const log = await readFile(join(folder, '.pact-journal/nodes/cpu001.log'), 'utf8');
  expect(log).toContain('pretended: mounts /home');
  expect(log).toContain('applied: files ');
  expect(log).not.toContain('applied: mounts');
  dev.child.kill('SIGTERM');
  expect(await dev.exited).toBe(0);
});

test.each([
  [['../n1'], 'pass one node'],
  [['n1', '--tls'], 'needs the local journal'],
])('dev-node refuses %j', async (args, message) => {
  expect(failureLine(await runCli(['dev-node', ...args]))).toContain(message);
});

test('the guide for switching has commands that leave the port of the Rust agent free', async () => {
  const AGENT_PORT = 9_445;
  const portsOf = async (request: DevRequest): Promise<readonly number[]> => {
    const { nodes } = await planCluster({ ...request, dataDir: await mkdtemp(join(folder, 'plan-')) });
    return nodes.flatMap(({ grpc, raft, metrics }) => [grpc.port, raft.port, metrics.port]);
  };
  expect(await portsOf({})).toContain(AGENT_PORT);
  const commands = printedCommands('operations/switching-from-rust.md', 'Trying it on one machine');
  expect(commands).toHaveLength(2);
  for (const command of commands) {
    const [, flag, value] = /^pact-journal dev --(nodes|base-port) (\d+)$/mu.exec(command) ?? [];
    expect(flag).toBeDefined();
    expect(await portsOf({ [flag === 'nodes' ? 'nodes' : 'basePort']: Number(value) })).not.toContain(
      AGENT_PORT,
    );
  }
});
