/** Records which enrolled nodes are connected. Only the leader does this. */
import {
  msToTimestamp,
  timestampToMs,
  type JournalCommand,
  type NodeRegistry,
  type SeenNode,
} from '@pact-journal/journal-state';
import type { MemberLog } from '@pact-journal/journal/internal/member';
import { nextTurn, repeat, type Timers } from '../timers.ts';
import { RECENT_MS, type SessionCounts } from './sessions.ts';

/** A node without a subscription for this long becomes inactive, and can enroll again. */
export const INACTIVE_AFTER_MS = RECENT_MS;
const CHECK_INTERVAL_MS = 10_000;
const NODES_PER_COMMAND = 250;
/** A commit needs several turns of the event loop, and waits for one such step in each. */
const NODES_PER_TURN = 100;

type MarkNodes = Extract<JournalCommand, { readonly type: 'MarkNodes' }>;

export interface PresenceOptions {
  readonly registry: () => NodeRegistry;
  /** Returns the open subscriptions on all members. */
  readonly sessions: () => Promise<SessionCounts>;
  readonly submit: (command: MarkNodes) => Promise<unknown>;
  /** Returns the time of the journal, in milliseconds since 1970. */
  readonly nowMs: () => number;
  readonly timers: Timers;
  readonly log: MemberLog;
}

export class Presence {
  readonly #options: PresenceOptions;
  /** When this leader last saw each node. */
  #seenMs = new Map<string, number>();
  #sinceMs = 0;
  #endChecks: (() => void) | undefined;
  #isBusy = false;

  constructor(options: PresenceOptions) {
    this.#options = options;
  }

  /** Call it when this member becomes the leader. Idempotent. */
  start(): void {
    if (this.#endChecks !== undefined) return;
    // The leader before this one may have seen every node until now.
    this.#sinceMs = this.#options.nowMs();
    this.#seenMs = new Map();
    this.#endChecks = repeat(this.#options.timers, CHECK_INTERVAL_MS, () => void this.check());
  }

  /** Call it when this member is no longer the leader. Idempotent. */
  stop(): void {
    this.#endChecks?.();
    this.#endChecks = undefined;
  }

  /** Compares the registry with the open subscriptions once. Never rejects. */
  async check(): Promise<void> {
    const { log, registry, sessions, submit } = this.#options;
    if (this.#isBusy || registry().authorities.length === 0) return;
    this.#isBusy = true;
    try {
      const connected = await sessions();
      for (const command of await this.#changes(connected)) await submit(command);
    } catch (error) {
      log.debug({ err: error }, 'cannot record which nodes are connected; trying again');
    } finally {
      this.#isBusy = false;
    }
  }

  async #changes(connected: SessionCounts): Promise<readonly MarkNodes[]> {
    const nowMs = this.#options.nowMs();
    const active: SeenNode[] = [];
    const inactive: SeenNode[] = [];
    let checked = 0;
    for (const { last_seen, node_id, state } of this.#options.registry().all()) {
      if ((checked += 1) % NODES_PER_TURN === 0) await nextTurn(this.#options.timers);
      const count = connected.get(node_id);
      if (count !== undefined) {
        // A node without a subscription has sent a request at some time in this period.
        const seenMs = count > 0 ? nowMs : nowMs - RECENT_MS;
        this.#seenMs.set(node_id, Math.max(seenMs, this.#seenMs.get(node_id) ?? 0));
      }
      if (state === 'Inactive' && count !== undefined)
        active.push({ node_id, last_seen: msToTimestamp(nowMs) });
      if (state !== 'Active' || count !== undefined) continue;
      const recordedMs = timestampToMs(last_seen ?? '') ?? 0;
      // A time in the future is from before the journal has set its time back.
      const seenMs = Math.max(
        recordedMs > nowMs ? 0 : recordedMs,
        this.#seenMs.get(node_id) ?? this.#sinceMs,
      );
      if (nowMs - seenMs >= INACTIVE_AFTER_MS) inactive.push({ node_id, last_seen: msToTimestamp(seenMs) });
    }
    return [...commandsFor('Active', active), ...commandsFor('Inactive', inactive)];
  }
}

function commandsFor(state: MarkNodes['state'], nodes: readonly SeenNode[]): readonly MarkNodes[] {
  return Array.from({ length: Math.ceil(nodes.length / NODES_PER_COMMAND) }, (_, at) => ({
    type: 'MarkNodes',
    nodes: nodes.slice(at * NODES_PER_COMMAND, (at + 1) * NODES_PER_COMMAND),
    state,
  }));
}
