import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { fillSysctls, kernelFiles, sysctlTemplate } from '../src/kinds/kernel.ts';
import { contentOf, items } from './translation.ts';

const SCRIPT = '/etc/pact/sysctl-patterns';
const KEYS = ['site/eth0/filter', 'site/eth0.1/filter', 'site/eth0.1/range', 'site/plain', '../outside'];

it.each([
  [239, ['2', '2', '1 $(id) *', 'old', 'old']],
  [245, ['old', 'old', 'old', 'old', 'old']],
])('expands patterns only for a systemd without them: version %i', (version, expected) => {
  const root = mkdtempSync(join(tmpdir(), 'pact-patterns-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const declared = {
    'site.*.filter': '2',
    'site/eth?.1/range': '1 $(id) *',
    'site.plain': '*',
    'site/../../outsid?': '1',
  };
  const files = {
    ...contentOf(kernelFiles(items(declared))),
    ...Object.fromEntries(KEYS.map((key) => [`/proc/sys/${key}`, 'old'])),
    '/systemctl': `#!/bin/sh\necho 'systemd ${version} (${version}-1)'`,
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text.replace(/\/(?:proc|etc)\//gu, '.$&'), { mode: 0o755 });
  }
  execFileSync('sh', [`.${SCRIPT}`], { cwd: root, env: { PATH: `${root}:/usr/bin:/bin` } });
  expect(KEYS.map((key) => readFileSync(join(root, 'proc/sys', key), 'utf8').trim())).toEqual(expected);
});

it.each([
  [{ 'a.*': '1' }, { b: '1' }, true],
  [{ a: '1' }, { 'b.*': '1' }, true],
  [{ a: '*' }, { b: '*' }, false],
])('a node that inherits %j and declares %j gets the script: %s', (inherited, own, expected) => {
  const all = items({ ...inherited, ...own });
  expect(SCRIPT in contentOf(kernelFiles(all))).toBe(expected);
  expect(SCRIPT in contentOf(fillSysctls(sysctlTemplate(all, items(own)), items(own)))).toBe(expected);
});
