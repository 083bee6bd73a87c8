/** Gives a real release the commands that a leader of the present version writes at its level. */
import { encodeCommand, isJournalStateError, JournalState, parseEnvelope } from '@pact-journal/journal-state';
import type { CommandEnvelope } from '@pact-journal/journal-state';
import { missingFeature } from '@pact-journal/journal-state/internal/commands';
import { commandLogs } from '@pact-journal/journal-state/properties';
import { restoreFrom } from '@pact-journal/journal-state/testing';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { loadRelease } from '../../system/upgrade/support/programs.ts';

const release = await loadRelease();

/** Returns undefined if the leader refuses the command. */
function written(envelope: CommandEnvelope): Uint8Array | undefined {
  try {
    const parsed = parseEnvelope(envelope);
    if (missingFeature(parsed.command, release.level, 'writer') !== undefined) return undefined;
    return encodeCommand({ ...parsed, rules: release.level });
  } catch (error) {
    if (isJournalStateError(error)) return undefined;
    throw error;
  }
}

function restoredByRelease(journal: JournalState): JournalState {
  const builder = new release.state.RestoreBuilder();
  for (const section of journal.snapshot().sections) {
    builder.section(section.key);
    for (const record of section.records()) builder.record(record);
  }
  return builder.finish();
}

test('both versions get the same answers and digests, and read the snapshots of each other', () => {
  let applied = 0;
  const property = fc.property(commandLogs(fc), (log) => {
    const [earlier, journal] = [new release.state.JournalState(), new JournalState()];
    for (const envelope of log) {
      const bytes = written(envelope);
      if (bytes === undefined) continue;
      expect(earlier.applyBytes(bytes).result).toEqual(journal.applyBytes(bytes).result);
      applied += 1;
    }
    const copies = [earlier, restoredByRelease(journal), restoreFrom(earlier.snapshot())];
    expect(copies.map((copy) => copy.digest())).toEqual(copies.map(() => journal.digest()));
  });
  fc.assert(property, { numRuns: 500 });
  expect(applied).toBeGreaterThan(5_000);
});
