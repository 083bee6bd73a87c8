/** Compares the units of a running system and of images with systemctl. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { captureHost } from '../../src/index.ts';
import { parseUnitFiles } from '../../src/host/services.ts';
import { needs } from '../../../../tests/support/programs.ts';
import { link, put, root, values } from '../system.ts';

const UNITS = 'usr/lib/systemd/system';

test('without systemd, executable init scripts are services, and are enabled if a runlevel starts them', async () => {
  put('etc/init.d/nginx', '#!/bin/sh\n', 0o755);
  put('etc/init.d/procps', '#!/bin/sh\n', 0o755);
  put('etc/init.d/idle', '#!/bin/sh\n', 0o755);
  put('etc/init.d/README', 'text', 0o644);
  for (const [level, link] of [
    ['rc3.d', 'S01nginx'],
    ['rcS.d', 'S02procps'],
    ['rc3.d', 'K01idle'],
    ['rc6.d', 'S01idle'],
  ] as const) {
    mkdirSync(join(root, 'etc', level), { recursive: true });
    symlinkSync(`../init.d/${link.slice(3)}`, join(root, 'etc', level, link));
  }
  const { delta } = await captureHost({ root, include: ['services'] });
  expect(delta.services.map(({ key, value }) => [key, value])).toEqual([
    ['idle', 'disabled'],
    ['nginx', 'enabled'],
    ['procps', 'enabled'],
  ]);
});

test('with another init system, its scripts are services, even if packages contain units', async () => {
  put(`${UNITS}/cron.service`, '[Service]\nExecStart=/bin/true\n');
  put('etc/init.d/cron', '#!/bin/sh\n', 0o755);
  put('sbin/init', 'another program', 0o755);
  const { delta } = await captureHost({ root, include: ['services'] });
  expect(values(delta.services)).toEqual({ cron: 'disabled' });
});

test('templates, aliases and units that were created at run time are omitted', () => {
  const leftOut: string[] = [];
  const text =
    'ssh.service enabled enabled\ndbus-x.service alias -\nfoo@.service static -\nrun-1.service transient -\nfoo@a.service masked enabled\n\n';
  const items = parseUnitFiles(text, false, (reason) => leftOut.push(reason));
  expect(values(items)).toEqual({ 'foo@a.service': 'masked', 'ssh.service': 'enabled' });
  expect(leftOut).toEqual([
    'aliases and units made at run time',
    'templates',
    'aliases and units made at run time',
  ]);
});

test('an image has the same units as in systemctl, and enabled instances', async (context) => {
  needs(context, 'systemctl');
  const install = '[Install]\nWantedBy=multi-user.target\n';
  const types = ['service', 'socket', 'timer', 'path', 'mount', 'automount', 'swap', 'target', 'slice'];
  for (const type of types) put(`${UNITS}/site.${type}`, install);
  put(`${UNITS}/serial-getty@.service`, install);
  put('etc/init.d/cron', '#!/bin/sh\n', 0o755);
  put('etc/machine-id');
  link('sbin/init', '/lib/systemd/systemd');
  link('etc/systemd/system/timers.target.wants/site.timer', `/${UNITS}/site.timer`);
  link('etc/systemd/system/getty.target.wants/serial-getty@ttyS1.service', `/${UNITS}/serial-getty@.service`);
  const { delta, leftOut } = await captureHost({ root, include: ['services'] });
  const args = [`--root=${root}`, 'list-unit-files', '--no-legend', '--no-pager'];
  const listed = execFileSync('systemctl', args, { encoding: 'utf8' }).trim().split('\n');
  const units = listed.map((line) => line.split(/\s+/u)).filter(([unit]) => unit?.includes('@.') === false);
  expect(units).toHaveLength(types.length);
  expect(values(delta.services)).toEqual({
    ...Object.fromEntries(units.map(([unit = '', state = '']) => [unit, state])),
    'serial-getty@ttyS1.service': 'enabled',
  });
  expect(delta.services).toContainEqual(expect.objectContaining({ key: 'site.timer', value: 'enabled' }));
  expect(leftOut).toEqual([{ kind: 'services', reason: 'templates', count: 1 }]);
});

test('a unit of an image is enabled if its next boot starts it', async (context) => {
  needs(context, 'systemctl');
  const wants = (target: string, unit: string): string => `etc/systemd/system/${target}.target.wants/${unit}`;
  for (const name of ['off', 'both', 'alias', 'preset', 'no-preset'])
    put(`${UNITS}/${name}.service`, '[Install]\nWantedBy=sysinit.target\nAlias=other.service\n');
  put(`${UNITS}/tty@.service`, '[Install]\nWantedBy=multi-user.target\n');
  link('sbin/init', '/lib/systemd/systemd');
  // A boot without an agent writes these links for disabled units.
  for (const unit of ['off.service', 'both.service', 'alias.service', 'tty@1.service'])
    link(wants('multi-user', unit), '/dev/null');
  link(wants('sysinit', 'both.service'), `/${UNITS}/both.service`);
  link('etc/systemd/system/other.service', `/${UNITS}/alias.service`);
  const presets = ['off', 'both', 'alias', 'no-preset'].map((name) => `disable ${name}.service\n`);
  put('etc/systemd/system-preset/00-pact.preset', presets.join(''));
  const states = async (): Promise<unknown> =>
    values((await captureHost({ root, include: ['services'] })).delta.services);
  const enabled = { 'alias.service': 'enabled', 'both.service': 'enabled' };
  const disabled = { 'no-preset.service': 'disabled', 'off.service': 'disabled' };
  for (const firstBoot of ['uninitialized\n', undefined]) {
    if (firstBoot !== undefined) put('etc/machine-id', firstBoot);
    else rmSync(join(root, 'etc/machine-id'));
    expect(await states()).toEqual({ ...enabled, ...disabled, 'preset.service': 'enabled' });
  }
  put('etc/machine-id', `${'0f'.repeat(16)}\n`);
  expect(await states()).toEqual({ ...enabled, ...disabled, 'preset.service': 'disabled' });
});

test('if systemctl does not respond, there are no services, and this is reported', async () => {
  mkdirSync(join(root, UNITS), { recursive: true });
  const run = () => Promise.resolve(undefined);
  const { delta, leftOut } = await captureHost({ root, include: ['services'], run });
  expect(delta.services).toEqual([]);
  expect(leftOut).toEqual([{ kind: 'services', reason: 'systemctl did not respond', count: 1 }]);
});
