/** Writes the reports of nodes. After a power cut, all nodes report at the same time. */
import { status } from '@grpc/grpc-js';
import { RETRY_AFTER_KEY } from '@pact-journal/boot-stream';
import {
  canonicalJson,
  type BootedNode,
  type ComputeNodeId,
  type JournalCommand,
  type JournalState,
  type NodeReport,
} from '@pact-journal/journal-state';
import { isNotLeaderError, isRaftError, type NotLeaderError } from '@pact-journal/raft-core';
import { RpcError } from '@pact-journal/rpc-server';
import {
  statusOf,
  type JournalWriter,
  type LagGuard,
  type MemberLog,
} from '@pact-journal/journal/internal/member';
import { sleep, type Timers } from '../../timers.ts';

export type ReportNodes = Extract<JournalCommand, { readonly type: 'ReportNodes' }>;

export interface ReportQueueOptions {
  readonly writer: Pick<JournalWriter, 'submit'>;
  /** Sends a command to the leader. */
  readonly forward: (command: ReportNodes, reason: NotLeaderError) => Promise<unknown>;
  /** Returns the present state of this member. */
  readonly journal: () => Pick<JournalState, 'reports'>;
  /** Resolves when this member has applied everything that was committed before the call. */
  readonly catchUp: () => Promise<unknown>;
  readonly lag: Pick<LagGuard, 'catchUp'>;
  readonly timers: Timers;
  readonly log: Pick<MemberLog, 'warn'>;
}

/** `held`: this member keeps the report in memory until there is a majority. */
export type ReportOutcome = 'committed' | 'held';

interface WaitingReport {
  readonly report: NodeReport;
  /** Reports with the same text share a command. */
  readonly differences: string;
  readonly resolve: (outcome: ReportOutcome | Promise<ReportOutcome>) => void;
  readonly reject: (error: unknown) => void;
}

/** How long a report waits for others, in ms. */
const COLLECT_MS = 250;
/** More nodes in one command would delay the commits of others. */
const NODES_PER_COMMAND = 500;
/** Commands that wait for a majority at the same time. */
const COMMANDS_AT_ONCE = 4;
const WAITING_REPORTS_MAX = 200_000;
/** Code units of all waiting differences. */
const WAITING_LENGTH_MAX = 64 * 1024 * 1024;
const RETRY_AFTER_MS = 5_000;

/**
 * Collects reports, and writes one command for all nodes that differ in the same way. A report that the journal already
 * contains is not written.
 */
export class ReportQueue {
  readonly #options: ReportQueueOptions;
  /** The newest report of each node, until it is committed. */
  readonly #waiting = new Map<ComputeNodeId, WaitingReport>();
  #length = 0;
  #isWriting = false;
  #lacksMajority = false;

  constructor(options: ReportQueueOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the journal contains the report, or when it is clear that there is no majority. Rejects with other errors
   * of the writer, or with RESOURCE_EXHAUSTED if too many reports wait.
   */
  async store(report: NodeReport): Promise<ReportOutcome> {
    const { journal, lag } = this.#options;
    const isKnown = (): boolean =>
      !this.#lacksMajority && !this.#waiting.has(report.node_id) && !journal().reports.isNews(report);
    if (isKnown()) {
      // This member may lack the node, or its last report.
      await lag.catchUp().catch(() => this.#hold());
      if (isKnown()) return 'committed';
    }
    const earlier = this.#waiting.get(report.node_id);
    const differences = canonicalJson(report.differences);
    const isFull = earlier === undefined && this.#waiting.size >= WAITING_REPORTS_MAX;
    if (isFull || this.#length + differences.length > WAITING_LENGTH_MAX)
      throw new RpcError(status.RESOURCE_EXHAUSTED, 'too many nodes report at the same time: try again', {
        [RETRY_AFTER_KEY]: String(RETRY_AFTER_MS),
      });
    if (earlier !== undefined) this.#forget(earlier);
    const outcome = new Promise<ReportOutcome>((resolve, reject) => {
      this.#waiting.set(report.node_id, { report, differences, resolve, reject });
      if (this.#lacksMajority) resolve('held');
    });
    this.#length += differences.length;
    earlier?.resolve(outcome);
    if (!this.#isWriting) void this.#writeAll();
    return outcome;
  }

  #forget(waiting: WaitingReport): void {
    if (this.#waiting.get(waiting.report.node_id) !== waiting) return;
    this.#waiting.delete(waiting.report.node_id);
    this.#length -= waiting.differences.length;
  }

  /** Writes until no report waits. Meanwhile, the next reports collect. */
  async #writeAll(): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting.size > 0) {
      await sleep(this.#options.timers, COLLECT_MS);
      if (this.#lacksMajority && !(await this.#resume())) continue;
      const groups = groupsOf([...this.#waiting.values()]);
      const writeNext = async (): Promise<void> => {
        for (let next = groups.pop(); next !== undefined && !this.#lacksMajority; next = groups.pop())
          await this.#write(next);
      };
      await Promise.all(Array.from({ length: COMMANDS_AT_ONCE }, writeNext));
    }
    this.#isWriting = false;
  }

  /** Returns true if there is a majority again. A node can have sent a newer report to another member in the meantime. */
  async #resume(): Promise<boolean> {
    const { catchUp, journal } = this.#options;
    try {
      await catchUp();
    } catch (error) {
      // The server has stopped, so the reports are lost.
      if (isRaftError(error) && error.code === 'stopped') this.#waiting.clear();
      return false;
    }
    this.#lacksMajority = false;
    for (const waiting of this.#waiting.values()) {
      const { node_id, booted_version } = waiting.report;
      const isOlder = (journal().reports.of(node_id).booted_version ?? -1) > (booted_version ?? Infinity);
      if (isOlder || !journal().reports.isNews(waiting.report)) this.#forget(waiting);
    }
    return true;
  }

  async #write(reports: readonly WaitingReport[]): Promise<void> {
    const { writer, forward, log } = this.#options;
    const command = commandFor(reports.map(({ report }) => report));
    try {
      await writer.submit(command, undefined).catch((error: unknown) => {
        if (isNotLeaderError(error)) return forward(command, error);
        throw error;
      });
      for (const { resolve } of reports) resolve('committed');
    } catch (error) {
      if (statusOf(error)?.code === status.UNAVAILABLE) return this.#hold();
      log.warn({ err: error }, `cannot store the reports of ${String(reports.length)} nodes`);
      for (const { reject } of reports) reject(error);
    }
    for (const waiting of reports) this.#forget(waiting);
  }

  #hold(): void {
    this.#lacksMajority = true;
    for (const { resolve } of this.#waiting.values()) resolve('held');
  }
}

function commandFor(reports: readonly NodeReport[]): ReportNodes {
  const nodes = reports.map(({ node_id, booted_version }): BootedNode => ({ node_id, booted_version }));
  return {
    type: 'ReportNodes',
    nodes: nodes.sort((a, b) => (a.node_id < b.node_id ? -1 : 1)),
    differences: reports[0]?.differences ?? null,
  };
}

/** Divides reports into groups with the same differences and at most `NODES_PER_COMMAND` nodes. */
function groupsOf(reports: readonly WaitingReport[]): (readonly WaitingReport[])[] {
  const groups = new Map<string, WaitingReport[]>();
  for (const report of reports) {
    const group = groups.get(report.differences);
    if (group === undefined) groups.set(report.differences, [report]);
    else group.push(report);
  }
  return [...groups.values()].flatMap((group) =>
    Array.from({ length: Math.ceil(group.length / NODES_PER_COMMAND) }, (_, at) =>
      group.slice(at * NODES_PER_COMMAND, (at + 1) * NODES_PER_COMMAND),
    ),
  );
}
