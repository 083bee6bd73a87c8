/**
 * Looks up the names of peers, so that a slow name delays neither another name nor the program's own lookups.
 *
 * Node runs two calls of the system's resolver at a time, for the whole process, and cannot cancel them. So all peers together
 * use at most one, and each name has at most one lookup in progress. If the system has no prompt result for a name, because
 * that name or one before it is slow, the lookup queries DNS directly.
 */
import { promises as dns } from 'node:dns';
import { isIP } from 'node:net';
import type { LookupFunction } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { orAfter } from '@pact-journal/utilities/internal/timing';
import { DirectDns } from './direct-dns.ts';

type Addresses = readonly string[];

interface NameState {
  /** The lookup that is in progress, or has just ended. */
  current?: Promise<Addresses> | undefined;
  known?: Addresses | undefined;
  /** True if the last direct query was slow. */
  isSlow?: boolean;
}

/** A lookup that takes longer is slow. */
export const PROMPT_MS = 250;
/** The shortest pause between two lookups of one name. */
export const REPEAT_MS = 500;
const NAMES_MAX = 1_024;

const askSystem = async (host: string): Promise<Addresses> =>
  (await dns.lookup(host, { all: true })).map(({ address }) => address);

/** Does not keep a stopped program alive. */
const idle = (delayMs: number): Promise<undefined> => sleep(delayMs, undefined, { ref: false });

export class PeerNames {
  readonly #direct: DirectDns;
  readonly #system: typeof askSystem;
  readonly #names = new Map<string, NameState>();
  #systemQueue: Promise<unknown> = Promise.resolve();

  constructor(direct: DirectDns = new DirectDns(), system: (host: string) => Promise<Addresses> = askSystem) {
    this.#direct = direct;
    this.#system = system;
  }

  /** Returns the IP addresses of a host. Rejects with the code `ENOTFOUND` if the name does not exist. */
  lookUp(host: string): Promise<Addresses> {
    if (isIP(host) !== 0) return Promise.resolve([host]);
    const state = this.#names.get(host) ?? {};
    if (state.current !== undefined) return state.current;
    this.#names.delete(host);
    this.#names.set(host, state);
    const [oldest = ''] = this.#names.keys();
    if (this.#names.size > NAMES_MAX) this.#names.delete(oldest);
    state.current = this.#resolve(host, state);
    void state.current
      .catch((error: unknown) => (systemCode(error) === 'ENOTFOUND' ? undefined : state.known))
      .then(async (known) => {
        state.known = known;
        await idle(REPEAT_MS);
        state.current = undefined;
      });
    return state.current;
  }

  /** Returns the result of the last successful lookup, unless DNS has since reported that the name does not exist. */
  lastKnown(host: string): Addresses | undefined {
    return this.#names.get(host)?.known;
  }

  /** Returns the name with the search domain in which DNS has it. Rejects like `lookUp`. */
  async fullNameOf(host: string): Promise<string> {
    return (await this.#direct.find(host)).name;
  }

  /** The option `lookup` of a socket that accepts both families. */
  readonly forSockets: LookupFunction = (host, { all }, done) => {
    this.lookUp(host).then(
      (found) => {
        const [first = ''] = found;
        const addresses = found.map((address) => ({ address, family: isIP(address) }));
        done(null, all === true ? addresses : first, isIP(first));
      },
      (error: Error) => done(error, []),
    );
  };

  async #resolve(host: string, state: NameState): Promise<Addresses> {
    if (state.isSlow === true && this.#direct.isComplete()) return await this.#askDirectly(host, state);
    let needsSystem = true;
    const system = this.#systemQueue.then(() => (needsSystem ? this.#system(host) : undefined));
    this.#systemQueue = system.catch(() => undefined).then(() => idle(0));
    try {
      let found = await orAfter<Addresses | undefined>(system, PROMPT_MS, () => undefined);
      if (found === undefined && this.#direct.isComplete()) {
        needsSystem = false;
        const direct = this.#askDirectly(host, state);
        return await Promise.race([direct, system.then((late) => late ?? direct)]);
      }
      // Only the system can tell that a name is in none of its sources. A DNS record can appear in the meantime.
      while (found === undefined)
        found = await Promise.race([system, this.#askDirectly(host, state).catch(() => idle(REPEAT_MS))]);
      return found;
    } finally {
      needsSystem = false;
    }
  }

  async #askDirectly(host: string, state: NameState): Promise<Addresses> {
    const beganMs = performance.now();
    state.isSlow = true;
    try {
      return (await this.#direct.find(host)).addresses;
    } finally {
      state.isSlow = performance.now() - beganMs > PROMPT_MS;
    }
  }
}

/** The lookups of this process. @internal */
export const peerNames: PeerNames = new PeerNames();
