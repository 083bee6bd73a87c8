import { expect, it } from 'vitest';
import { toNodeId } from '../../src/index.ts';
import type { AsyncStateMachine, Entry, StateMachine } from '../../src/index.ts';
import { LedgerStateMachine } from '../../src/testing/index.ts';
import { bytes, Cluster, member } from './cluster.ts';
import type { NodeOptions } from './cluster.ts';

/** Changes its state in the middle of each call, and fails if calls overlap. */
class Slow implements AsyncStateMachine<number> {
  readonly ledger = new LedgerStateMachine();
  readonly batches: number[] = [];
  isBusy = false;
  wait = (): Promise<void> => Promise.resolve();

  apply(entries: readonly Entry[]): Promise<readonly number[]> {
    this.batches.push(entries.length);
    return this.#slowly(() => this.ledger.apply(entries));
  }

  async snapshot() {
    const { sections } = await this.#slowly(() => this.ledger.snapshot());
    const later = sections.map((section) => ({
      ...section,
      async *records() {
        for (const record of section.records()) yield await Promise.resolve(record);
      },
    }));
    return { sections: later, release: () => Promise.resolve() };
  }

  restore(sections: Parameters<StateMachine<number>['restore']>[0]): Promise<void> {
    return this.#slowly(() => this.ledger.restore(sections));
  }

  async #slowly<Value>(work: () => Value | Promise<Value>): Promise<Value> {
    if (this.isBusy) throw new Error('two calls overlap');
    this.isBusy = true;
    await this.wait();
    const value = await work();
    await this.wait();
    this.isBusy = false;
    return value;
  }
}

async function start(delayMs: number, options: NodeOptions = {}) {
  const machines: Slow[] = [];
  const create = (): Slow => machines[machines.push(new Slow()) - 1] as Slow;
  const cluster = await Cluster.start({ stateMachine: create, options });
  const leader = await cluster.leader();
  await cluster.converge();
  const slowDown = (machine: Slow, ms: number) =>
    (machine.wait = () => new Promise((resolve) => void cluster.clock.setTimer(ms / 2, resolve)));
  for (const machine of machines) slowDown(machine, delayMs);
  const of = ({ id }: { id: number }): Slow => machines[id - 1] as Slow;
  /** Proposes one entry per 10 ms. */
  const load = async (count: number) => {
    const results = [];
    for (let at = 0; at < count; at += 1) {
      results.push(leader.propose(bytes(`${at}`)).then(({ result }) => result));
      await cluster.clock.advance(10);
    }
    return { results: Promise.all(results) };
  };
  return { cluster, leader, machines, of, load, slowDown };
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);

it('keeps the order and the leader, and batches what arrives, while apply takes five election timeouts', async () => {
  const { cluster, leader, of, load } = await start(5_000);
  const { term } = leader.status();
  expect(await cluster.clock.resolve((await load(50)).results)).toEqual(upTo(50));
  await cluster.converge();
  expect(of(leader).batches).toEqual([1, 49]);
  expect(cluster.nodes.map((node) => node.status().term)).toEqual([term, term, term]);
});

it('answers a read only when the slow member has applied what was acknowledged', async () => {
  const { cluster, leader, of, slowDown } = await start(0);
  const follower = cluster.follower(leader);
  slowDown(of(follower), 3_000);
  await cluster.clock.resolve(leader.propose(bytes('a')));
  const seen = follower.linearizableRead().then(() => [of(follower).ledger.texts, of(follower).isBusy]);
  expect(await cluster.clock.resolve(seen)).toEqual([['a'], false]);
});

it('saves and compares exact states under a load that never pauses, and fills a member from them', async () => {
  const { cluster, leader, of, load } = await start(70, {
    snapshotIntervalEntries: 20,
    logRetentionEntries: 0,
  });
  const behind = cluster.follower(leader);
  const reports: number[] = [];
  const saved: number[] = [];
  for (const node of cluster.nodes) node.on('stateDiffers', (event) => void reports.push(event.member));
  leader.on('snapshotSaved', ({ snapshot }) => void saved.push(snapshot.meta.index));
  const first = await load(150);
  cluster.network.isolate(behind.id);
  const second = await load(150);
  expect(saved.length).toBeGreaterThan(5);
  cluster.network.heal();
  await cluster.clock.resolve(Promise.all([first.results, second.results]));
  await cluster.converge();
  await cluster.clock.advance(5_000);
  expect([of(behind).ledger.records, reports]).toEqual([of(leader).ledger.records, []]);
  expect(of(behind).batches.reduce((sum, size) => sum + size)).toBeLessThan(300);

  of(behind).ledger.apply([{ index: 10_000, data: bytes('x') } as Entry]);
  await cluster.clock.advance(130_000);
  expect(reports.filter((id) => id === behind.id)).toHaveLength(2);
});

it('accepts one membership change after the other under load', async () => {
  const { cluster, leader, load } = await start(200);
  const changes = (async () => {
    for (const id of [4, 5, 6]) await leader.addLearner(member(toNodeId(id)));
  })();
  await cluster.clock.resolve(Promise.all([changes, (await load(200)).results]));
  expect(leader.status().members).toHaveLength(6);
});

it('stops after the pending apply, and starts no other, also while a snapshot of the leader waits', async () => {
  const { cluster, leader, of, load, slowDown } = await start(0, { logRetentionEntries: 0 });
  const follower = cluster.follower(leader);
  slowDown(of(follower), 6_000);
  await load(3);
  cluster.network.isolate(follower.id);
  await load(3);
  await cluster.clock.resolve(leader.snapshot());
  cluster.network.heal();
  await cluster.clock.advance(2_000);
  const stoppedAt = await cluster.clock.resolve(follower.stop().then(() => cluster.clock.now()));
  expect([of(follower).isBusy, of(follower).batches]).toEqual([false, [1]]);
  expect(stoppedAt).toBeLessThan(10_000);
  await cluster.clock.advance(20_000);
  expect(of(follower).batches).toEqual([1]);
});

it('fails if apply rejects, and saves no snapshot of the half-applied state', async () => {
  const { cluster, leader, of } = await start(0);
  of(leader).wait = () =>
    new Promise((_, reject) => void cluster.clock.setTimer(500, () => reject(new Error('no database'))));
  const proposal = cluster.failure(leader.propose(bytes('a')));
  expect(await proposal).toMatchObject({ code: 'outcomeUnknown' });
  expect(leader.status().fatal).toMatchObject({
    code: 'stateMachineFailed',
    message: 'applying entry 3: no database',
  });
  expect(cluster.site(leader.id).snapshotStore.latest()?.meta.index).toBe(1);
});

it('does not wait for a promise that is the result of an entry', async () => {
  const never = new Promise(() => undefined);
  const apply = (entries: readonly Entry[]) =>
    Object.assign(
      entries.map(() => never),
      { then: () => undefined },
    );
  const cluster = await Cluster.start({
    stateMachine: () => Object.assign(new LedgerStateMachine(), { apply }),
  });
  const { result } = await cluster.clock.resolve((await cluster.leader()).propose(bytes('a')));
  expect(result).toBe(never);
});
