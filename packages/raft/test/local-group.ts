import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as present from '../src/index.ts';
import type {
  ConnectCoordinationOptions,
  Coordination,
  CoordinationClient,
  ReplicaOptions,
  StartCoordinationOptions,
} from '../src/index.ts';
import { freeAddress } from '../../../tests/launcher/ports.ts';

export async function freeAddresses(count: number): Promise<Record<number, string>> {
  const addresses = await Promise.all(Array.from({ length: count }, freeAddress));
  return Object.fromEntries(addresses.map((address, at) => [at + 1, address]));
}

/** Returns replicas that have one port, on different addresses of loopback. */
export async function freePattern(): Promise<ReplicaOptions> {
  return { address: `127.0.{n}.1:${(await freeAddress()).split(':')[1] ?? ''}` };
}

/** Members and clients in the process of the test, with real ports and directories. */
export class LocalGroup {
  members: Record<number, string> = {};
  readonly warnings: string[] = [];
  readonly errors: Error[] = [];
  readonly #directory = mkdtempSync(join(tmpdir(), 'pact-raft-group-'));
  readonly #running: CoordinationClient[] = [];
  readonly #usual = {
    onWarning: (text: string) => void this.warnings.push(text),
    onError: (error: Error) => void this.errors.push(error),
    // A busy machine must not end a session.
    sessionMs: 60_000,
  };

  directoryOf(id: number): string {
    return join(this.#directory, String(id));
  }

  async start(
    id: number,
    options: Partial<StartCoordinationOptions> = {},
    library = present,
  ): Promise<Coordination> {
    const directory = this.directoryOf(id);
    const usual = {
      ...this.#usual,
      id,
      directory,
      members: this.members,
      // With such short ticks, a write of 300 ms would make the leader hand over.
      nodeOptions: { tickIntervalMs: 30, diskStallMs: 0 },
    };
    const shared = await library.startCoordination({ ...usual, ...options });
    this.#running.push(shared);
    return shared;
  }

  async startReplica(id: number, replicas: ReplicaOptions): Promise<Coordination> {
    const shared = await present.startCoordination({
      ...this.#usual,
      id,
      replicas,
      directory: this.directoryOf(id),
    });
    this.#running.push(shared);
    return shared;
  }

  async startThree(
    options: Partial<StartCoordinationOptions> = {},
  ): Promise<[Coordination, Coordination, Coordination]> {
    this.members = await freeAddresses(3);
    return await Promise.all([this.start(1, options), this.start(2, options), this.start(3, options)]);
  }

  async connect(
    options: Partial<ConnectCoordinationOptions> = {},
    library = present,
  ): Promise<CoordinationClient> {
    const client = await library.connectCoordination({ ...this.#usual, members: this.members, ...options });
    this.#running.push(client);
    return client;
  }

  async end(): Promise<void> {
    // A client that stops waits for the members.
    for (const processes of [this.#running.filter((each) => !('member' in each)), this.#running])
      await Promise.all(processes.map((each) => each.stop({ drainTimeoutMs: 0 })));
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
