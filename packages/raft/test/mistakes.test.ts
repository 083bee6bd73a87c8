import { existsSync } from 'node:fs';
import { simulateStateMachine } from '@pact-journal/raft-core/testing';
import { expect, it, onTestFinished } from 'vitest';
import { createStateMachine, startRaft } from '../src/index.ts';
import { describeLoopback } from '../src/missing-leader.ts';
import { freeAddresses, LocalGroup } from './local-group.ts';
import { Versions } from './own-group.ts';

async function newGroup(size: number) {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  const members = (group.members = await freeAddresses(size));
  const optionsOf = (id: number) => ({
    id,
    members,
    directory: group.directoryOf(10 + id),
    nodeOptions: { tickIntervalMs: 10 },
  });
  return { group, optionsOf };
}

it('a second member cannot use the machine of a running one', async () => {
  const [{ optionsOf }, stateMachine] = [await newGroup(3), new Versions()];
  await using first = await startRaft({ ...optionsOf(1), stateMachine });
  await expect(startRaft({ ...optionsOf(2), stateMachine })).rejects.toThrow('member 1 already uses it');
  await first.stop();
  await (await startRaft({ ...optionsOf(2), stateMachine })).stop();
});

it('members can share a machine that has no state', async () => {
  const { optionsOf } = await newGroup(2);
  const stateMachine = {
    apply: (entries: readonly unknown[]) => entries.map(() => 'applied'),
    snapshot: () => ({ sections: [], release: () => undefined }),
    restore: () => Promise.resolve(),
  };
  await using first = await startRaft({ ...optionsOf(1), stateMachine });
  await using second = await startRaft({ ...optionsOf(2), stateMachine });
  for (const member of [first, second])
    expect(JSON.stringify(await member.propose(Uint8Array.of(1)))).toContain('applied');
});

it('a snapshot that rejects fails only the backup, and a backup fits only its kind of machine', async () => {
  const [{ group, optionsOf }, machine] = [await newGroup(1), new Versions()];
  const file = `${group.directoryOf(1)}.backup`;
  let isBusy = false;
  await using member = await startRaft({
    ...optionsOf(1),
    onWarning: () => undefined,
    stateMachine: {
      apply: (entries) => machine.apply(entries),
      restore: (sections) => machine.restore(sections),
      snapshot: () =>
        isBusy ? Promise.reject(new Error('too many connections')) : Promise.resolve(machine.snapshot()),
    },
  });
  await member.propose('x');
  isBusy = true;
  await expect(member.backup(file)).rejects.toThrow('too many connections');
  expect(existsSync(file)).toBe(false);
  await member.propose('x');
  isBusy = false;
  await member.backup(file);
  await member.stop();
  await expect(group.start(1, { restoreFrom: file })).rejects.toThrow(
    'belongs to another kind of state machine',
  );
});

it('records that throw fail only the backup', async () => {
  const [{ group, optionsOf }, machine] = [await newGroup(1), new Versions()];
  const file = `${group.directoryOf(1)}.backup`;
  await using member = await startRaft({
    ...optionsOf(1),
    onWarning: () => undefined,
    stateMachine: machine,
  });
  await member.propose('x');
  function* records() {
    yield Uint8Array.of(0);
    throw new Error('too many connections');
  }
  machine.snapshot = () => ({
    sections: [{ key: 'seen', sealed: false, records }],
    release: () => undefined,
  });
  await expect(member.backup(file)).rejects.toThrow('too many connections');
  Reflect.deleteProperty(machine, 'snapshot');
  await member.propose('x');
  await member.backup(file);
  expect(existsSync(file)).toBe(true);
});

it('the simulator reports an apply that returns a new state', async () => {
  const create = () =>
    createStateMachine({ state: { n: 0 }, apply: (state) => ({ ...state, n: state.n + 1 }) });
  await expect(simulateStateMachine({ create, command: () => '+', seeds: 1 })).rejects.toThrow(
    'no command has changed the state',
  );
});

it('a member on loopback names its own address if the others are elsewhere', () => {
  const own = { address: 'localhost:7001' };
  expect(describeLoopback(own, [own, { address: 'host-2:7001' }])).toContain(
    'its own address is localhost:7001',
  );
  expect(describeLoopback(own, [own, { address: '127.0.0.1:7002' }])).toBeUndefined();
});
