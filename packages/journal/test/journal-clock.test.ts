/** Tests the time of the journal while clocks are wrong. */
import { describe, expect, test } from 'vitest';
import { JournalClock, systemTime } from '../src/cluster/journal-clock.ts';

const START = Date.parse('2026-11-24T12:00:00Z');
const YEAR_MS = 365 * 86_400_000;
const NO_TROUBLE = { jumpMs: 0, skewMs: 0, undecidedMs: 0, journalAheadMs: 0 };

/** A simulated machine with a manual clock. */
class Machine {
  wall = START;
  elapsed = 500;
  readonly clock = new JournalClock({ wallMs: () => this.wall, elapsedMs: () => this.elapsed });

  pass(ms: number): void {
    this.wall += ms;
    this.elapsed += ms;
  }
}

describe('the time of the journal', () => {
  test('follows the time of day, including small corrections', () => {
    const machine = new Machine();
    machine.pass(60_000);
    expect(machine.clock.now()).toBe(START + 60_000);
    machine.wall += 9_000;
    expect(machine.clock.now()).toBe(START + 69_000);
    machine.wall -= 5_000;
    expect(machine.clock.now()).toBe(START + 64_000);
    expect(machine.clock.trouble()).toEqual(NO_TROUBLE);
  });

  test.each([YEAR_MS, -YEAR_MS])(
    'does not follow a jump (%i ms), and reports it until the clock is correct again',
    (jump) => {
      const machine = new Machine();
      machine.pass(1_000);
      machine.wall += jump;
      machine.pass(1_000);
      expect(machine.clock.now()).toBe(START + 2_000);
      expect(machine.clock.trouble().jumpMs).toBe(jump);
      machine.wall -= jump;
      expect(machine.clock.now()).toBe(START + 2_000);
      expect(machine.clock.trouble().jumpMs).toBe(0);
    },
  );

  test('follows the first correction of a machine that started without a correct time', () => {
    const machine = new Machine();
    machine.clock.journalHas(START + 10 * YEAR_MS);
    machine.clock.peerSaid(2, START + 10 * YEAR_MS);
    machine.clock.peerSaid(3, START + 10 * YEAR_MS);
    machine.pass(1_000);
    machine.wall += 10 * YEAR_MS;
    expect(machine.clock.now()).toBe(START + 10 * YEAR_MS + 1_000);
    expect(machine.clock.trouble()).toEqual(NO_TROUBLE);
    machine.wall += YEAR_MS;
    expect(machine.clock.now()).toBe(START + 10 * YEAR_MS + 1_000);
  });

  test('is the time of most other members if this one started with a wrong clock', () => {
    const machine = new Machine();
    machine.clock.peerSaid(2, START - YEAR_MS);
    machine.clock.peerSaid(3, START - YEAR_MS + 40);
    machine.pass(1_000);
    expect(machine.clock.now()).toBe(START - YEAR_MS + 1_000 + 40);
    expect(machine.clock.trouble().skewMs).toBe(YEAR_MS - 40);
    // It sends its own time to the others, not the corrected one.
    expect(machine.clock.counted()).toBe(START + 1_000);
  });

  test('does not follow a minority', () => {
    const machine = new Machine();
    machine.clock.votersAre([1, 2, 3, 4, 5], 1);
    machine.clock.peerSaid(2, START + YEAR_MS);
    machine.clock.peerSaid(3, START + 20);
    machine.clock.peerSaid(4, START + YEAR_MS);
    machine.clock.peerSaid(5, START - 20);
    expect(machine.clock.now()).toBe(START);
    expect(machine.clock.trouble()).toEqual(NO_TROUBLE);
  });

  test('is the earliest known time while no majority agrees', () => {
    const machine = new Machine();
    machine.clock.votersAre([1, 2, 3], 1);
    machine.clock.peerSaid(2, START - YEAR_MS);
    expect(machine.clock.isDecided).toBe(false);
    expect(machine.clock.now()).toBe(START - YEAR_MS);
    expect(machine.clock.trouble()).toEqual({ ...NO_TROUBLE, undecidedMs: YEAR_MS });
    machine.clock.peerSaid(2, START + YEAR_MS);
    expect(machine.clock.now()).toBe(START);
    expect(machine.clock.trouble()).toEqual({ ...NO_TROUBLE, undecidedMs: -YEAR_MS });
    machine.clock.peerSaid(3, START);
    expect(machine.clock.isDecided).toBe(true);
    expect(machine.clock.trouble()).toEqual(NO_TROUBLE);
  });

  test('continues from the newest time in the journal at normal speed while no majority agrees', () => {
    const machine = new Machine();
    machine.clock.votersAre([1, 2, 3], 1);
    machine.clock.journalHas(START - 5_000);
    machine.clock.peerSaid(2, START - YEAR_MS);
    for (let second = 1; second <= 10; second += 1) {
      machine.pass(1_000);
      expect(machine.clock.now()).toBe(START - 5_000 + second * 1_000);
      // The journal has an entry from half a second ago.
      machine.clock.journalHas(machine.clock.now() - 500);
    }
    expect(machine.clock.trouble()).toEqual({ ...NO_TROUBLE, undecidedMs: YEAR_MS });
  });

  test('is the own time if the only other running member agrees, even if the journal is old', () => {
    const machine = new Machine();
    machine.clock.votersAre([1, 2, 3], 1);
    machine.clock.continueFrom(START - YEAR_MS);
    machine.clock.peerSaid(3, START + 1_000);
    expect(machine.clock.now()).toBe(START);
    expect(machine.clock.trouble()).toEqual(NO_TROUBLE);
  });

  test('depends on the clocks of voters only', () => {
    const machine = new Machine();
    machine.clock.peerSaid(2, START + YEAR_MS);
    machine.clock.peerSaid(3, START + YEAR_MS);
    machine.clock.votersAre([1], 1);
    expect(machine.clock.now()).toBe(START);
    expect(machine.clock.trouble()).toEqual(NO_TROUBLE);
    // A learner has no vote, but follows the only voter.
    machine.clock.votersAre([2], 1);
    expect(machine.clock.now()).toBe(START + YEAR_MS);
  });

  test('continues after the newest time in the journal if this time is in the future', () => {
    const machine = new Machine();
    machine.clock.continueFrom(START + YEAR_MS);
    expect(machine.clock.now()).toBe(START + YEAR_MS);
    machine.pass(5_000);
    expect(machine.clock.now()).toBe(START + YEAR_MS + 5_000);
    expect(machine.clock.trouble().journalAheadMs).toBe(YEAR_MS);
    machine.clock.continueFrom(START);
    expect(machine.clock.now()).toBe(START + 5_000);
  });
});

describe('the elapsed time', () => {
  test('includes the time in which the machine was suspended, and never decreases', () => {
    const machine = { uptime: 70_000, monotonic: 1_000, wall: START, asked: 0 };
    const pass = (ms: number, awake = true): void => {
      machine.uptime += ms;
      machine.wall += ms;
      if (awake) machine.monotonic += ms;
    };
    const { elapsedMs } = systemTime(
      () => {
        machine.asked += 1;
        return Math.floor(machine.uptime / 1_000) * 1_000;
      },
      () => machine.monotonic,
      () => machine.wall,
    );
    const start = elapsedMs();
    for (let turn = 0; turn < 10_000; turn += 1) {
      pass(0.1);
      elapsedMs();
    }
    expect(elapsedMs() - start).toBeCloseTo(1_000);
    expect(machine.asked).toBeLessThan(10);
    pass(3_600_000, false);
    let newest = elapsedMs();
    expect(Math.abs(newest - start - 3_601_000)).toBeLessThanOrEqual(1_000);
    for (let turn = 0; turn < 100; turn += 1) {
      pass(99);
      const now = elapsedMs();
      expect(now).toBeGreaterThanOrEqual(newest);
      newest = now;
    }
  });
});
