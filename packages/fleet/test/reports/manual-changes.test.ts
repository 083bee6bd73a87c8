import { generateKeyPairSync } from 'node:crypto';
import type { FileSpec } from '@pact-journal/journal-state';
import { aCommit, JournalFixture } from '@pact-journal/journal-state/testing';
import { expect, it } from 'vitest';
import { manualChangesIn } from '../../src/reports/nodes/manual-changes.ts';

async function committed(value: string | null, spec: FileSpec): Promise<unknown> {
  const fixture = new JournalFixture();
  fixture.append(aCommit('Global', { files: { '/etc/a': { value, spec } } }));
  const body = `commit auto ${btoa('why')}\n${spec.type ?? 'file'} ${btoa('/etc/a')} 755 root:adm ${btoa('new')}`;
  return (await manualChangesIn(body, 'n1', fixture.journal)).delta.files[0]?.spec;
}

it.each<[string | null, FileSpec]>([
  ['sha256:1', { check: ['a', '%s'], run: ['b'], timeout: 5 }],
  [null, { edit: 'attributes', mode: 0o700 }],
  [null, { purge: true, type: 'directory' }],
])('a commit from a node keeps the form of %s %j', async (value, spec) => {
  expect(await committed(value, spec)).toEqual({ ...spec, mode: 0o755, owner: 'root:adm' });
});

it('a commit from a node does not turn lines into a whole file', async () => {
  await expect(committed('sha256:1', { edit: 'lines' })).rejects.toThrow('only a part of this file');
});

const bodyOf = (access: string, line: string) => `commit ${access} ${btoa('why')}\n${line}`;
const fileLine = (path: string, mode = '644', text = 'new') =>
  `file ${btoa(path)} ${mode} root:root ${btoa(text)}`;
const changesIn = (body: string) => manualChangesIn(body, 'n1', new JournalFixture().journal);

it.each([
  ['that all users can read is public', 'auto', fileLine('/etc/a'), false],
  ['that only its owner can read is a secret', 'auto', fileLine('/etc/a', '600'), true],
  ['in a private directory is a secret', 'auto', `${fileLine('/etc/a')} private`, true],
  ['is a secret with --secret', 'secret', fileLine('/etc/a'), true],
  ['is public with --no-secret', 'public', `${fileLine('/etc/a', '600')} private`, false],
])('a committed file %s', async (_, access, line, secret) => {
  expect((await changesIn(bodyOf(access, line))).contents).toMatchObject([{ secret }]);
});

it('a commit from a node refuses to publish a file that looks like a secret', async () => {
  const { privateKey } = generateKeyPairSync('ed25519');
  const line = fileLine('/etc/a', '644', String(privateKey.export({ format: 'pem', type: 'pkcs8' })));
  await expect(changesIn(bodyOf('auto', line))).rejects.toThrow('pass --secret or --no-secret');
});

it.each(['/etc/pact/node.key', '/etc/pact/state/bundle', '/dev/sda'])(
  'a commit from a node refuses %s',
  async (path) => {
    await expect(changesIn(bodyOf('secret', fileLine(path)))).rejects.toThrow(
      'belongs to the running system',
    );
  },
);
