import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { JournalFixture, aCommit, node, vcluster } from '@pact-journal/journal-state/testing';
import { EntryLog } from '../src/log/entry-log.ts';

describe('the newest changes of a key', () => {
  it('equal the end of its full history', () => {
    const scopes = ['Global', vcluster('ml'), node('n1'), node('n2'), node('n3')] as const;
    const changes = fc.array(fc.constantFrom(...scopes), { maxLength: 30 });
    fc.assert(
      fc.property(changes, fc.nat(8), fc.constantFrom(undefined, ...scopes), (log, limit, scope) => {
        const fixture = new JournalFixture();
        log.forEach((of, value) => fixture.append(aCommit(of, { kernel: { k: String(value) } })));
        const whole = fixture.journal.history('kernel', 'k', scope);
        expect(whole.map((change) => change.sequence)).toEqual(
          log.flatMap((of, sequence) => (scope === undefined || of === scope ? [sequence] : [])),
        );
        const newest = [...fixture.journal.keyChanges('kernel', 'k', { scope, limit })];
        expect(newest).toEqual(limit === 0 ? [] : whole.slice(-limit));
      }),
      { numRuns: 200 },
    );
  });

  it('can be read without reading the full history', () => {
    const fixture = new JournalFixture();
    for (let value = 0; value < 5_000; value += 1)
      fixture.append(aCommit('Global', { kernel: { k: String(value) } }));
    const reads = vi.spyOn(EntryLog.prototype, 'get');
    const entriesRead = (limit: number | undefined): number => {
      reads.mockClear();
      expect([...fixture.journal.keyChanges('kernel', 'k', { limit })].at(-1)?.value).toBe('4999');
      return reads.mock.calls.length;
    };
    expect(entriesRead(undefined)).toBeGreaterThanOrEqual(5_000);
    expect(entriesRead(1)).toBeLessThan(5);
  });
});
