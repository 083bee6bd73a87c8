/** Decides how the client port uses worker processes when many compute nodes connect. */
import { availableParallelism } from 'node:os';
import { extname } from 'node:path';
import { parseAddress, type WorkerOptions } from '@pact-journal/rpc-server/internal/network';
import { LRUCache } from 'lru-cache';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../lifecycle/log.ts';
import { portLimits } from '../rpc/port-limits.ts';

const REMEMBERED_MAX = 1_024;
const MEMBERS_AGE_MS_MAX = 1_000;

/** A member that shares its machine with lattice-server uses half of the cores. */
export function workerCount({ limits, node }: ServerConfig, cores: number = availableParallelism()): number {
  return Math.min(limits.maxWorkers, node.mode === 'co-located' ? Math.ceil(cores / 2) : cores);
}

/** Returns how many connections the limit for open files leaves no place for. Only workers can have them. */
export function placesInWorkers(config: ServerConfig): number {
  const { limits, tls } = config;
  const hasWorkers = workerCount(config) > 0 && tls.cert !== '';
  return hasWorkers ? limits.maxConnections - portLimits(limits.maxConnections).clients : 0;
}

export class Workers {
  /** Undefined if the settings allow no worker. */
  readonly options: WorkerOptions | undefined;
  readonly #preferred = new LRUCache<string, true>({ max: REMEMBERED_MAX });
  readonly #members: () => readonly string[];
  #memberHosts: ReadonlySet<string | undefined> = new Set();
  #membersReadMs = -Infinity;

  /** `members` returns the addresses of the members' client ports. */
  constructor(config: ServerConfig, log: Logger, members: () => readonly string[]) {
    this.#members = members;
    const maxWorkers = workerCount(config);
    const options: WorkerOptions = {
      maxWorkers,
      // The module is next to this one, both in the sources and in a build.
      program: new URL(`./boot-worker${extname(import.meta.url)}`, import.meta.url).href,
      maxWaiting: portLimits(Infinity).clients - portLimits(config.limits.maxConnections).clients,
      maxReleased: placesInWorkers(config),
      maxPerWorker: portLimits(Infinity).clients,
      isPreferred: (address) => this.#preferred.has(address) || this.#isMember(address),
      onFailure: (reason) => {
        log.warn({ reason }, 'a worker for connections has ended: its clients must connect again');
      },
    };
    this.options = maxWorkers === 0 ? undefined : options;
  }

  /** Call it for the address of a person or a member. Its next connection does not wait behind booting nodes. */
  prefer(address: string | undefined): void {
    if (address !== undefined) this.#preferred.set(address, true);
  }

  /** After a power cut, the members connect together with the nodes, and none of them is known yet. */
  #isMember(address: string): boolean {
    if (performance.now() - this.#membersReadMs > MEMBERS_AGE_MS_MAX) {
      this.#memberHosts = new Set(this.#members().map((each) => parseAddress(each)?.host));
      this.#membersReadMs = performance.now();
    }
    return this.#memberHosts.has(address.replace(/^::ffff:/u, ''));
  }
}
