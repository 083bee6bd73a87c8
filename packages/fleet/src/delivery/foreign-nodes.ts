/**
 * Refuses a node whose configuration comes from a journal that shares no history with this one. The node would revert all of it,
 * and can have the last copy of a secret. Every release of `pact-node` treats the refusal as an outage, and tries the other members.
 *
 * Such a node also stops the commits, if this journal can be the replacement of a lost one. Only `start-over` ends both.
 */
import { status } from '@grpc/grpc-js';
import {
  HEADERS,
  OTHER_JOURNAL,
  originIn,
  type JournalOrigin,
} from '@pact-journal/boot-files/internal/protocol';
import { timestampToMs } from '@pact-journal/journal-state';
import {
  EARLIER_JOURNAL_CURSOR,
  earlierJournalOf,
  START_OVER_CURSOR,
} from '@pact-journal/journal/internal/member';
import { RpcError } from '@pact-journal/rpc-server';
import type { RegistryWriter } from '../enrollment/registry-writer.ts';
import type { FleetAlarm, FleetFeature, FleetHost, NodeRequest } from '../host.ts';
import { appliedBy, type NodeView } from './node-view.ts';

/** A node can lie about the age of its journal. So no node stops a journal whose first entry is older than this. */
const ESTABLISHED_MS = 7 * 86_400_000;
/** A refused node asks again within a minute. */
const REMEMBERED_MS = 300_000;
const NAMES_MAX = 5;
/** A stamp of version 0.21 does not tell when its journal began. */
const UNKNOWN_ORIGIN: JournalOrigin = { beganMs: 0, digest: '' };

const MOVE =
  'To move one node to this journal, delete its /etc/pact/state/bundle, and restart pact-node. ' +
  'To move all of them, run "pact-journal start-over --config FILE" on a member';

interface RefusedNode {
  readonly origin: JournalOrigin;
  readonly since: Date;
  /** A time of `timers.now`. */
  readonly askedMs: number;
}

export class ForeignNodes implements FleetFeature {
  readonly #host: FleetHost;
  readonly #view: NodeView;
  readonly #writer: RegistryWriter;
  /** By their names. Only an authenticated node adds one. */
  readonly #refused = new Map<string, RefusedNode>();
  #recording: Promise<void> | undefined;
  #isStartingOver = false;

  constructor(host: FleetHost, view: NodeView, writer: RegistryWriter) {
    this.#host = host;
    this.#view = view;
    this.#writer = writer;
  }

  /** Without authentication, as in `dev`, any caller could name a node, so all requests pass. */
  readonly admit = (request: NodeRequest): Promise<void> | undefined => {
    if (request.identity?.kind !== 'node') return undefined;
    const { nodeId } = request.identity;
    if (this.#foreignOrigin(request) !== undefined) return this.#refuseIfCurrent(request, nodeId);
    if (request.method === 'GET') this.#refused.delete(nodeId);
    return undefined;
  };

  readonly alarms = (): readonly FleetAlarm[] => {
    const earlier = earlierJournalOf(this.#host.journal());
    if (earlier !== undefined) return [{ code: 'earlierJournal', ...earlier }];
    const refused = this.#stillRefused();
    const [first] = refused.values();
    if (first === undefined) return [];
    const names = [...refused.keys()].slice(0, NAMES_MAX).join(', ');
    const more = refused.size > NAMES_MAX ? ` and ${String(refused.size - NAMES_MAX)} more` : '';
    const message = `these nodes keep the configuration of another journal, and get no changes: ${names}${more}. ${MOVE}`;
    return [{ code: 'foreignNodes', message, since: first.since }];
  };

  /** Gives up all journals that have begun so far. Resolves when that is committed. Idempotent, so repeat it after a rejection. */
  async startOver(): Promise<void> {
    this.#isStartingOver = true;
    const { journal, lag } = this.#host;
    await lag.catchUp();
    const previous = journal().cursor(START_OVER_CURSOR);
    // A member that was meant to begin a journal can have joined the old cluster instead.
    if (this.alarms().length > 0 || (previous === undefined && this.#isYoung())) {
      let untilMs = Math.max(this.#nowMs(), Number(previous?.detail ?? 0));
      // The clock of the other journal can have been ahead.
      for (const { origin } of this.#refused.values()) untilMs = Math.max(untilMs, origin.beganMs);
      await this.#store(START_OVER_CURSOR, (previous?.next_sequence ?? -1) + 1, String(untilMs));
    }
    this.#isStartingOver = false;
  }

  /** Returns the origin of the node's configuration, or undefined if the node may follow this journal. */
  #foreignOrigin(request: NodeRequest): JournalOrigin | undefined {
    const view = this.#view;
    const stamp =
      request.header('if-match') ?? request.header('if-none-match') ?? request.header(HEADERS.compared) ?? '';
    if (view.isOfThisHistory(stamp)) return undefined;
    const isUnrelated = appliedBy(request) >= 0 && view.isOfUnrelatedGroup(stamp);
    const origin = originIn(stamp) ?? (isUnrelated ? UNKNOWN_ORIGIN : undefined);
    if (origin === undefined || origin.digest === view.origin?.digest) return undefined;
    return this.#isGivenUp(origin) ? undefined : origin;
  }

  /** A member that lags can lack the first entry, or the record of `start-over`. */
  async #refuseIfCurrent(request: NodeRequest, nodeId: string): Promise<void> {
    const { journal, lag, refusal, timers } = this.#host;
    const reason = refusal();
    if (reason !== undefined) throw new RpcError(status.UNAVAILABLE, `${reason}: try another member`);
    await lag.catchUp();
    const origin = this.#foreignOrigin(request);
    if (origin === undefined) return;
    const own = this.#view.origin;
    if (own === undefined && journal().entryCount > 0)
      throw new RpcError(status.UNAVAILABLE, 'this member cannot read its first entry: try another member');
    const since = this.#refused.get(nodeId)?.since ?? new Date(timers.wallMs());
    if (this.#isYoung() && origin.beganMs < (own?.beganMs ?? Infinity)) await this.#stopCommits(nodeId);
    this.#refused.set(nodeId, { origin, since, askedMs: timers.now() });
    throw new RpcError(
      status.UNAVAILABLE,
      `${OTHER_JOURNAL}: this journal shares no history with the configuration of node ${nodeId}, so the node keeps it: "pact-journal status" shows what to do`,
    );
  }

  /** Never rejects, because the next request of the node repeats it. */
  async #stopCommits(nodeId: string): Promise<void> {
    const { journal, log } = this.#host;
    const isDecided = [EARLIER_JOURNAL_CURSOR, START_OVER_CURSOR].some((name) => journal().cursor(name));
    if (isDecided || this.#isStartingOver) return;
    this.#recording ??= this.#store(EARLIER_JOURNAL_CURSOR, 0, `${String(this.#nowMs())} ${nodeId}`)
      .catch((err: unknown) => log.warn({ err }, 'cannot record that a node has an earlier journal'))
      .finally(() => (this.#recording = undefined));
    await this.#recording;
  }

  /** Resolves when this member has applied the cursor. */
  async #store(name: string, next_sequence: number, detail: string): Promise<void> {
    await this.#writer.submit({ type: 'MoveCursor', cursor: { name, next_sequence, detail } });
    await this.#host.lag.catchUp();
  }

  #stillRefused(): ReadonlyMap<string, RefusedNode> {
    const nowMs = this.#host.timers.now();
    for (const [nodeId, { askedMs, origin }] of this.#refused)
      if (nowMs - askedMs > REMEMBERED_MS || this.#isGivenUp(origin)) this.#refused.delete(nodeId);
    return this.#refused;
  }

  #isGivenUp({ beganMs }: JournalOrigin): boolean {
    const startOver = this.#host.journal().cursor(START_OVER_CURSOR);
    return startOver !== undefined && beganMs <= Number(startOver.detail);
  }

  /** A wrong clock can have dated the first entry years ahead, and the journal must not count as young until then. */
  #isYoung(): boolean {
    const { origin } = this.#view;
    return origin === undefined || Math.abs(this.#nowMs() - origin.beganMs) < ESTABLISHED_MS;
  }

  #nowMs(): number {
    return timestampToMs(this.#host.now()) ?? 0;
  }
}
