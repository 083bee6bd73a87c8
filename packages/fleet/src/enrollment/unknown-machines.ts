/** The machines that have tried to enroll without being registered. Everyone on the network can add one, so all of it is bounded. */
import type { journal } from '@pact-journal/journal-proto';
import { isJournalStateError, type NodeRegistry } from '@pact-journal/journal-state';
import type { Timers } from '../timers.ts';
import type { Applicant } from './evidence.ts';

const MACHINES_MAX = 1_000;
/** One sender cannot push out the others. */
const PER_ADDRESS_MAX = 8;
const INTERFACES_MAX = 8;
const KEPT_SECONDS = 3_600;
const MAC = /^[\da-f]{2}(?::[\da-f]{2}){5,19}$/u;

export class UnknownMachines {
  readonly #registry: () => NodeRegistry;
  readonly #timers: Timers;
  /** The newest first. */
  #machines: (Omit<journal.UnknownMachine, 'agoSeconds'> & { readonly seenMs: number })[] = [];

  constructor(registry: () => NodeRegistry, timers: Timers) {
    this.#registry = registry;
    this.#timers = timers;
  }

  add({ address, hardware }: Pick<Applicant, 'address' | 'hardware'>): void {
    const macAddresses = hardware
      .map(({ mac_address }) => mac_address.toLowerCase())
      .filter((mac) => MAC.test(mac))
      .slice(0, INTERFACES_MAX);
    if (macAddresses.length === 0) return;
    const serial = hardware[0].bmc_serial.slice(0, 64).replaceAll(/[^ -~]/gu, '?');
    const added = {
      address: address.replace(/^::ffff:/u, ''),
      macAddresses,
      serial,
      seenMs: this.#timers.now(),
    };
    let count = 1;
    const others = this.#machines.filter(
      (each) =>
        each.address !== added.address ||
        (each.macAddresses[0] !== macAddresses[0] && (count += 1) <= PER_ADDRESS_MAX),
    );
    this.#machines = [added, ...others].slice(0, MACHINES_MAX);
  }

  /** Returns the machines that are still unknown, also from the lists of other members. */
  list(others: readonly journal.UnknownMachine[] = []): journal.UnknownMachine[] {
    const own = this.#machines.map(({ seenMs, ...machine }) => ({
      ...machine,
      agoSeconds: Math.floor((this.#timers.now() - seenMs) / 1000),
    }));
    const all = [...own, ...others]
      .filter(
        ({ agoSeconds, macAddresses, serial }) =>
          agoSeconds < KEPT_SECONDS && !macAddresses.some((mac) => this.#isRegistered(mac, serial)),
      )
      .sort((a, b) => b.agoSeconds - a.agoSeconds);
    return [
      ...new Map(all.map((each) => [[each.address, each.macAddresses[0]].join(), each])).values(),
    ].slice(-MACHINES_MAX);
  }

  #isRegistered(mac_address: string, bmc_serial: string): boolean {
    try {
      this.#registry().withHardware({ mac_address, bmc_serial });
      return true;
    } catch (error) {
      if (isJournalStateError(error)) return false;
      throw error;
    }
  }
}
