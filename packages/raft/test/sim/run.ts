/** Runs processes with locks, jobs and a shared counter against simulated faults, and checks what they must guarantee. */
import { ManualClock } from '@pact-journal/raft-core/testing';
import { claimRun } from '../../src/coordination/cron.ts';
import { SharedMap } from '../../src/coordination/shared-map.ts';
import { SimLog } from './log.ts';
import { SESSION_MS, SimProcess } from './process.ts';

const PROCESSES = 3;
const FAULTS_MS = 30_000;
const LOCKS = ['a', 'b'];
/** Long enough to end all sessions, withdraw all requests and pass each lock on. */
const RECOVERY_MS = 15_000;

/** Returns numbers from 0 to 1 that depend only on the seed. */
function seededRandom(seed: number): () => number {
  let state = seed * 0x9e3779b1;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

class World {
  readonly clock = new ManualClock();
  readonly #random: () => number;
  readonly #log = new SimLog();
  readonly #processes: SimProcess[] = [];
  readonly #tokens = new Map<string, number>();
  readonly #runs = new Set<string>();
  readonly #counted = { done: 0, unknown: 0 };
  readonly #usesSnapshots: boolean;
  #violation: string | undefined;
  #hasFaults = true;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.#usesSnapshots = seed % 2 === 1;
    if (seed % 3 === 0) this.#log.append(0, { type: 'raise', level: 1 });
  }

  /** Returns the first broken guarantee, or undefined. */
  async run(): Promise<string | undefined> {
    for (let at = 0; at < PROCESSES; at += 1) this.#start(at, `d${at}`);
    this.#elect();
    while (this.clock.now() < FAULTS_MS && this.#violation === undefined) {
      await this.clock.advance(this.#random() * 800);
      this.#fault();
    }
    this.#hasFaults = false;
    for (const [at, process] of this.#processes.entries()) {
      process.connect();
      process.resume();
      if (process.isDead) this.#start(at, `d${at}`);
    }
    this.#elect();
    await this.clock.advance(RECOVERY_MS);
    const before = new Map(this.#tokens);
    await this.clock.advance(RECOVERY_MS);
    for (const lock of LOCKS)
      if (this.#tokens.get(lock) === before.get(lock)) this.#report(`lock ${lock} is stuck`);
    const counter = new SharedMap<number>('m', this.#process(0).group).peek('n').value ?? 0;
    const { done, unknown } = this.#counted;
    if (counter < done || counter > done + unknown)
      this.#report(`counter ${counter} after ${done} additions`);
    return this.#violation;
  }

  #report(violation: string): void {
    this.#violation ??= `${violation} at ${Math.round(this.clock.now())} ms`;
  }

  #process(at: number): SimProcess {
    const process = this.#processes[at];
    if (process === undefined) throw new Error(`no process ${at}`);
    return process;
  }

  #start(at: number, directory: string): void {
    const process = new SimProcess({
      world: this.clock,
      log: this.#log,
      random: this.#random,
      directory,
      rate: 0.95 + this.#random() * 0.1,
      delayMaxMs: this.#random() < 0.3 ? 500 : 15,
      usesSnapshots: this.#usesSnapshots,
    });
    this.#processes[at] = process;
    for (const lock of LOCKS) void this.#useLock(process, lock);
    void this.#runJobs(process);
    void this.#count(process);
  }

  #elect(): void {
    const leader = Math.floor(this.#random() * PROCESSES);
    // A process that is cut off or paused believes for some time that it still leads.
    for (const [at, each] of this.#processes.entries())
      each.isLeader = at === leader || (each.isLeader && this.#random() < 0.5);
  }

  #fault(): void {
    const at = Math.floor(this.#random() * PROCESSES);
    const process = this.#process(at);
    const kind = this.#random();
    if (kind < 0.1) {
      process.kill();
      // An empty directory belongs to a new machine, whose predecessor may still run its last requests.
      const directory = this.#random() < 0.8 ? `d${at}` : `d${at}-${this.clock.now()}`;
      this.#start(at, directory);
    } else if (kind < 0.3) process.pause();
    else if (kind < 0.4) process.isConnected = false;
    else if (kind < 0.7) process.canPropose = false;
    else if (kind < 0.75) this.#elect();
    else {
      for (const each of this.#processes) {
        each.resume();
        each.connect();
      }
    }
  }

  async #useLock(process: SimProcess, name: string): Promise<void> {
    for (;;) {
      const held = await process.lock(name).acquire();
      const others = this.#processes.filter((each) => each !== process && !each.isDead);
      if (others.some((each) => each.held.get(name)?.isHeld === true))
        this.#report(`lock ${name} has two holders`);
      process.held.set(name, held);
      if (held.token <= (this.#tokens.get(name) ?? 0)) this.#report(`lock ${name} has an old token`);
      this.#tokens.set(name, held.token);
      await process.sleep(this.#random() * (this.#hasFaults && this.#random() < 0.5 ? 5 * SESSION_MS : 100));
      await held.release();
      await process.sleep(this.#random() * 200);
    }
  }

  /** Each second, a job is due. The time of day differs between the processes, and jumps. */
  async #runJobs(process: SimProcess): Promise<void> {
    for (;;) {
      await process.sleep(500);
      const jump = this.#random() < 0.1 ? -this.#random() * 200 : this.#random() * 2;
      const timeMs = 1_000 * Math.floor(this.clock.now() / 250 + jump);
      if (!(await claimRun(process.group, 'job', timeMs).catch(() => false))) continue;
      if (this.#runs.has(String(timeMs))) this.#report(`the job of ${timeMs} runs twice`);
      this.#runs.add(String(timeMs));
    }
  }

  async #count(process: SimProcess): Promise<void> {
    const map = new SharedMap<number>('m', process.group);
    for (;;) {
      await process.sleep(this.#random() * 300);
      if (!this.#hasFaults) return;
      const { value = 0, version } = map.peek('n');
      this.#counted.unknown += 1;
      const isDone = await map.set('n', value + 1, { ifVersion: version }).catch(() => undefined);
      if (isDone === undefined) continue;
      this.#counted.unknown -= 1;
      if (isDone) this.#counted.done += 1;
    }
  }
}

/** Runs one seed. Returns the first broken guarantee, or undefined. */
export async function simulate(seed: number): Promise<string | undefined> {
  return await new World(seed).run();
}
