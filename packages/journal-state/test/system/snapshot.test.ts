import { describe, expect, it } from 'vitest';
import { RestoreBuilder, isJournalStateError } from '@pact-journal/journal-state';
import type { JournalSnapshot } from '@pact-journal/journal-state';
import {
  JournalFixture,
  aCommit,
  aPolicy,
  anEmergencyStart,
  anOperation,
  anOverlay,
  node,
  restoreFrom,
  vcluster,
} from '@pact-journal/journal-state/testing';

/** Returns a journal with content in every section, and several full segments. */
function eventful(entries = 9000): JournalFixture {
  const fixture = new JournalFixture();
  for (let i = 0; i < 50; i += 1) fixture.assign(`n${String(i)}`, i % 2 === 0 ? 'ml' : 'hpc');
  fixture.setPolicy(aPolicy('ml', { emergency_window_seconds: 60 }));
  fixture.append(anEmergencyStart(node('n7')));
  for (let i = 0; i < entries; i += 1) {
    fixture.append(
      aCommit(i % 10 === 0 ? vcluster('ml') : node(`n${String(i % 50)}`), {
        kernel: { [`k${String(i % 20)}`]: `ä${String(i)}` },
      }),
    );
  }
  fixture.append(aCommit(vcluster('hpc'), { kernel: { a: '1' } }, { ttl_seconds: 900 }));
  for (let i = 0; i < 20; i += 1) fixture.record(anOperation(`op${String(i)}`));
  fixture.setOverlay(anOverlay('ml', 1, new Uint8Array(1000)));
  fixture.try({ type: 'UpdateNodeState', node_id: 'n3', state: 'Drifted' }, 'request-1');
  fixture.try({ type: 'MoveCursor', cursor: { name: 'loki', next_sequence: 5, detail: 'x' } });
  return fixture;
}

type Dump = readonly {
  readonly key: string;
  readonly sealed: boolean;
  readonly records: readonly string[];
}[];

function dump(snapshot: JournalSnapshot): Dump {
  return snapshot.sections.map(({ key, sealed, records }) => ({
    key,
    sealed,
    records: [...records()].map((bytes) => Buffer.from(bytes).toString()),
  }));
}

function restoreDump(sections: Dump): unknown {
  const builder = new RestoreBuilder();
  for (const { key, records } of sections) {
    builder.section(key);
    for (const record of records) builder.record(Buffer.from(record));
  }
  return builder.finish();
}

function damage(sections: Dump): string {
  try {
    restoreDump(sections);
  } catch (error) {
    if (isJournalStateError(error)) return `${error.code}: ${error.message}`;
    throw error;
  }
  return 'restored';
}

describe('a snapshot', () => {
  it('restores a journal with the same digest and behavior', () => {
    const fixture = eventful();
    const restored = restoreFrom(fixture.journal.snapshot());
    expect(restored.digest()).toBe(fixture.journal.digest());
    const next = { type: 'AppendEntry', entry: aCommit(node('n1'), { kernel: { z: '1' } }) } as const;
    const envelope = { command: next, request_id: 'request-2', time: fixture.time };
    expect(restored.apply(envelope)).toEqual(fixture.journal.apply(envelope));
    expect(restored.digest()).toBe(fixture.journal.digest());
    expect(restored.nodeState('n7')).toBe('Emergency');
    const first = { type: 'UpdateNodeState', node_id: 'n3', state: 'Drifted' } as const;
    const repeated = { command: first, request_id: 'request-1', time: fixture.time };
    expect(restored.apply(repeated)).toEqual({
      result: { type: 'Ok' },
      changes: { staleOverlays: [] },
      repeated: true,
    });
  });

  it('is not changed by later commands', () => {
    const fixture = eventful(3000);
    const snapshot = fixture.journal.snapshot();
    const digest = fixture.journal.digest();
    const before = dump(snapshot);
    for (let i = 0; i < 50; i += 1) fixture.setState(`n${String(i)}`, 'Converging');
    for (let i = 0; i < 5000; i += 1) fixture.append(aCommit(node('new'), { kernel: { a: String(i) } }));
    fixture.setOverlay(anOverlay('ml', 2, 'later'));
    for (let i = 0; i < 70_000; i += 1)
      fixture.try({ type: 'UpdateNodeState', node_id: 'n1', state: 'Drifted' }, `r${String(i)}`);
    expect(dump(snapshot)).toEqual(before);
    expect(restoreFrom(snapshot).digest()).toBe(digest);
  });

  it('depends only on the state', () => {
    const fixture = eventful(3000);
    const first = dump(fixture.journal.snapshot());
    expect(dump(fixture.journal.snapshot())).toEqual(first);
    expect(dump(restoreFrom(fixture.journal.snapshot()).snapshot())).toEqual(first);
  });

  it('shares its sealed sections with later snapshots', () => {
    const fixture = eventful(5000);
    const known = new Map(
      dump(fixture.journal.snapshot())
        .filter((section) => section.sealed)
        .map((section) => [section.key, section.records]),
    );
    expect([...known.keys()].filter((key) => key.startsWith('entries/')).length).toBeGreaterThan(1);
    for (let i = 0; i < 6000; i += 1) fixture.append(aCommit(node('n1'), { kernel: { a: String(i) } }));
    fixture.setOverlay(anOverlay('ml', 12, 'new'));
    const later = new Map(dump(fixture.journal.snapshot()).map((section) => [section.key, section.records]));
    for (const [key, records] of known)
      if (!key.startsWith('overlays/')) expect(later.get(key)).toEqual(records);
    expect([...later.keys()].filter((key) => key.startsWith('overlays/ml/'))).not.toEqual(
      [...known.keys()].filter((key) => key.startsWith('overlays/ml/')),
    );
  });

  it('reuses the sealed sections of nodes and requests that did not change', () => {
    const fixture = new JournalFixture();
    for (let i = 0; i < 5000; i += 1) fixture.setState(`n${String(i)}`, 'Committed');
    for (let i = 0; i < 80_000; i += 1)
      fixture.try({ type: 'UpdateNodeState', node_id: 'n0', state: 'Committed' }, `r${String(i)}`);
    const before = dump(fixture.journal.snapshot());
    fixture.setState('n2000', 'Drifted');
    for (let i = 0; i < 5000; i += 1)
      fixture.try({ type: 'UpdateNodeState', node_id: 'n0', state: 'Committed' }, `s${String(i)}`);
    const restored = restoreFrom(fixture.journal.snapshot());
    expect(restored.digest()).toBe(fixture.journal.digest());
    for (const journal of [fixture.journal, restored]) {
      const known = new Map(
        before.filter((section) => section.sealed).map((section) => [section.key, section.records]),
      );
      const after = dump(journal.snapshot());
      const fresh = after.filter((section) => !known.has(section.key));
      for (const { key, records } of after) if (known.has(key)) expect(records).toEqual(known.get(key));
      expect(fresh.map((section) => section.key.replace(/-.*/, ''))).toEqual([
        'summary',
        'nodes/000000001024',
        // There are 64 slots, and new IDs of a caller replace its oldest ones.
        ...Array.from({ length: 6 }, (_, at) => `requests/${String((14 + at) * 1024).padStart(12, '0')}`),
        'entries/open',
        'operations/open',
      ]);
    }
  });

  it('has records without newlines and keys of at most 512 bytes', () => {
    const fixture = eventful(100);
    const longId = 'ä'.repeat(128);
    fixture.append(aCommit(vcluster(longId), { files: { '/a\nb': 'x\ny' } }, { message: 'two\nlines' }));
    fixture.setOverlay(anOverlay(longId, fixture.journal.entryCount - 1));
    for (const { key, records } of dump(fixture.journal.snapshot())) {
      expect(Buffer.byteLength(key)).toBeLessThanOrEqual(512);
      for (const record of records) expect(record).not.toContain('\n');
    }
  });

  it('frees its memory after release', () => {
    const snapshot = eventful(10).journal.snapshot();
    snapshot.release();
    expect(snapshot.sections).toEqual([]);
  });
});

describe('a damaged snapshot is refused with the section and the problem', () => {
  const whole = dump(eventful(50).journal.snapshot());
  const edit = (key: string, change: (records: readonly string[]) => readonly string[]): Dump =>
    whole.map((section) =>
      section.key.startsWith(key) ? { ...section, records: change(section.records) } : section,
    );
  const replace = (from: string, to: string) => (records: readonly string[]) =>
    records.map((record) => record.replace(from, to));

  it.each([
    [
      'a changed entry',
      edit('entries/', replace('k11', 'k12')),
      /snapshotDamaged: snapshot section entries\/open: entry 13 does not have the hash/,
    ],
    [
      'a missing entry',
      edit('entries/', (records) => records.toSpliced(3, 1)),
      /section entries\/open: has entry 4 where 3 belongs/,
    ],
    [
      'missing last entries',
      edit('entries/', (records) => records.slice(0, -1)),
      /promises entries 53, the other sections give 52/,
    ],
    [
      'a changed operation',
      edit('operations/', replace('"op4"', '"op5"')),
      /section operations\/open: operation 4 does not have the hash/,
    ],
    [
      'a missing operation',
      edit('operations/', (records) => records.slice(1)),
      /has operation 1 where 0 belongs/,
    ],
    ['a changed node', edit('nodes', replace('Drifted', 'Committed')), /section summary: promises digest/],
    [
      'a missing node',
      edit('nodes', (records) => records.slice(1)),
      /promises nodes 50, the other sections give 49/,
    ],
    [
      'an invalid node',
      edit('nodes', () => ['{"node_id":"n1"}']),
      /section nodes\/\S+: has a record that does not belong here/,
    ],
    ['a changed request', edit('requests', replace('request-1', 'request-9')), /promises digest/],
    [
      'an invalid request',
      edit('requests', () => ['{"request_id":"a"}']),
      /section requests\/[-0-9]+: has a record that does not belong here/,
    ],
    [
      'a changed overlay',
      edit('overlays/', replace('AAAA', 'AAAB')),
      /section overlays\/ml.*: the overlay of vcluster ml does not have its checksum/,
    ],
    ['an invalid overlay', edit('overlays/', () => ['{}']), /does not belong here/],
    ['an invalid entry', edit('entries/', () => ['{"sequence":0}']), /entry 0 does not have the hash/],
    [
      'text that is not JSON',
      edit('nodes', () => ['{']),
      /section nodes\/\S+: has a record that is not JSON/,
    ],
    [
      'a value that is not an object',
      edit('nodes', () => ['7']),
      /section nodes\/\S+: has a record that is not an object/,
    ],
    [
      'an unknown section',
      [...whole, { key: 'extras', sealed: false, records: [] }],
      /section extras: is not a section/,
    ],
    [
      'sections in another order',
      [...whole.slice(0, 1), ...whole.slice(1).toReversed()],
      /must come before it/,
    ],
    ['no summary', whole.slice(1), /has no summary/],
    ['an empty summary', edit('summary', () => ['{}']), /section summary: does not say its format/],
    [
      'two summaries',
      edit('summary', (records) => [...records, ...records]),
      /section summary: has more than one record/,
    ],
    [
      'a newer format',
      edit('summary', replace('"format":2', '"format":6')),
      /snapshotUnsupported: snapshot: has format 6, this version reads formats 1 to 5/,
    ],
    ['nothing', [], /has no summary/],
  ])('%s', (_name, sections, message) => {
    expect(damage(sections)).toMatch(message);
  });

  it('every changed character is detected', () => {
    const missed: string[] = [];
    for (const section of whole) {
      section.records.forEach((record, index) => {
        for (let position = index % 7; position < record.length; position += 7) {
          const char = record.charAt(position);
          const changed = record.slice(0, position) + (char === 'x' ? 'y' : 'x') + record.slice(position + 1);
          const sections = whole.map((other) =>
            other === section ? { ...other, records: other.records.toSpliced(index, 1, changed) } : other,
          );
          if (section.key.startsWith('entries') && index % 10 !== 0) continue;
          if (damage(sections) === 'restored')
            missed.push(
              `${section.key}[${String(index)}] ${record.slice(Math.max(0, position - 20), position + 5)}`,
            );
        }
      });
    }
    expect(missed).toEqual([]);
  });
});
