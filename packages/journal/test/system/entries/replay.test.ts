/** A reader who applies the entries of ConfigService has the values that the journal has answered at that time. */
import { scopeToWire, type config } from '@pact-journal/journal-proto';
import { changesConfiguration, type JournalState, type Scope } from '@pact-journal/journal-state';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { aDelta, anIdentity, restoreFrom } from '@pact-journal/journal-state/testing';
import { describe, expect, it } from 'vitest';
import { LogCopy } from '../../../../../tests/support/log-copy.ts';
import { History, NODES } from '../../entries/history.ts';
import {
  ADMIN,
  applyMessage,
  isConfiguration,
  NODE,
  readerOf,
  TENANT,
  valuesFromWire,
} from '../../entries/readers.ts';

const FIRST_SEED = Number(process.env['PACT_TEST_SEED'] ?? 1);
const SEEDS = Array.from({ length: Number(process.env['PACT_TEST_SEEDS'] ?? 6) }, (_, at) => FIRST_SEED + at);
const COMMANDS = 400;

const histories = new Map<number, History>();

function historyOf(seed: number): History {
  const history = histories.get(seed) ?? new History(seed);
  if (!histories.has(seed)) for (let count = 0; count < COMMANDS; count += 1) history.next();
  histories.set(seed, history);
  return history;
}

const vclusterAt = (state: JournalState, id: string, sequence: number) =>
  state.assignments(id).findLast(({ at }) => at <= sequence)?.vcluster_id ?? null;

/** A tenant can ask only about its present nodes, for the times when it had them. The same goes for a node. */
function nodesOf(caller: typeof ADMIN, state: JournalState, sequence: number) {
  const isIn = (id: string, vcluster?: string) =>
    state.assignment(id) === vcluster && vclusterAt(state, id, sequence) === vcluster;
  if (caller === NODE) return isIn('n2', state.assignment('n2')) ? ['n2'] : [];
  return NODES.filter((id) => caller === ADMIN || isIn(id, 'lab'));
}

function expectValues(copy: LogCopy, history: History, caller: typeof ADMIN, sequence: number) {
  const answers = history.answers.get(sequence);
  for (const id of answers === undefined ? [] : nodesOf(caller, history.journal, sequence))
    expect(copy.valuesOf(id), `${id} after entry ${sequence}`).toEqual(answers?.[id]);
}

describe.each(SEEDS)('the history of seed %i', (seed) => {
  describe.each([
    ['an administrator', ADMIN],
    ['a tenant', TENANT],
    ['a node', NODE],
  ])('read by %s', (_, caller) => {
    it('gives each node its values after each entry, also from a snapshot', () => {
      const history = historyOf(seed);
      const listed = readerOf(restoreFrom(history.journal.snapshot()), caller).list();
      expect(listed).toEqual(readerOf(history.journal, caller).list());
      const bySequence = new Map(listed.map((entry) => [entry.sequence, entry]));
      const copy = new LogCopy();
      for (let sequence = 0; sequence < history.journal.entryCount; sequence += 1) {
        const entry = bySequence.get(sequence);
        if (entry !== undefined) applyMessage(copy, entry);
        expectValues(copy, history, caller, sequence);
      }
    });

    it('has one chain through all configuration entries, which is enough for the values', async () => {
      const history = historyOf(seed);
      const reader = readerOf(history.journal, caller);
      const listed = reader.list().filter(isConfiguration);
      const chain: config.ConfigEntry[] = [];
      for (let at = listed.at(-1)?.sequence; at !== undefined; at = chain[0]?.previous)
        chain.unshift(await reader.get(at));
      expect(chain).toEqual(listed);
      const copy = new LogCopy();
      for (const entry of chain) {
        applyMessage(copy, entry);
        expectValues(copy, history, caller, entry.sequence);
      }
    });

    it('has the same newest entries with a limit', () => {
      const reader = readerOf(historyOf(seed).journal, caller);
      const all = reader.list();
      for (let count = 3; count < all.length; count += 11)
        expect(reader.list({ toSequence: all[count]?.sequence, limit: 3 })).toEqual(
          all.slice(count - 2, count + 1),
        );
    });

    it('stays right for a reader who continues now and then', () => {
      const history = new History(seed);
      let copy = new LogCopy();
      let fromSequence = 0;
      for (let count = 0; count < COMMANDS; count += 1) {
        const before = history.journal.assignment('n2');
        history.next();
        // A node has other rights after its move.
        if (caller === NODE && history.journal.assignment('n2') !== before) {
          copy = new LogCopy();
          fromSequence = 0;
        }
        if (count % 7 > 1) continue;
        for (const entry of readerOf(history.journal, caller).list({ fromSequence })) {
          applyMessage(copy, entry);
          fromSequence = entry.sequence + 1;
        }
        expectValues(copy, history, caller, history.journal.entryCount - 1);
      }
    });
  });

  it('can be replayed without a server', () => {
    const history = historyOf(seed);
    const copy = new LogCopy();
    let previous = null;
    for (const { entry_type, sequence } of history.journal.entries()) {
      const written = history.journal.written(sequence);
      copy.apply(written);
      expectValues(copy, history, ADMIN, sequence);
      expect(written.previous).toBe(changesConfiguration(entry_type) ? previous : null);
      if (changesConfiguration(entry_type)) previous = sequence;
    }
  });

  it('shows a node no other node', () => {
    const listed = readerOf(historyOf(seed).journal, NODE).list();
    expect(
      new Set(JSON.stringify(listed.map(({ written }) => written)).match(/"(?:n\d|hidden1)"/gu)),
    ).toEqual(new Set(['"n2"']));
  });

  it('shows a tenant no value of the other one, unless one of its nodes has it', () => {
    const { answers, journal } = historyOf(seed);
    const own = [...answers].flatMap(([at, values]) =>
      NODES.flatMap((id) => (vclusterAt(journal, id, at) === 'other' ? [] : [values[id]])),
    );
    // A rollback can give a node the values that it had in the other virtual cluster.
    const proposed = [...journal.entries()].flatMap(({ change }) =>
      change?.restores === undefined
        ? []
        : change.values.filter(({ scope }) => /"n\d"/u.test(JSON.stringify(scope))),
    );
    const brought = new Set(JSON.stringify([own, proposed]).match(/hidden\d+/gu));
    const shown = JSON.stringify(readerOf(journal, TENANT).list()).match(/hidden\d+/gu) ?? [];
    expect(JSON.stringify(readerOf(journal, ADMIN).list())).toContain('hidden1');
    expect(shown.filter((word) => !brought.has(word))).toEqual([]);
  });

  it.each<Scope>(['Global', { VCluster: 'lab' }, { VCluster: 'other' }, { Node: 'n1' }, { Node: 'n3' }])(
    'gives the declarations of %j as the sum of its deltas',
    (scope) => {
      const { journal } = historyOf(seed);
      const sum = new LogCopy();
      for (const entry of readerOf(journal, ADMIN)
        .list({ scope: scopeToWire(scope) })
        .filter(isConfiguration))
        sum.apply({ groups: [], moves: [], values: [valuesFromWire(entry)] });
      const declared = [...journal.declarations(scope)].map(
        ({ item: { action, key, spec, value }, kind }) => [
          `${kind} ${key}`,
          action === 'Remove' ? null : { value, ...(spec && { spec }) },
        ],
      );
      const [items = [], ...others] = sum.declared.values();
      expect([Object.fromEntries(items), ...others]).toEqual([Object.fromEntries(declared)]);
    },
  );
});

it('the histories have each way to write', () => {
  const seen = new Set<string>();
  for (const { journal } of SEEDS.map(historyOf))
    for (const entry of journal.entries()) {
      const { assignment, change, decision, entry_type, expires, group, rollout, scope, sequence } = entry;
      const { groups, moves, values } = journal.written(sequence);
      if (groups.length + moves.length + values.length === 0) continue;
      const isNarrower = (of: unknown) => scope === 'Global' && change === undefined && of !== 'Global';
      const traits = {
        [rollout?.step ?? entry_type]: true,
        approved: decision !== undefined,
        expiry: expires !== undefined,
        group: group !== undefined,
        removal: assignment?.removed,
        restores: change?.restores !== undefined,
        undoes: change?.undoes !== undefined,
        unlogged: moves.length > 0 && (assignment ?? change) === undefined,
        'kept value': values.some((each) => each.staged !== true && isNarrower(each.scope)),
      };
      for (const [name, isSo] of Object.entries(traits)) if (isSo) seen.add(name);
    }
  const types = ['Commit', 'Rollback', 'BootConfig', 'AutoConverge', 'wave', 'complete', 'undo'];
  const others = ['approved', 'expiry', 'group', 'removal', 'restores', 'undoes', 'unlogged', 'kept value'];
  expect([...types, ...others].filter((name) => !seen.has(name))).toEqual([]);
});

it.each([
  ['joins it', ['hidden1'], { groups: [{ name: 'g', nodes: ['hidden1', 'n1'] }] }],
  ['is one of its nodes', ['hidden1', 'n3'], { moves: [{ from: 'other', nodes: ['n3'], to: 'lab' }] }],
])("a group's earlier entries stay hidden from a tenant whose new node %s", (_, nodes, joining) => {
  const history = new History(1);
  const change = (parts: object, message: string) =>
    history.try({ type: 'CommitChange', author: anIdentity(), change: parseChange(parts), message });
  change({ groups: [{ name: 'g', nodes }] }, 'created');
  change({ values: [{ scope: { Group: 'g' }, state_delta: aDelta({ kernel: { 'vm.a': '7' } }) }] }, 'hidden');
  change(joining, 'joined');
  const listed = readerOf(history.journal, TENANT).list();
  expect(JSON.stringify(listed)).not.toContain('hidden');
  expect(listed.at(-1)?.written?.values[0]).toMatchObject({ group: 'g', replaces: true });
});
