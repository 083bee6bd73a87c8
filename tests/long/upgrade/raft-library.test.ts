/** Runs members and clients of a real release together with the present ones. */
import { readdirSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import * as present from '../../../packages/raft/src/index.ts';
import type { CoordinationClient, RaftMember } from '../../../packages/raft/src/index.ts';
import { freeAddresses, freePattern, LocalGroup } from '../../../packages/raft/test/local-group.ts';
import { ownGroup, Versions } from '../../../packages/raft/test/own-group.ts';

const built = join(process.env['PACT_RELEASE_DIRECTORY'] ?? '', 'packages/raft/dist/index.js');
const loadRelease = async (): Promise<typeof present> =>
  (await import(pathToFileURL(built).href)) as typeof present;

async function stateOf(shared: CoordinationClient): Promise<unknown> {
  await shared.map('m').get('k');
  const { maps, locks, runs } = shared.lock('any').group.state;
  return { maps: maps.save(), locks: locks.save(), runs: runs.save() };
}

it('the snapshot and the log of the release open with the same state', async () => {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  group.members = await freeAddresses(1);
  const old = await group.start(1, {}, await loadRelease());
  for (const name of ['snapshot', 'log']) {
    await old.lock(name).acquire();
    await old.map('m').set(name, 1);
    await old.runCoordinator.shouldRun(`${name}:${new Date().toISOString()}`, 1000);
    if (name === 'snapshot') await old.member.node.snapshot();
  }
  const stored = await stateOf(old);
  await old.member.stop();
  expect(await stateOf(await group.start(1))).toEqual(stored);
});

it('members and clients of both versions have the same state during and after a rolling upgrade', async () => {
  const [group, release] = [new LocalGroup(), await loadRelease()];
  onTestFinished(() => group.end());
  group.members = await freeAddresses(3);
  const members = await Promise.all([1, 2, 3].map((id) => group.start(id, {}, release)));
  const [client, oldClient] = [await group.connect(), await group.connect({}, release)];
  const clients = [client, oldClient];
  const held = await oldClient.lock('held').acquire();
  const lost = await client.lock('lost').run(({ request }) => request);
  let count = 0;
  const work = async (): Promise<string> => {
    for (const each of [...members, ...clients]) {
      const map = each.map<number>('m');
      expect(await each.lock('held').tryAcquire()).toBeUndefined();
      await each.lock('a').run(async () => map.set('k', ((await map.get('k')) ?? 0) + 1));
      count += 1;
    }
    const keys = ['a', 'k', 'b', 'a'];
    const writes = keys.map((key) => client.map('m').set(key, count, key === 'k' ? { ifVersion: 0 } : {}));
    expect(await Promise.all(writes)).toEqual([true, false, true, true]);
    const late = { type: 'set', map: 'm', key: 'late', value: count, under: [lost] } as const;
    const { answer } = await client.lock('any').group.propose(late);
    for (const each of [...members, ...clients]) expect(await stateOf(each)).toEqual(await stateOf(client));
    expect([await client.map('m').get('k'), held.isHeld]).toEqual([count, true]);
    return answer;
  };
  for (const [at, member] of members.entries()) {
    await work();
    await member.stop();
    members[at] = await group.start(at + 1);
    await work();
  }
  await expect.poll(() => client.lock('any').group.state.level).toBe(3);
  clients.push(await group.connect({}, release), await group.connect());
  const brief = await group.connect();
  await brief.map('m').transact(
    [
      { key: 'x', value: 1 },
      { key: 'y', value: 2 },
      { key: 'late', delete: true },
    ],
    { ephemeral: true },
  );
  await brief.map('m').transact([{ key: 'y', value: 3, ifVersion: 0 }]);
  expect([await oldClient.map('m').get('x'), oldClient.map('m').peek('y')]).toEqual([
    1,
    brief.map('m').peek('y'),
  ]);
  await brief.stop();
  expect(await work()).toBe('fenced');
  expect(group.errors).toEqual([]);
  expect(group.warnings.join()).not.toContain('differs');
});

it('a state machine gets its version after a rolling upgrade, and the release is then refused', async () => {
  const [{ start, states, warnings }, release] = [await ownGroup(), await loadRelease()];
  const founders = await Promise.all([1, 2, 3].map((id) => start(id, new Versions(), release)));
  await Promise.all(founders.map((member) => member.propose('x')));
  for (const id of [1, 2]) await (await start(id, new Versions(1))).propose('x');
  expect(await states()).toEqual(['00000', '00000', '00000']);
  const last = await start(3, new Versions(1));
  await expect.poll(() => last.machineVersion, { timeout: 60_000 }).toBe(1);
  await last.propose('x');
  expect(await states()).toEqual(['000001', '000001', '000001']);
  expect(warnings()).not.toContain('differs');
  await last.node.snapshot();
  await expect(start(3, new Versions(), release)).rejects.toThrow(
    'uses machineVersion 1, but this member has 0',
  );
});

it('an upgraded member with a damaged snapshot fills a member of the release', async () => {
  const [group, release] = [new LocalGroup(), await loadRelease()];
  onTestFinished(() => group.end());
  const options = { nodeOptions: { tickIntervalMs: 100, logRetentionEntries: 1 } };
  group.members = await freeAddresses(3);
  const [one, two, old] = await Promise.all([
    group.start(1, options),
    group.start(2, options),
    group.start(3, options, release),
  ]);
  await old.map('m').set('k', 0);
  await old.stop();
  for (let value = 1; value <= 5; value++) await one.map('m').set('k', value);
  for (const { member } of [one, two]) await member.node.snapshot();
  await one.map('m').set('k', 6);
  for (const directory of [1, 2].map((id) => join(group.directoryOf(id), 'raft/snapshots')))
    for (const name of readdirSync(directory))
      if (name.endsWith('.json')) truncateSync(join(directory, name), 50);
  expect(await (await group.start(3, options, release)).map('m').get('k')).toBe(6);
});

it('a deep value of the release stops no upgraded member, and a client of the release continues', async () => {
  const [group, release] = [new LocalGroup(), await loadRelease()];
  onTestFinished(() => group.end());
  group.members = await freeAddresses(1);
  const old = await group.start(1, {}, release);
  old.member.node.on('fatal', () => undefined);
  const nested = (levels: number): string => '['.repeat(levels) + ']'.repeat(levels);
  await old.map('m').set('before', 1);
  await old.member
    .propose(`{"type":"set","map":"m","key":"accepted","value":${nested(2_000)}}`)
    .catch(() => undefined);
  const accepted = old.lock('any').group.state.maps.get('m', 'accepted');
  await old.member
    .propose(`{"type":"set","map":"m","key":"fatal","value":${nested(50_000)}}`)
    .catch(() => undefined);
  await old.member.stop();

  const upgraded = await group.start(1);
  const client = await group.connect({}, release);
  expect(await client.map('m').get('before')).toBe(1);
  await expect(client.map('m').set('k', JSON.parse(nested(300)) as never)).rejects.toMatchObject({
    code: 'invalidArgument',
  });
  await upgraded.member.node.proposeInOrder([
    Buffer.from(`{"type":"set","map":"m","key":"later","value":${nested(50_000)}}`),
  ]);
  expect(await client.map('m').get('before')).toBe(1);
  expect(upgraded.lock('any').group.state.maps.get('m', 'accepted')).toEqual(accepted);
  expect(await stateOf(client)).toEqual(await stateOf(upgraded));
});

it('small machines of both versions read and compare the snapshots of each other', async () => {
  const [group, release, members] = [new LocalGroup(), await loadRelease(), await freeAddresses(3)];
  const running = new Map<number, RaftMember<number>>();
  onTestFinished(async () => {
    await Promise.all([...running.values()].map((member) => member.stop()));
    await group.end();
  });
  const start = async (id: number, library: typeof present) => {
    await running.get(id)?.stop();
    const stateMachine = library.createStateMachine({
      state: Object.freeze({ items: new Map<number, object>() }),
      apply: ({ items }, name) => items.set(items.size, Object.freeze({ name, at: [new Date(0)] })).size,
    });
    const member = await library.startRaft({
      ...{ id, members, stateMachine, directory: group.directoryOf(id) },
      onWarning: (text) => void group.warnings.push(text),
      nodeOptions: { tickIntervalMs: 30 },
    });
    running.set(id, member);
    const { result } = await member.propose('x');
    await member.node.snapshot();
    return { result, state: stateMachine.state };
  };
  const differences = () => group.warnings.filter((text) => text.includes('differs'));
  const [, , third] = await Promise.all([1, 2, 3].map((id) => start(id, release)));
  for (const [at, library] of [present, release, present].entries())
    expect((await start(1, library)).result).toBe(4 + at);
  // A planted difference on member 3 shows that the versions do compare their states.
  third?.state.items.set(0, {});
  await start(2, release);
  await expect
    .poll(() => differences().join(), { timeout: 60_000 })
    .toMatch(/member 3 differs from member 1/u);
  expect(differences().filter((text) => !text.includes('member 3'))).toEqual([]);
});

it('a group of five moves from a list to replicas one member at a time, and then scales to three', async () => {
  const [group, release, replicas] = [new LocalGroup(), await loadRelease(), await freePattern()];
  onTestFinished(() => group.end());
  const ids = [5, 4, 3, 2, 1];
  group.members = Object.fromEntries(ids.map((id) => [id, replicas.address.replace('{n}', String(id - 1))]));
  const members = await Promise.all(ids.map((id) => group.start(id, {}, release)));
  await Promise.all(members.map((each) => each.map('m').set('before', true)));
  for (const [at, id] of ids.entries()) {
    await members[at]?.stop();
    const moved = (members[at] = await group.startReplica(id, { ...replicas, founding: 'never' }));
    await expect.poll(() => moved.member.health(), { timeout: 60_000 }).toMatchObject({ isReady: true });
    await moved.map('m').set('moved', id);
    for (const each of members) expect(await each.map('m').get('moved')).toBe(id);
  }
  await Promise.all(members.splice(0, 2).map((each) => each.stop()));
  for (const each of members) {
    expect(await each.map('m').get('before')).toBe(true);
    expect(each.member.node.status().confState.voters).toEqual([1, 2, 3]);
  }
});
