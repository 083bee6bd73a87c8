// config.test.ts
import { JournalFixture, aCommit, aRollback, node, vcluster } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';

test('a rollback restores a file and a service', () => {
  const fixture = new JournalFixture({ rules: 'newest', strict: true });
  const chronyd = () => fixture.journal.effectiveItem(node('n17'), 'services', 'chronyd.service')?.value;
  fixture.assign('n17', 'ml');

  const first = fixture.submit(
    aCommit(vcluster('ml'), {
      files: { '/etc/issue': fixture.storeContent('hello\n') },
      services: { 'chronyd.service': 'enabled' },
    }),
  );
  fixture.submit(
    aCommit(vcluster('ml'), {
      files: { '/etc/issue': fixture.storeContent('maintenance\n') },
      services: { 'chronyd.service': 'disabled' },
    }),
  );
  expect(fixture.fileText('n17', '/etc/issue')).toBe('maintenance\n');
  expect(chronyd()).toBe('disabled');

  fixture.submit(aRollback(vcluster('ml'), first));
  expect(fixture.fileText('n17', '/etc/issue')).toBe('hello\n');
  expect(chronyd()).toBe('enabled');
});
