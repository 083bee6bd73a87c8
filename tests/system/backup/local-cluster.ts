/** Runs exporting members in the process of the test. They export the log only when they must, unless a flag says so. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { pino } from 'pino';
import { expect, onTestFinished, vi } from 'vitest';
import { groupFlags, placeAt } from '../../launcher/flags.ts';
import { startHere } from '../../launcher/in-process.ts';
import { freePorts } from '../../launcher/ports.ts';
import type { RunningServer } from '../../../apps/journal-server/src/server/server.ts';
import { WAIT } from './exporting-cluster.ts';

type Flags = Readonly<Record<string, string>>;

export class LocalCluster {
  readonly journal: JournalClient;
  readonly ids: readonly number[];
  /** The warnings and errors of all members. */
  log = '';
  readonly #directory = mkdtempSync(join(tmpdir(), 'pact-local-'));
  readonly #servers = new Map<number, RunningServer>();
  readonly #firstPort: number;
  readonly #flags: Flags;
  #commits = 0;

  private constructor(size: number, firstPort: number, flags: Flags) {
    this.ids = Array.from({ length: size }, (_, at) => at + 1);
    this.#firstPort = firstPort;
    this.#flags = flags;
    this.journal = new JournalClient({ endpoints: this.ids.map((id) => this.address(id)) });
  }

  /** The cluster stops at the end of the test. */
  static async start(size: number, url: string, flags: Flags = {}): Promise<LocalCluster> {
    const cluster = new LocalCluster(size, await freePorts(3 * size), {
      'backup-url': url,
      'backup-interval': '1h',
      // A single member waits for an election timeout before it starts.
      ...(size === 1 && { 'heartbeat-interval': '20ms', 'election-timeout': '200ms' }),
      ...flags,
    });
    onTestFinished(async () => {
      cluster.journal.close();
      await cluster.stop();
      rmSync(cluster.#directory, { recursive: true });
    });
    await Promise.all(cluster.ids.map((id) => cluster.startMember(id)));
    return cluster;
  }

  /** Returns the address for clients, or with an offset the one for Raft (1) or metrics (2). */
  address(id: number, offset = 0): string {
    return `127.0.0.1:${String(this.#firstPort + 3 * (id - 1) + offset)}`;
  }

  async startMember(id: number, more: Flags = {}): Promise<void> {
    const placeOf = (one: number) =>
      placeAt(one, join(this.#directory, String(one)), this.#firstPort + 3 * (one - 1));
    const flags = { ...groupFlags(this.ids.map(placeOf)), ...this.#flags, ...more };
    const log = pino({ level: 'warn' }, { write: (line: string) => void (this.log += line) });
    this.#servers.set(id, await startHere(placeOf(id), flags, log));
  }

  /** Stops the members at the same time. */
  async stop(ids: readonly number[] = this.ids): Promise<void> {
    await Promise.all(ids.map(async (id) => this.#servers.get(id)?.stop()));
  }

  async commit(count: number): Promise<void> {
    for (let left = count; left > 0; left -= 1)
      await this.journal.append(aCommit(vcluster('ml'), { kernel: { a: String(this.#commits++) } }));
  }

  /** Returns the ids, starting with the leader. */
  async leaderFirst(): Promise<readonly [number, ...number[]]> {
    const { node_id: leader } = await this.journal.backupStatus();
    return [leader, ...this.ids.filter((id) => id !== leader)];
  }

  /** Resolves when the backup contains everything. */
  exported(): Promise<void> {
    return vi.waitFor(
      async () => expect(await this.journal.backupStatus()).toMatchObject({ failure: '', lag_entries: 0 }),
      WAIT,
    );
  }

  /** Resolves when the leader reports a failure with these words. */
  fails(words: string): Promise<void> {
    return vi.waitFor(async () => expect((await this.journal.backupStatus()).failure).toContain(words), WAIT);
  }

  async alarms(): Promise<readonly string[]> {
    return (await this.journal.status()).alarms
      .map(({ code }) => code)
      .filter((code) => code.startsWith('backup'));
  }
}
