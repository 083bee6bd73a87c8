import { createHash } from 'node:crypto';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { isRaftError } from '../../src/index.ts';
import type { Coordination, CoordinationClient, JsonValue } from '../../src/index.ts';
import { freeAddresses, LocalGroup } from '../local-group.ts';

const nested = (levels: number, core = ''): string => '['.repeat(levels) + core + ']'.repeat(levels);
const setting = (key: string, json: string): string =>
  `{"type":"set","map":"m","key":"${key}","value":${json}}`;

/** Appends an entry without any check, as it can be in a stored log. */
async function append(members: readonly Coordination[], data: string | Uint8Array): Promise<void> {
  await members[0]?.member.catchUp();
  const leader = members.find(({ member }) => member.node.status().role === 'leader');
  await leader?.member.node.proposeInOrder([Buffer.from(data)]);
}

async function digestOf(shared: CoordinationClient): Promise<string> {
  await shared.map('m').get('k');
  const { maps, locks, runs, sessions } = shared.lock('any').group.state;
  const state = [maps.save(), locks.save(), runs.save(), [...sessions.keys()]];
  return createHash('sha256').update(JSON.stringify(state)).digest('hex');
}

async function startOne(): Promise<{ group: LocalGroup; shared: Coordination }> {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  group.members = await freeAddresses(1);
  return { group, shared: await group.start(1) };
}

it('a value can have 256 levels, and a deeper one is refused, also if the caller skips its checks', async () => {
  const { shared } = await startOne();
  const map = shared.map('m');
  const refusal = { code: 'invalidArgument', message: expect.stringContaining('256 levels') as string };
  const deepest = JSON.parse(nested(256, JSON.stringify(`\\"${'['.repeat(300)}\\`))) as JsonValue;
  expect(await map.set('k', deepest)).toBe(true);
  expect(await map.transact([{ key: 'k', value: deepest }])).toBe(true);
  for (const levels of [257, 6_000, 200_000]) {
    const value = JSON.parse(nested(levels)) as JsonValue;
    await expect(map.set('k', value)).rejects.toMatchObject(refusal);
    await expect(map.transact([{ key: 'k', value }])).rejects.toMatchObject(refusal);
    await expect(shared.member.propose(setting('k', nested(levels)))).rejects.toMatchObject(refusal);
  }
  expect(await map.get('k')).toEqual(deepest);
});

it('deeper values that are already in the log survive a replay and a snapshot, and reach clients', async () => {
  const { group, shared } = await startOne();
  const client = await group.connect();
  await client.map('m').get('k');
  const json = nested(50_000, '{"1":[],"__proto__":{},"a\\"":[1.5,null,"\\ud800",true]}');
  await append([shared], setting('deep', json));
  const jsonIn = async (each: CoordinationClient): Promise<string | undefined> => {
    await each.map('m').get('deep');
    return each.lock('any').group.state.maps.get('m', 'deep')?.json;
  };
  expect(await jsonIn(client)).toBe(json);
  await shared.stop();
  const replayed = await group.start(1);
  expect(await jsonIn(replayed)).toBe(json);
  await replayed.member.node.snapshot();
  await replayed.stop();
  expect(await jsonIn(await group.start(1))).toBe(json);
});

it('no caller can raise the group to a level that stops its members', async () => {
  const { shared } = await startOne();
  await expect(shared.member.propose('{"type":"raise","level":99}')).rejects.toMatchObject({
    code: 'invalidArgument',
  });
  for (const entry of ['{"type":"raise","level":99}', 'raft/version 0 99\n'])
    await expect(shared.member.node.propose(Buffer.from(entry))).rejects.toMatchObject({
      code: 'invalidArgument',
    });
  expect(await shared.map('m').set('k', 1)).toBe(true);
});

const anyJson = fc.oneof(
  fc.json({ maxDepth: 2 }),
  fc.constantFrom('null', '1e999', '-0', '{"toString":0,"valueOf":0}', '[null]', '"\\ud800"'),
  fc.constantFrom(257, 6_000).map((levels) => nested(levels)),
);
const mostly = (...usual: readonly string[]): fc.Arbitrary<string | undefined> =>
  fc.oneof({ weight: 10, arbitrary: fc.constantFrom(...usual) }, anyJson, fc.constant(undefined));
const objectOf = (fields: Readonly<Record<string, fc.Arbitrary<string | undefined>>>): fc.Arbitrary<string> =>
  fc.record(fields).map((values) => {
    const present = Object.entries(values).filter(([, json]) => json !== undefined);
    return `{${present.map(([name, json]) => `"${name}":${json}`).join()}}`;
  });
const listOf = (item: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.oneof(
    { weight: 10, arbitrary: fc.array(item, { maxLength: 2 }).map((items) => `[${items.join()}]`) },
    anyJson,
  );
const [name, count] = [mostly('"a"', '"b"'), mostly('0', '1', '2')];
const request = { lock: name, session: name, request: count };
const change = {
  map: name,
  maxBytes: mostly('null', '50'),
  under: fc.oneof(fc.constant('[]'), listOf(objectOf(request))),
};
const FIELDS = {
  open: {
    session: name,
    directory: name,
    ttlMs: fc.constantFrom('1e9', nested(6_000)),
    after: mostly('1e9'),
  },
  renew: { session: name },
  end: { session: name, other: anyJson },
  acquire: { ...request, ifFree: mostly('true', 'false') },
  release: request,
  claim: { job: name, timeMs: mostly('1', '2', '1e308'), dropsFuture: mostly('true', 'false') },
  set: { ...change, key: name, value: anyJson },
  sets: { sets: listOf(objectOf({ ...change, type: mostly('"set"'), key: name, value: anyJson })) },
  transact: {
    ...change,
    versions: listOf(mostly('["c",0]').map(String)),
    writes: listOf(objectOf({ key: name, value: anyJson })),
    session: fc.option(name, { nil: undefined, freq: 2 }),
  },
  unknown: {},
};
const commands = Object.entries(FIELDS).map(([type, fields]) =>
  objectOf({ type: mostly(`"${type}"`), ...fields }),
);
const proposal = fc.oneof(...commands, anyJson, fc.uint8Array({ minLength: 1 }));

it('whatever is proposed, no member stops, and members, clients and snapshots agree', async () => {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  const options = { nodeOptions: { tickIntervalMs: 100 } };
  const members: Coordination[] = await group.startThree(options);
  const client = await group.connect();
  const ignoreRefusal = (error: unknown): void => expect(isRaftError(error), String(error)).toBe(true);
  const step = fc.tuple(proposal, fc.constantFrom<number | 'log'>(0, 1, 2, 'log', 'log', 'log'));
  const expectAgreement = async (): Promise<void> =>
    expect(new Set(await Promise.all([...members, client].map(digestOf))).size).toBe(1);
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 60, maxLength: 60 }), async (steps) => {
      const proposals = steps.map(
        async ([data, way]) =>
          await (way === 'log' ? append(members, data) : members[way]?.member.propose(data)),
      );
      await Promise.all(proposals.map((each) => each.catch(ignoreRefusal)));
      expect(members.map(({ member }) => member.node.status().fatal)).toEqual([
        undefined,
        undefined,
        undefined,
      ]);
      await expectAgreement();
    }),
    { numRuns: 8, endOnFailure: true },
  );
  await members[0]?.member.node.snapshot();
  await members[0]?.stop();
  members[0] = await group.start(1, options);
  await expectAgreement();
  expect(group.errors).toEqual([]);
});
