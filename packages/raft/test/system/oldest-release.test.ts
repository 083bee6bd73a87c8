/** A coordination machine under `startRaft` never raises its level, and announces level 0, as the first releases do. */
import { toNodeId } from '@pact-journal/raft-core';
import { PeerCaller } from '@pact-journal/raft-grpc/internal/peers';
import { expect, it, onTestFinished } from 'vitest';
import { CLIENT_ID, encodeMessage } from '../../src/client/feed-protocol.ts';
import { CoordinationMachine } from '../../src/coordination/coordination-machine.ts';
import type { Answer } from '../../src/coordination/state/commands.ts';
import { startRaft } from '../../src/index.ts';
import type { RaftMember } from '../../src/index.ts';
import { freeAddresses, LocalGroup } from '../local-group.ts';

const WAIT = { timeout: 60_000 };
const ignore = (): void => undefined;

async function groupOf(size: number): Promise<LocalGroup> {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  group.members = await freeAddresses(size);
  return group;
}

async function startAtLevel0(group: LocalGroup, id: number): Promise<RaftMember<Answer>> {
  const member = await startRaft({
    id,
    members: group.members,
    group: 'coordination',
    directory: group.directoryOf(id),
    stateMachine: new CoordinationMachine(ignore, ignore),
    nodeOptions: { tickIntervalMs: 30, diskStallMs: 0 },
    onWarning: ignore,
  });
  onTestFinished(() => member.stop());
  return member;
}

it('a group on data of level 0 refuses an old member, runs transactions without it, and rises after its upgrade', async () => {
  const group = await groupOf(3);
  const old = await Promise.all([1, 2, 3].map((id) => startAtLevel0(group, id)));
  await old[2]?.propose('{"type":"set","map":"m","key":"stored","value":1}');
  await Promise.all(old.slice(0, 2).map((member) => member.stop()));

  const [one] = await Promise.all([group.start(1), group.start(2)]);
  const { state } = one.lock('any').group;
  expect(await one.map('m').transact([{ key: 'new', value: 2, ifVersion: 0 }])).toBe(true);
  expect([await one.map('m').get('stored'), state.level]).toEqual([1, 2]);
  await expect
    .poll(() => group.warnings.join('\n'), WAIT)
    .toMatch(
      /version 0\.21 .* member 3 runs a version before 0\.15: stop all members, install, and start them/u,
    );

  await old[2]?.stop();
  expect(await (await group.start(3)).map('m').get('new')).toBe(2);
  await expect.poll(() => state.level, WAIT).toBe(3);
});

it.each([undefined, 2])('a member refuses a client with the level %s', async (level) => {
  const group = await groupOf(1);
  await (await group.start(1)).map('m').set('k', 1);
  const caller = new PeerCaller({ id: CLIENT_ID, clusterId: 'coordination' });
  onTestFinished(() => caller.close());
  const member = { id: toNodeId(1), address: group.members[1] ?? '' };
  const request = encodeMessage({ type: 'state', client: 'old', level });
  await expect(caller.call(member, request, WAIT.timeout, new AbortController().signal)).rejects.toThrow(
    /version 0\.21 .* this client runs a version before 0\.15: upgrade the client/u,
  );
});
