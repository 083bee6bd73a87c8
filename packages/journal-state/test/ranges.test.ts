/** Tests that lists of nodes are stored as ranges, and that no reader and no hash can tell. */
import { hash } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  JournalState,
  RestoreBuilder,
  canonicalJson,
  decodeCommand,
  encodeCommand,
  foldNames,
  formatScope,
  operationScope,
} from '../src/index.ts';
import { missingFeature } from '../src/apply/features.ts';
import { NodeSet, nodeSetOf } from '../src/parse/node-set.ts';
import type { CommandEnvelope, JournalCommand, RestoreOptions } from '../src/index.ts';
import { foldLists, unfoldLists } from '../src/parse/folded-lists.ts';
import { nativeSha256 as sha256 } from '../src/node/index.ts';
import { aCommit, anIdentity, anOperation, at, node, seq } from '../src/testing/index.ts';

const names = (count: number): string[] =>
  Array.from({ length: count }, (_, number) => `n${String(number + 1).padStart(6, '0')}`);
const envelope = (command: JournalCommand, rules = 7): CommandEnvelope => ({ command, rules, time: at(1) });
const commit = (Nodes: readonly string[]): JournalCommand => ({
  type: 'AppendEntry',
  entry: aCommit({ Nodes }, { kernel: { 'vm.swappiness': '1' } }),
});
const recorded = (list: string): JournalCommand => ({
  type: 'RecordOperation',
  operation: anOperation('a', { scope: node(list) }),
});

const author = anIdentity();
const LIST = names(500);
const STORY: readonly JournalCommand[] = [
  { type: 'AssignNodes', author, node_ids: LIST, vcluster_id: 'cpu' },
  commit(LIST),
  { type: 'SetGroup', author, name: 'rack', node_ids: LIST },
  {
    type: 'CommitChange',
    author,
    change: {
      groups: [{ name: 'all', nodes: LIST }],
      moves: [{ from: 'cpu', nodes: LIST, to: 'gpu' }],
      values: [],
    },
  },
];

function journalAt(rules: number): JournalState {
  const state = new JournalState({ sha256 });
  for (const command of STORY)
    expect(state.applyBytes(encodeCommand(envelope(command, rules))).result.type).toBe('EntryAppended');
  return state;
}

function sectionsOf(state: JournalState): Map<string, string[]> {
  const snapshot = state.snapshot();
  const sections = new Map(
    snapshot.sections.map((each) => [
      each.key,
      Array.from(each.records(), (bytes) => Buffer.from(bytes).toString()),
    ]),
  );
  snapshot.release();
  return sections;
}

function restore(sections: Map<string, string[]>, options: RestoreOptions = {}): JournalState {
  const builder = new RestoreBuilder({ sha256, ...options });
  for (const [key, records] of sections) {
    builder.section(key);
    for (const text of records) builder.record(Buffer.from(text));
  }
  return builder.finish();
}

const anyName = fc
  .oneof(
    fc.stringMatching(/^(?:n|r[12]n|)[019]{0,3}(?:-ib)?$/u),
    fc.stringMatching(/^n9{14,17}$/u),
    fc.string({ maxLength: 3 }).filter((name) => !/[[\],]/u.test(name)),
  )
  .filter((name) => name !== '');

describe('a host list', () => {
  it('has exactly the nodes that were folded', () => {
    fc.assert(
      fc.property(
        fc.uniqueArray(anyName, { minLength: 1, maxLength: 60, size: 'max' }),
        anyName,
        (all, other) => {
          const set = NodeSet.parse(foldNames(all));
          expect([...(set ?? [])].sort()).toEqual(all.toSorted());
          for (const name of [...all, other]) expect(set?.has(name)).toBe(all.includes(name));
        },
      ),
    );
  });

  it.each(['', 'a,', ',a', 'a,,b', 'n[]', 'n[2-1]', 'n[1', 'n1]', 'n[a]', 'n[1]x[2]', 'n[1-250001]'])(
    'is not %j',
    (text) => {
      expect(NodeSet.parse(text)).toBeUndefined();
    },
  );
});

describe('the stored form', () => {
  it('never changes', () => {
    const Nodes = ['login', 'n', 'n7', 'r1n9-ib', 'r1n10-ib', ...names(40)].sort();
    expect(foldLists(JSON.stringify({ scope: { Nodes } }))).toBe(
      '{"scope":{"Nodes":{"host_list":"login,n,n[000001-000006,7,000007-000040],r1n[9-10]-ib"}},"with_ranges":true}',
    );
  });

  it('unfolds to the same text, whatever the names and the message are', () => {
    const odd = fc.constantFrom(
      'a,b',
      ']',
      '"',
      '\\',
      '","',
      'n[1-2]',
      '{"host_list":"a"}',
      '$&',
      '"Nodes":["',
    );
    fc.assert(
      fc.property(
        fc.array(fc.oneof(anyName, odd), { maxLength: 3 }),
        odd,
        fc.boolean(),
        (more, message, isSorted) => {
          const all = [...names(40), ...more];
          const json = JSON.stringify({
            message,
            nodes: isSorted ? all.sort() : all,
            scope: { Nodes: names(33) },
          });
          expect(foldLists(json)).not.toBe(json);
          expect(unfoldLists(foldLists(json))).toBe(json);
        },
      ),
    );
  });

  it('keeps commands and entries small at level 7, with the entries and hashes of level 6', () => {
    for (const command of STORY) {
      expect(encodeCommand(envelope(command)).length).toBeLessThan(800);
      expect(decodeCommand(encodeCommand(envelope(command)))).toEqual(envelope(command));
      expect(Buffer.from(encodeCommand(envelope(command, 6))).toString()).toContain('"n000250"');
    }
    const [old, folded] = [journalAt(6), journalAt(7)];
    const stored = sectionsOf(folded).get('entries/open') ?? [];
    expect(stored.map(({ length }) => length < 1000)).toEqual(STORY.map(() => true));
    expect([...sectionsOf(old).values()].join()).not.toContain('host_list');
    expect([...folded.entries()]).toEqual([...old.entries()]);
    const { hash: claimed, ...rest } = folded.entry(seq(1)) ?? {};
    expect(claimed).toBe(
      `sha256:${hash('sha256', String(folded.entry(seq(0))?.hash) + canonicalJson(rest))}`,
    );
  });

  it('is verified and replayed by a restore', () => {
    const state = journalAt(7);
    const sections = sectionsOf(state);
    expect([...restore(sections, { replay: true }).entries()]).toEqual([...state.entries()]);
    const stored = sections.get('entries/open') ?? [];
    for (const wrong of ['000499]', '000000]']) {
      sections.set(
        'entries/open',
        stored.map((text) => text.replace('000500]', wrong)),
      );
      expect(() => restore(sections)).toThrow('entry 0 does not have the hash');
    }
  });
});

describe('the length of a list', () => {
  it('ends at 100,000 for level 6, and at 250,000 for level 7', () => {
    const state = new JournalState({ sha256 });
    const long = commit(names(100_001));
    expect(state.apply(envelope(long, 6)).result).toMatchObject({ code: 'tooLarge' });
    expect(missingFeature(long, 6, 'writer')?.purpose).toBe('to change more than 100000 nodes at once');
    expect(state.check(commit(names(250_000)), at(1))).toBeUndefined();
    expect(state.check(commit(names(250_001)), at(1))).toMatchObject({ code: 'tooLarge' });
  });
});

describe('an operation on several nodes', () => {
  it('is one small record', () => {
    const scope = operationScope(['login', ...names(1000)]) ?? 'Global';
    expect(formatScope(scope)).toBe('nodes login,n[000001-001000]');
    const state = new JournalState({ sha256 });
    state.apply(envelope(recorded('list:n[000001-250000]')));
    const [only] = restore(sectionsOf(state), { replay: true }).operations();
    expect(JSON.stringify(only).length).toBeLessThan(500);
    expect(nodeSetOf(only?.scope ?? 'Global')?.has('n250000')).toBe(true);
  });

  it('can be longer than a name only at level 7', () => {
    const list = `list:${names(100).join()}`;
    const resultOf = (text: string, rules: number): unknown =>
      new JournalState({ sha256 }).apply(envelope(recorded(text), rules)).result;
    expect(resultOf(list, 7)).toEqual({ type: 'Ok' });
    expect(resultOf(list, 6)).toMatchObject({ code: 'tooLarge' });
    expect(resultOf(`${list},${'x'.repeat(257)}`, 7)).toMatchObject({ code: 'tooLarge' });
    expect(resultOf('list:a,b', 0)).toEqual({ type: 'Ok' });
  });
});
