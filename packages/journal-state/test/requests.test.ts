import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { JournalState, encodeCommand } from '@pact-journal/journal-state';
import type { CommandEnvelope, JournalCommand } from '@pact-journal/journal-state';
import {
  JournalFixture,
  aCommit,
  aPolicy,
  anApproval,
  anEmergencyEnd,
  anEmergencyStart,
  anEntry,
  anEnvelope,
  anIdentity,
  anOperation,
  at,
  node,
  restoreFrom,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { RequestTable } from '../src/tables/requests.ts';
import { recordDigest } from '../src/table-digest.ts';
import { append } from './support.ts';

const bob = anIdentity({ principal: 'bob' });
const agent = anIdentity({ principal: 'node:n1', principal_type: 'Agent', role: 'pact-agent' });
const setState = (node_id: string): JournalCommand => ({
  type: 'UpdateNodeState',
  node_id,
  state: 'Drifted',
});

describe('a repeated request', () => {
  it('gets the first result and changes nothing', () => {
    const fixture = new JournalFixture();
    const first = fixture.try(append(anEntry()), 'request-1');
    const second = fixture.try(append(anEntry()), 'request-1');
    expect(second).toEqual({ result: first.result, changes: { staleOverlays: [] }, repeated: true });
    expect(fixture.journal.entryCount).toBe(1);
  });

  it('also gets the first refusal', () => {
    const fixture = new JournalFixture();
    const refused = fixture.try(append(anEmergencyEnd(node('n1'))), 'request-1');
    fixture.append(anEmergencyStart(node('n1')));
    expect(fixture.try(append(anEmergencyEnd(node('n1'))), 'request-1').result).toEqual(refused.result);
    expect(fixture.try(append(anEmergencyEnd(node('n1'))), 'request-2').result.type).toBe('EntryAppended');
  });

  it('is recognized for the last 65,536 IDs of a caller', () => {
    const journal = new JournalState();
    const send = (id: number): boolean =>
      journal.apply(anEnvelope(setState('n'), at(0), `r${String(id)}`)).repeated;
    for (let id = 0; id < 65_536; id += 1) send(id);
    expect([send(0), send(65_535)]).toEqual([true, true]);
    expect(send(65_536)).toBe(false);
    expect(send(1)).toBe(true);
    // The oldest ID was removed. When it is stored again, it replaces the next one.
    expect(send(0)).toBe(false);
    expect(send(1)).toBe(false);
  });
});

describe('a request ID belongs to its caller', () => {
  const commands: readonly (readonly [string, JournalCommand, JournalCommand])[] = [
    [
      'an entry',
      append(anEntry({ author: agent, scope: node('n1'), entry_type: 'DriftDetected' })),
      append(aCommit(vcluster('ml'), { kernel: { a: '1' } })),
    ],
    [
      'a refused entry',
      append(anEmergencyEnd(node('n1'), { author: agent })),
      append(aCommit(vcluster('ml'), { kernel: { a: '1' } })),
    ],
    [
      'a policy',
      { type: 'SetPolicy', vcluster_id: 'ml', policy: aPolicy('ml'), author: bob },
      { type: 'SetPolicy', vcluster_id: 'ml', policy: aPolicy('ml'), author: anIdentity() },
    ],
    [
      'an operation',
      { type: 'RecordOperation', operation: anOperation('a', { author: bob }) },
      { type: 'RecordOperation', operation: anOperation('b') },
    ],
    ['a decision', anApproval(0, { approver: bob }), anApproval(0)],
  ];

  it.each(commands)('%s does not match the command of another caller', (_what, first, second) => {
    const fixture = new JournalFixture();
    fixture.setPolicy(aPolicy('hpc'));
    fixture.try(first, 'deploy-17');
    const { repeated, result } = fixture.try(second, 'deploy-17');
    expect(repeated).toBe(false);
    expect(result).toEqual(fixture.journal.check(second) ?? result);
  });

  it('even if the command has no author', () => {
    const journal = new JournalState();
    const send = (caller: string, id: string): boolean =>
      journal.apply({ caller, command: setState(id), request_id: 'r', time: at(0) }).repeated;
    expect([send('ada', 'n1'), send('bob', 'n2'), send('ada', 'n1')]).toEqual([false, false, true]);
    expect(journal.nodeState('n2')).toBe('Drifted');
  });

  it('and cannot be used for a different command', () => {
    const fixture = new JournalFixture();
    fixture.try(append(anEntry()), 'deploy-17');
    expect(fixture.try(append(anEntry({ message: 'other' })), 'deploy-17').result).toEqual({
      type: 'ValidationError',
      code: 'requestIdReused',
      reason:
        'request_id: "deploy-17" belongs to another command, which appended entry 0; use a new id for each command',
    });
    expect(fixture.try(append(anEntry()), 'deploy-17').repeated).toBe(true);
    expect(fixture.journal.entryCount).toBe(1);
  });

  it('but not in old logs, which must have the same result as before', () => {
    const old = (envelope: CommandEnvelope): Uint8Array => encodeCommand({ ...envelope, rules: 0 });
    const journal = new JournalState();
    journal.applyBytes(old(anEnvelope(append(anEntry({ author: bob })), at(0), 'r')));
    const second = old(anEnvelope(append(aCommit(vcluster('ml'))), at(0), 'r'));
    expect(journal.applyBytes(second)).toMatchObject({ repeated: true, result: { sequence: 0 } });
    expect(new TextDecoder().decode(second)).not.toContain('rules');
  });
});

describe('the table of request IDs', () => {
  /** The simplest implementation of the rule. */
  class Model {
    readonly ids: { readonly caller: string; readonly id: string }[] = [];

    remember(caller: string, id: string): void {
      const of = (name: string): number => this.ids.filter((each) => each.caller === name).length;
      if (of(caller) === 5) this.#forget(caller);
      else if (this.ids.length === 8) {
        const newest = (name: string): number => this.ids.findLastIndex((each) => each.caller === name);
        const callers = [...new Set(this.ids.map((each) => each.caller))];
        callers.sort((a, b) => of(b) - of(a) || newest(a) - newest(b));
        this.#forget(callers[0] ?? '');
      }
      this.ids.push({ caller, id });
    }

    #forget(caller: string): void {
      const oldest = this.ids.findIndex((each) => each.caller === caller);
      this.ids.splice(oldest, 1);
    }
  }

  it('removes the oldest ID of the caller with the most IDs, also after a restore', () => {
    const command = recordDigest('');
    const request = fc.record({ caller: fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f'), id: fc.nat(20) });
    const limits = { ofCaller: 5, inAll: 8 };
    fc.assert(
      fc.property(fc.array(request, { maxLength: 60 }), fc.nat(60), (requests, restoredAt) => {
        let table = new RequestTable(limits);
        const model = new Model();
        for (const [step, { caller, id }] of requests.entries()) {
          const asked = { caller, command, request_id: String(id) };
          const isKnown = model.ids.some((each) => each.caller === caller && each.id === String(id));
          expect(table.find(asked) !== undefined).toBe(isKnown);
          if (isKnown) continue;
          model.remember(caller, String(id));
          table.remember(asked, { type: 'Ok' });
          if (step !== restoredAt) continue;
          const restored = new RequestTable(limits);
          restored.restore([...table.capture()], table.total);
          expect(restored.digest.toString()).toBe(table.digest.toString());
          table = restored;
        }
        for (const { caller, id } of model.ids)
          expect(table.find({ caller, command, request_id: id })).toBeDefined();
        expect(table.capture().length).toBe(model.ids.length);
      }),
      { numRuns: 300 },
    );
  });

  it('is part of snapshots', () => {
    const fixture = new JournalFixture();
    fixture.try(append(anEntry()), 'r');
    const restored = restoreFrom(fixture.journal.snapshot());
    expect(restored.apply(anEnvelope(append(anEntry()), at(9), 'r')).repeated).toBe(true);
    expect(restored.apply(anEnvelope(append(anEntry({ author: bob })), at(9), 'r')).repeated).toBe(false);
  });
});
