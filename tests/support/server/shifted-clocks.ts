/** Runs three servers whose clocks can be wrong. libfaketime changes the time of day, but not the monotonic clock. */
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { runHere } from './run-cli.ts';
import { faketimeLibrary } from '../programs.ts';
import { TestCluster, type TestNode } from './test-cluster.ts';

interface LoggedEntry {
  readonly timestamp: string;
  readonly entry_type: string;
}

export class ShiftedClocks {
  readonly cluster: TestCluster;
  readonly #directory: string;

  private constructor(cluster: TestCluster, directory: string) {
    this.cluster = cluster;
    this.#directory = directory;
  }

  /** Starts the cluster with correct clocks. */
  static async start(): Promise<ShiftedClocks> {
    const directory = await mkdtemp(join(tmpdir(), 'pact-clock-'));
    const cluster = await TestCluster.prepare({
      nodes: 3,
      env: (id) => ({
        LD_PRELOAD: faketimeLibrary,
        FAKETIME_TIMESTAMP_FILE: join(directory, String(id)),
        FAKETIME_NO_CACHE: '1',
        FAKETIME_DONT_FAKE_MONOTONIC: '1',
      }),
    });
    const clocks = new ShiftedClocks(cluster, directory);
    for (const id of [1, 2, 3]) await clocks.shift(id, '+0');
    await cluster.startAll([], 90_000);
    return clocks;
  }

  async stop(): Promise<void> {
    await this.cluster.stop();
    await rm(this.#directory, { recursive: true, force: true });
  }

  /** Changes the time of day of a node, also while it runs. */
  async shift(id: number, by: string): Promise<void> {
    const file = join(this.#directory, String(id));
    await writeFile(`${file}.new`, by);
    await rename(`${file}.new`, file);
  }

  /** Restarts a node with another time of day. */
  async restart(id: number, by: string): Promise<TestNode> {
    await this.cluster.node(id).kill('SIGTERM');
    await this.shift(id, by);
    return this.cluster.startNode(id);
  }

  /** Runs a command and returns its JSON documents. */
  async cli<Document>(...args: string[]): Promise<Document[]> {
    const env = { PACT_ENDPOINT: this.cluster.places.map(({ grpc }) => grpc).join(',') };
    const result = await runHere([...args, '--json'], { env });
    expect(result).toMatchObject({ code: 0, stderr: '' });
    return result.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Document);
  }

  async transferTo(id: number): Promise<void> {
    const from = (await this.cluster.leader()).place.grpc;
    const transfer = async (): Promise<number | null> =>
      (await runHere(['member', 'transfer', String(id), '--endpoint', from])).code;
    await expect.poll(transfer, { timeout: 60_000 }).toBe(0);
    expect((await this.cluster.leader()).place.id).toBe(id);
  }

  /** Returns the codes of the alarms on a node. */
  async alarms(id: number): Promise<string[]> {
    const { grpc } = this.cluster.node(id).place;
    const { stdout } = await runHere(['status', '--json', '--endpoint', grpc]);
    const { alarms } = JSON.parse(stdout) as { alarms: { code: string; node_id: number }[] };
    return alarms.filter(({ node_id: from }) => from === id).map(({ code }) => code);
  }

  async expectAlarms(id: number, codes: readonly string[]): Promise<void> {
    await expect.poll(() => this.alarms(id), { timeout: 60_000 }).toEqual(codes);
  }

  /** Checks that all entries have a time during this test, and that no TTL has expired. */
  async expectSaneTimes(): Promise<void> {
    const entries = await this.cli<LoggedEntry>('log');
    for (const { timestamp, entry_type: type } of entries) {
      expect(Math.abs(Date.parse(timestamp) - Date.now())).toBeLessThan(120_000);
      expect(type).toBe('Commit');
    }
  }
}
