/** Finds the node that declares an address, so that all nodes can use the same URL on the port without TLS. */
import { isIPv6, SocketAddress } from 'node:net';
import type { BootFiles } from '@pact-journal/boot-files';
import type { JournalState } from '@pact-journal/journal-state';
import { nextTurn, type Timers } from '../timers.ts';

const NODES_PER_TURN = 200;

/** An IPv6 address has several texts, and an IPv4 address can be mapped to IPv6. */
const normal = (address: string): string =>
  isIPv6(address)
    ? new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=\d+\.)/u, '')
    : address;

export class AddressIndex {
  readonly #journal: () => JournalState;
  readonly #files: Pick<BootFiles, 'addresses'>;
  readonly #timers: Timers;
  /** Null for an address of several nodes. */
  #nodes = new Map<string, string | null>();
  #revision = '';
  #building: Promise<void> | undefined;

  constructor(journal: () => JournalState, files: Pick<BootFiles, 'addresses'>, timers: Timers) {
    this.#journal = journal;
    this.#files = files;
    this.#timers = timers;
  }

  declares(nodeId: string, address: string): boolean {
    return this.#files.addresses(nodeId).some((each) => normal(each) === normal(address));
  }

  /** Returns true if the node is registered with this MAC address, or declares it. It must be in lower case, with colons. */
  hasMacAddress(nodeId: string, macAddress: string): boolean {
    const journal = this.#journal();
    const registered = journal.registry.get(nodeId)?.hardware?.mac_address.replaceAll('-', ':');
    const declared = journal
      .nodeDelta(nodeId)
      .delta.network.flatMap(({ value }) => value?.split(/[ =]/u) ?? []);
    return [registered, ...declared].some((each) => each?.toLowerCase() === macAddress);
  }

  /** Returns undefined if no node or several nodes declare the address. Reads all nodes again only after a miss. */
  async find(address: string): Promise<string | undefined> {
    const known = this.#nodes.get(normal(address)) ?? undefined;
    if (known !== undefined && this.declares(known, address)) return known;
    await this.#building;
    if (this.#revision !== this.#presentRevision())
      await (this.#building ??= this.#build().finally(() => (this.#building = undefined)));
    return this.#nodes.get(normal(address)) ?? undefined;
  }

  #presentRevision(): string {
    const { inventory, rollouts } = this.#journal();
    return [
      inventory.revision,
      ...[...rollouts.active, ...rollouts.catchingUp].map(({ id, revisions, waves }) =>
        Math.max(waves.at(-1) ?? id, revisions?.at(-1) ?? id),
      ),
      ...rollouts.returning.map(({ id, reverts }) => reverts?.at(-1) ?? id),
    ].join();
  }

  async #build(): Promise<void> {
    const { inventory } = this.#journal();
    const revision = this.#presentRevision();
    const nodes = new Map<string, string | null>();
    for (const [at, nodeId] of inventory.nodes().entries()) {
      for (const address of new Set(this.#files.addresses(nodeId).map(normal)))
        nodes.set(address, nodes.has(address) ? null : nodeId);
      if (at % NODES_PER_TURN === 0) await nextTurn(this.#timers);
    }
    [this.#nodes, this.#revision] = [nodes, revision];
  }
}
