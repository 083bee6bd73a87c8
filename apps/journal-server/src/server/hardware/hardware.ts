/**
 * Keeps the hardware facts outside of Raft. A member passes the reports of its nodes to all others, and each one writes its table
 * to a file. So a change is noticed also after a power cut of all nodes and members. Only the leader records changes.
 */
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { factsIn, formatFacts } from '@pact-journal/host-capture/internal/readers';
import { journal } from '@pact-journal/journal-proto';
import { nodesIn } from '@pact-journal/journal-state';
import { RULES_FOR_MANAGED_NODES } from '@pact-journal/journal-state/internal/commands';
import { ignoreMissing, reasonOf, replaceFileDurably } from '@pact-journal/utilities/internal/system';
import { capabilityChanges } from './capability-changes.ts';
import { FactTable, NODES_PER_PAGE, type FactRow } from './fact-table.ts';
import { join } from 'node:path';
import { runWithPauses } from '@pact-journal/journal/internal/member';
import type { ServerMember } from '../member.ts';

const REST_MS_MIN = 500;
const REST_MS_MAX = 10_000;
const REST_FACTOR = 20;
/** For one line of the file, or one message to another member. Commits wait for such a step. */
const NODES_PER_STEP = 200;
/** After a power cut, all members send their whole tables at the same time. */
const STEP_REST_MS = 25;
const SEND_TIMEOUT_MS = 2_000;

/** Empties a set, one page at a time. If `work` rejects, its nodes stay. */
async function drain(
  nodes: Set<string>,
  pageSize: number,
  work: (page: readonly string[]) => Promise<unknown>,
): Promise<void> {
  for (const all = [...nodes]; all.length > 0;) {
    const page = all.splice(-pageSize);
    for (const nodeId of page) nodes.delete(nodeId);
    await work(page).catch((error: unknown) => {
      for (const nodeId of page) nodes.add(nodeId);
      throw error;
    });
    if (all.length > 0) await sleep(STEP_REST_MS);
  }
}

export class Hardware {
  readonly table = new FactTable();
  readonly #options: ServerMember;
  readonly #path: string;
  /** By member. */
  #unsent = new Map<number, Set<string>>();
  /** `settled`: the facts that match the journal, so that a repeated report reads no history. */
  #leadership:
    | { readonly term: number; readonly unchecked: Set<string>; readonly settled: Map<string, string> }
    | undefined;
  #savedRevision = 0;
  #saving: Promise<void> = Promise.resolve();

  constructor(options: ServerMember) {
    this.#options = options;
    this.#path = join(options.config.node.dataDir, 'hardware.jsonl');
  }

  /** Takes the header `pact-facts`. Returns false if it is malformed. Ignores unknown nodes. */
  report(nodeId: string, header: string): boolean {
    const facts = factsIn(header);
    if (facts === undefined || this.#options.journal().nodeState(nodeId) === undefined)
      return facts !== undefined;
    const text = formatFacts(facts);
    // The clock of another member can be ahead.
    const atMs = Math.max(Math.ceil(this.#options.clock.now()), (this.table.get(nodeId)?.atMs ?? 0) + 1);
    this.table.merge(nodeId, { text, atMs, first: text, firstMs: atMs, hasVaried: false });
    for (const unsent of this.#unsent.values()) unsent.add(nodeId);
    this.#leadership?.unchecked.add(nodeId);
    return true;
  }

  /** Takes a page from another member. Throws if it is damaged. */
  receive(page: string): void {
    for (const nodeId of this.table.mergePage(page)) this.#leadership?.unchecked.add(nodeId);
  }

  /** Reads the file, and works in the background until the signal aborts. Never rejects. */
  async start(signal: AbortSignal): Promise<void> {
    const [path, { log }] = [this.#path, this.#options];
    try {
      for (const line of (await readFile(path, 'utf8').catch(ignoreMissing))?.match(/.+/gu) ?? []) {
        this.receive(line);
        await nextTurn();
      }
    } catch (error) {
      log.warn(
        `cannot read ${path}: ${reasonOf(error)}; the nodes report their hardware again within an hour`,
      );
    }
    this.#savedRevision = this.table.revision;
    const repeat = async (work: () => Promise<void>): Promise<void> => {
      while (!signal.aborted) {
        const startedMs = performance.now();
        await work().catch((err: unknown) =>
          log.debug({ err }, 'cannot record changed hardware; trying again'),
        );
        const restMs = Math.max(REST_MS_MIN, REST_FACTOR * (performance.now() - startedMs));
        await sleep(Math.min(restMs, REST_MS_MAX), undefined, { ref: false });
      }
    };
    for (const work of [() => this.save(), () => this.#send(), () => this.#record()]) void repeat(work);
  }

  /** Writes the file if facts have changed. Never rejects. */
  save(): Promise<void> {
    const [path, { log }] = [this.#path, this.#options];
    return (this.#saving = this.#saving.then(async () => {
      if (this.#savedRevision === this.table.revision) return;
      this.#savedRevision = this.table.revision;
      let text = '';
      for (let at = 0; at < this.table.nodes.length; await nextTurn())
        text += `${this.table.page(this.table.nodes.slice(at, (at += NODES_PER_STEP)))}\n`;
      await replaceFileDurably(path, text).catch((error: unknown) =>
        log.warn(`cannot write ${path}: ${reasonOf(error)}`),
      );
    }));
  }

  /** A member that does not answer gets its rows later. A new one gets all. */
  async #send(): Promise<void> {
    const { facts, featureLevel, leaderClient } = this.#options;
    if (this.table.nodes.length === 0 || featureLevel() < RULES_FOR_MANAGED_NODES) return;
    const { members, nodeId } = facts();
    const others = members
      .filter(({ id }) => id !== nodeId)
      .map((member) => ({ member, unsent: this.#unsent.get(member.id) ?? new Set(this.table.nodes) }));
    this.#unsent = new Map(others.map(({ member, unsent }) => [member.id, unsent]));
    const { shareFacts } = journal.HardwareServiceDefinition;
    await Promise.allSettled(
      others.map(({ member, unsent }) =>
        drain(unsent, NODES_PER_STEP, (nodes) =>
          leaderClient.ask(member, shareFacts, { page: this.table.page(nodes) }, SEND_TIMEOUT_MS),
        ),
      ),
    );
  }

  async #record(): Promise<void> {
    const { catchUp, clock, facts, featureLevel, journal: state, writer } = this.#options;
    if (this.table.nodes.length === 0 || featureLevel() < RULES_FOR_MANAGED_NODES) return;
    const { role, term } = facts();
    if (this.#leadership?.term !== term) this.#leadership = undefined;
    if (role !== 'leader') return;
    const { unchecked, settled } = (this.#leadership ??= {
      term,
      unchecked: new Set(this.table.nodes),
      settled: new Map<string, string>(),
    });
    await drain(unchecked, NODES_PER_PAGE, async (nodes) => {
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
