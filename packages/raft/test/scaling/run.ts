/**
 * Scales, restarts and damages a set of replicas at random, under writes. There must be only one group, it must keep each
 * acknowledged write, and after each event all running replicas must become its voters without help.
 */
import assert from 'node:assert/strict';
import { SeededRandom } from '@pact-journal/raft-core/core';
import { redundancyOf } from '@pact-journal/raft-core/internal/health';
import { FOUNDERS, ReplicaSet } from './replica-set.ts';
import type { DnsFault } from './replica-set.ts';

const EVENTS = 7;
const STEP_MS = 250;
const SETTLE_MS = 90_000;
const FAULTS: readonly DnsFault[] = ['stale', 'failing', 'missing'];
const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, at) => from + at);

class Run {
  readonly story: string[] = [];
  readonly set: ReplicaSet;
  readonly #random: SeededRandom;
  readonly #groups = new Set<string>();
  readonly #acknowledged: string[] = [];
  #size = 0;

  constructor(seed: number) {
    this.set = new ReplicaSet(seed);
    this.#random = new SeededRandom(seed);
    // Delays make a run slower, but let events interrupt a change of the members.
    if (seed % 2 === 0) this.set.network.setFaults({ latencyMsMin: 50, latencyMsMax: 50 });
  }

  async play(): Promise<void> {
    await this.#scale(this.#pick([3, 3, 5, 7]));
    await this.#settle();
    this.set.founding = this.#pick(['auto', 'never'] as const);
    for (let count = 0; count < EVENTS; count += 1) {
      const [name, event] = this.#pick(Object.entries(this.#events));
      this.story.push(name);
      await event();
      await this.#settle();
    }
  }

  readonly #events: Record<string, () => Promise<unknown>> = {
    scale: () => this.#scale(this.#pick([3, 3, 4, 5, 6, 7, 7])),
    'scale up and down at once': async () => {
      await this.#scale(7);
      await this.#pause(5_000);
      await this.#scale(this.#pick([3, 5]));
    },
    'scale while a founder restarts': () =>
      Promise.all([this.#restart(this.#pick(range(1, FOUNDERS))), this.#scale(this.#pick([3, 5, 7]))]),
    'rolling restart': async () => {
      for (const id of range(1, this.#size).reverse()) {
        await this.#restart(id);
        await this.#settle();
      }
    },
    'scale down without SIGTERM': async () => {
      const size = Math.max(FOUNDERS, this.#size - this.#tolerated);
      for (const id of range(size + 1, this.#size)) this.set.kill(id);
      this.#size = size;
      await this.#pause(15_000);
      await this.#scale(this.#pick([size, size, 7]));
    },
    'crash of a minority': async () => {
      const ids = new Set(range(1, this.#tolerated).map(() => this.#pick(range(1, this.#size))));
      for (const id of ids) this.set.kill(id);
      await Promise.all([...ids].map((id) => this.#pause(15_000).then(() => this.#start(id))));
    },
    'crash of a majority': async () => {
      const ids = range(this.#tolerated + 1, this.#size);
      for (const id of ids) this.set.kill(id);
      await this.set.sleep(1_000);
      const count = this.#acknowledged.length;
      await this.#pause(15_000);
      assert.equal(this.#acknowledged.length, count, 'a minority has acknowledged a write');
      for (const id of ids) await this.set.start(id);
    },
    'partial DNS': () => {
      for (const from of range(1, this.#size))
        for (const to of range(1, this.#size))
          if (this.#random.nextInt(3) === 0)
            this.set.misresolve(from, to, this.#pick(FAULTS), this.#duration(20_000));
      return Promise.resolve();
    },
    'all founders lose their volumes': async () => {
      await this.#scale(7);
      await this.#settle();
      const [fault, forMs, informed] = [
        this.#pick(FAULTS),
        this.#duration(20_000),
        this.#pick(range(1, FOUNDERS)),
      ];
      for (const id of range(1, FOUNDERS)) {
        this.set.kill(id);
        this.set.loseVolume(id);
        for (const survivor of range(FOUNDERS + 1, 7)) {
          this.set.misresolve(id, survivor, fault, forMs);
          // With `auto`, the founders need some trace of the group.
          if (fault !== 'missing' || this.set.founding === 'never' || id !== informed)
            this.set.misresolve(survivor, id, fault, forMs);
        }
      }
      for (const id of range(1, FOUNDERS)) await this.set.start(id);
    },
  };

  /** Writes on every leader, and checks what must always hold. */
  observe(): void {
    assert.deepEqual(this.set.fatalErrors, []);
    for (const { node } of this.set.running.values()) {
      const { groupId, role } = node.status();
      if (groupId !== '')
        assert.equal(this.#groups.add(groupId).size, 1, `member ${node.id} is in a second group`);
      if (role !== 'leader') continue;
      const text = `${node.id}@${this.set.clock.now()}`;
      node.propose(Buffer.from(text)).then(
        () => this.#acknowledged.push(text),
        () => undefined,
      );
    }
  }

  get #tolerated(): number {
    return Math.floor((this.#size - 1) / 2);
  }

  async #scale(size: number): Promise<void> {
    this.story.push(`${size} replicas`);
    const before = this.#size;
    this.#size = size;
    await Promise.all([
      ...range(before + 1, size).map((id) => this.#start(id)),
      ...range(size + 1, before).map((id) => this.set.stop(id)),
    ]);
  }

  async #restart(id: number): Promise<void> {
    await this.set.stop(id);
    await this.#start(id);
  }

  /** A pod starts after a while, sometimes with a new volume, and the others can get its new address late. */
  async #start(id: number): Promise<void> {
    await this.#pause(2_000);
    if (this.#random.nextInt(3) === 0) {
      this.story.push(`${id} is empty`);
      this.set.loseVolume(id);
    }
    if (this.#random.nextInt(3) === 0)
      for (const other of range(1, 7))
        this.set.misresolve(other, id, this.#pick(FAULTS), this.#duration(6_000));
    await this.set.start(id);
  }

  async #settle(): Promise<void> {
    const { clock, running } = this.set;
    const deadline = clock.now() + SETTLE_MS;
    const statuses = () => [...running.values()].map(({ node }) => node.status());
    const until = async (what: string, holds: () => boolean) => {
      while (!holds()) {
        if (clock.now() > deadline) {
          const states = statuses().map(({ id, role, participation, confState, lastIndex }) =>
            [id, role, participation.waiting, `of ${confState.voters.join()} at ${lastIndex}`].join(' '),
          );
          assert.fail(`${what}: ${states.join('; ')}`);
        }
        await this.set.sleep(STEP_MS);
      }
    };
    await until('DNS is wrong', () => this.set.isDnsRight);
    const before = [...this.#acknowledged];
    await until('no write is acknowledged', () => this.#acknowledged.length > before.length);
    const newest = this.#acknowledged.at(-1) ?? '';
    await until('the replicas are not the voters', () =>
      statuses().every(
        ({ confState }) =>
          confState.learners.length === 0 && confState.voters.join() === range(1, this.#size).join(),
      ),
    );
    await until('a replica is behind', () =>
      [...running.values()].every(({ ledger }) => ledger.texts.includes(newest)),
    );
    await until('the leader reports another redundancy', () =>
      statuses().some(
        (each) => each.role === 'leader' && redundancyOf(each, 0).toleratedFailures === this.#tolerated,
      ),
    );
    const ledgers = [...running.values()].map(({ ledger: { texts } }) =>
      texts.slice(0, texts.indexOf(newest)),
    );
    assert.equal(new Set(ledgers.map(String)).size, 1, 'the replicas differ');
    const stored = new Set(running.get(1)?.ledger.texts);
    assert.ok(
      before.every((text) => stored.has(text)),
      'an acknowledged write is lost',
    );
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.nextInt(items.length)] as Item;
  }

  #duration(maxMs: number): number {
    return 50 * this.#random.nextInt(maxMs / 50);
  }

  #pause(maxMs: number): Promise<void> {
    return this.set.sleep(this.#duration(maxMs));
  }
}

/** Returns the violated rule with the events before it, or undefined. */
export async function simulate(seed: number): Promise<string | undefined> {
  const run = new Run(seed);
  const state = { isOver: false };
  const played = run.play().finally(() => (state.isOver = true));
  played.catch(() => undefined);
  try {
    while (!state.isOver) {
      await run.set.clock.advance(2 * STEP_MS);
      run.observe();
    }
    await played;
    return undefined;
  } catch (error) {
    return `${(error as Error).message} (after ${run.story.join(', ')})`;
  }
}
