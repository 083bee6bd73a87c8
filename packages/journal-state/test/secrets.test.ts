import { describe, expect, it } from 'vitest';
import { RULES_NEWEST, entrySeq } from '@pact-journal/journal-state';
import { SEAL_BYTES } from '@pact-journal/journal-state/internal/commands';
import type { CommandResult, JournalCommand, JournalState } from '@pact-journal/journal-state';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import { JournalFixture, aCommit, anIdentity, node, restoreFrom } from '@pact-journal/journal-state/testing';
import { countedIn, countedVClusters } from '../src/apply/counted.ts';
import { applyEnvelope } from '../src/apply/apply.ts';
import { fileUses } from '../src/apply/content-use.ts';
import { Tables } from '../src/tables/tables.ts';

const author = anIdentity();
const [KEY, NEXT_KEY] = ['0'.repeat(16), '1'.repeat(16)];
const hashOf = (text: string): string => `sha256:${String(nativeSha256(Buffer.from(text)))}`;
const store = (text: string, secret?: true): JournalCommand => ({
  type: 'StoreContent',
  author,
  data: btoa(text),
  ...(secret && { secret }),
});
const erase = (text: string): JournalCommand => ({ type: 'EraseContent', author, hash: hashOf(text) });
const declare = (text: string, over = {}): JournalCommand => ({
  type: 'AppendEntry',
  entry: aCommit(node('n1'), { files: { '/a': hashOf(text) } }, over),
});
const rollBack = (to: number): JournalCommand => ({
  type: 'AppendEntry',
  entry: { ...aCommit(node('n1')), entry_type: 'Rollback', parent: entrySeq(to), state_delta: null },
});

function newJournal(): { journal: JournalState; run: (command: JournalCommand) => CommandResult } {
  const { journal, time } = new JournalFixture({ sha256: nativeSha256 });
  return { journal, run: (command) => journal.apply({ command, time, rules: RULES_NEWEST }).result };
}

const snapshotText = (journal: JournalState): string =>
  Buffer.concat(journal.snapshot().sections.flatMap((section) => [...section.records()])).toString();

describe('erasing a content', () => {
  it('is refused while a scope declares it, or gets it back after a TTL', () => {
    const { run } = newJournal();
    for (const command of [store('old'), store('new'), declare('old')]) run(command);
    expect(run(erase('old'))).toMatchObject({ reason: expect.stringContaining('/a of node n1') as string });
    run(declare('new', { ttl_seconds: 900 }));
    expect(run(erase('old'))).toMatchObject({ reason: expect.stringContaining('TTL of entry 1') as string });
    expect(run(erase('other'))).toMatchObject({ code: 'contentMissing' });
    const ann = anIdentity({ role: 'pact-ops-ml' });
    expect(run({ ...erase('old'), author: ann } as JournalCommand)).toMatchObject({
      code: 'principalNotAllowed',
    });
  });

  it('removes it from snapshots, and refuses a rollback to it until it is stored again', () => {
    const { journal, run } = newJournal();
    for (const command of [store('old one'), store('new'), declare('old one'), declare('new')]) run(command);
    // The content is in a sealed segment, and the index has several pages.
    for (let at = 0; at < 4200; at += 1) run(store(String(at)));
    expect(snapshotText(journal)).toContain(btoa('old one'));
    expect(run(erase('old one'))).toEqual({ type: 'EntryAppended', sequence: 2 });
    expect(snapshotText(journal)).not.toContain(btoa('old one'));
    const restored = restoreFrom(journal.snapshot(), { sha256: nativeSha256 });
    expect(restored.digest()).toBe(journal.digest());
    for (const each of [journal, restored]) {
      expect(each.fileContent(hashOf('old one'))).toBeUndefined();
      expect(Buffer.from(each.fileContent(hashOf('4199')) ?? []).toString()).toBe('4199');
      for (const command of [rollBack(0), declare('old one')])
        expect(each.check(command)).toMatchObject({ code: 'contentMissing' });
      expect(each.check(rollBack(1))).toBeUndefined();
    }
    run(store('old one'));
    expect(run(rollBack(0)).type).toBe('EntryAppended');
  });
});

it('keeps only the encrypted form of a secret, with the newest key', () => {
  const { journal, run } = newJournal();
  const hash = hashOf('secret');
  const reseal = (key_id: string): JournalCommand => ({
    type: 'ResealContents',
    key_id,
    contents: [{ hash, data: btoa('x'.repeat(SEAL_BYTES + 'secret'.length)) }],
  });
  run(store('secret', true));
  run({ type: 'SetSecretKey', author, key_id: KEY });
  run({ type: 'SetSecretKey', author, key_id: NEXT_KEY });
  run(reseal(KEY));
  expect([...journal.secrets.unsealed()]).toEqual([{ hash, key_id: undefined }]);
  run(reseal(NEXT_KEY));
  expect(snapshotText(journal)).not.toContain(btoa('secret'));
  const restored = restoreFrom(journal.snapshot(), { sha256: nativeSha256 });
  expect(restored.secrets.keys()).toEqual([{ key_id: NEXT_KEY, contents: 1 }]);
  expect(() => restored.fileContent(hash)).toThrow(`encrypted with the key ${NEXT_KEY}`);
  expect(journal.apply({ command: erase('secret'), time: journal.clock, rules: 6 }).result).toMatchObject({
    reason: 'rules: must be at least 7 to erase a content, not 6',
  });
});

it('counts only what exists for the quotas', () => {
  const tables = new Tables(nativeSha256);
  const run = (command: JournalCommand): void => {
    const { result } = applyEnvelope(tables, { command, time: '2026-01-01T00:00:00.000Z' }, RULES_NEWEST);
    expect(result.type).not.toBe('ValidationError');
  };
  const used = (): number => tables.contentUsage.sizeBytes(tables.contents, fileUses(tables), 0);
  for (const command of [store('12345'), store('123'), declare('12345')]) run(command);
  expect(used()).toBe(5);
  run(declare('123'));
  expect(used()).toBe(3);
  run(rollBack(0));
  expect(tables.contentUsage.sizeBytes(tables.contents, fileUses(tables), 4)).toBe(5);
  run({ type: 'AssignNode', author, node_id: 'n2', vcluster_id: 'gone' });
  run({ type: 'AssignNode', author, node_id: 'n2', vcluster_id: null, remove: true });
  const counts = (rules: number): number[] => {
    tables.rules = rules;
    return [countedIn(tables).nodes(tables), countedVClusters(tables, countedIn(tables)).length];
  };
  expect(counts(6)).toEqual([2, 1]);
  expect(counts(7)).toEqual([1, 0]);
});
