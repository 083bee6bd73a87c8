import type { Clock } from '@pact-journal/raft-core';
import { Lock } from '../../src/coordination/lock.ts';
import type { HeldLock } from '../../src/coordination/held-lock.ts';
import { CoordinationMachine } from '../../src/coordination/coordination-machine.ts';
import type { Group } from '../../src/coordination/group.ts';
import { SessionExpiry } from '../../src/coordination/session-expiry.ts';
import { SessionKeeper } from '../../src/coordination/session-keeper.ts';
import type { Answer } from '../../src/coordination/state/commands.ts';
import type { SimLog } from './log.ts';

export const SESSION_MS = 1_000;
const PROPOSE_TIMEOUT_MS = 3_000;

type Listener = Parameters<Group['onChange']>[0];

interface Pending {
  readonly resolve: (outcome: { readonly answer: Answer; readonly index: number }) => void;
  readonly reject: (error: Error) => void;
}

export interface ProcessOptions {
  readonly world: Clock;
  readonly log: SimLog;
  readonly random: () => number;
  readonly directory: string;
  /** Time of this process per time of the world. */
  readonly rate: number;
  /** New entries arrive up to this much later. */
  readonly delayMaxMs: number;
  /** A snapshot ends a session with a forgotten request, which would hide the bug that has left it. */
  readonly usesSnapshots: boolean;
}

/** One process with the code of the package. Its clock, its connections and its member of the group are simulated. */
export class SimProcess {
  readonly group: Group;
  readonly sessions: SessionKeeper;
  readonly held = new Map<string, HeldLock>();
  isLeader = false;
  isConnected = true;
  /** False if the process receives entries, but its proposals are lost. */
  canPropose = true;
  isDead = false;
  readonly #options: ProcessOptions;
  readonly #machine: CoordinationMachine;
  readonly #expiry: SessionExpiry;
  readonly #pending = new Map<number, Pending>();
  readonly #listeners = new Set<Listener>();
  #appliedIndex = 0;
  /** Callbacks that wait while the process is paused. */
  #paused: (() => void)[] | undefined;
  #follows = false;
  #names = 0;

  constructor(options: ProcessOptions) {
    this.#options = options;
    const emit: Listener = (change) => {
      for (const listener of [...this.#listeners]) listener(change);
    };
    this.#machine = new CoordinationMachine(emit, () => emit({ type: 'restored' }));
    const { world, rate, directory, random, log } = options;
    this.group = {
      state: this.#machine.state,
      clock: {
        now: () => world.now() * rate,
        setTimer: (delayMs, callback) => world.setTimer(delayMs / rate, () => this.run(callback)),
      },
      propose: (command) => this.#propose(command),
      catchUp: () => this.#catchUp(),
      isLeader: () => this.isLeader,
      explain: () => 'the group is simulated',
      warn: () => undefined,
      report: () => undefined,
      onChange: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    };
    const newName = (): string => `${directory}-${(this.#names += 1)}-${Math.floor(random() * 1e9)}`;
    this.sessions = new SessionKeeper(this.group, { directory, ttlMs: SESSION_MS, newName });
    this.#expiry = new SessionExpiry(this.group, SESSION_MS, () => this.group.isLeader());
    log.onAppend(() => this.follow());
    this.follow();
  }

  lock(name: string): Lock {
    return new Lock(name, this.group, this.sessions);
  }

  /** Runs a callback in this process: later if it is paused, never if it is dead. */
  run(callback: () => void): void {
    if (this.isDead) return;
    if (this.#paused === undefined) callback();
    else this.#paused.push(callback);
  }

  async sleep(ms: number): Promise<void> {
    await new Promise<void>((resolve) => {
      this.group.clock.setTimer(ms, resolve);
    });
  }

  pause(): void {
    this.#paused ??= [];
  }

  connect(): void {
    this.isConnected = true;
    this.canPropose = true;
    this.follow();
  }

  resume(): void {
    const callbacks = this.#paused ?? [];
    this.#paused = undefined;
    for (const callback of callbacks) this.run(callback);
  }

  kill(): void {
    this.isDead = true;
    this.#expiry.stop();
  }

  #propose(command: Parameters<Group['propose']>[0]): ReturnType<Group['propose']> {
    return new Promise((resolve, reject) => {
      const { log, random, world } = this.#options;
      const id = log.newId();
      this.#pending.set(id, { resolve, reject });
      // Some proposals are on their way for a long time. They arrive although the process has given up or ended.
      const delayMs = random() < 0.05 ? random() * 6_000 : random() * 20;
      const deliver = (): void => {
        if (this.isConnected && this.canPropose) log.append(id, command);
        else if (!this.isDead) world.setTimer(100, deliver);
      };
      world.setTimer(delayMs, deliver);
      this.group.clock.setTimer(PROPOSE_TIMEOUT_MS, () => this.#fail(id));
    });
  }

  async #catchUp(): Promise<number> {
    const target = this.#options.log.lastIndex;
    const started = this.group.clock.now();
    while (!this.isConnected || this.#appliedIndex < target) {
      if (this.group.clock.now() - started > PROPOSE_TIMEOUT_MS) throw new Error('no majority');
      await this.sleep(10);
    }
    return this.#appliedIndex;
  }

  /** Some answers wait for other work of the process. */
  #answer(id: number, outcome: Parameters<Pending['resolve']>[0]): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#pending.delete(id);
    const { random, world } = this.#options;
    world.setTimer(random() < 0.1 ? random() * 900 : 0, () => this.run(() => pending.resolve(outcome)));
  }

  #fail(id: number): void {
    this.#pending.get(id)?.reject(new Error('no result'));
    this.#pending.delete(id);
  }

  /** Plans to apply what is new. Some processes are late. */
  follow(): void {
    if (this.#follows) return;
    this.#follows = true;
    const { random, world } = this.#options;
    world.setTimer(1 + random() * (random() < 0.05 ? 900 : this.#options.delayMaxMs), () =>
      this.run(() => {
        this.#follows = false;
        void this.#applyNew();
      }),
    );
  }

  /** After a long interruption, the process receives the whole state instead of the entries. */
  async #applyNew(): Promise<void> {
    const { log, random } = this.#options;
    const missing = log.lastIndex - this.#appliedIndex;
    if (!this.isConnected || missing === 0) return;
    if (missing > 10 && random() < 0.5 && this.#options.usesSnapshots) {
      await this.#restore();
      return;
    }
    for (const { id, entry } of log.entriesAfter(this.#appliedIndex)) {
      this.#appliedIndex = entry.index;
      const [answer = 'refused'] = this.#machine.apply([entry]);
      this.#answer(id, { answer, index: entry.index });
    }
  }

  async #restore(): Promise<void> {
    const { log } = this.#options;
    const { index, sections } = log.snapshot();
    const skipped = log.entriesAfter(this.#appliedIndex).filter(({ entry }) => entry.index <= index);
    this.#appliedIndex = index;
    await this.#machine.restore(sections);
    for (const { id } of skipped) this.#fail(id);
  }
}
