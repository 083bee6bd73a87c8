import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { startCoordination, startRaft } from '../src/index.ts';
import type { Coordination, Entry, RaftMember, SnapshotContent, StateMachine } from '../src/index.ts';
import { freeAddress } from '../../../tests/launcher/ports.ts';

const directory = mkdtempSync(join(tmpdir(), 'pact-raft-options-'));
let shared: Coordination;

beforeAll(async () => {
  const members = { 1: await freeAddress() };
  const nodeOptions = { tickIntervalMs: 20 };
  shared = await startCoordination({ id: 1, directory: join(directory, 'shared'), members, nodeOptions });
});
afterAll(async () => {
  await shared.stop();
  rmSync(directory, { recursive: true, force: true });
});

/** A state machine as a program in TypeScript writes it, with the types of this package only. */
const machine: StateMachine<number> = {
  apply: (entries: readonly Entry[]) => entries.map(({ data }) => data.length),
  snapshot: (): SnapshotContent => ({ sections: [], release: () => undefined }),
  restore: () => Promise.resolve(),
};

function start(options: object): Promise<RaftMember<number>> {
  const usual = { id: 1, directory: join(directory, 'raft'), members: { 1: '127.0.0.1:1' } };
  return startRaft({ ...usual, stateMachine: machine, ...options });
}

it.each([
  [{ directroy: 'data' }, 'there is no option directroy; did you mean directory?'],
  [{ nodeOptions: { electionTimeout: 5 } }, 'no option electionTimeout; did you mean electionTicks?'],
  [{ nodeOptions: { id: 5 } }, 'option nodeOptions.id: remove it'],
  [{ directory: undefined }, 'option directory: it must be a string that is not empty, not undefined'],
  [{ id: '1' }, 'option id: it must be an integer from 1, not the string "1"'],
  [{ id: NaN }, 'option id: it must be an integer from 1, not NaN'],
  [{ id: 4 }, 'it has no address for member 4, only for 1'],
  [{ stateMachine: undefined }, 'option stateMachine: it needs an object with the method apply'],
  [{ stateMachine: { ...machine, blockingMs: 5 } }, 'option stateMachine: blockingMs must be a method'],
  [{ stateMachine: { ...machine, snapshot: () => ({ total: 0 }) } }, 'the method snapshot must return'],
  [{ members: ['127.0.0.1:1'] }, 'option members: 0 is no number of a member'],
  [{ members: { 1: 'localhost' } }, 'the address of member 1 must be host:port'],
  [{ members: { 1: 'http://localhost:7001' } }, 'the address of member 1 must be host:port'],
  [{ members: { 1: 'localhost:70220' } }, 'the address of member 1 must have a port up to 65535'],
  [{ members: { 1: 'a:1', 2: 'a:1' } }, 'members 1 and 2 have the same address, a:1'],
  [{ tls: { ca: 'x', cert: 'x' } }, 'option tls.key: it is missing'],
  [{ tls: { ca: 'ca.pem', cert: 'x', key: 'x' } }, 'TLS option ca: pass the contents of its PEM file'],
  [{ directory: '/proc/foo' }, "mkdir '/proc/foo'"],
])('startRaft refuses %j', async (options, problem) => {
  await expect(start(options)).rejects.toThrow(problem);
});

it('calls refuse misspelled options and values that cannot be sent', async () => {
  const map = shared.map<number>('visits');
  await expect(map.set('a', 1, { ifversion: 0 } as object)).rejects.toThrow('did you mean ifVersion?');
  await expect(map.set('a', 1, { ifVersion: '0' as never })).rejects.toThrow('option ifVersion');
  await expect(map.set('a', undefined as never)).rejects.toThrow('use delete');
  await expect(map.get(5 as never)).rejects.toThrow('option key: it must be a string');
  await expect(shared.lock('a').acquire({ sginal: 1 } as object)).rejects.toThrow('did you mean signal?');
  expect(() => shared.lock(undefined as never)).toThrow('option name');
  expect(() => shared.nextCacheHandler({ maxbytes: 1 } as object)).toThrow('did you mean maxBytes?');
  await expect(shared.member.propose({ add: 1 } as never)).rejects.toThrow('JSON.stringify');
  await expect(shared.member.propose('x', { timeoutMs: Infinity })).rejects.toThrow('option timeoutMs');
  const job = (): undefined => undefined;
  expect(() => shared.cron('a', '* * * * *', job, { timeZone: 'UTC' } as object)).toThrow('timezone?');
});

it('a process has one job per name, and a job that still runs does not start again', async () => {
  let [runs, missed] = [0, 0];
  let end = (): void => undefined;
  const task = shared.cron('slow', '* * * * * *', () => {
    runs += 1;
    return new Promise<void>((resolve) => (end = resolve));
  });
  task.on('execution:skipped', () => void (missed += 1));
  expect(() => shared.cron('slow', '* * * * *', () => undefined)).toThrow('already has a job "slow"');
  await vi.waitFor(() => expect(missed).toBeGreaterThan(0), 50_000);
  expect(runs).toBe(1);
  end();
  await vi.waitFor(() => expect(runs).toBe(2), 50_000);
  end();
  await task.destroy();
  shared.cron('slow', '0 0 1 1 *', () => undefined);
});

it.each([
  ['undefined', () => Promise.resolve()],
  ['0 results', () => []],
])('a state machine that returns %s is a fatal error', async (returned, apply) => {
  const members = { 1: await freeAddress() };
  const member = await start({
    directory: join(directory, returned),
    members,
    stateMachine: { ...machine, apply },
  });
  const fatal = new Promise<Error>((resolve) => member.node.on('fatal', ({ error }) => resolve(error)));
  await expect(member.propose('x')).rejects.toThrow(`apply returned ${returned}`);
  expect((await fatal).message).toContain('it must return an array with one result per entry');
  await member.stop();
});
