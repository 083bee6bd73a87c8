/** Remembers when this member has last heard from each compute node. A restart forgets it. */
import type { journal } from '@pact-journal/journal-proto';
import type { JournalState } from '@pact-journal/journal-state';
import type { Timers } from '../timers.ts';
import type { ChangeWaits, Follower } from './change-waits.ts';

/** More nodes in one step would delay commits. */
const NODES_PER_PAGE = 2_000;
/** A subscriber needs some time to connect again. */
const RETURN_MS = 15_000;
/** The `agoMs` of a node that was only refused. */
export const NEVER_MS = Number.MAX_SAFE_INTEGER;

interface Contact {
  readonly nodeId: string;
  /** A time of `timers.now`. */
  heardMs: number;
  /** The number of entries at its last boot. */
  entryCount: number | undefined;
  /** When its last boot was served or refused, and the status code of a refusal. */
  bootMs?: number;
  bootRefusal?: number | undefined;
  subscriptions: number;
  /** The state at the end of its last long poll. */
  lastPoll?: Follower | undefined;
  /** True if its last contact was a subscription or a long poll. Such a node is off if it does not come back. */
  isLasting: boolean;
}

export class Contacts {
  readonly startedMs: number;
  readonly #timers: Timers;
  readonly #journal: () => JournalState;
  readonly #waits: Pick<ChangeWaits, 'follower'>;
  readonly #byName = new Map<string, Contact>();
  /** Only grows, so that a node keeps its page. */
  readonly #nodes: Contact[] = [];

  constructor(state: () => JournalState, waits: Pick<ChangeWaits, 'follower'>, timers: Timers) {
    this.startedMs = timers.now();
    this.#timers = timers;
    this.#journal = state;
    this.#waits = waits;
  }

  /** Call this when a node has got its configuration. */
  booted(nodeId: string): void {
    this.forgetPoll(nodeId);
    const [{ entryCount }, bootMs] = [this.#journal(), this.#timers.now()];
    this.#heard(nodeId, { isLasting: this.#follows(nodeId), entryCount, bootMs, bootRefusal: undefined });
  }

  /** Call this only for a caller that has proved to be the node. A refusal is no contact, so rollouts ignore it. */
  refused(nodeId: string, statusCode: number): void {
    Object.assign(this.#contactOf(nodeId) ?? {}, { bootMs: this.#timers.now(), bootRefusal: statusCode });
  }

  /** Returns the number of entries when this member last sent the node its configuration, or 0. */
  servedEntries(nodeId: string): number {
    return this.#byName.get(nodeId)?.entryCount ?? 0;
  }

  reported(nodeId: string): void {
    this.#heard(nodeId, { isLasting: this.#follows(nodeId) });
  }

  /** Call this when a long poll of `pact-node` begins, and when it ends. */
  polled(nodeId: string): void {
    this.#heard(nodeId, { isLasting: true, lastPoll: this.#waits.follower(nodeId), bootRefusal: undefined });
  }

  /** Call this when the last long poll can be outdated, because the node has booted or follows another member. */
  forgetPoll(nodeId: string): void {
    const contact = this.#byName.get(nodeId);
    if (contact !== undefined && !this.#follows(nodeId)) contact.lastPoll = undefined;
  }

  /** Returns the nodes that have a subscription and no `pact-node`. They apply values only at a boot. */
  subscribers(): string[] {
    return this.#nodes
      .filter(({ nodeId, subscriptions }) => subscriptions > 0 && !this.#follows(nodeId))
      .map(({ nodeId }) => nodeId);
  }

  /** Counts a subscription until the returned function is called. */
  subscribed(nodeId: string): () => void {
    const contact = this.#heard(nodeId, { isLasting: true });
    if (contact === undefined) return () => undefined;
    contact.subscriptions += 1;
    return () => {
      contact.subscriptions -= 1;
      this.#heard(nodeId, { isLasting: true });
    };
  }

  list({ nodeId, page }: journal.ListContactsRequest): journal.ListContactsResponse {
    const end = (page + 1) * NODES_PER_PAGE;
    const found = nodeId === '' ? this.#nodes.slice(end - NODES_PER_PAGE, end) : [this.#byName.get(nodeId)];
    const nowMs = this.#timers.now();
    return {
      contacts: found.filter((each) => each !== undefined).map((each) => this.#describe(each, nowMs)),
      hasMore: nodeId === '' && end < this.#nodes.length,
    };
  }

  /** `pact-node` fetches and reports between two long polls, and must come back afterwards. */
  #follows(nodeId: string): boolean {
    return this.#waits.follower(nodeId) !== undefined;
  }

  #describe(contact: Contact, nowMs: number): journal.NodeContact {
    const { nodeId, entryCount, heardMs, subscriptions, isLasting, bootMs, bootRefusal } = contact;
    const follower = this.#waits.follower(nodeId);
    const isConnected = follower !== undefined || subscriptions > 0;
    const poll = follower ?? contact.lastPoll;
    return {
      nodeId,
      agoMs: isConnected ? 0 : Math.min(Math.max(1, Math.round(nowMs - heardMs)), NEVER_MS),
      bootAgoMs: bootMs && Math.round(nowMs - bootMs),
      pollAgoMs: follower && Math.round(nowMs - follower.askedMs),
      bootRefusal,
      hasLeft: isLasting && !isConnected && nowMs - heardMs > RETURN_MS,
      follows: follower !== undefined,
      entryCount: follower === undefined ? entryCount : follower.current + 1,
      problems: follower?.problems.map(({ text }) => text) ?? [],
      lacksRendering: follower !== undefined && (follower.rendered ?? -1) > follower.current,
      subscribes: follower === undefined && subscriptions > 0,
      lastPoll: poll && {
        entryCount: poll.current + 1,
        problems: [...poll.problems],
        booted: poll.booted,
        level: poll.level,
      },
      rolloutCheck: poll?.check?.split(' ', 2).join(' '),
    };
  }

  #heard(nodeId: string, facts: Partial<Contact>): Contact | undefined {
    const contact = this.#contactOf(nodeId);
    if (contact !== undefined) contact.heardMs = this.#timers.now();
    return contact && Object.assign(contact, facts);
  }

  /** Ignores unknown names, so that callers cannot fill the memory. */
  #contactOf(nodeId: string): Contact | undefined {
    let contact = this.#byName.get(nodeId);
    if (contact === undefined) {
      if (this.#journal().nodeState(nodeId) === undefined) return undefined;
      contact = { nodeId, heardMs: -Infinity, entryCount: undefined, subscriptions: 0, isLasting: true };
      this.#byName.set(nodeId, contact);
      this.#nodes.push(contact);
    }
    return contact;
  }
}
