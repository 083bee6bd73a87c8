import { credentials, Metadata, status } from '@grpc/grpc-js';
import type { ClientReadableStream, ServiceError } from '@grpc/grpc-js';
import fc from 'fast-check';
import { afterEach, describe, expect, it } from 'vitest';
import { stream } from '@pact-journal/journal-proto';
import type { ConfigEntry, EntryScope, EntrySeq, EntryWrites } from '@pact-journal/journal-state';
import {
  aCommit,
  aDelta,
  anIdentity,
  aPolicy,
  aRollback,
  node,
  nodes,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { LogCopy } from '../../../../tests/support/log-copy.ts';
import { Replica } from '../support/replica.ts';
import type { ReplicaOptions } from '../support/replica.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function start(
  options: ReplicaOptions = {},
): Promise<{ replica: Replica; client: stream.BootConfigServiceClient }> {
  const replica = await Replica.start(options);
  const client = new stream.BootConfigServiceClient(replica.address, credentials.createInsecure());
  cleanups.push(
    () => replica.stop(),
    () => client.close(),
  );
  return { replica, client };
}

class Follower {
  readonly updates: stream.ConfigUpdate[] = [];
  readonly call: ClientReadableStream<stream.ConfigUpdate>;
  error: ServiceError | undefined;
  hasHeaders = false;
  follows: string | undefined;

  constructor(
    client: stream.BootConfigServiceClient,
    request: Partial<stream.SubscribeRequest>,
    follows?: string,
  ) {
    const metadata = new Metadata();
    if (follows !== undefined) metadata.set('x-pact-follows', follows);
    this.call = client.subscribeConfigUpdates(
      { nodeId: 'n1', vclusterId: 'ml', fromSequence: 0, ...request },
      metadata,
    );
    this.call.on('metadata', (headers) => {
      this.hasHeaders = true;
      this.follows = headers.get('x-pact-follows')[0]?.toString();
    });
    this.call.on('data', (update: stream.ConfigUpdate) => this.updates.push(update));
    this.call.on('error', (error: ServiceError) => (this.error = error));
    cleanups.push(() => this.call.cancel());
  }

  get sequences(): number[] {
    return this.updates.map(({ sequence }) => sequence);
  }
}

const payload = (update: stream.ConfigUpdate | undefined): unknown =>
  JSON.parse(Buffer.from(update?.update?.value ?? new Uint8Array()).toString());

const DEFAULT_BLACKLIST = ['/tmp/**', '/var/log/**', '/proc/**', '/sys/**', '/dev/**', '/run/user/**'];

/** The entry of the command `pact blacklist`. */
const blacklist = (command: string): ReturnType<typeof aCommit> =>
  aCommit(vcluster('ml'), {}, { policy_ref: `blacklist:${command}` });

const change = (scope: EntryScope, value = '1'): ReturnType<typeof aCommit> =>
  aCommit(scope, { kernel: { a: value } });

describe('SubscribeConfigUpdates', () => {
  it('sends headers before the first update', async () => {
    const { client } = await start();
    const follower = new Follower(client, {});
    await expect.poll(() => follower.hasHeaders).toBe(true);
    expect(follower.updates).toEqual([]);
  });

  it.each(['', 'ml'])('lets the watcher of "%s" keep the declarations of its scopes', async (vclusterId) => {
    const { replica, client } = await start();
    const { fixture } = replica;
    const author = anIdentity();
    const commit = (state_delta: object) => {
      const values = [{ scope: vcluster('ml'), state_delta: aDelta(state_delta) }];
      fixture.try({ type: 'CommitChange', author, change: { groups: [], moves: [], values } });
    };
    fixture.move('n1', 'ml');
    replica.append(change('Global', '1'), change(vcluster('other')), change('Global', '2'));
    replica.append(aRollback(vcluster('ml'), 1), aCommit('Global', { kernel: { a: '3', b: '1' } }));
    // The value in effect stays the same.
    commit({ kernel: { b: '1' } });
    fixture.try({ type: 'SetGroup', author, name: 'rack', node_ids: ['n2'] });
    replica.append(aCommit('Global', { kernel: { b: '2' } }));
    const follower = new Follower(client, { nodeId: '', vclusterId });
    await expect.poll(() => follower.sequences.at(-1)).toBe(8);
    const copy = new LogCopy();
    const seen = follower.updates.map((update) => {
      copy.apply((payload(update) as { written: EntryWrites }).written);
      return Object.values(copy.valuesOf('n1'))
        .map((item) => item?.value)
        .join('');
    });
    expect([...new Set(seen)]).toEqual(['', '1', '2', '31']);
    expect(seen[follower.sequences.indexOf(4)]).toBe('1');
    const isOfAll = vclusterId === '';
    expect([copy.declared.has('vcluster other'), copy.groups.has('rack')]).toEqual([isOfAll, isOfAll]);
  });

  it('tells a watcher if what an entry has written exceeds a message', async () => {
    const { replica, client } = await start();
    for (const key of ['a', 'b', 'c'])
      replica.append(aCommit('Global', { kernel: { [key]: key.repeat(1_000_000) } }));
    replica.append(aRollback('Global', 0), aRollback('Global', 2));
    const follower = new Follower(client, { nodeId: '', fromSequence: 4 });
    await expect.poll(() => follower.sequences).toEqual([4]);
    expect(payload(follower.updates[0])).toMatchObject({
      written: { incomplete: true, previous: 3, values: [] },
    });
  });

  it('ends only the subscriptions that need an entry which the disk has lost', async () => {
    const { replica, client } = await start();
    const { journal } = replica.fixture;
    // The large values seal the first segment.
    replica.append(...['a', 'b', 'c'].map((letter) => change('Global', letter.repeat(600_000))));
    journal.apply({ command: { type: 'RaiseFeatureLevel' }, rules: 7, time: journal.clock });
    const read = (): never => {
      throw new Error('input/output error');
    };
    journal.evict({ source: { read }, has: () => true });
    const current = new Follower(client, { fromSequence: 3 });
    for (const fromSequence of [0, 1]) {
      const behind = new Follower(client, { fromSequence });
      await expect.poll(() => behind.error?.code).toBe(status.UNAVAILABLE);
      expect(behind.error?.details).toContain('input/output error');
    }
    replica.append(change('Global'));
    await expect.poll(() => current.sequences).toEqual([3]);
  });

  it("sends a node its own, its virtual cluster's and global entries, each in its field", async () => {
    const { replica, client } = await start();
    replica.append(
      change('Global'),
      change(vcluster('ml')),
      change(vcluster('other')),
      change(node('n2')),
      change(node('n1')),
    );
    replica.fixture.setPolicy(aPolicy('ml', { regulated: true }));
    replica.append(blacklist('add:/opt/cache/**'));
    const follower = new Follower(client, {});
    await expect.poll(() => follower.sequences).toEqual([0, 1, 4, 5, 6]);
    expect(follower.updates.map(({ update }) => update?.$case)).toEqual([
      'vclusterChange',
      'vclusterChange',
      'nodeChange',
      'policyChange',
      'blacklistChange',
    ]);
    const entry = replica.view().entry(4 as never) as ConfigEntry;
    expect(payload(follower.updates[2])).toEqual(entry);
    expect(follower.updates[2]?.timestamp?.seconds).toBe(Date.parse(entry.timestamp) / 1000);
    expect(payload(follower.updates[3])).toMatchObject({ vcluster_id: 'ml', regulated: true });
    expect(payload(follower.updates[4])).toEqual([...DEFAULT_BLACKLIST, '/opt/cache/**']);
  });

  it('sends a Rust agent the present rules and new changes, and other clients the history', async () => {
    const { replica, client } = await start();
    const agents = new stream.BootConfigServiceClient(replica.address, credentials.createInsecure(), {
      'grpc.primary_user_agent': 'tonic/0.12.3',
    });
    cleanups.push(() => agents.close());
    for (const regulated of [false, true]) {
      replica.fixture.setPolicy(aPolicy('ml', { regulated }));
      replica.append(blacklist(`add:/${String(regulated)}`));
      for (let count = 0; count < 100; count += 1) replica.append(change(vcluster('ml'), String(count)));
    }
    const agent = new Follower(agents, {});
    await expect.poll(() => agent.sequences).toEqual([102, 203]);
    expect(agent.updates.map(payload)).toMatchObject([
      { regulated: true },
      [...DEFAULT_BLACKLIST, '/false', '/true'],
    ]);
    replica.append(change('Global'));
    await expect.poll(() => agent.sequences).toEqual([102, 203, 204]);
    const others = [
      new Follower(client, {}),
      new Follower(agents, { nodeId: '' }),
      new Follower(agents, { fromSequence: 1 }),
      new Follower(agents, { fromSequence: 204 }, agent.updates[1]?.hash),
    ];
    await expect.poll(() => others.map(({ updates }) => updates.length)).toEqual([205, 205, 204, 1]);
  });

  it('sends all patterns of the blacklist, also to a node that subscribes later', async () => {
    const { replica, client } = await start();
    replica.append(
      blacklist('add:/a'),
      blacklist('add:/b'),
      blacklist('remove:/tmp/**'),
      blacklist('add:/a'),
    );
    // An entry that waits for approval changes nothing.
    replica.append({ ...blacklist('add:/c'), entry_type: 'PendingApproval' });
    replica.append(aCommit(vcluster('other'), {}, { policy_ref: 'blacklist:add:/d' }));
    const others = DEFAULT_BLACKLIST.filter((pattern) => pattern !== '/tmp/**');
    const follower = new Follower(client, {});
    await expect.poll(() => follower.sequences).toEqual([0, 1, 2, 3, 4]);
    expect(payload(follower.updates[1])).toEqual([...DEFAULT_BLACKLIST, '/a', '/b']);
    expect(payload(follower.updates[3])).toEqual([...others, '/b', '/a']);
    replica.append(blacklist('remove:/b'));
    await expect.poll(() => follower.updates).toHaveLength(6);
    expect(payload(follower.updates[5])).toEqual([...others, '/a']);
  });

  it('sends mounts with the text that agents parse', async () => {
    const { replica, client } = await start();
    const spec = { fs_type: 'nfs4', source: 'nas01:/export', options: 'hard', read_only: true };
    replica.append(aCommit(node('n1'), { mounts: { '/scratch': { value: spec.source, spec } } }));
    const follower = new Follower(client, {});
    await expect.poll(() => follower.updates).toHaveLength(1);
    expect(payload(follower.updates[0])).toMatchObject({
      state_delta: { mounts: [{ value: 'nfs4:nas01:/export (ro,hard)', spec }] },
    });
  });

  it('takes the placeholder `default` of an agent for the virtual cluster of its node', async () => {
    const { replica, client } = await start();
    replica.append(change(vcluster('ml')), change(vcluster('default')));
    replica.fixture.assign('n1', 'ml');
    const assigned = new Follower(client, { nodeId: 'n1', vclusterId: 'default' });
    const watcher = new Follower(client, { nodeId: '', vclusterId: 'default' });
    await expect.poll(() => [assigned.sequences[0], watcher.sequences[0]]).toEqual([0, 1]);
  });

  it('sends a node an entry for several nodes as an entry of this node', async () => {
    const { replica, client } = await start();
    const followers = ['n1', 'n2', 'n3'].map((nodeId) => new Follower(client, { nodeId, vclusterId: '' }));
    replica.append(change(node('n2'), '0'), change(nodes('n1', 'n2')));
    replica.append(aRollback(nodes('n1', 'n2'), 0));
    await expect.poll(() => followers.map(({ sequences }) => sequences)).toEqual([[1, 2], [0, 1, 2], []]);
    const [first, second] = followers;
    expect(first?.updates.map(({ update }) => update?.$case)).toEqual(['nodeChange', 'nodeChange']);
    expect(payload(first?.updates[0])).toMatchObject({ scope: { Node: 'n1' }, sequence: 1 });
    expect(payload(first?.updates[1])).toMatchObject({
      scope: { Node: 'n1' },
      state_delta: { kernel: [{ action: 'Remove', key: 'a' }] },
    });
    expect(payload(second?.updates[2])).toMatchObject({
      scope: { Node: 'n2' },
      state_delta: { kernel: [{ action: 'Modify', key: 'a', value: '0' }] },
    });
  });

  it('sends entries of one or all virtual clusters, but of no node, without a node_id', async () => {
    const { replica, client } = await start();
    replica.append(change('Global'), change(vcluster('ml')), change(vcluster('other')), change(node('n1')));
    const ofOne = new Follower(client, { nodeId: '' });
    const ofAll = new Follower(client, { nodeId: '', vclusterId: '' });
    await expect.poll(() => ofOne.sequences).toEqual([0, 1]);
    await expect.poll(() => ofAll.sequences).toEqual([0, 1, 2]);
    replica.append(change(vcluster('other')), change(node('n1')), change('Global'));
    await expect.poll(() => ofOne.sequences).toEqual([0, 1, 6]);
    await expect.poll(() => ofAll.sequences).toEqual([0, 1, 2, 4, 6]);
  });

  it('follows the node to another virtual cluster when it is assigned to it', async () => {
    const { replica, client } = await start();
    const follower = new Follower(client, { vclusterId: '' });
    await expect.poll(() => follower.hasHeaders).toBe(true);
    replica.append(change(vcluster('ml')));
    replica.append(change(node('n1')));
    await expect.poll(() => follower.sequences).toEqual([1]);
    replica.assign('n1', 'ml');
    replica.append(change(vcluster('ml')), change(vcluster('other')));
    await expect.poll(() => follower.sequences).toEqual([1, 2]);
    replica.assign('n1', 'other');
    replica.append(change(vcluster('ml')), change(vcluster('other')));
    await expect.poll(() => follower.sequences).toEqual([1, 2, 5]);
  });

  it('loses and repeats no update, however often it continues during commits', async () => {
    const { replica, client } = await start();
    const scopes: EntryScope[] = ['Global', vcluster('ml'), node('n1'), vcluster('other'), node('n2')];
    const total = 1_500;
    let appended = 0;
    const appendSome = (count: number): void => {
      const entries = Array.from({ length: count }, (_, index) =>
        change(scopes[(appended + index) % scopes.length] ?? 'Global'),
      );
      appended += count;
      replica.append(...entries);
    };
    appendSome(400);
    const writer = (async () => {
      while (appended < total) {
        appendSome(Math.min(17, total - appended));
        await new Promise((resolve) => setImmediate(resolve));
      }
    })();
    const follow = async (from: number, drops: number): Promise<number[]> => {
      const got: number[] = [];
      for (let next = from; next < total;) {
        const follower = new Follower(client, { fromSequence: next });
        const enough = drops > 0 ? 60 : Infinity;
        const isLast = (): boolean => (follower.sequences.at(-1) ?? -1) >= total - 3;
        await expect
          .poll(() => follower.updates.length >= enough || isLast(), { interval: 2, timeout: 60_000 })
          .toBe(true);
        follower.call.cancel();
        got.push(...follower.sequences);
        next = (got.at(-1) ?? next - 1) + 1;
        if (isLast()) break;
        drops -= 1;
      }
      return got;
    };
    const starts = [0, 1, 399, 400];
    const results = await Promise.all(starts.map((from, index) => follow(from, index * 3)));
    await writer;
    const concerning = Array.from({ length: total }, (_, sequence) => sequence).filter(
      (sequence) => sequence % 5 < 3,
    );
    for (const [index, from] of starts.entries()) {
      expect(results[index]).toEqual(concerning.filter((sequence) => sequence >= from));
    }
  });

  it('ends the subscription of a client that does not read, with the next sequence', async () => {
    const { replica, client } = await start({ limits: { subscriberLagBytesMax: 200_000 } });
    const lazy = new Follower(client, {});
    const attentive = new Follower(client, {});
    await expect.poll(() => lazy.hasHeaders && attentive.hasHeaders).toBe(true);
    lazy.call.pause();
    const big = 'x'.repeat(50_000);
    for (let round = 0; round < 60; round += 1) {
      replica.append(change(vcluster('ml'), big));
      await expect.poll(() => attentive.updates.length, { interval: 2 }).toBe(round + 1);
    }
    expect(replica.bootServer.stats()).toMatchObject({ subscribers: 1, cutOff: 1 });
    lazy.call.resume();
    await expect.poll(() => lazy.error?.code).toBe(status.RESOURCE_EXHAUSTED);
    const resumeFrom = Number(lazy.error?.metadata.get('x-pact-resume-from')[0]);
    expect(resumeFrom).toBe((lazy.sequences.at(-1) ?? -1) + 1);
    const resumed = new Follower(client, { fromSequence: resumeFrom });
    await expect.poll(() => resumed.sequences.at(-1)).toBe(59);
    expect([...lazy.sequences, ...resumed.sequences]).toEqual(
      Array.from({ length: 60 }, (_, sequence) => sequence),
    );
  });

  it('refuses malformed IDs and too many subscribers', async () => {
    const { client } = await start({ limits: { subscribersMax: 1 } });
    const bad = new Follower(client, { nodeId: 'n'.repeat(10_240) });
    await expect.poll(() => bad.error?.code).toBe(status.INVALID_ARGUMENT);
    const first = new Follower(client, {});
    await expect.poll(() => first.hasHeaders).toBe(true);
    const second = new Follower(client, { fromSequence: 7 });
    await expect.poll(() => second.error?.code).toBe(status.RESOURCE_EXHAUSTED);
    expect(second.error?.metadata.get('x-pact-resume-from')).toEqual(['7']);
  });

  it('continues only after an entry whose hash the journal has', async () => {
    const { replica, client } = await start();
    replica.append(change('Global'), change('Global', '2'), change('Global', '3'));
    const hashes = [0, 1, 2].map((sequence) => replica.view().entry(sequence as EntrySeq)?.hash);
    const first = new Follower(client, { fromSequence: 1 });
    await expect.poll(() => first.updates.map(({ hash }) => hash)).toEqual([hashes[1], hashes[2]]);
    expect(first.follows).toBe(hashes[0]);
    const resumed = new Follower(client, { fromSequence: 2 }, hashes[1]);
    await expect.poll(() => resumed.sequences).toEqual([2]);

    // Another entry has this sequence, or the journal is shorter although this member is up to date.
    const strangers = [
      new Follower(client, { fromSequence: 2 }, hashes[2]),
      new Follower(client, { fromSequence: 9 }, hashes[2]),
      new Follower(client, { fromSequence: 9 }),
    ];
    for (const stranger of strangers) {
      await expect.poll(() => stranger.error?.code).toBe(status.ABORTED);
      expect(stranger.error?.details).toContain("the journal's history has changed");
    }
    replica.catchesUp = false;
    const ahead = new Follower(client, { fromSequence: 9 }, hashes[2]);
    await expect.poll(() => ahead.error?.code).toBe(status.UNAVAILABLE);
  });

  it('ends subscriptions when the member stops serving, and refuses new ones', async () => {
    const { replica, client } = await start();
    replica.append(change('Global'));
    const open = new Follower(client, {});
    await expect.poll(() => open.sequences).toEqual([0]);
    replica.outOfService = 'node 3 is no longer a member';
    replica.bootServer.endRefused();
    const late = new Follower(client, {});
    for (const follower of [open, late]) {
      await expect.poll(() => follower.error?.code).toBe(status.UNAVAILABLE);
      expect(follower.error?.details).toContain('node 3 is no longer a member');
    }
    expect(late.updates).toEqual([]);
  });

  it('forgets a disconnected subscriber, and ends the others when it stops', async () => {
    const { replica, client } = await start();
    replica.append(change('Global'));
    const [gone, stays] = [new Follower(client, {}), new Follower(client, {})];
    await expect.poll(() => replica.bootServer.stats().subscribers).toBe(2);
    await expect.poll(() => stays.sequences).toEqual([0]);
    gone.call.cancel();
    await expect.poll(() => replica.bootServer.stats().subscribers).toBe(1);
    replica.bootServer.close();
    await expect.poll(() => stays.error?.code).toBe(status.UNAVAILABLE);
    expect(stays.error?.metadata.get('x-pact-resume-from')).toEqual(['1']);
  });
});

describe('the entries of a subscriber', () => {
  it('are the same with and without the indexes', async () => {
    const { entriesOf, concerns } = await import('../../src/server/interest.ts');
    const scopes: EntryScope[] = ['Global', vcluster('ml'), vcluster('other'), node('n1'), node('n2')];
    const interest = fc.record({
      nodeId: fc.constantFrom('', 'n1', 'n2'),
      vclusterId: fc.constantFrom('', 'ml', 'other'),
    });
    await fc.assert(
      fc.asyncProperty(
        fc.array(fc.constantFrom('move' as const, ...scopes), { minLength: 257, maxLength: 500 }),
        interest,
        fc.nat(200),
        (order, who, from) => {
          const replica = new Replica();
          replica.assign('n1', 'ml');
          const view = replica.view();
          for (const each of order) {
            if (each !== 'move') replica.append(change(each));
            else replica.fixture.move('n2', view.assignment('n2') === 'ml' ? 'other' : 'ml');
          }
          const expected = order.flatMap((_each, sequence) => {
            const entry = view.entry(sequence as EntrySeq);
            return sequence >= from && entry !== undefined && concerns(who, entry, view) ? [sequence] : [];
          });
          expect([...entriesOf(who, from, view)].map(({ sequence }) => Number(sequence))).toEqual(expected);
          return replica.stop();
        },
      ),
      { numRuns: 40 },
    );
  });
});
