/** Compares a capture of this machine with the output of standard tools. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { type DeltaItem, DELTA_KINDS } from '@pact-journal/journal-state';
import { beforeAll, describe, expect, test } from 'vitest';
import { captureHost, type Capture } from '../../src/index.ts';
import { needs } from '../../../../tests/support/programs.ts';

let capture: Capture;

beforeAll(async () => {
  capture = await captureHost();
});

function tool(file: string, ...args: string[]): string {
  return execFileSync(file, args, {
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
    env: { ...process.env, LC_ALL: 'C' },
  });
}

/** Returns at most `count` evenly distributed items. */
function sample(items: readonly DeltaItem[], count: number): readonly DeltaItem[] {
  const step = Math.max(1, Math.floor(items.length / count));
  return items.filter((_item, at) => at % step === 0);
}

test('all items have the action Add, unique keys, and are sorted by key', () => {
  for (const kind of DELTA_KINDS) {
    const keys = capture.delta[kind].map((item) => item.key);
    expect(keys, kind).toEqual([...new Set(keys)].sort());
    expect(
      capture.delta[kind].every((item) => item.action === 'Add' && item.previous === null),
      kind,
    ).toBe(true);
  }
});

test('even a small machine has hundreds of items', () => {
  const total = DELTA_KINDS.reduce((sum, kind) => sum + capture.delta[kind].length, 0);
  expect(total).toBeGreaterThan(500);
});

test('files have the same hash, mode and owner as in sha256sum and stat', () => {
  expect(capture.delta.files.length).toBeGreaterThan(50);
  for (const item of sample(capture.delta.files, 25)) {
    const [hash] = tool('sha256sum', '-b', '--zero', item.key).split(' ');
    const [mode, owner] = tool('stat', '-c', '%a %U:%G', item.key).trim().split(' ');
    expect(item.value).toBe(`sha256:${hash ?? ''}`);
    expect(item.spec).toEqual({
      mode: Number.parseInt(mode ?? '', 8),
      owner: owner?.replaceAll('UNKNOWN', 'x'),
    });
  }
});

test('the files contain no secrets', () => {
  const keys = new Set(capture.delta.files.map((item) => item.key));
  expect([...keys].filter((key) => /shadow|opasswd|_key$/u.test(key))).toEqual([]);
  for (const key of keys)
    expect(readFileSync(key, 'latin1')).not.toMatch(/-----BEGIN [A-Z ]*PRIVATE KEY-----/u);
});

test('sysctls have the values in /proc/sys, and are equal in a second capture', async () => {
  const again = await captureHost({ include: ['kernel'] });
  expect(again.delta.kernel).toEqual(capture.delta.kernel);
  const byKey = new Map(capture.delta.kernel.map((item) => [item.key, item.value]));
  expect(byKey.get('vm.swappiness')).toBe(readFileSync('/proc/sys/vm/swappiness', 'utf8').trim());
  expect(byKey.get('kernel.osrelease')).toBe(tool('uname', '-r').trim());
  expect(byKey.size).toBeGreaterThan(300);
});

describe('mounts', () => {
  test('the root is the same as in findmnt', (context) => {
    needs(context, 'findmnt');
    const [fsType, source, options] = tool('findmnt', '-rn', '--nofsroot', '-o', 'FSTYPE,SOURCE,OPTIONS', '/')
      .trim()
      .split(' ');
    const root = capture.delta.mounts.find((item) => item.key === '/');
    expect(root?.spec).toMatchObject({ fs_type: fsType, source });
    const captured = root?.spec !== undefined && 'options' in root.spec ? root.spec.options.split(',') : [];
    expect(captured.sort()).toEqual(options?.split(',').sort());
  });
});

test('packages and versions are the same as in dpkg-query', (context) => {
  needs(context, 'dpkg-query');
  const lines = tool('dpkg-query', '-W', '-f', '${db:Status-Abbrev} ${binary:Package} ${Version}\n').split(
    '\n',
  );
  const installed = lines.filter((line) => line.startsWith('ii')).map((line) => line.split(/\s+/u).slice(1));
  expect(capture.delta.packages.map(({ key, value }) => [key, value]).sort()).toEqual(installed.sort());
});

test('interfaces and their MTU are the same as in /sys/class/net', () => {
  const names = readdirSync('/sys/class/net', { withFileTypes: true }).filter((entry) => !entry.isFile());
  expect(capture.delta.network.map((item) => item.key)).toEqual(names.map((entry) => entry.name).sort());
  const loopback = capture.delta.network.find((item) => item.key === 'lo');
  expect(loopback?.value).toContain(`mtu=${readFileSync('/sys/class/net/lo/mtu', 'utf8').trim()}`);
});
