/** Tests members with full disks, on small file systems. */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { expect, test } from 'vitest';
import { localSocketPath } from '@pact-journal/utilities/internal/system';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { commitOf } from '../../support/server/calls.ts';
import { killAllNodes, TestCluster } from '../../support/server/test-cluster.ts';

const SIZE = 'size=12m,nr_inodes=1000';
const mounted: string[] = [];

/** Mounts a small file system for a data directory. Returns false without the permission to mount. */
function mountSmall(path: string, index: number): boolean {
  const disks = process.env['PACT_TEST_SMALL_DISKS'];
  if (disks !== undefined) {
    symlinkSync(join(disks, String(index + 1)), path);
    return true;
  }
  mkdirSync(path, { recursive: true });
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', SIZE, 'tmpfs', path], { stdio: 'ignore' });
  } catch {
    return false;
  }
  mounted.push(path);
  return true;
}

/** Uses all free space and all free inodes. */
function fill(path: string): void {
  for (const block of [Buffer.alloc(64 * 1024), Buffer.alloc(0)]) {
    for (;;) {
      try {
        writeFileSync(join(path, `filler-${randomUUID()}`), block, { flag: 'wx' });
      } catch {
        break;
      }
    }
  }
}

function empty(path: string): void {
  execFileSync('sh', ['-c', 'rm -f "$0"/filler-*', path]);
}

test('with full disks, commits are refused, and boots and restarts still work', async (context) => {
  const cluster = await TestCluster.prepare({ nodes: 3 });
  try {
    const directories = cluster.places.map(({ dataDir }) => dataDir);
    if (!directories.every(mountSmall))
      return context.skip(
        'needs root to mount a tmpfs, or folders 1 to 3 of 12 MiB each in PACT_TEST_SMALL_DISKS',
      );
    await cluster.startAll([], 100_000);
    const endpoints = cluster.places.flatMap(({ grpc }) => ['--endpoint', grpc]);
    const commit = (value: string): Promise<CliResult> =>
      runHere([...endpoints, 'commit', '--vcluster', 'ml', '--file', '-'], {
        stdin: JSON.stringify({ kernel: [{ action: 'Add', key: 'k', value }] }),
      });
    expect(await commit('first')).toMatchObject({ code: 0 });

    // Other programs fill the disks of two followers to the last byte.
    expect(await runHere([...endpoints, 'member', 'transfer', '3'])).toMatchObject({ code: 0 });
    const [one = '', two = ''] = directories;
    for (const path of [one, two]) fill(path);
    await expect
      .poll(async () => (await runHere([...endpoints, 'status'])).stdout, { timeout: 60_000 })
      .toContain('diskFull');
    const client = new JournalClient({
      endpoints: cluster.places.map(({ grpc }) => grpc),
      deadlineMs: 2_000,
    });
    const refused = commitOf('k', 'refused', { VCluster: 'ml' });
    const reason = async (): Promise<string> =>
      client.append(refused).then(String, ({ message }: Error) => message);
    await expect
      .poll(reason, { timeout: 60_000 })
      .toMatch(
        /the cluster refuses commits: the disk of member 1 \(.*node-1\) has 0\.0 MiB left.*the disk of member 2/,
      );
    client.close();

    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      await cluster.node(1).kill(signal);
      fill(one);
      await cluster.startNode(1).ready();
      expect(existsSync(join(one, 'raft/lock'))).toBe(true);
    }
    const boot = await runHere([
      '--endpoint',
      cluster.places[0]?.grpc ?? '',
      'boot',
      'n1',
      '--vcluster',
      'ml',
    ]);
    expect(boot.stdout).toContain('first');

    for (const path of [one, two]) empty(path);
    expect(await commit('second')).toMatchObject({ code: 0 });
    await expect.poll(() => existsSync(localSocketPath(one)), { timeout: 60_000 }).toBe(true);
    expect(cluster.running).toHaveLength(3);
  } finally {
    await killAllNodes();
    for (const path of mounted.splice(0)) execFileSync('umount', [path]);
    await cluster.stop();
  }
}, 300_000);
