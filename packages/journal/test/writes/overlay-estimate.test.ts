import { JournalFixture, aCommit, aRollback, vcluster } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { OverlayLimit } from '../../src/writes/overlay-limit.ts';

test('small changes and rollbacks do not build an overlay', () => {
  const fixture = new JournalFixture();
  for (const value of ['1', '2']) fixture.append(aCommit(vcluster('ml'), { kernel: { a: value } }));
  const compressor = {
    compress: () => expect.fail('an overlay was built'),
    close: () => Promise.resolve(),
  };
  const limit = new OverlayLimit(() => fixture.journal, compressor);
  const entries = [
    aCommit(vcluster('ml'), { kernel: { a: '3' } }),
    aRollback(vcluster('ml'), 0),
    aRollback('Global', 0),
    aCommit('Global', { kernel: { b: '1' } }),
  ];
  for (const entry of entries) expect(limit.check({ type: 'AppendEntry', entry })).toBeUndefined();
});
