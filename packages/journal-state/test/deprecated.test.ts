/** Programs that were written for the first release. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encodeCommand, JournalState, parseStateDelta } from '../src/index.ts';
import type { CommandEnvelope, DriftedNode } from '../src/index.ts';
import {
  aimed,
  anEntry,
  at,
  commandLogs,
  deltas,
  JournalFixture,
  node,
  PROPERTY_SCOPES,
} from '../src/testing/index.ts';

describe('driftedNodes', () => {
  it('returns each drifted node with its newest report', () => {
    const fixture = new JournalFixture();
    const { journal } = fixture;
    for (const id of ['n1', 'n2', 'n3']) fixture.assign(id, 'ml');
    const drift = anEntry({ entry_type: 'DriftDetected', scope: node('n1') });
    fixture.append(drift);
    const sequence = fixture.append(drift);
    journal.apply({
      command: { type: 'UpdateNodeState', node_id: 'n2', state: 'Drifted' },
      time: journal.clock,
    });
    const expected: DriftedNode[] = [
      { node_id: 'n1', vcluster_id: 'ml', sequence, since: journal.entry(sequence)?.timestamp ?? '' },
      { node_id: 'n2', vcluster_id: 'ml', sequence: null, since: null },
    ];
    expect([...journal.driftedNodes()]).toEqual(expected);
  });
});

describe('changes.assignment', () => {
  it('names the node that has moved', () => {
    const journal = new JournalState();
    const move = (vcluster_id: string): CommandEnvelope => ({
      command: { type: 'AssignNode', node_id: 'n1', vcluster_id },
      time: at(0),
    });
    expect(journal.apply(move('ml')).changes.assignment).toBe('n1');
    expect(journal.apply(move('ml')).changes.assignment).toBeUndefined();
    expect(journal.applyBytes(encodeCommand(move('hpc'))).changes.assignment).toBe('n1');
  });
});

describe('the generators in ./testing', () => {
  it('give logs that two members apply with the same result', () => {
    fc.assert(
      fc.property(commandLogs(fc, { maxLength: 20 }), (log) => {
        const [one, other] = [new JournalState(), new JournalState()];
        for (const envelope of log) {
          const command = aimed(one, envelope);
          expect(other.applyBytes(encodeCommand(command)).result).toEqual(one.apply(command).result);
        }
      }),
      { numRuns: 20 },
    );
    expect(PROPERTY_SCOPES).toContain('Global');
  });

  it('give deltas in normal form', () => {
    fc.assert(fc.property(deltas(fc), (delta) => void expect(parseStateDelta(delta)).toEqual(delta)));
  });
});
