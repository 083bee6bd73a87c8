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
