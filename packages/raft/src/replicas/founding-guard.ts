/**
 * Keeps the founders from starting a second group after all of them have lost their directories.
 *
 * raft-core founds a group only if every founder responds and is empty. But the data can have survived on further replicas,
 * which the founders no longer know. So they ask those too. DNS can only delay the founding: a replica that has a record must
 * respond, and a failed lookup proves nothing.
 *
 * If DNS denies that the survivors exist, and they cannot reach any founder either, this looks exactly like the first start.
 * Only `founding: 'never'` covers that case.
 */
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { Member } from '@pact-journal/raft-core';
import { hostOf } from '../network/listener.ts';
import { replicaOf } from './replica-options.ts';
import type { Replicas } from './replica-options.ts';

export interface FoundingHost {
  readonly id: number;
  readonly replicas: Replicas;
  /** Asks a replica whether it has, or has heard of, a group. Rejects if it does not respond. */
  readonly knowsGroup: (replica: Member) => Promise<boolean>;
  /** Resolves with false if DNS reports that the name does not exist. Rejects if the lookup fails. */
  readonly hasRecord: (host: string) => Promise<boolean>;
}

/** How many replicas after the founders are asked. */
const FURTHER_REPLICAS = 6;
const FORBIDDEN = `replicas.founding is 'never', so the founders wait for the existing group; if its data is gone, use restoreFrom, or 'auto' for an empty group`;

export class FoundingGuard {
  readonly #host: FoundingHost;
  #obstacle: string | undefined;
  #isChecking = false;

  constructor(host: FoundingHost) {
    this.#host = host;
    this.#obstacle =
      host.replicas.founding === 'never' ? FORBIDDEN : 'the other replicas have not responded yet';
  }

  /** Why no group may be founded, according to the last check. */
  get obstacle(): string | undefined {
    return this.#obstacle;
  }

  /** Asks the other replicas. Call it about once per second while this founder has no group. Never rejects. */
  async check(): Promise<void> {
    const { id, replicas } = this.#host;
    if (this.#isChecking || replicas.founding === 'never') return;
    this.#isChecking = true;
    const ids = Array.from({ length: replicas.founders + FURTHER_REPLICAS }, (_, at) => at + 1);
    const found = await Promise.all(
      ids.filter((each) => each !== id).map((each) => this.#ask(replicaOf(replicas, each))),
    );
    this.#obstacle = found.find((obstacle) => obstacle !== undefined);
    this.#isChecking = false;
  }

  async #ask(replica: Member): Promise<string | undefined> {
    const { replicas, knowsGroup, hasRecord } = this.#host;
    const { id, address } = replica;
    const knows = await knowsGroup(replica).catch(() => undefined);
    if (knows !== undefined)
      return knows
        ? `${address} reports an existing group, which has not reached this member yet`
        : undefined;
    if (id <= replicas.founders) return `the founder ${address} does not respond`;
    const host = hostOf(address);
    const hasOwnName = isIP(host) === 0 && host !== hostOf(replicas.address);
    if (replicas.founding === 'ignoreSilent' || !hasOwnName) return undefined;
    const exists = await hasRecord(host).catch(() => undefined);
    if (exists === false) return undefined;
    const doubt =
      exists === true ? `${host} has a DNS record, but does not respond` : `the DNS lookup of ${host} fails`;
    return `${doubt}, and that replica could have an existing group; if it has none, set replicas.founding to 'ignoreSilent'`;
  }
}

/** Implements `FoundingHost.hasRecord` with the resolver of the system. */
export async function hasDnsRecord(host: string): Promise<boolean> {
  try {
    await lookup(host);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOTFOUND') return false;
    throw error;
  }
}
