/** The processes of a group, behind their proxies. */
import type { ChildProcess } from 'node:child_process';
import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Launched } from '../launcher/processes.ts';
import { Network } from './network.ts';
import type { Client, Target } from './target.ts';

/** A group that needs longer for one step hangs. */
const HANG_MS = 120_000;
const POLL_MS = 20;
const SLOW_MS = 20_000;

interface Running {
  readonly child: ChildProcess;
  readonly client: Client;
  readonly exited: Promise<void>;
}

/** The bundle of a target, the module that runs before it, and the interval of its heartbeats. */
export interface Program {
  readonly bundle: string;
  readonly preload: string;
  readonly tickMs: number;
  readonly faults?: number;
  readonly nodeFlags?: readonly string[];
}

export class Cluster {
  readonly network = new Network();
  /** The members, from the oldest to the newest. */
  ids: readonly number[] = [];
  readonly #target: Target;
  readonly #program: Program;
  readonly #folder: string;
  readonly #running = new Map<number, Running>();
  /** The members that got a signal to end. */
  readonly #ending = new Set<number>();
  #failure: Error | undefined;
  #catchingUpSince = Infinity;

  constructor(target: Target, program: Program, folder: string) {
    this.#target = target;
    this.#program = program;
    this.#folder = folder;
    process.once('exit', () => {
      for (const { child } of this.#running.values()) child.kill('SIGKILL');
    });
  }

  /** Starts the first members, or adds members to the running group. */
  async add(ids: readonly number[]): Promise<void> {
    const isNew = this.ids.length > 0;
    this.ids = [...this.ids, ...ids];
    for (const id of ids) await this.network.add(id, this.#target.ports);
    for (const id of ids) this.start(id, isNew);
    if (isNew) this.#catchingUpSince = performance.now();
  }

  start(id: number, isNew = false): void {
    const { hostOf } = this.network;
    const { bundle, preload, tickMs, faults, nodeFlags = [] } = this.#program;
    const args = this.#target.args({
      id,
      directory: this.dataOf(id),
      members: this.ids,
      isNew,
      hostOf,
      tickMs,
      faults,
    });
    const logFile = join(this.#folder, `member-${id}.log`);
    appendFileSync(logFile, `started at ${new Date().toISOString()}\n`);
    const { child } = new Launched(args, {
      ...{ program: bundle, isBuilt: true, logFile, usesIpc: this.#target.usesIpc },
      nodeFlags: ['--v8-pool-size=1', ...nodeFlags, '--require', preload],
      env: { CHAOS_HOST: hostOf(id) },
    });
    const client = this.#target.connect(child, hostOf(id));
    const exited = new Promise<void>((resolve) => {
      child.once('exit', (code, signal) => {
        this.#running.delete(id);
        if (!this.#ending.delete(id))
          this.#failure ??= new Error(`member ${id} ended by itself with ${signal ?? code}: see ${logFile}`);
        client.close();
        resolve();
      });
    });
    this.#running.set(id, { child, client, exited });
  }

  signal(id: number, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#running.get(id)?.child.kill(signal);
  }

  /** Resolves when the process has ended. */
  async end(id: number, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    this.#ending.add(id);
    this.#running.get(id)?.child.kill(signal);
    if (signal === 'SIGKILL') await this.#running.get(id)?.exited;
    else await this.until(`member ${id} to stop`, () => !this.#running.has(id));
  }

  /** Deletes the data of a member that does not run. */
  empty(id: number): void {
    rmSync(this.dataOf(id), { recursive: true, force: true });
  }

  /** Ends a member for good. */
  async retire(id: number): Promise<void> {
    await this.end(id, 'SIGKILL');
    this.ids = this.ids.filter((other) => other !== id);
    this.network.remove(id);
    this.empty(id);
  }

  /** Throws if the member does not run. */
  client(id: number): Client {
    const client = this.#running.get(id)?.client;
    if (client === undefined) throw new Error(`member ${id} does not run`);
    return client;
  }

  isRunning(id: number): boolean {
    return this.#running.has(id);
  }

  /** Returns the leader according to the first member that reports one. */
  async leader(): Promise<number> {
    let leader = 0;
    await this.until('a leader', async () => {
      ({ leader } = await Promise.any(
        this.ids.map(async (id) => {
          const view = await this.client(id).view();
          if (!this.ids.includes(view.leader)) throw new Error(`member ${id} has no leader`);
          return view;
        }),
      ));
      return true;
    });
    return leader;
  }

  /** True if a member has been catching up for long. On a busy machine, writes can outrun its copy of a snapshot. */
  get isSlow(): boolean {
    return performance.now() - this.#catchingUpSince > SLOW_MS;
  }

  /** Waits until each member has all data, and has exactly the running members as voters. */
  async whole(): Promise<void> {
    let newest = 0;
    this.#catchingUpSince = performance.now();
    await this.until('a read on each member', async () => {
      await Promise.all(this.ids.map((id) => this.client(id).read('unused', false)));
      // A client can get its answer from another member, so the indexes decide.
      const views = await Promise.all(this.ids.map((id) => this.client(id).view()));
      newest = Math.max(...views.map(({ applied }) => applied));
      return true;
    });
    for (const id of this.ids)
      await this.until(`member ${id} to catch up`, async () => {
        const { applied, members, voters } = await this.client(id).view();
        const allVote =
          members.length === this.ids.length && this.ids.every((member) => voters.includes(member));
        return allVote && applied >= newest;
      });
    this.#catchingUpSince = Infinity;
  }

  /** Repeats `attempt` until it returns true. Throws if the group hangs, or if a member has ended by itself. */
  async until(what: string, attempt: () => boolean | Promise<boolean>): Promise<void> {
    const deadline = performance.now() + HANG_MS;
    let lastError = '';
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure;
      try {
        if (await Promise.race([attempt(), sleep(HANG_MS, false, { ref: false })])) return;
      } catch (error) {
        lastError = `; last error: ${String(error)}`;
      }
      if (performance.now() > deadline) throw new Error(`waited ${HANG_MS / 1000} s for ${what}${lastError}`);
      await sleep(Math.max(POLL_MS, this.#program.tickMs / 4));
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.end(id, 'SIGKILL')));
    this.network.close();
  }

  dataOf(id: number): string {
    return join(this.#folder, `data-${id}`);
  }
}
