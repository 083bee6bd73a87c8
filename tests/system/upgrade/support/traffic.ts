/** Commits and boots continuously, with the clients of both versions, and checks every answer. */
import { setTimeout as sleep } from 'node:timers/promises';
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect } from 'vitest';
import { PATIENCE, type MixedCluster } from './mixed-cluster.ts';
import { present, type Program } from './programs.ts';

/** Limits the rate. A leader of an earlier release stalls a member that it outruns during the transfer of a snapshot. */
const PAUSE_MS = 50;
/** After `goesOn`, each client keeps that rate for this many turns, which outrun a short log during a restart. */
const FAST_TURNS = 90;
/** The pause after that, which leaves the processor to the members and commands that start. */
const LONG_PAUSE_MS = 500;

export class Traffic {
  readonly #mixed: MixedCluster;
  readonly #programs: readonly Program[];
  /** The sequence of each acknowledged message. */
  readonly #acknowledged = new Map<string, number>();
  readonly #turns: number[];
  readonly #failures: string[] = [];
  readonly #workers: readonly Promise<void>[];
  /** The turns at the last call of `goesOn`. */
  #marks: readonly number[] = [];
  #stopping = false;

  constructor(mixed: MixedCluster, programs: readonly Program[]) {
    this.#mixed = mixed;
    this.#programs = programs;
    this.#turns = programs.map(() => 0);
    this.#workers = programs.map((program, worker) => this.#work(program, worker));
  }

  /** Resolves when every client has committed and booted several times more. */
  async goesOn(): Promise<void> {
    const before = (this.#marks = [...this.#turns]);
    const waiting = (): unknown[] =>
      this.#failures.length > 0
        ? this.#failures
        : this.#turns.filter((turn, at) => turn < (before[at] ?? 0) + 5);
    await expect.poll(waiting, PATIENCE).toEqual([]);
  }

  /** Commits through one member with each version, and checks that this member then boots nodes with the value. */
  async expectCurrent(id: number): Promise<void> {
    for (const program of this.#programs) {
      const value = `${program.name} ${String(this.#acknowledged.size)}`;
      await this.#commit(this.#mixed.client(program, id), 'through', value);
      const boots = this.#mixed.bootClient(program, id);
      const booted = async (): Promise<unknown> =>
        (await boots.boot({ nodeId: 'n1', vclusterId: 'ml' })).config.kernel['through']?.value;
      await expect.poll(booted, PATIENCE).toBe(value);
    }
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await Promise.all(this.#workers);
  }

  /** Checks that nothing has failed, and that each member has every acknowledged commit once, at its sequence. */
  async expectWhole(): Promise<void> {
    await this.stop();
    expect(this.#failures).toEqual([]);
    await this.#mixed.expectEqualDigests();
    const logged: [string, number][] = [];
    for await (const { policy_ref, sequence } of this.#mixed.client(present).entries())
      if (policy_ref?.startsWith('traffic ') === true) logged.push([policy_ref, sequence]);
    expect(logged).toEqual([...this.#acknowledged].sort(([, a], [, b]) => a - b));
  }

  async #commit(client: ReturnType<MixedCluster['client']>, key: string, value: string): Promise<number> {
    const policy_ref = `traffic ${key} ${value}`;
    const { sequence } = await client.append(
      aCommit({ VCluster: 'ml' }, { kernel: { [key]: value } }, { policy_ref }),
    );
    this.#acknowledged.set(policy_ref, sequence);
    return sequence;
  }

  async #work(program: Program, worker: number): Promise<void> {
    const [client, boots] = [this.#mixed.client(program), this.#mixed.bootClient(program)];
    const key = `worker.${String(worker)}`;
    for (let turn = 1; !this.#stopping && this.#failures.length === 0; turn += 1) {
      try {
        const minSequence = await this.#commit(client, key, String(turn));
        const { config } = await boots.boot({ nodeId: 'n1', vclusterId: 'ml', minSequence });
        expect(config.kernel[key]?.value).toBe(String(turn));
        this.#turns[worker] = turn;
        await sleep(turn < (this.#marks[worker] ?? 0) + FAST_TURNS ? PAUSE_MS : LONG_PAUSE_MS);
      } catch (error) {
        this.#failures.push(`${program.name}: ${String(error)}`);
      }
    }
  }
}
