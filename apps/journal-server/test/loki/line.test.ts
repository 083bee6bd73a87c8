import { aCommit, JournalFixture, vcluster } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { lineOf } from '../../src/loki/line.ts';

test('a line names its variables and accounts, and keeps the stored entry', () => {
  const fixture = new JournalFixture();
  const value = `sha256:${'a'.repeat(64)}`;
  for (const paths of [['/etc/pact/users/ada', '/etc/pact/variables/rack', '/etc/motd'], ['/etc/issue']])
    fixture.append(aCommit(vcluster('a'), { files: Object.fromEntries(paths.map((path) => [path, value])) }));
  const [first, second] = fixture.journal.entries({});
  const lines = Array.from(
    fixture.journal.entries({}),
    (entry) => JSON.parse(lineOf(entry, { clusterId: 'c', lineSizeBytesMax: 10_000 })) as unknown,
  );
  expect(lines).toEqual([
    { cluster_id: 'c', summary: 'users ada, variables rack', ...first },
    { cluster_id: 'c', ...second },
  ]);
});
