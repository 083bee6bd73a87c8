/** Tests one member whose clock is wrong for a while. The oracle is the real time of the simulation. */
import { JournalState, RULES_NEWEST, timestampToMs, type JournalCommand } from '@pact-journal/journal-state';
import {
  aCommit,
  anEmergencyStart,
  anIdentity,
  aPolicy,
  node,
  restoreFrom,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { ClockKeeper, continueClock, resetTime } from '../src/cluster/clock-keeper.ts';
import { JournalClock } from '../src/cluster/journal-clock.ts';
import { receiptOf } from '../src/writes/writer.ts';
import { log } from './support.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

class Site {
  realMs = Date.parse('2027-01-10T12:00:00Z');
  /** How far the system clock is ahead. */
  errorMs = 0;
  journal = new JournalState();
  #running: { readonly host: Parameters<typeof resetTime>[0]; readonly keeper: ClockKeeper } | undefined;

  async start(errorMs: number): Promise<void> {
    this.stop();
    this.errorMs = errorMs;
    // A start reads the snapshot, and `replay` checks that its tables follow from the entries.
    this.journal = restoreFrom(this.journal.snapshot(), { replay: true } as object);
    const clock = new JournalClock({
      wallMs: () => this.realMs + this.errorMs,
      elapsedMs: () => this.realMs,
    });
    const submitOwn = (command: JournalCommand) => Promise.resolve(this.submit(command));
    const host = {
      clock,
      log,
      journal: () => this.journal,
      featureLevel: () => RULES_NEWEST,
      checkLevel: () => Promise.resolve(),
      writer: { submitOwn },
    } as unknown as Parameters<typeof resetTime>[0];
    const keeper = new ClockKeeper(host);
    this.#running = { host, keeper };
    continueClock(host);
    keeper.start();
    await new Promise((resolve) => setImmediate(resolve));
    await this.pass(0);
  }

  stop(): void {
    this.#running?.keeper.stop();
    this.#running = undefined;
  }

  get host() {
    if (this.#running === undefined) throw new Error('the member is stopped');
    return this.#running.host;
  }

  async pass(ms: number): Promise<void> {
    this.realMs += ms;
    if (this.#running === undefined) return;
    const { host, keeper } = this.#running;
    host.clock.journalHas(timestampToMs(this.journal.clock) ?? 0);
    await keeper.check();
    for (const command of this.journal.dueExpirations(host.clock.timestamp())) this.submit(command);
  }

  submit(command: JournalCommand) {
    const { result } = this.journal.apply({
      command,
      rules: RULES_NEWEST,
      time: this.host.clock.timestamp(),
    });
    return receiptOf({ index: 0, term: 0, result });
  }

  /** Returns how far the time of the new entry is ahead of the real time. */
  commit(key: string, ttlMs?: number): number {
    const extras = ttlMs === undefined ? {} : { ttl_seconds: ttlMs / 1_000 };
    this.submit({ type: 'AppendEntry', entry: aCommit('Global', { kernel: { [key]: '1' } }, extras) });
    return (timestampToMs(this.journal.clock) ?? 0) - this.realMs;
  }

  has(key: string): boolean {
    return this.journal.effectiveConfig('Global').kernel.has(key);
  }

  /** Checks that a TTL ends after this time, and not a minute earlier. */
  async expectEnd(key: string, afterMs: number): Promise<void> {
    await this.pass(afterMs - MINUTE);
    expect(this.has(key), 'before its end').toBe(true);
    await this.pass(MINUTE);
    expect(this.has(key), 'at its end').toBe(false);
  }

  /** Follows the runbook: corrects the clock, restarts the member, and sets the time back. */
  async repair(offMs: number): Promise<void> {
    this.errorMs = 0;
    await this.pass(0);
    await this.restart(offMs, 0);
    await resetTime(this.host, anIdentity());
  }

  async restart(offMs: number, errorMs: number): Promise<void> {
    this.stop();
    await this.pass(offMs);
    await this.start(errorMs);
  }
}

/** Returns a site that has one right entry, and now runs with this error. */
async function afterRestartWith(errorMs: number): Promise<Site> {
  const site = new Site();
  await site.start(0);
  site.commit('vm.first');
  await site.restart(MINUTE / 2, errorMs);
  return site;
}

describe.each([HOUR, 30 * DAY, 3_650 * DAY])('after a clock was %i ms ahead', (errorMs) => {
  test('new entries have the right time, and a TTL counts the time without a member', async () => {
    const site = await afterRestartWith(errorMs);
    site.commit('vm.wrong');
    await site.repair(MINUTE);
    expect(site.commit('vm.guest', 15 * MINUTE)).toBe(0);
    expect(site.host.clock.trouble().journalAheadMs).toBe(0);
    await site.restart(10 * MINUTE, 0);
    await site.expectEnd('vm.guest', 5 * MINUTE);
  });

  test('a TTL from the wrong clock ends in time', async () => {
    const site = await afterRestartWith(errorMs);
    site.commit('vm.guest', 30 * MINUTE);
    await site.repair(20 * MINUTE);
    await site.expectEnd('vm.guest', 10 * MINUTE);
  });

  test('a search by time finds the entries after the correction, and only those', async () => {
    const site = await afterRestartWith(errorMs);
    for (let count = 0; count < 20; count += 1) site.commit('vm.wrong');
    await site.repair(MINUTE);
    await site.pass(MINUTE);
    const since = new Date(site.realMs).toISOString();
    site.commit('vm.right');
    expect([...site.journal.entries({ since })].map(({ sequence }) => sequence)).toEqual([23]);
  });

  test('requests and emergencies keep their remaining time', async () => {
    const site = await afterRestartWith(errorMs);
    const author = anIdentity();
    site.submit({ type: 'AppendEntry', entry: anEmergencyStart(node('n1')) });
    site.submit({
      type: 'SetPolicy',
      vcluster_id: 'ml',
      policy: aPolicy('ml', { two_person_approval: true }),
      author,
    });
    site.submit({ type: 'AppendEntry', entry: aCommit(vcluster('ml'), { kernel: { 'vm.a': '1' } }) });
    const times = (): number[] => {
      const now = site.host.clock.timestamp();
      const ends = site.journal.approvals(now).map(({ expires_at }) => expires_at);
      const starts = site.journal.emergencies(now).map(({ started_at }) => started_at);
      return [...ends, ...starts].map((time) => Date.parse(time) - site.errorMs);
    };
    const before = times();
    await site.repair(MINUTE);
    expect(times()).toEqual(before);
    expect(before).toHaveLength(2);
  });
});

test('a TTL from before the jump keeps its end', async () => {
  const site = new Site();
  await site.start(0);
  site.commit('vm.guest', 5 * DAY);
  await site.restart(0, 2 * DAY);
  site.commit('vm.wrong');
  await site.repair(HOUR);
  await site.expectEnd('vm.guest', 5 * DAY - HOUR);
});

describe('a journal that began with a wrong clock', () => {
  async function ahead(errorMs: number): Promise<Site> {
    const site = new Site();
    await site.start(errorMs);
    site.commit('vm.wrong');
    await site.restart(0, 0);
    return site;
  }

  test('raises the alarm, and its TTLs count quiet times and stops', async () => {
    const site = await ahead(30 * DAY);
    expect(site.host.clock.trouble().journalAheadMs).toBe(30 * DAY);
    site.commit('vm.guest', HOUR);
    await site.pass(10 * MINUTE);
    await site.restart(20 * MINUTE, 0);
    await site.expectEnd('vm.guest', 30 * MINUTE);
  });

  test.each([15, 25])('ends a TTL during a stop of %i days', async (days) => {
    const site = await ahead(30 * DAY);
    site.commit('vm.guest', 10 * DAY);
    await site.restart(days * DAY, 0);
    expect(site.has('vm.guest')).toBe(false);
  });

  test('ends a TTL in time if the clock passes the journal during a stop', async () => {
    const site = await ahead(10 * MINUTE);
    site.commit('vm.guest', 30 * MINUTE);
    await site.restart(20 * MINUTE, 0);
    expect(site.commit('vm.right')).toBe(0);
    await site.expectEnd('vm.guest', 10 * MINUTE);
  });

  test('is repaired by resetTime, which keeps the remaining time of a TTL', async () => {
    const site = await ahead(30 * DAY);
    site.commit('vm.guest', HOUR);
    await site.pass(10 * MINUTE);
    expect(await resetTime(site.host, anIdentity())).toEqual({ sequence: 3, byMs: 30 * DAY });
    expect(site.commit('vm.right')).toBe(0);
    expect(await resetTime(site.host, anIdentity())).toEqual({ sequence: undefined, byMs: 0 });
    await site.restart(20 * MINUTE, 0);
    await site.expectEnd('vm.guest', 30 * MINUTE);
  });

  test('corrects the times of an open rollout, whose waits would otherwise not end', async () => {
    const site = await ahead(30 * DAY);
    const entry = aCommit('Global', { kernel: { 'vm.b': '1' } });
    const rollout = { healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 600, waves: '1' };
    site.submit({ type: 'AppendEntry', entry, rollout });
    const startedMs = site.realMs;
    await site.pass(MINUTE);
    await resetTime(site.host, anIdentity());
    expect(site.journal.rollouts.active.map(({ since }) => Date.parse(since))).toEqual([startedMs]);
  });

  test('records nothing else while the step back waits for its commit', async () => {
    const site = await ahead(30 * DAY);
    const { writer } = site.host;
    const submitOwn = writer.submitOwn.bind(writer);
    writer.submitOwn = async (command) => {
      writer.submitOwn = submitOwn;
      await site.pass(0);
      return submitOwn(command);
    };
    const { entryCount } = site.journal;
    await resetTime(site.host, anIdentity());
    expect(site.journal.entryCount).toBe(entryCount + 1);
  });

  test('measures a correction of the running clock, so that the stop after it counts', async () => {
    const site = new Site();
    await site.start(30 * DAY);
    site.commit('vm.guest', HOUR);
    await site.pass(10 * MINUTE);
    site.errorMs = 0;
    await site.pass(0);
    await expect(resetTime(site.host, anIdentity())).rejects.toThrow('restart that member first');
    await site.restart(20 * MINUTE, 0);
    await site.expectEnd('vm.guest', 30 * MINUTE);
  });
});

describe('a clock that is years behind, as after an empty battery', () => {
  async function behind(): Promise<Site> {
    const site = new Site();
    await site.start(0);
    site.commit('vm.guest', HOUR);
    await site.restart(10 * MINUTE, -9_000 * DAY);
    expect(site.commit('vm.during')).toBe(-10 * MINUTE);
    return site;
  }

  test('changes no TTL if it is set while the member runs', async () => {
    const site = await behind();
    site.errorMs = 0;
    await site.pass(0);
    expect(site.journal.times).toMatchObject({ aheadMs: 0, steps: [] });
    await site.expectEnd('vm.guest', 50 * MINUTE);
  });

  test('changes no TTL if it is set during a stop', async () => {
    const site = await behind();
    site.commit('vm.later', 2 * HOUR);
    await site.restart(10 * MINUTE, 0);
    expect(site.has('vm.later')).toBe(true);
    await site.expectEnd('vm.guest', 40 * MINUTE);
  });
});

test('a clock that is hours behind after a quiet night neither ends a TTL nor dates an entry back', async () => {
  const site = await afterRestartWith(0);
  await site.pass(3 * HOUR);
  site.commit('vm.guest', HOUR);
  await site.restart(0, -2 * HOUR);
  expect(site.host.clock.trouble().journalAheadMs).toBe(2 * HOUR);
  expect(site.commit('vm.during')).toBe(0);
  await site.restart(10 * MINUTE, 0);
  await site.expectEnd('vm.guest', 50 * MINUTE);
});

test('right clocks add no entry', async () => {
  const site = await afterRestartWith(0);
  await site.restart(400 * DAY, -20_000);
  await site.pass(DAY);
  expect(site.journal.entryCount).toBe(1);
});
