import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { isRaftError } from '@pact-journal/raft-core';
import { LedgerStateMachine } from '@pact-journal/raft-core/testing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { withClock } from '../../support/clock.ts';
import { startRaft } from '../../../packages/raft/src/index.ts';
import type { RaftMember, StartRaftOptions } from '../../../packages/raft/src/index.ts';
import { freeAddress } from '../../launcher/ports.ts';

/** For a busy machine. */
const PATIENT = { timeoutMs: 100_000 };

let directory = '';
const running = new Map<
  number,
  { readonly member: RaftMember<number>; readonly state: LedgerStateMachine }
>();

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'pact-raft-'));
});
afterEach(async () => {
  await Promise.all([...running.keys()].map(stop));
  rmSync(directory, { recursive: true, force: true });
});

async function start(
  id: number,
  members: Record<number, string>,
  options: Pick<StartRaftOptions<number>, 'tls' | 'onWarning'> = {},
  folder = String(id),
): Promise<RaftMember<number>> {
  const state = new LedgerStateMachine();
  const member = await startRaft({
    id,
    directory: join(directory, folder),
    members,
    stateMachine: state,
    nodeOptions: { tickIntervalMs: 50 },
    onWarning: () => undefined,
    ...options,
  });
  if (folder === String(id)) running.set(id, { member, state });
  return member;
}

async function stop(id: number): Promise<void> {
  const stopped = running.get(id);
  running.delete(id);
  await stopped?.member.stop();
}

it('every member proposes, a lost machine is replaced by an empty one elsewhere, and a new one joins', async () => {
  const [one, two, three, other, four] = await Promise.all(Array.from({ length: 5 }, freeAddress));
  if (!one || !two || !three || !other || !four) throw new Error('no ports');
  const members = { 1: one, 2: two, 3: three };
  const founders = await Promise.all([1, 2, 3].map((id) => start(id, members)));
  const committed = await Promise.all(founders.map((member) => member.propose('x', PATIENT)));
  expect(committed.map(({ result }) => result).toSorted()).toEqual([1, 2, 3]);

  await stop(3);
  rmSync(join(directory, '3'), { recursive: true });
  const replacement = await start(3, { ...members, 3: other });
  expect((await replacement.propose('from the new machine', PATIENT)).result).toBe(4);

  const joined = await start(4, { ...members, 4: four });
  expect((await joined.propose('from a new member', PATIENT)).result).toBe(5);
  await vi.waitFor(() => expect(joined.node.status().confState.voters).toEqual([1, 2, 3, 4]), 50_000);
  expect(running.get(4)?.state.texts).toEqual(['x', 'x', 'x', 'from the new machine', 'from a new member']);
}, 300_000);

it('a second process with the same id is refused, and a group without most of its data can continue', async () => {
  const members = { 1: await freeAddress(), 2: await freeAddress(), 3: await freeAddress() };
  await Promise.all([1, 2, 3].map((id) => start(id, members)));
  const reason = async (member: RaftMember<number>): Promise<string> =>
    await member.propose('x', { timeoutMs: 500 }).then(() => '', String);
  const [one, two] = [running.get(1), running.get(2)];
  if (!one || !two) throw new Error('no members');
  await one.member.propose('old', PATIENT);
  await vi.waitFor(() => expect(two.state.texts).toEqual(['old']), 50_000);
  // A second process with the same id changes nothing, and both sides report it.
  const warnings: string[] = [];
  const twin = await start(
    1,
    { ...members, 1: await freeAddress() },
    { onWarning: (text) => warnings.push(text) },
    'twin',
  );
  await vi.waitFor(
    async () => expect(await reason(twin)).toContain(`node 1 is connected from ${members[1]}`),
    50_000,
  );
  expect(warnings.join()).toContain('stop that process, or give this one its own id');
  await twin.stop();

  await Promise.all([1, 2, 3].map(stop));
  for (const id of ['2', '3']) rmSync(join(directory, id), { recursive: true });
  const [survivor] = await Promise.all([1, 2, 3].map((id) => start(id, members)));
  if (!survivor) throw new Error('no member');
  const advice =
    'member 2 and member 3 lost the data, and too few others have it; if the data is lost for ever, call';
  await vi.waitFor(async () => expect(await reason(survivor)).toContain(advice), 50_000);
  survivor.node.acceptDataLoss();
  await survivor.propose('new', PATIENT);
  expect(running.get(1)?.state.texts[0]).toBe('old');
}, 300_000);

it('members with the certificate of the README replicate, and accept no other connection', async () => {
  const readme = readFileSync(new URL('../../../packages/raft/README.md', import.meta.url), 'utf8');
  const [command = ''] = /^openssl req.*?(?=```)/msu.exec(readme) ?? [];
  execFileSync('sh', ['-c', command.replace('DNS:host-1', 'IP:127.0.0.1')], {
    cwd: directory,
    stdio: 'ignore',
  });
  const [cert, key] = ['member.pem', 'member.key'].map((name) => readFileSync(join(directory, name), 'utf8'));
  if (!cert || !key) throw new Error('no certificate');
  const members = { 1: await freeAddress(), 2: await freeAddress() };
  const [first] = await Promise.all([1, 2].map((id) => start(id, members, { tls: { ca: cert, cert, key } })));
  expect((await first?.propose('secret', PATIENT))?.result).toBe(1);

  const port = Number(members[1].split(':')[1]);
  const stranger = connect({ host: '127.0.0.1', port, ca: cert, ALPNProtocols: ['h2'] });
  const received: Buffer[] = [];
  stranger.on('data', (data: Buffer) => received.push(data)).on('error', () => undefined);
  await new Promise((resolve) => stranger.once('close', resolve));
  expect(received).toEqual([]);
}, 300_000);

it(
  'a proposal without a majority fails and names the members that do not answer',
  withClock(async (clock) => {
    const [one = '', two = ''] = await Promise.all([freeAddress(), freeAddress()]);
    const member = await start(1, { 1: one, 2: two });
    const error: unknown = await clock
      .run(member.propose('x', { timeoutMs: 100 }))
      .catch((failure: unknown) => failure);
    expect(isRaftError(error, 'outcomeUnknown')).toBe(true);
    expect(String(error)).toContain(
      'a new group starts when all members run; start member 2, or check the address',
    );
  }),
);
