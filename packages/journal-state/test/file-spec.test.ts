import { expect, it } from 'vitest';
import { encodeCommand, JournalState, parseStateDelta, type FileSpec } from '@pact-journal/journal-state';
import { missingFeature } from '@pact-journal/journal-state/internal/commands';
import {
  aCommit,
  anEnvelope,
  aRollback,
  at,
  JournalFixture,
  node,
  restoreFrom,
} from '@pact-journal/journal-state/testing';

it.each([
  [{ type: 'directory' }, 'spec.type: is not a known field; the fields are mode, owner, template'],
  [{ reload: 5 }, 'spec.reload: is not a known field; the fields are mode, owner, template'],
  [{ run: 5 }, 'spec.run: is not a known field; the fields are mode, owner, template'],
  [{ targe: 'a' }, 'spec.targe: is not a known field; the fields are mode, owner, template'],
])('older rules refuse %j with their own words', (spec, reason) => {
  const entry = aCommit('Global', { files: { '/f': { value: null } } });
  const files = [{ action: 'Add', key: '/f', previous: null, value: null, spec: spec as FileSpec } as const];
  const command = {
    type: 'AppendEntry',
    entry: { ...entry, state_delta: { ...parseStateDelta({}), files } },
  } as const;
  const { result } = new JournalState().applyBytes(
    encodeCommand({ ...anEnvelope(command, at(0)), rules: 4 }),
  );
  expect(result).toMatchObject({ code: 'malformed', reason: `entry.state_delta.files[0].${reason}` });
});

it.each([
  [{ spec: { type: 'link' } }, 'spec.target'],
  [{ spec: { target: 'a' } }, 'spec.target'],
  [{ spec: { type: 'link', target: 'a\nb' } }, 'spec.target'],
  [{ spec: { type: 'absent', mode: 0 } }, 'spec.mode'],
  [{ spec: { type: 'directory' }, value: 'sha256:1' }, 'value'],
  [{ spec: { syntax: 'liquid' } }, 'spec.syntax'],
  [{ spec: { restart: ['--force'] } }, 'spec.restart[0]'],
])('refuses %j', (item, field) => {
  expect(() => parseStateDelta({ files: [{ action: 'Add', key: '/f', ...item }] })).toThrow(
    `files[0].${field}: `,
  );
});

it('a Modify keeps the attributes that fit the new type, and a rollback and a snapshot restore them', () => {
  const fixture = new JournalFixture();
  const present = (journal = fixture.journal): unknown => {
    const { spec, value } = journal.effectiveItem('Global', 'files', '/f') ?? {};
    return [value, spec];
  };
  const modify = (value: string | null, spec: FileSpec = {}): unknown => {
    fixture.append(aCommit('Global', { files: { '/f': { action: 'Modify', value, spec } } }));
    return present();
  };
  const reload = ['a.service'];
  expect(modify(null, { type: 'directory', mode: 0o700, reload })).toEqual([
    null,
    { mode: 0o700, reload, type: 'directory' },
  ]);
  expect(modify('sha256:1', { template: true, syntax: 'liquid' })).toEqual([
    'sha256:1',
    { reload, syntax: 'liquid', template: true },
  ]);
  expect(modify(null, { template: true, mode: 0o600 })).toEqual([
    'sha256:1',
    { mode: 0o600, reload, syntax: 'liquid', template: true },
  ]);
  expect(modify('sha256:2')).toEqual(['sha256:2', { mode: 0o600, reload }]);
  expect(modify(null, { type: 'link', target: 'g', reload: [] })).toEqual([
    null,
    { target: 'g', type: 'link' },
  ]);
  fixture.append(aRollback('Global', 0));
  expect(present(restoreFrom(fixture.journal.snapshot()))).toEqual([
    null,
    { mode: 0o700, reload, type: 'directory' },
  ]);
});

it('a rollback that only hides the file of a wider scope does not forbid the path', () => {
  const fixture = new JournalFixture();
  fixture.append(aCommit(node('n1'), { files: { '/forbidden': null } }));
  fixture.append(aCommit('Global', { files: { '/etc/hosts': 'sha256:1' } }));
  fixture.append(aRollback(node('n1'), 0));
  expect(fixture.journal.effectiveItem({ Node: 'n1' }, 'files', '/etc/hosts')).toBeUndefined();
  expect(fixture.journal.inventory.removedFiles({ Node: 'n1' })).toEqual(['/forbidden']);
});

it('a Liquid template needs feature level 5, and a plain one does not', () => {
  const added = (spec: FileSpec): string | undefined =>
    missingFeature(
      {
        type: 'AppendEntry',
        entry: aCommit('Global', { files: { '/f': { value: 'sha256:1', spec } } }),
      },
      4,
      'apply',
    )?.purpose;
  expect(added({ template: true })).toBeUndefined();
  expect(added({ template: true, syntax: 'liquid' })).toContain('Liquid templates');
});
