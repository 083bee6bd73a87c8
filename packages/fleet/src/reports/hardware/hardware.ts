/** Keeps the hardware facts on all members, outside of Raft. Only the leader records changes. */
import { hash } from 'node:crypto';
import { factsIn, formatFacts } from '@pact-journal/host-capture/internal/readers';
import { journal } from '@pact-journal/journal-proto';
import { nodesIn } from '@pact-journal/journal-state';
import { runWithPauses } from '@pact-journal/journal/internal/member';
import type { FleetHost } from '../../host.ts';
import { drain, SharedTable } from '../table-sharing.ts';
import { capabilityChanges } from './capability-changes.ts';
import { FactTable, NODES_PER_PAGE, type FactRow } from './fact-table.ts';

export class Hardware {
  readonly table = new FactTable();
  readonly #options: FleetHost;
  readonly #shared: SharedTable;
  /** `settled`: the facts that match the journal, so that a repeated report reads no history. */
  #leadership:
    | { readonly term: number; readonly unchecked: Set<string>; readonly settled: Map<string, string> }
    | undefined;

  constructor(options: FleetHost) {
    this.#options = options;
    this.#shared = new SharedTable(options, {
      table: this.table,
      pages: (nodeIds) => [this.table.page(nodeIds)],
      receive: (page) => this.receive(page),
      nodesPerStep: 200,
      method: journal.HardwareServiceDefinition.shareFacts,
      file: 'hardware.jsonl',
      afterLoss: 'the nodes report their hardware again within an hour',
    });
  }

  /** Takes the headers `pact-facts` and `pact-slurm`. Returns false if the first is malformed. Ignores unknown nodes. */
  report(nodeId: string, header: string, slurmHeader = ''): boolean {
    const facts = factsIn(header);
    if (facts === undefined || this.#options.journal().nodeState(nodeId) === undefined)
      return facts !== undefined;
    const text = formatFacts(facts);
    const slurm = /^[\w.,-]{1,255}$/u.exec(slurmHeader)?.[0];
    // The clock of another member can be ahead.
    const atMs = Math.max(Math.ceil(this.#options.clock.now()), (this.table.get(nodeId)?.atMs ?? 0) + 1);
    this.table.merge(nodeId, { text, atMs, first: text, firstMs: atMs, hasVaried: false, slurm });
    this.#shared.share(nodeId);
    this.#leadership?.unchecked.add(nodeId);
    return true;
  }

  /** Takes a page from another member. Throws if it is damaged. */
  receive(page: string): void {
    for (const nodeId of this.table.mergePage(page)) this.#leadership?.unchecked.add(nodeId);
  }

  /** Reads the file, and works in the background until the signal aborts. Never rejects. */
  start(signal: AbortSignal): Promise<void> {
    return this.#shared.start(signal, () => this.#record());
  }

  /** Writes the file if facts have changed. Never rejects. */
  save(): Promise<void> {
    return this.#shared.save();
  }

  async #record(): Promise<void> {
    const { catchUp, clock, facts, journal: state, timers, writer } = this.#options;
    if (this.table.nodes.length === 0) return;
    const { role, term } = facts();
    if (this.#leadership?.term !== term) this.#leadership = undefined;
    if (role !== 'leader') return;
    const { unchecked, settled } = (this.#leadership ??= {
      term,
      unchecked: new Set(this.table.nodes),
      settled: new Map<string, string>(),
    });
    await drain(timers, unchecked, NODES_PER_PAGE, async (nodes) => {
      const rows = new Map<string, FactRow>();
      for (const nodeId of nodes) {
        const row = this.table.get(nodeId);
        if (row?.hasVaried && settled.get(nodeId) !== row.text && state().nodeState(nodeId) !== undefined)
          rows.set(nodeId, row);
      }
      if (rows.size === 0) return;
      await catchUp();
      const found = await runWithPauses(capabilityChanges(state(), rows, clock.now()));
      for (const [nodeId, { text }] of rows) settled.set(nodeId, found.settled.has(nodeId) ? text : '');
      for (const entry of found.entries) {
        // After a timeout, the first attempt can still be committed.
        const id = hash(
          'sha256',
          JSON.stringify(nodesIn(entry.scope).map((name) => [name, rows.get(name)?.atMs])),
        );
        if (facts().term === term) await writer.submit({ type: 'AppendEntry', entry }, id);
      }
    });
  }
}
