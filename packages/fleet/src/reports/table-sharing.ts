/**
 * Keeps reports of compute nodes outside of Raft. A member passes the reports of its nodes to all others, and each one writes its
 * table to a file. So the reports survive a power cut of all nodes and members.
 */
import type { MethodDefinition } from '@grpc/grpc-js';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { FleetHost } from '../host.ts';
import { nextTurn, sleep, type Timers } from '../timers.ts';

type Receiver = ReturnType<FleetHost['facts']>['members'][number];

interface SharingOptions {
  /** `revision` grows when the file is outdated. */
  readonly table: { readonly nodes: readonly string[]; readonly revision: number };
  /** Encodes the rows of these nodes. A page is one line of the file, or one message to another member. */
  readonly pages: (nodeIds: readonly string[]) => Iterable<string>;
  /** Throws if the page is damaged. */
  readonly receive: (page: string) => void;
  /** Commits wait for such a step. */
  readonly nodesPerStep: number;
  readonly method: MethodDefinition<{ page: string }, object>;
  readonly file: string;
  /** Multiplies the rest after each write of the file. */
  readonly savingPatience?: number;
  /** Tells the administrator what follows if the file is lost. */
  readonly afterLoss: string;
}

const REST_MS_MIN = 500;
const REST_MS_MAX = 10_000;
const REST_FACTOR = 20;
/** After a power cut, all members send their whole tables at the same time. */
const STEP_REST_MS = 25;
const SEND_TIMEOUT_MS = 2_000;
/** A node waits this long for a member that does not answer. */
const DIRECT_TIMEOUT_MS = 1_000;
/** Per round of background sending. A message for each node of a booting cluster would cost too much. */
const DIRECT_ROWS_MAX = 10;

/** Empties a set, one page at a time. If `work` rejects, its nodes stay. */
export async function drain(
  timers: Timers,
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
    if (all.length > 0) await sleep(timers, STEP_REST_MS);
  }
}

export class SharedTable {
  readonly #member: FleetHost;
  readonly #options: SharingOptions;
  readonly #path: string;
  /** By member. */
  #unsent = new Map<number, Set<string>>();
  #directRows = 0;
  #savedRevision = 0;
  #saving: Promise<void> = Promise.resolve();

  constructor(member: FleetHost, options: SharingOptions) {
    this.#member = member;
    this.#options = options;
    this.#path = member.dataFiles.pathOf(options.file);
  }

  /** Sends the node's row to the other members soon. */
  share(nodeId: string): void {
    for (const unsent of this.#unsent.values()) unsent.add(nodeId);
  }

  /**
   * Like `share`, but resolves when the members that answer have the row, so that the next command can ask any of them. While many
   * nodes report, it resolves at once. Never rejects.
   */
  async shareNow(nodeId: string): Promise<void> {
    this.share(nodeId);
    if (this.#directRows >= DIRECT_ROWS_MAX) return;
    this.#directRows += 1;
    await Promise.allSettled(
      this.#receivers().map((member) => this.#sendRows(member, [nodeId], DIRECT_TIMEOUT_MS)),
    );
  }

  /** Reads the file. Then saves, sends and repeats the `jobs` in the background until the signal aborts. Never rejects. */
  async start(signal: AbortSignal, ...jobs: readonly (() => Promise<void>)[]): Promise<void> {
    const { dataFiles, log, timers } = this.#member;
    const { afterLoss, file, receive, savingPatience, table } = this.#options;
    try {
      for (const line of (await dataFiles.read(file))?.split('\n') ?? []) {
        if (line !== '') receive(line);
        await nextTurn(timers);
      }
    } catch (error) {
      log.warn({}, `cannot read ${this.#path}: ${reasonOf(error)}; ${afterLoss}`);
    }
    this.#savedRevision = table.revision;
    const repeat = async (work: () => Promise<void>, patience = 1): Promise<void> => {
      while (!signal.aborted) {
        const startedMs = timers.now();
        await work().catch((err: unknown) =>
          log.debug({ err, file }, 'cannot process reports; trying again'),
        );
        const restMs = patience * Math.min(REST_MS_MAX, REST_FACTOR * (timers.now() - startedMs));
        await sleep(timers, Math.max(restMs, REST_MS_MIN));
      }
    };
    void repeat(() => this.save(), savingPatience);
    for (const work of [() => this.#send(), ...jobs]) void repeat(work);
  }

  /** Writes the file if it is outdated. Never rejects. */
  save(): Promise<void> {
    const { dataFiles, log } = this.#member;
    const { file, table } = this.#options;
    return (this.#saving = this.#saving.then(async () => {
      if (this.#savedRevision === table.revision) return;
      this.#savedRevision = table.revision;
      await dataFiles
        .replace(file, this.lines())
        .catch((error: unknown) => log.warn({}, `cannot write ${this.#path}: ${reasonOf(error)}`));
    }));
  }

  /** Yields the pages of the whole table, each with a line break. */
  *lines(): Generator<string> {
    const { nodesPerStep, pages, table } = this.#options;
    for (let at = 0; at < table.nodes.length; at += nodesPerStep)
      for (const page of pages(table.nodes.slice(at, at + nodesPerStep))) yield `${page}\n`;
  }

  /** A member that does not answer gets its rows later. A new one gets all. */
  async #send(): Promise<void> {
    const { nodesPerStep, table } = this.#options;
    this.#directRows = 0;
    if (table.nodes.length === 0) return;
    const others = this.#receivers().map((member) => ({
      member,
      unsent: this.#unsent.get(member.id) ?? new Set(table.nodes),
    }));
    this.#unsent = new Map(others.map(({ member, unsent }) => [member.id, unsent]));
    await Promise.allSettled(
      others.map(({ member, unsent }) =>
        drain(this.#member.timers, unsent, nodesPerStep, (nodes) =>
          this.#sendRows(member, nodes, SEND_TIMEOUT_MS),
        ),
      ),
    );
  }

  #receivers(): readonly Receiver[] {
    const { members, nodeId } = this.#member.facts();
    return members.filter(({ id }) => id !== nodeId);
  }

  async #sendRows(receiver: Receiver, nodeIds: readonly string[], timeoutMs: number): Promise<void> {
    const { method, pages } = this.#options;
    for (const page of pages(nodeIds)) await this.#member.askMember(receiver, method, { page }, timeoutMs);
  }
}
