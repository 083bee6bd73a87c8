/** Entries whose effect exceeds the default limit of a message. The reader throws at a larger message. */
import { scopeToWire } from '@pact-journal/journal-proto';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import { aCommit, anIdentity, aRollback, JournalFixture } from '@pact-journal/journal-state/testing';
import { expect, it } from 'vitest';
import { LogCopy, valuesIn } from '../../../../tests/support/log-copy.ts';
import { ADMIN, applyMessage, readerOf, TENANT } from './readers.ts';

const LAB = { VCluster: 'lab' };
const site = () => new JournalFixture({ rules: 'newest', sha256: nativeSha256, onWarning: () => undefined });

function replayed(fixture: JournalFixture, caller = ADMIN): LogCopy {
  const copy = new LogCopy();
  for (const entry of readerOf(fixture.journal, caller).list({ inPieces: true })) applyMessage(copy, entry);
  return copy;
}

it('a rollback that restores 6 MB comes in pieces, and is marked for a caller who takes none', async () => {
  const fixture = site();
  fixture.move('n1', 'lab');
  const keys = ['a', 'b', 'c', 'd', 'e', 'f'].map((letter) => `vm.${letter}`);
  for (const key of keys) fixture.append(aCommit(LAB, { kernel: { [key]: key.repeat(250_000) } }));
  const emptied = fixture.append(aRollback(LAB, 0));
  const sequence = fixture.append(aRollback(LAB, emptied - 1));
  const reader = readerOf(fixture.journal, TENANT);

  const pieces = reader.list({ fromSequence: sequence, inPieces: true });
  expect(pieces.map(({ written }) => written?.incomplete)).toEqual([true, true, true, true, true, false]);
  expect(new Set(pieces.map((each) => `${each.sequence} ${each.previous}`))).toEqual(
    new Set([`${sequence} ${emptied}`]),
  );
  expect(replayed(fixture, TENANT).valuesOf('n1')).toEqual(
    valuesIn(fixture.journal.effectiveConfig({ Node: 'n1' })),
  );

  const marked = { sequence, stateDelta: undefined, written: { incomplete: true, values: [] } };
  expect(reader.list({ fromSequence: sequence })).toMatchObject([marked]);
  expect(reader.list({ fromSequence: sequence, scope: scopeToWire(LAB) })).toMatchObject([marked]);
  expect(await reader.get(sequence)).toMatchObject(marked);
});

it('long lists of nodes are split in moves, groups and values', () => {
  const fixture = site();
  const nodes = Array.from({ length: 8_000 }, (_, at) => String(at).padStart(200, 'n')).sort();
  const values = [{ Group: 'g' }, { Nodes: nodes }].map((scope, at) => ({
    scope,
    state_delta: aCommit(LAB, { kernel: { [`vm.k${at}`]: '1' } }).state_delta,
  }));
  const change = parseChange({
    groups: [{ name: 'g', nodes }],
    moves: [{ from: null, nodes, to: 'lab' }],
    values,
  });
  expect(fixture.try({ type: 'CommitChange', author: anIdentity(), change }).result.type).toBe(
    'EntryAppended',
  );
  for (const caller of [ADMIN, TENANT]) {
    const copy = replayed(fixture, caller);
    expect(copy.groups.get('g')?.nodes).toEqual(nodes);
    expect([...copy.vclusters.keys()]).toEqual(nodes);
    for (const id of [nodes.at(0), nodes.at(-1)])
      expect(copy.valuesOf(id ?? '')).toEqual({
        'kernel vm.k0': { value: '1' },
        'kernel vm.k1': { value: '1' },
      });
  }
});
