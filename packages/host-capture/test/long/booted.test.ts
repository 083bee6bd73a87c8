/** Tests captures of a running system that has booted without an agent. */
import { execFileSync } from 'node:child_process';
import { chmodSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { BootFiles } from '@pact-journal/boot-files';
import { aCommit, JournalFixture, vcluster } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { captureHost, completeDelta } from '../../src/index.ts';
import { put, root } from '../system.ts';

test('mounts and interfaces are captured as declared, until they change', async () => {
  const spec = { source: 'tmpfs', fs_type: 'tmpfs', options: 'size=10m', read_only: false };
  const mounts = { '/scratch': { value: 'tmpfs', spec } };
  const network = { host0: 'ip=10.0.0.5/24 gateway=10.0.0.1 mtu=1500' };
  const fixture = new JournalFixture();
  fixture.append(aCommit(vcluster('gpu'), { mounts, network }));
  fixture.assign('n1', 'gpu');
  const archive = new BootFiles({ view: () => fixture.journal }).archive('n1');
  execFileSync('tar', ['-x', '-C', root], { input: Buffer.concat(await archive.read('tar')) });

  put('proc/self/mountinfo', '1 0 0:50 / /scratch rw,relatime - tmpfs tmpfs rw,size=10240k\n');
  put('proc/net/fib_trie', '     |-- 10.0.0.5\n        /32 host LOCAL\n');
  put('sys/class/net/host0/mtu', '1500\n');
  const captured = async (): Promise<unknown> => {
    const delta = completeDelta(await captureHost({ root, include: ['mounts', 'network'] }));
    return [...delta.mounts, ...delta.network].map(({ value, spec: found }) => found ?? value);
  };
  expect(await captured()).toEqual([spec, network.host0]);

  put('proc/self/mountinfo', '1 0 0:50 / /scratch ro,relatime - tmpfs tmpfs rw,size=10240k\n');
  put('sys/class/net/host0/mtu', '9000\n');
  expect(await captured()).toEqual([expect.objectContaining({ read_only: true }), 'mtu=9000']);
  put('sys/class/net/host0/mtu', '1500\n');
  put('proc/net/fib_trie');
  expect(await captured()).toEqual([expect.anything(), 'mtu=1500']);
});

test('declared links, directories and swap are captured as they are now', async () => {
  const link = { restart: ['chronyd.service'], target: '/missing', type: 'link' } as const;
  const directory = {
    mode: 0o700,
    owner: `${String(process.getuid?.())}:${String(process.getgid?.())}`,
    type: 'directory',
  } as const;
  const swap = { source: 'LABEL=swap', fs_type: 'swap', options: '', read_only: false };
  const files = {
    '/etc/localtime': { value: null, spec: link },
    '/srv/jobs': { value: null, spec: directory },
  };
  const fixture = new JournalFixture();
  fixture.append(aCommit(vcluster('gpu'), { files, mounts: { swap: { value: swap.source, spec: swap } } }));
  fixture.assign('n1', 'gpu');
  const archive = new BootFiles({ view: () => fixture.journal }).archive('n1');
  execFileSync('tar', ['-xp', '-C', root], { input: Buffer.concat(await archive.read('tar')) });

  const header = 'Filename\tType\tSize\tUsed\tPriority\n';
  put('proc/self/mountinfo');
  put('proc/swaps', `${header}/dev/sda2    partition\t1024\t0\t-2\n`);
  put('dev/sda2');
  put('dev/disk/by-label/other');
  symlinkSync('../../sda2', join(root, 'dev/disk/by-label/swap'));
  const captured = async (): Promise<unknown> => {
    const capture = await captureHost({ root, include: ['mounts', 'files'] });
    expect(capture.leftOut.map(({ reason }) => reason)).not.toContain('device, socket or pipe');
    const delta = completeDelta(capture);
    return [...delta.files.filter(({ key }) => key in files), ...delta.mounts].map(({ spec }) => spec);
  };
  expect(await captured()).toEqual([link, directory, swap]);

  rmSync(join(root, 'etc/localtime'));
  symlinkSync('/other', join(root, 'etc/localtime'));
  chmodSync(join(root, 'srv/jobs'), 0o755);
  put('proc/swaps', header);
  expect(await captured()).toEqual([{ ...link, target: '/other' }, expect.objectContaining({ mode: 0o755 })]);
});
