/** Any member accepts a write with `forward`. All times are simulated, and the ledgers are the oracle. */
import { describe, expect, it } from 'vitest';
import { decodeConfChange, toLogIndex, toTerm } from '../../src/core/index.ts';
import type { Message, RaftNode } from '../../src/index.ts';
import { BatchOutcomes } from '../../src/runtime/forwarding/batch-outcomes.ts';
import { bytes, Cluster, type ClusterOptions } from './cluster.ts';

const FORWARD = { forward: true } as const;

async function start(options: ClusterOptions = {}) {
  const cluster = await Cluster.start(options);
  const leader = await cluster.leader();
  await cluster.converge();
  const { clock, network } = cluster;
  const [follower = expect.unreachable(), other = expect.unreachable()] = cluster.nodes.filter(
    (node) => node !== leader,
  );
  // This opens the session.
  await clock.resolve(follower.propose('first', FORWARD));
  const textsOf = (node: RaftNode<number>) => cluster.site(node.id).stateMachine.texts.slice(1);
  return { clock, cluster, follower, leader, network, other, textsOf };
}

const isNote = ({ type, context }: Message, kind = '') =>
  type === 'MsgHelloResp' &&
  new RegExp(`^forward .*"kind":"${kind}`, 'u').test(new TextDecoder().decode(context));

/** Keeps two writes of each member on their way, until `work` has ended. Returns the outcomes. */
async function whileWriting(
  cluster: Cluster,
  writers: readonly RaftNode<number>[],
  work: () => Promise<void>,
) {
  const outcomes: string[] = [];
  let isOver = false;
  const loops = [...writers, ...writers].map(async (node) => {
    // Equal commands are the hard case, because the log cannot tell whose they are.
    while (!isOver) outcomes.push(await node.propose('add', FORWARD).then(() => 'applied', String));
  });
  await work();
  isOver = true;
  await cluster.clock.resolve(Promise.all(loops));
  return outcomes;
}

it('each member gets the results of its commands, in the order of its calls', async () => {
  const { clock, cluster, textsOf } = await start();
  for (const node of cluster.nodes) {
    const texts = ['a', 'b', 'c'].map((text) => text + node.id);
    const outcomes = await clock.resolve(Promise.all(texts.map((text) => node.propose(text, FORWARD))));
    expect(textsOf(node).slice(-3)).toEqual(texts);
    const { records } = cluster.site(node.id).stateMachine;
    expect(outcomes.map(({ index }) => index)).toEqual(records.slice(-3).map(({ index }) => index));
    expect(new Set(outcomes.map(({ result }) => result)).size).toBe(3);
  }
});

it('a follower still refuses a proposal without the option', async () => {
  const { cluster, follower, leader } = await start();
  expect(await cluster.failure(follower.propose('a'))).toMatchObject({
    code: 'notLeader',
    leaderId: leader.id,
  });
});

it('a forwarded write waits for no timer', async () => {
  const { clock, follower, textsOf } = await start();
  await Promise.all([follower.propose('a', FORWARD), clock.settle()]);
  expect(textsOf(follower)).toEqual(['a']);
});

it('a write before the first election waits for it', async () => {
  const cluster = await Cluster.start();
  await cluster.clock.resolve(
    Promise.all(cluster.nodes.map((node) => node.propose(`from ${node.id}`, FORWARD))),
  );
  await cluster.converge();
  expect(cluster.site(1).stateMachine.texts.toSorted()).toEqual(['from 1', 'from 2', 'from 3']);
});

describe('a planned handover fails no write', () => {
  const faults = { latencyMsMin: 1, latencyMsMax: 9, reorderProbability: 0.3, duplicateProbability: 0.1 };

  it('with transferLeadership', async () => {
    const { clock, cluster, leader, textsOf } = await start({ faults });
    const outcomes = await whileWriting(cluster, cluster.nodes, async () => {
      for (let round = 0; round < 15; round += 1) {
        await clock.advance(40 + round);
        await clock.resolve((await cluster.leader()).transferLeadership());
      }
    });
    await cluster.converge();
    expect(outcomes.length).toBeGreaterThan(100);
    expect(outcomes).toEqual(textsOf(leader).map(() => 'applied'));
  });

  it.each([1, 2, 3, 4, 5])('with stop (seed %i)', async (seed) => {
    const { clock, cluster, follower, leader, other, textsOf } = await start({ faults, seed });
    const outcomes = await whileWriting(cluster, [follower, other], async () => {
      await clock.advance(100);
      await clock.resolve(leader.stop());
      await clock.advance(100);
    });
    await clock.advance(500);
    expect(outcomes).toEqual(textsOf(follower).map(() => 'applied'));
  });
});

it('lost, repeated and late messages apply each command once', async () => {
  const { clock, cluster, follower, leader, network, textsOf } = await start();
  network.setFaults({
    dropProbability: 0.15,
    duplicateProbability: 0.3,
    reorderProbability: 0.5,
    latencyMsMax: 30,
  });
  const texts = Array.from({ length: 60 }, (_, at) => `write ${at}`);
  const writes = [];
  for (const text of texts) {
    writes.push(follower.propose(text, FORWARD));
    await clock.advance(25);
  }
  await clock.resolve(Promise.all(writes));
  await cluster.converge();
  expect(textsOf(leader)).toEqual(texts);
});

describe('after a crash of the leader, a write', () => {
  it.each<[string, (message: Message) => boolean]>([
    ['that it has not received succeeds', ({ type }) => type !== 'MsgProp'],
    ['that it has not replicated succeeds', ({ type }) => type !== 'MsgApp'],
    [
      'that it has neither replicated nor answered succeeds',
      (each) => each.type !== 'MsgApp' && !isNote(each),
    ],
    ['that it has replicated and answered succeeds', ({ type }) => type !== 'MsgAppResp'],
  ])('%s', async (_name, keep) => {
    const { clock, cluster, follower, leader, network, textsOf } = await start();
    network.setFilter(keep);
    const first = follower.propose('a', FORWARD);
    await clock.settle();
    await cluster.crash(leader.id);
    network.setFilter(undefined);
    await clock.resolve(Promise.all([first, follower.propose('b', FORWARD)]));
    expect(textsOf(follower)).toEqual(['a', 'b']);
  });

  it('that it has replicated without an answer is unknown, and is not repeated', async () => {
    const { clock, cluster, follower, leader, network, textsOf } = await start();
    network.setFilter((message) => !isNote(message));
    const failure = follower.propose('a', FORWARD).catch((error: unknown) => error);
    await clock.settle();
    await cluster.crash(leader.id);
    network.setFilter(undefined);
    await clock.resolve(follower.propose('b', FORWARD));
    expect(await failure).toMatchObject({ code: 'outcomeUnknown', outcome: 'unknown' });
    expect(textsOf(follower)).toEqual(['a', 'b']);
  });
});

it('a late answer finds the result of an entry that is already applied', async () => {
  const { clock, follower, network, textsOf } = await start();
  network.setFilter((message) => !isNote(message));
  const write = follower.propose('a', FORWARD);
  await clock.until(() => textsOf(follower).length > 0);
  const { appliedIndex } = follower.status();
  network.setFilter(undefined);
  expect(await clock.resolve(write)).toMatchObject({ index: appliedIndex });
  expect(textsOf(follower)).toEqual(['a']);
});

it.each([true, false])(
  'a write that a snapshot covers is unknown, and is not repeated (answered: %s)',
  async (isAnswered) => {
    const { clock, cluster, follower, leader, network, other, textsOf } = await start({
      options: { logRetentionEntries: 0, logRetentionMaxEntries: 0 },
    });
    network.setFilter((message) => message.to !== follower.id || (isAnswered && isNote(message)));
    const failure = follower.propose('a', FORWARD).catch((error: unknown) => error);
    await clock.settle();
    network.isolate(follower.id);
    await clock.resolve(leader.transferLeadership(other.id));
    await clock.resolve(other.propose('b'));
    await clock.resolve(other.snapshot());
    await clock.advance(300);
    await cluster.crash(leader.id);
    network.setFilter(undefined);
    network.heal();
    expect(await clock.resolve(failure)).toMatchObject({ code: 'outcomeUnknown' });
    await clock.resolve(follower.propose('c', FORWARD));
    expect(textsOf(follower)).toEqual(['a', 'b', 'c']);
  },
);

it('a restarted member does not get the answers of its earlier process', async () => {
  const { clock, cluster, follower, leader, textsOf } = await start({ options: { randomSeed: 7 } });
  await cluster.crash(follower.id);
  await clock.advance(10);
  await clock.resolve((await cluster.startNode(follower.id)).propose('a', FORWARD));
  expect(textsOf(leader)).toEqual(['a']);
});

describe('a leader that does not hear a member', () => {
  it('makes the write fail with notLeader, at once from the second one on', async () => {
    const { clock, cluster, leader, network, other, textsOf } = await start();
    network.setFilter((message) => !isNote(message));
    const expected = { code: 'notLeader', leaderId: leader.id, outcome: 'notCommitted' };
    expect(await cluster.failure(other.propose('a', FORWARD))).toMatchObject(expected);
    const failedAt = clock.now();
    expect(await cluster.failure(other.propose('b', FORWARD))).toMatchObject(expected);
    expect([clock.now(), textsOf(leader)]).toEqual([failedAt, []]);
  });

  it('cannot append a batch as a proposal, because it begins with an invalid membership change', async () => {
    const { clock, follower, network } = await start();
    const sent: Message[] = [];
    network.setFilter((message) => sent.push(message) > 0);
    await clock.resolve(follower.propose('a', FORWARD));
    const header = sent.find(({ type }) => type === 'MsgProp')?.entries[0] ?? expect.unreachable();
    expect(header.type).toBe('confChangeV2');
    expect(() => decodeConfChange(header.data)).toThrow('format version');
  });
});

describe('a leader that has not answered yet still gets the write', () => {
  it('after a partition', async () => {
    const { clock, network, other, textsOf } = await start();
    network.isolate(other.id);
    other.setCampaignPriority('low');
    const write = other.propose('a', FORWARD);
    await clock.advance(3_000);
    network.heal();
    await clock.resolve(write);
    expect(textsOf(other)).toEqual(['a']);
  });

  it('long after a lost request', async () => {
    const { clock, cluster, network, other, textsOf } = await start();
    network.setFilter((message) => !isNote(message));
    await cluster.failure(other.propose('a', FORWARD));
    network.setFilter(undefined);
    await clock.advance(2_000);
    await clock.resolve(other.propose('b', FORWARD));
    expect(textsOf(other)).toEqual(['b']);
  });
});

it.each([true, false])('a removed member cannot write (knows it: %s)', async (knows) => {
  const { clock, cluster, follower, leader, network, textsOf } = await start();
  network.setFilter((message) => knows || message.to !== follower.id || isNote(message));
  await clock.resolve(leader.remove(follower.id));
  await clock.advance(200);
  const calledAt = clock.now();
  expect(await cluster.failure(follower.propose('a', FORWARD))).toMatchObject({ code: 'notCommitted' });
  expect([clock.now(), textsOf(leader)]).toEqual([calledAt, []]);
});

it('a member forgets the commands whose callers have given up', () => {
  const [awaited, given] = [{ data: bytes('a') }, { data: bytes('b') }];
  const waiting = new Set([awaited, given]);
  const ignore = () => undefined;
  const outcomes = new BatchOutcomes<typeof given, number>({
    has: (write) => waiting.has(write),
    committed: ignore,
    returned: ignore,
    unknown: ignore,
  });
  outcomes.sent([awaited, given], toTerm(1));
  outcomes.place(toLogIndex(5));
  for (const write of [given, awaited]) {
    expect(outcomes.isEmpty).toBe(false);
    waiting.delete(write);
    outcomes.prune();
  }
  expect(outcomes.isEmpty).toBe(true);
});

describe('a write without a majority', () => {
  it('times out as not committed if it has not left', async () => {
    const { clock, cluster, follower, network } = await start();
    network.isolate(follower.id);
    await clock.until(() => follower.status().leaderId === 0);
    expect(await cluster.failure(follower.propose('a', FORWARD))).toMatchObject({
      outcome: 'notCommitted',
      message: expect.stringContaining('no leader') as string,
    });
  });

  it('can be aborted, and is then unknown only if it has left', async () => {
    const { clock, cluster, follower, network, textsOf } = await start();
    network.setFilter(({ type }) => type !== 'MsgProp');
    const abort = new AbortController();
    const propose = (text: string) =>
      follower.propose(text, { ...FORWARD, signal: abort.signal }).catch((error: unknown) => error);
    const sent = propose('a');
    await clock.settle();
    const queued = propose('b');
    abort.abort();
    expect(await Promise.all([sent, queued])).toMatchObject([
      { outcome: 'unknown' },
      { outcome: 'notCommitted' },
    ]);
    network.setFilter(undefined);
    await cluster.clock.resolve(follower.propose('c', FORWARD));
    expect(textsOf(follower)).not.toContain('b');
  });

  it('counts toward the limit on memory', async () => {
    const { cluster, follower } = await start({ options: { pendingProposalsMaxBytes: 2000 } });
    const first = follower.propose('x'.repeat(1000), FORWARD);
    expect(await cluster.failure(follower.propose('x'.repeat(1000), FORWARD))).toMatchObject({
      code: 'overloaded',
    });
    await cluster.clock.resolve(first);
  });
});

it('a command that is too large for the leader fails alone', async () => {
  const { clock, cluster, follower, textsOf } = await start({ options: { proposalMaxBytes: 10 } });
  await cluster.crash(follower.id);
  const node = await cluster.startNode(follower.id, { proposalMaxBytes: 100 });
  const writes = ['a', 'x'.repeat(11), 'b'].map((text) => node.propose(text, FORWARD));
  expect(await clock.resolve(Promise.allSettled(writes))).toMatchObject([
    { status: 'fulfilled' },
    { reason: { code: 'invalidArgument' } },
    { status: 'fulfilled' },
  ]);
  expect(textsOf(node)).toEqual(['a', 'b']);
});

it('a follower that stops finishes its writes first', async () => {
  const { clock, follower, textsOf } = await start();
  await clock.resolve(Promise.all([follower.propose('a', FORWARD), follower.stop()]));
  expect(textsOf(follower)).toEqual(['a']);
});

describe('a repeatable batch', () => {
  it('is applied without a timer, and without a message that has only the commit index', async () => {
    const { clock, follower, network, textsOf } = await start({ options: { commitIndexDelayMs: 0 } });
    await clock.advance(50);
    const types: string[] = [];
    network.setFilter(({ type }) => types.push(type) > 0);
    await Promise.all([follower.proposeInOrder([bytes('a'), bytes('b')], follower.id, true), clock.settle()]);
    expect(textsOf(follower)).toEqual(['a', 'b']);
    expect(types.toSorted()).toEqual([
      'MsgApp',
      'MsgApp',
      'MsgAppResp',
      'MsgAppResp',
      'MsgHelloResp',
      'MsgProp',
    ]);
  });

  it('fails with notLeader until the member has a session', async () => {
    const { clock, cluster, other, textsOf } = await start();
    expect(await cluster.failure(other.proposeInOrder([bytes('a')], undefined, true))).toMatchObject({
      code: 'notLeader',
    });
    await clock.settle();
    await clock.resolve(other.proposeInOrder([bytes('b')], undefined, true));
    await cluster.converge();
    expect(textsOf(other)).toEqual(['b']);
  });

  it('fails as unknown if it gets no answer', async () => {
    const { cluster, follower, network } = await start();
    network.setFilter(({ type }) => type !== 'MsgProp');
    expect(await cluster.failure(follower.proposeInOrder([bytes('a')], undefined, true))).toMatchObject({
      code: 'outcomeUnknown',
    });
  });
});
