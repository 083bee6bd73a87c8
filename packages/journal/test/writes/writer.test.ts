/** Tests that deferred commands are proposed together with others. */
import {
  decodeCommand,
  encodeCommand,
  type CommandEnvelope,
  type JournalCommand,
} from '@pact-journal/journal-state';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { JournalWriter, type CommitCheck } from '../../src/writes/writer.ts';

interface Harness {
  readonly batches: string[][];
  propose(name: string): void;
  proposeWithNext(name: string, ms: number): Promise<unknown>;
}

function harness(): Harness {
  const batches: string[][] = [];
  let batch: string[] | undefined;
  const writer = new JournalWriter(
    {
      propose: (data) => {
        if (batch === undefined) {
          const begun: string[] = [];
          batches.push(begun);
          batch = begun;
          // Like raft-core, batch all proposals of one turn.
          setImmediate(() => (batch = undefined));
        }
        const { command } = JSON.parse(Buffer.from(data).toString()) as CommandEnvelope;
        batch.push(command.type === 'MoveCursor' ? command.cursor.name : command.type);
        return Promise.resolve({ index: 1, term: 1, result: { type: 'Ok' } });
      },
    },
    encodeCommand,
    () => '2026-11-30T08:00:00.000Z',
  );
  const command = (name: string): JournalCommand => ({
    type: 'MoveCursor',
    cursor: { name, next_sequence: 0, detail: '' },
  });
  return {
    batches,
    propose: (name) => void writer.propose(command(name), undefined),
    proposeWithNext: (name, ms) => writer.proposeWithNext(command(name), ms),
  };
}

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('a deferred command is proposed with the next one, in the same batch', async () => {
  const { batches, propose, proposeWithNext } = harness();
  propose('before');
  await nextTurn();
  const waiting = proposeWithNext('patient', 60_000);
  await nextTurn();
  expect(batches).toEqual([['before']]);
  propose('next');
  await waiting;
  expect(batches).toEqual([['before'], ['next', 'patient']]);
  await nextTurn();
  propose('later');
  expect(batches.at(-1)).toEqual(['later']);
});

test('two deferred commands are proposed at once', async () => {
  const { batches, propose, proposeWithNext } = harness();
  propose('before');
  await nextTurn();
  const first = proposeWithNext('first', 60_000);
  await nextTurn();
  await Promise.all([first, proposeWithNext('second', 60_000)]);
  expect(batches.map((batch) => batch.toSorted())).toEqual([['before'], ['first', 'second']]);
});

test('a deferred command is proposed alone after a timeout', async () => {
  const { batches, propose, proposeWithNext } = harness();
  propose('before');
  await nextTurn();
  await proposeWithNext('alone', 20);
  expect(batches).toEqual([['before'], ['alone']]);
  await nextTurn();
  propose('later');
  expect(batches.at(-1)).toEqual(['later']);
});

test('a command is not deferred if there were no other proposals recently', async () => {
  const { batches, proposeWithNext } = harness();
  await proposeWithNext('first', 60_000);
  await nextTurn();
  await proposeWithNext('second', 60_000);
  expect(batches).toEqual([['first'], ['second']]);
});

test('the checks run stage by stage, and only those for callers skip the commands of the journal', async () => {
  const seen: string[] = [];
  const check = (name: string): CommitCheck => ({
    last: (propose) => (seen.push(`last ${name}`), propose()),
    inOrder: () => Promise.resolve().then(() => void seen.push(`inOrder ${name}`)),
    first: () => void seen.push(`first ${name}`),
    ofCallers: () => void seen.push(`ofCallers ${name}`),
  });
  const propose = (data: Uint8Array): ReturnType<JournalWriter['propose']> => {
    seen.push(`proposed by ${String(decodeCommand(data).caller)}`);
    return Promise.resolve({ index: 1, term: 1, result: { type: 'Ok' } });
  };
  const now = (): string => '2026-11-30T08:00:00.000Z';
  const writer = new JournalWriter({ propose }, encodeCommand, now, {}, [check('a'), check('b')]);
  const command = { type: 'UpdateNodeState', node_id: 'n1', state: 'Drifted' } as const;
  const stages = ['ofCallers', 'first', 'inOrder', 'last'].flatMap((stage) => [`${stage} a`, `${stage} b`]);
  await writer.submit(command, 'deploy-17', 'ada');
  expect(seen.splice(0)).toEqual([...stages, 'proposed by ada']);
  await writer.submitOwn(command);
  expect(seen).toEqual([...stages.slice(2), 'proposed by undefined']);
});

test('a large command lets other work run before it is proposed, and no later command passes it', async () => {
  const seen: string[] = [];
  const propose = (data: Uint8Array): ReturnType<JournalWriter['propose']> => {
    seen.push((JSON.parse(Buffer.from(data).toString()) as CommandEnvelope).command.type);
    return Promise.resolve({ index: 1, term: 1, result: { type: 'Ok' } });
  };
  const writer = new JournalWriter({ propose }, encodeCommand, () => '2026-11-30T08:00:00.000Z');
  const [author, node_ids] = [
    anIdentity(),
    Array.from({ length: 20_001 }, (_, at) => `n${String(at)}`).sort(),
  ];
  const commands: readonly JournalCommand[] = [
    { type: 'AssignNodes', author, node_ids, vcluster_id: 'cpu' },
    { type: 'SetGroup', author, node_ids, name: 'all' },
    { type: 'RaiseFeatureLevel' },
  ];
  setImmediate(() => seen.push('heartbeat'));
  await Promise.all(commands.map((command) => writer.submit(command, undefined)));
  expect(seen).toEqual(['heartbeat', 'AssignNodes', 'SetGroup', 'RaiseFeatureLevel']);
});
