/** The arguments and node.conf. */
import { expect, it } from 'vitest';
import { parseArguments } from '../src/invocation.ts';
import { readSettings, type NodeSettings } from '../src/settings.ts';
import { hostAt } from '../src/system/host.ts';
import { folderWith } from './scratch.ts';

function read(text: string, cmdline = ''): Promise<NodeSettings> {
  const root = folderWith({ 'etc/pact/node.conf': text, 'proc/cmdline': cmdline, other: 'MEMBERS=a,b' });
  return readSettings({ host: hostAt(root), config: undefined });
}

it.each([
  'MEMBERS="a b"',
  '# members\rMEMBERS=a,b\r',
  "\uFEFF# members\r\n  MEMBERS='a,\tb' # both\r\n",
  'MEMBERS="a\n  b"',
  'first=a; export MEMBERS="$first $(echo b)"; echo noise',
  '. "$root/other"',
  'set -u; IFS=:; MEMBERS=a\\ b',
])('reads %j as a shell does', async (text) => {
  const members = ['https://a:9443', 'https://b:9443'];
  expect(await read(text)).toMatchObject({ members, caches: [], fallbackSeconds: 60, confirmSeconds: 30 });
});

it('passes exported variables on, and a second reading does not extend them', async () => {
  const text = 'export PACT_TEST_LIST="$PACT_TEST_LIST:a\nb c"; PACT_TEST_LOCAL=1';
  await read(text);
  await read(text);
  expect([process.env['PACT_TEST_LIST'], process.env['PACT_TEST_LOCAL']]).toEqual([':a\nb c', undefined]);
});

it('prefers the last kernel parameter, and completes addresses', async () => {
  const { members } = await read(
    'MEMBERS=a',
    'pact.members=b pact.members=c:1,::1,[::2],[::3]:4,http://d/\n',
  );
  expect(members.join(' ')).toBe(
    'https://c:1 https://[::1]:9443 https://[::2]:9443 https://[::3]:4 http://d',
  );
});

it.each([
  ['MEMBERS = "a"\nCA=b', 'no space around ='],
  ['MEMBERS="a', 'with quotes'],
  ['FALLBACK_SECONDS=1m', 'FALLBACK_SECONDS must be a number, such as 60'],
  ['CONFIRM_SECONDS=', 'CONFIRM_SECONDS must be a number, such as 30'],
  ['CACHES=a', 'must have addresses'],
])('rejects %j', async (text, message) => {
  await expect(read(text)).rejects.toThrow(message);
});

it('only a directory without an operating system can be a test node', () => {
  const hostOf = (...args: readonly string[]) => parseArguments(['watch', '--test-node', ...args])?.[1].host;
  expect(hostOf('--root', folderWith({ 'etc/motd': '' }))?.isTestNode).toBe(true);
  const systems = ['/', folderWith({ 'bin/sh': '' }), folderWith({ 'proc/self/stat': '' })];
  for (const args of [[], ...systems.map((root) => ['--root', root])])
    expect(() => hostOf(...args)).toThrow('contains no operating system');
  expect(() => parseArguments(['apply', '--test-node', '--root', folderWith({})])).toThrow('unknown option');
});

it('an unusable root never means the running system', () => {
  const folder = folderWith({ file: '' });
  for (const root of ['', `${folder}/file`, `${folder}/missing`, `${folder}/missing/../../..`])
    expect(() => parseArguments(['diff', '--root', root])).toThrow(/needs a value|is not a directory/u);
});
