import { mkdirSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { hidingAmong } from '../src/kinds/accounts/hiding.ts';
import { hostAt, type Host } from '../src/system/host.ts';
import { folderWith } from './scratch.ts';

test('a directory service that hangs delays one comparison, and is asked again after ten minutes', async () => {
  const root = folderWith({});
  mkdirSync(`${root}/etc`, { recursive: true });
  writeFileSync(`${root}/etc/passwd`, 'ada:x:1:1::/:/bin/sh\n');
  writeFileSync(`${root}/etc/nsswitch.conf`, 'passwd: files sss\n');
  let [seconds, hangs] = [1_000, true];
  const usual = hostAt(root);
  const run: Host['programs']['run'] = async (_program, _args, { timeoutMs = 60_000 } = {}) => {
    if (!hangs) return { status: 0, stdout: 'ada:x:7:7::/:/bin/sh\n', output: '' };
    seconds += timeoutMs / 1_000;
    return { status: 124, stdout: '', output: '' };
  };
  const host = {
    ...{ ...usual, isLive: true },
    programs: { ...usual.programs, run },
    clock: { ...usual.clock, uptime: () => seconds },
  };
  const hidden = async () => (await hidingAmong(host, 'passwd', ['ada'])).get('ada')?.hidden;
  for (let look = 0; look < 10; look += 1) expect(await hidden()).toBeUndefined();
  expect(Math.floor(seconds)).toBe(1_010);
  [seconds, hangs] = [seconds + 600, false];
  expect(await hidden()).toBe('ada');
});
