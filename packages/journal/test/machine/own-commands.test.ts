/** The leader applies its own commands without decoding them. It must get exactly what a follower gets from the bytes. */
import {
  canonicalJson,
  encodeCommand,
  isJournalStateError,
  JournalState,
  parseCommand,
  RULES_NEWEST,
  type CommandEnvelope,
  type JournalCommand,
} from '@pact-journal/journal-state';
import { ParsedAppend } from '@pact-journal/journal-state/internal/commands';
import { commandLogs } from '@pact-journal/journal-state/properties';
import { aCommit, anEnvelope, at, vcluster } from '@pact-journal/journal-state/testing';
import { toLogIndex, toTerm } from '@pact-journal/raft-core';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { JournalMachine } from '../../src/machine/journal-machine.ts';
import { encodeOwn, takeParsed } from '../../src/machine/own-commands.ts';
import { spellings, texts } from './spellings.ts';

const SEED = 20_270_103;

/** Has undefined for a spelling that the parser refuses. */
const commands: fc.Arbitrary<JournalCommand | undefined> = fc
  .tuple(spellings, fc.constantFrom('plain', 'checked', 'replacing'))
  .map(([text, mode]) => {
    try {
      return ParsedAppend.parse(JSON.parse(text), mode);
    } catch (error) {
      if (isJournalStateError(error)) return undefined;
      throw error;
    }
  });

const accepted = commands.filter((command) => command !== undefined);

const appends: fc.Arbitrary<CommandEnvelope> = fc
  .tuple(accepted, fc.record({ author_name: texts, caller: texts, request_id: texts }, { requiredKeys: [] }))
  .map(([command, fields]) => ({ ...fields, command, time: at(0) }));

const logs = fc
  .tuple(commandLogs(fc, { maxLength: 8 }), fc.array(appends, { minLength: 8, maxLength: 16 }))
  .chain((lists) => fc.shuffledSubarray(lists.flat(), { minLength: lists.flat().length }));

test('a second parse changes no accepted spelling of an entry', () => {
  fc.assert(
    fc.property(accepted, (command) => {
      fc.pre(command instanceof ParsedAppend);
      const json = ParsedAppend.jsonOf(command);
      expect(json.command).toBe(canonicalJson({ ...command }));
      expect(parseCommand(JSON.parse(json.command))).toStrictEqual({ ...command });
    }),
    { seed: SEED, numRuns: 2_000 },
  );
});

test('the leader gets the same results, state and digest as a follower, for every accepted spelling', () => {
  let appended = 0;
  fc.assert(
    fc.property(logs, fc.oneof(fc.constant(RULES_NEWEST), fc.nat(RULES_NEWEST)), (log, rules) => {
      const [leader, follower] = [new JournalMachine(), new JournalState()];
      let changes: unknown;
      leader.onChanges(([first]) => (changes = first));
      for (const [position, given] of log.entries()) {
        const { command, time } = given;
        const copy = { ...command };
        const data = encodeOwn({ ...given, rules });
        expect(Buffer.from(data).equals(encodeCommand({ ...given, command: copy, rules }))).toBe(true);
        expect(leader.state.check(command, time)).toEqual(follower.check(copy, time));
        const [result] = leader.apply([
          { data, index: toLogIndex(position + 1), term: toTerm(1), type: 'normal' },
        ]);
        const expected = follower.applyBytes(new Uint8Array(data));
        expect([result, changes]).toStrictEqual([expected.result, expected.changes]);
        expect([leader.state.digest(), leader.state.headHash]).toEqual([
          follower.digest(),
          follower.headHash,
        ]);
        expect(takeParsed(data)).toBeUndefined();
        if (command instanceof ParsedAppend && result?.type === 'EntryAppended') appended += 1;
      }
      expect(recordsOf(leader.state)).toEqual(recordsOf(follower));
    }),
    { seed: SEED, numRuns: 100 },
  );
  expect(appended).toBeGreaterThan(150);
});

const recordsOf = (state: JournalState): readonly string[] =>
  state
    .snapshot()
    .sections.flatMap((each) => Array.from(each.records(), (bytes) => Buffer.from(bytes).toString()));

test('the leader refuses a mount that only a second parse finds wrong, like a follower', () => {
  const mounts = [
    { action: 'Add', if_missing: true, key: '/data', previous_spec: { source: 'a' }, value: 'b' },
  ];
  const command = ParsedAppend.parse({ ...aCommit(vcluster('ml'), {}), state_delta: { mounts } }, 'checked');
  expect(new JournalState().check(command)).toMatchObject({ code: 'malformed' });
  expect(takeParsed(encodeOwn(anEnvelope(command)))).toBeUndefined();
});

function aValue(value: string): CommandEnvelope {
  const command = ParsedAppend.parse(aCommit(vcluster('ml'), { kernel: { 'vm.a': value } }), 'checked');
  return { ...anEnvelope(command), rules: RULES_NEWEST };
}

test('the bytes carry only a short command that comes straight from the parser', () => {
  const envelope = aValue('1');
  expect(takeParsed(encodeOwn(envelope))).toBe(envelope);
  expect(takeParsed(encodeOwn({ ...envelope, command: { ...envelope.command } }))).toBeUndefined();
  expect(takeParsed(encodeOwn(aValue('x'.repeat(2_048))))).toBeUndefined();
});

test('commands that share memory keep their bytes', () => {
  const envelopes = Array.from({ length: 60 }, (_, count) => aValue('€'.repeat(25 * count)));
  const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
  expect(envelopes.map(encodeOwn).map(hex)).toEqual(envelopes.map(encodeCommand).map(hex));
});
