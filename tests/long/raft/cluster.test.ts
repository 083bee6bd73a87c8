/** Tests a cluster of three voters and a learner in separate processes. */
import { randomUUID } from 'node:crypto';
import { credentials, Metadata, status, type ServiceError } from '@grpc/grpc-js';
import { toJson, OUTCOME_KEY, journal } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { all, append, call, commitOf, listing, stubs, type Stubs } from '../../support/server/calls.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

let cluster: TestCluster;
const clients = new Map<number, Stubs>();
const LEARNER = 4;

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 3, learners: 1 });
  for (const { id, grpc } of cluster.places) clients.set(id, stubs(grpc));
});

afterAll(async () => {
  for (const client of clients.values()) client.close();
  await cluster.stop();
});

function client(id: number): Stubs {
  const found = clients.get(id);
  if (found === undefined) throw new Error(`no client for node ${String(id)}`);
  return found;
}

/** Returns the log of the leader. Other members can be a moment behind. */
async function leadersLog(): Promise<string[]> {
  return listing(client((await cluster.leader()).place.id));
}

async function followerId(): Promise<number> {
  const leader = await cluster.leader();
  return leader.place.id === 1 ? 2 : 1;
}

/** Repeats an append with the same request ID until a member accepts it. */
async function appendSomewhere(message: string, deadlineMs = 20_000): Promise<number> {
  const headers = { 'x-pact-request-id': randomUUID() };
  const deadline = performance.now() + deadlineMs;
  for (let turn = 0; ; turn += 1) {
    const { id } = cluster.running[turn % cluster.running.length]?.place ?? { id: 1 };
    try {
      return await append(
        client(id),
        commitOf(`net.${message}`, '1', 'Global', { policy_ref: message }),
        headers,
      );
    } catch (error) {
      if ((error as ServiceError).code !== status.UNAVAILABLE || performance.now() > deadline) throw error;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }
}

/** Waits until all members have the same log of at least `count` entries. Returns it. */
async function sameLogEverywhere(count: number): Promise<string[]> {
  const running = cluster.running.map((node) => client(node.place.id));
  await expect
    .poll(async () => (await Promise.all(running.map(listing))).map((lines) => lines.length), {
      timeout: 60_000,
    })
    .toEqual(running.map(() => count));
  const [first = [], ...others] = await Promise.all(running.map(listing));
  for (const other of others) expect(other).toEqual(first);
  return first;
}

describe('a cluster of three voters and a learner', () => {
  test('accepts writes at any member, and all members have the same log', async () => {
    for (const { id } of cluster.places) {
      const sequence = await append(client(id), commitOf(`vm.node${String(id)}`, '1'));
      expect(sequence).toBe(id - 1);
    }
    expect(await sameLogEverywhere(4)).toHaveLength(4);
  });

  test('does not forward a call twice', async () => {
    const error: ServiceError = await append(client(await followerId()), commitOf('a', '1'), {
      'x-pact-forwarded-by': '9',
    }).then(
      () => {
        throw new Error('expected a refusal');
      },
      (reason: ServiceError) => reason,
    );
    expect(error.code).toBe(status.UNAVAILABLE);
    expect(error.metadata.get(OUTCOME_KEY)).toEqual([]);
  });

  test('forwards the request ID, so that a repeated write at another follower happens once', async () => {
    const headers = { 'x-pact-request-id': 'once' };
    const sequences = await Promise.all(
      [1, 2, 3, 4].map((id) => append(client(id), commitOf('vm.once', '1'), headers)),
    );
    expect(new Set(sequences).size).toBe(1);
  });

  test('has the same refusals on followers and on the leader', async () => {
    const write = append(
      client(await followerId()),
      commitOf('a', '1', 'Global', { parent: 4_000 as never }),
    );
    const error = await write.then(
      () => undefined,
      (reason: ServiceError) => reason,
    );
    expect(error?.code).toBe(status.FAILED_PRECONDITION);
    expect(error?.metadata.get('x-pact-validation-code')).not.toEqual([]);
  });

  test('appends a stream at a follower in order', async () => {
    const before = (await leadersLog()).length;
    const stream = client(await followerId()).append.appendStream();
    const sequences: number[] = [];
    const done = new Promise<void>((resolve, reject) => {
      stream.on('data', ({ outcomes }: journal.AppendStreamResponse) => {
        for (const { outcome } of outcomes) {
          if (outcome?.$case === 'appended') sequences.push(outcome.value.sequence ?? -1);
          else reject(new Error(JSON.stringify(outcome)));
        }
        if (sequences.length === 300) stream.end();
      });
      stream.on('end', resolve);
      stream.on('error', reject);
    });
    for (let batch = 0; batch < 3; batch += 1) {
      stream.write({
        items: Array.from({ length: 100 }, (_, index) => ({
          correlationId: batch * 100 + index,
          requestId: '',
          command: { $case: 'entry' as const, value: toJson(commitOf('vm.bulk', String(index))) },
        })),
      });
    }
    await done;
    expect(sequences).toEqual(Array.from({ length: 300 }, (_, index) => before + index));
  });

  test('a learner serves boots, and shows the progress of all members', async () => {
    await appendSomewhere('for-boot');
    await append(client(1), commitOf('kernel.sched', '1', { VCluster: 'ml' }));
    await expect
      .poll(
        async () => {
          const chunks = await all(
            client(LEARNER).boot.streamBootConfig({
              nodeId: 'n1',
              vclusterId: 'ml',
              lastKnownVersion: undefined,
            }),
          ).catch(() => []);
          return chunks.map(({ chunk }) => chunk?.$case);
        },
        { timeout: 60_000 },
      )
      .toEqual(['baseOverlay', 'nodeDelta', 'complete']);
    const { cluster: service } = client(LEARNER);
    const { role, members } = await call(service, service.getStatus.bind(service), {});
    expect(role).toBe('learner');
    expect(members.map((member) => member.role).sort()).toEqual([
      'follower',
      'follower',
      'leader',
      'learner',
    ]);
    expect(members.every((member) => (member.matchIndex ?? 0) > 0)).toBe(true);
  });

  test('a boot with a minimum sequence gets a consistent configuration under load, at every member', async () => {
    const leader = (await cluster.leader()).place.id;
    const replicas = [await followerId(), LEARNER];
    let acknowledged = -1;
    let running = true;
    const commits = (async () => {
      // Commit the same value to the virtual cluster and to the node, to detect a mixture of two states.
      for (let round = 0; running; round += 1) {
        await append(client(leader), commitOf('kernel.race', String(round), { Node: 'racer' }));
        acknowledged = await append(
          client(leader),
          commitOf('kernel.race', String(round), { VCluster: 'race' }),
        );
      }
    })();
    try {
      await expect.poll(() => acknowledged, { timeout: 60_000 }).toBeGreaterThan(0);
      for (let count = 0; count < 40; count += 1) {
        const atLeast = acknowledged;
        const fence = new Metadata();
        fence.set('x-pact-min-sequence', String(atLeast));
        const at = client(replicas[count % replicas.length] ?? LEARNER);
        const request = { nodeId: 'racer', vclusterId: 'race', lastKnownVersion: undefined };
        const chunks = (await all(at.boot.streamBootConfig(request, fence))).map(({ chunk }) => chunk);
        const overlay = chunks.find((chunk) => chunk?.$case === 'baseOverlay');
        const end = chunks.find((chunk) => chunk?.$case === 'complete');
        expect(overlay?.value.version).toBeGreaterThanOrEqual(atLeast);
        expect(end?.value.baseVersion).toBe(overlay?.value.version);
        // The commit of the node is the first one in each round, so the versions differ by one.
        expect(Math.abs((end?.value.baseVersion ?? 0) - (end?.value.nodeVersion ?? 0))).toBe(1);
      }
    } finally {
      running = false;
      await commits;
    }
  });

  test('accepts commits after kill -9 of the leader, and loses none', async () => {
    const sequence = await appendSomewhere('before-the-kill');
    const before = await sameLogEverywhere(sequence + 1);
    const leader = await cluster.leader();
    await leader.kill('SIGKILL');
    // Some clients do not repeat a failed call and send no request ID. Each survivor holds it until there is a leader.
    const held = cluster.running.map(({ place }) => append(client(place.id), commitOf('a', '1')));
    const next = [0, 1, 2].map((at) => before.length + at);
    expect((await Promise.all(held)).toSorted((a, b) => a - b)).toEqual(next);
    await appendSomewhere('after-the-kill');
    cluster.startNode(leader.place.id);
    await cluster.leader();
    const log = await sameLogEverywhere(before.length + 4);
    expect(log.slice(0, before.length)).toEqual(before);
    expect(log.at(-1)).toContain('after-the-kill');
  });

  test('makes a write once if the leader hangs before it answers the member that has forwarded it', async () => {
    const leader = await cluster.leader();
    const follower = client(await followerId());
    process.kill(leader.pid, 'SIGSTOP');
    const entry = commitOf('a', '1', 'Global', { policy_ref: 'sent-to-a-leader-that-hangs' });
    const sequence = await append(follower, entry).finally(() => process.kill(leader.pid, 'SIGCONT'));
    await cluster.leader();
    const log = await sameLogEverywhere(sequence + 1);
    expect(log.filter((line) => line.includes('that-hangs'))).toHaveLength(1);
  });

  test('ends the wait of an append stream if the leader hangs', async () => {
    const leader = await cluster.leader();
    const follower = cluster.node(await followerId()).place.grpc;
    const appends = new journal.JournalAppendServiceClient(follower, credentials.createInsecure());
    onTestFinished(() => appends.close());
    const stream = appends.appendStream();
    const responses: AsyncIterator<journal.AppendStreamResponse> = stream[Symbol.asyncIterator]();
    const outcomeOf = async (correlationId: number) => {
      const command = { $case: 'entry', value: toJson(commitOf('a', String(correlationId))) } as const;
      stream.write({ items: [{ correlationId, requestId: '', command }] });
      return ((await responses.next()).value as journal.AppendStreamResponse).outcomes[0]?.outcome;
    };
    expect(await outcomeOf(1)).toMatchObject({ $case: 'appended' });
    process.kill(leader.pid, 'SIGSTOP');
    const lost = await outcomeOf(2).finally(() => process.kill(leader.pid, 'SIGCONT'));
    stream.end();
    expect(lost?.value).toMatchObject({
      reason: expect.stringContaining('another member leads now') as unknown,
      outcomeUnknown: true,
    });
    await cluster.leader();
  });

  test('refuses writes with UNAVAILABLE without a leader, and still answers reads', async () => {
    const survivor = await followerId();
    const others = [1, 2, 3].filter((id) => id !== survivor);
    await Promise.all(others.map((id) => cluster.node(id).kill('SIGKILL')));
    await expect
      .poll(async () => (await cluster.node(survivor).health())?.leader_id, { timeout: 60_000 })
      .toBe(0);
    const headers = { 'x-pact-request-id': 'repeated-by-the-client' };
    await expect(append(client(survivor), commitOf('a', '1'), headers)).rejects.toMatchObject({
      code: status.UNAVAILABLE,
    });
    expect((await cluster.node(survivor).http('/ready')).status).toBe(503);
    expect((await cluster.node(survivor).http('/health')).status).toBe(200);
    expect((await listing(client(survivor))).length).toBeGreaterThan(40);
    for (const id of others) cluster.startNode(id);
    await cluster.leader();
    await appendSomewhere('with-a-leader-again');
  });

  test('transfers leadership on SIGTERM, so that writes wait for no election timeout', async () => {
    const leader = await cluster.leader();
    const stopped = leader.kill('SIGTERM');
    await appendSomewhere('while-it-stops');
    await stopped;
    cluster.startNode(leader.place.id);
    await cluster.leader();
    expect(await leader.exited).toEqual({ code: 0, signal: null });
    // Without the transfer, the others would elect a leader only after this one has ended.
    const whileStopping = leader.log.slice(leader.log.indexOf('"stopping"'));
    expect(whileStopping).toMatch(new RegExp(`"leader_id":[^0${String(leader.place.id)}]`, 'u'));
    expect(whileStopping).not.toContain('cannot transfer leadership');
  });
});
