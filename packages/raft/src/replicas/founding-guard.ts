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
import { isIP } from 'node:net';
import type { Member } from '@pact-journal/raft-core';
import { peerNames } from '@pact-journal/raft-grpc/internal/peers';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { hostOf } from '../network/listener.ts';
import { replicaOf } from './replica-options.ts';
import type { Replicas } from './replica-options.ts';

export interface FoundingHost {
  readonly id: number;
  readonly replicas: Replicas;
  /** Asks a replica whether it has, or has heard of, a group. Rejects if it does not respond. */
  readonly knowsGroup: (replica: Member) => Promise<boolean>;
  /** Resolves with false if DNS reports that the name does not exist. Rejects if the lookup fails. `founder` is the host of this member. */
  readonly hasRecord: (host: string, founder: string) => Promise<boolean>;
}

/** How many replicas after the founders are asked. */
const FURTHER_REPLICAS = 6;
const UNANSWERED = 'the other replicas have not responded yet';
const FORBIDDEN = `replicas.founding is 'never', so the founders wait for the existing group; if its data is gone, use restoreFrom, or 'auto' for an empty group`;

export class FoundingGuard {
  readonly #host: FoundingHost;
  #obstacle: string | undefined;
  #isChecking = false;
  #awaitsFounder = false;

  constructor(host: FoundingHost) {
    this.#host = host;
    this.#obstacle = host.replicas.founding === 'never' ? FORBIDDEN : UNANSWERED;
  }

  /** Why no group may be founded, according to the last check. */
  get obstacle(): string | undefined {
    return this.#obstacle;
  }

  /** Asks the other replicas. Call it about once per second while this founder has no group. Never rejects. */
  async check(): Promise<void> {
    const { founding, founders } = this.#host.replicas;
    if (this.#isChecking || founding === 'never') return;
    this.#isChecking = true;
    const ofFounders = await this.#askAll(1, founders);
    if (this.#awaitsFounder) this.#obstacle = UNANSWERED;
    this.#awaitsFounder = ofFounders !== undefined;
    // The further replicas rarely exist, so their names are looked up only when nothing else is in the way.
    this.#obstacle = ofFounders ?? (await this.#askAll(founders + 1, FURTHER_REPLICAS));
    this.#isChecking = false;
  }

  async #askAll(firstId: number, count: number): Promise<string | undefined> {
    const { id, replicas } = this.#host;
    const ids = Array.from({ length: count }, (_, at) => firstId + at).filter((each) => each !== id);
    const found = await Promise.all(ids.map((each) => this.#ask(replicaOf(replicas, each))));
    return found.find((obstacle) => obstacle !== undefined);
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
    const own = hostOf(replicaOf(replicas, this.#host.id).address);
    const exists = await hasRecord(host, own).catch(() => undefined);
    if (exists === false) return undefined;
    const doubt =
      exists === true ? `${host} has a DNS record, but does not respond` : `the DNS lookup of ${host} fails`;
    return `${doubt}, and that replica could have an existing group; if it has none, set replicas.founding to 'ignoreSilent'`;
  }
}

/**
 * Implements `FoundingHost.hasRecord`. In Kubernetes, the lookup of a missing short name continues at the upstream DNS, which can
 * fail or hang. All pods of a service are in one domain, so the founder's domain can decide too.
 */
export async function hasDnsRecord(
  host: string,
  founder: string,
  names: typeof peerNames = peerNames,
): Promise<boolean> {
  const inFoundersDomain = async (): Promise<string> => {
    const isSibling = host.replace(/^[^.]*/u, '') === founder.replace(/^[^.]*/u, '');
    const full = isSibling && !host.endsWith('.') ? await names.fullNameOf(founder).catch(() => '') : '';
    if (full.split('.')[3] !== 'svc') throw new Error(`${host} is in no known service`);
    return await names.fullNameOf(`${host}${full.slice(founder.length)}`.replace(/\.?$/u, '.'));
  };
  return await Promise.any([names.lookUp(host), inFoundersDomain()].map(isFound));
}

async function isFound(lookup: Promise<unknown>): Promise<boolean> {
  try {
    await lookup;
    return true;
  } catch (error) {
    if (systemCode(error) === 'ENOTFOUND') return false;
    throw error;
  }
}
