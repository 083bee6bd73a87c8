import { deltaOf } from '@pact-journal/journal-state';
import { describe, expect, it } from 'vitest';
import * as proto from '../src/index.ts';
import { ENTRY, ENTRY_BYTES, ITEM, ITEM_BYTES, NEW_ENTRY, NEW_ENTRY_BYTES } from './support/first-release.ts';

const { config, firstRelease, fromJson, journal, toJson } = proto;

describe('the form of the first release', () => {
  it('has the bytes that the first release writes', () => {
    expect(Buffer.from(firstRelease.encodeNewEntry(NEW_ENTRY, false, 'it'))).toEqual(NEW_ENTRY_BYTES);
    expect(Buffer.from(firstRelease.entry.encode(ENTRY))).toEqual(ENTRY_BYTES);
    expect(Buffer.from(firstRelease.item.encode(ITEM))).toEqual(ITEM_BYTES);
  });

  it('decodes to the same values as JSON', () => {
    expect(fromJson(firstRelease.newEntryAsJson(NEW_ENTRY_BYTES), 'entry')).toEqual(NEW_ENTRY);
    for (const bytes of [ENTRY_BYTES, toJson(ENTRY)])
      expect(proto.journalEntryFromWire(bytes)).toEqual(ENTRY);
    for (const bytes of [ITEM_BYTES, toJson(ITEM)]) expect(proto.effectiveItemFromWire(bytes)).toEqual(ITEM);
  });

  it('is not confused with JSON that starts with a newline', () => {
    expect(firstRelease.isNewEntry(NEW_ENTRY_BYTES)).toBe(true);
    expect(firstRelease.isNewEntry(Buffer.from(`\n${JSON.stringify(NEW_ENTRY)}`))).toBe(false);
  });

  it.each([
    ['change several nodes', { scope: { Nodes: ['n1', 'n2'] } }],
    ['unset a key', { state_delta: deltaOf({ kernel: { a: { action: 'Unset' } } }) }],
    ['check the previous value', NEW_ENTRY],
  ])('is refused for an entry that would %s', (what, fields) => {
    const value = toJson({ ...NEW_ENTRY, state_delta: null, ...fields });
    const item = { correlationId: 1, requestId: '', command: { $case: 'entry', value } } as const;
    expect(() => firstRelease.encodeItem(item, 'member 2')).toThrow(
      `the versions differ: member 2 runs the first release, which cannot ${what}`,
    );
  });

  it('is refused if a client would compute another hash', () => {
    expect(Buffer.from(firstRelease.hashedEntry.encode(ENTRY))).toEqual(ENTRY_BYTES);
    expect(() => firstRelease.hashedEntry.encode({ ...ENTRY, keeps_until_changed: true })).toThrow(
      'the versions differ',
    );
  });
});

describe('programs of the first release', () => {
  it('convert entries with the names that they know', () => {
    const fielded = config.ConfigEntry.encode(proto.newEntryToFieldedWire(NEW_ENTRY)).finish();
    expect(proto.newEntryFromFieldedWire(config.ConfigEntry.decode(fielded)).scope).toEqual(NEW_ENTRY.scope);
    expect(Buffer.from(journal.JournalEntry.encode(proto.journalEntryToWire(ENTRY)).finish())).toEqual(
      ENTRY_BYTES,
    );
    expect(proto.effectiveItemFromWire(proto.effectiveItemToWire(ITEM))).toEqual(ITEM);
    expect(proto.entryMessage({ entry_type: 'Commit', policy_ref: 'words' })).toBe('words');
  });

  it('use newEntryToWire and newEntryFromWire for a NewEntry', () => {
    const bytes = journal.NewEntry.encode(proto.newEntryToWire(NEW_ENTRY)).finish();
    expect(Buffer.from(bytes)).toEqual(NEW_ENTRY_BYTES);
    expect(proto.newEntryFromWire(journal.NewEntry.decode(bytes))).toEqual(NEW_ENTRY);
  });
});
