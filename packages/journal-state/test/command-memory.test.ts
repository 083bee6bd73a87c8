import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { JournalState, encodeCommand } from '@pact-journal/journal-state';
import { aCommit, aPolicy, anEnvelope, anIdentity, at } from '@pact-journal/journal-state/testing';

describe('the stored part of a command', () => {
  it('does not keep the whole text in memory', () => {
    setFlagsFromString('--expose-gc');
    const collect = runInNewContext('gc') as () => void;
    const grown = (vcluster: string): number => {
      const journal = new JournalState();
      const policy = aPolicy('two', { two_person_approval: true });
      journal.apply(anEnvelope({ type: 'SetPolicy', vcluster_id: 'two', author: anIdentity(), policy }));
      collect();
      const before = process.memoryUsage().heapUsed;
      for (let index = 0; index < 400; index += 1) {
        const author = anIdentity({
          principal: `person-${String(index)}@example.org`,
          role: 'one-of-many-roles',
        });
        const message = 'x'.repeat(50_000);
        const files = { [`/etc/a-separate-file-${String(index)}`]: `a different value ${String(index)}` };
        const entry = aCommit({ VCluster: vcluster }, { files }, { author, message });
        const envelope = anEnvelope(
          { type: 'AppendEntry', entry },
          at(index),
          `a-request-of-its-own-${String(index)}`,
        );
        expect(journal.applyBytes(encodeCommand(envelope)).result.type).toBe('EntryAppended');
      }
      collect();
      const bytes = process.memoryUsage().heapUsed - before;
      expect(journal.entryCount).toBe(401);
      return bytes;
    };
    // All texts together have 20 MB.
    expect(grown('two')).toBeLessThan(6e6);
    expect(grown('ml')).toBeLessThan(6e6);
  });
});
