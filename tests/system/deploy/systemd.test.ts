/** Checks the systemd unit with the tools of systemd, and tests the notifications of the service. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { settings } from '../../../apps/journal-server/src/config/settings.ts';
import { needs } from '../../support/programs.ts';
import { freePorts, killAllNodes, TestNode } from '../../support/server/test-cluster.ts';

const run = promisify(execFile);
const UNITS = fileURLToPath(new URL('../../../apps/journal-server/deploy/systemd', import.meta.url));
const UNIT = 'pact-journal.service';

let directory = '';

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'pact-systemd-'));
});

afterAll(async () => {
  await killAllNodes();
  await rm(directory, { recursive: true, force: true });
});

test('systemd-analyze finds no errors in the unit and its drop-in, and a low exposure', async (context) => {
  needs(context, 'systemd-analyze');
  context.skip(!existsSync('/run/systemd'), 'systemd-analyze needs /run/systemd: mkdir /run/systemd');
  // Use the same paths as after an installation.
  const root = join(directory, 'root');
  const installed = join(root, 'etc/systemd/system');
  await mkdir(join(root, 'usr/bin'), { recursive: true });
  await writeFile(join(root, 'usr/bin/pact-journal'), '#!/bin/sh\n');
  await chmod(join(root, 'usr/bin/pact-journal'), 0o755);
  await cp(join(root, 'usr/bin/pact-journal'), join(root, 'bin/sh'));
  await cp('/usr/lib/systemd/system', join(root, 'usr/lib/systemd/system'), {
    recursive: true,
    verbatimSymlinks: true,
  });
  await cp(UNITS, installed, { recursive: true });
  const verify = ['verify', `--root=${root}`, '--man=no', join(installed, UNIT)];
  expect(await run('systemd-analyze', verify)).toEqual({ stdout: '', stderr: '' });
  // The exposure is from 0 (best) to 10. The threshold is 2.0.
  await run('systemd-analyze', ['security', '--offline=true', '--threshold=20', join(UNITS, UNIT)]);
});

test('the limits of the unit match the settings', async () => {
  const unit = await readFile(join(UNITS, UNIT), 'utf8');
  const value = (key: string): string => new RegExp(`^${key}=(.*)$`, 'mu').exec(unit)?.[1] ?? '';
  const { drainTimeout, maxConnections } = settings.limits;
  expect(Number.parseInt(value('TimeoutStopSec'), 10) * 1_000).toBeGreaterThan(2 * drainTimeout.fallback);
  expect(Number(value('LimitNOFILE'))).toBeGreaterThan(maxConnections.fallback);
  expect(`/var/lib/${value('StateDirectory')}`).toBe(settings.node.dataDir.fallback);
});

test('the unit limits the memory for new objects to 32 MiB', async () => {
  const unit = await readFile(join(UNITS, UNIT), 'utf8');
  const options = /^Environment="NODE_OPTIONS=(.*)"$/mu.exec(unit)?.[1];
  const script = `
    let kept = [];
    for (let count = 0; count < 3e6; count++) kept = count % 2e5 === 0 ? [] : (kept.push({ count }), kept);
    console.log(v8.getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size / 2 ** 20);`;
  const { stdout } = await run(process.execPath, ['--eval', script], { env: { NODE_OPTIONS: options } });
  expect(stdout).toBe('32\n');
});

test('the service notifies systemd when it is ready, alive and stopping', async (context) => {
  needs(context, 'python3');
  const socket = join(directory, 'notify');
  // Node.js does not support datagram Unix sockets, so Python receives the notifications.
  const listener = spawn('python3', [
    '-uc',
    'import socket, sys\ns = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)\ns.bind(sys.argv[1])\nprint("bound")\nwhile True: print(s.recv(4096).decode())',
    socket,
  ]);
  let heard = '';
  listener.stdout.setEncoding('utf8').on('data', (text: string) => (heard += text));
  await once(listener.stdout, 'data');
  const base = await freePorts(3);
  const at = (offset: number): string => `127.0.0.1:${String(base + offset)}`;
  const place = { id: 1, grpc: at(0), raft: at(1), metrics: at(2), dataDir: join(directory, 'data') };
  const node = new TestNode(place, [], { env: { NOTIFY_SOCKET: socket, WATCHDOG_USEC: '900000' } });
  await node.ready();
  await expect
    .poll(() => heard, { timeout: 60_000 })
    .toMatch(/READY=1\nSTATUS=serving as leader, member 1 of pact\n[^]*WATCHDOG=1\n[^]*WATCHDOG=1\n/u);
  await node.kill('SIGTERM');
  expect(await node.exited).toEqual({ code: 0, signal: null });
  await expect.poll(() => heard).toContain('STOPPING=1');
  listener.kill();
  expect(node.log).not.toContain('cannot report the status to systemd');
});
