/** Combines the journal's nodes with what all members have heard from them. */
import { journal } from '@pact-journal/journal-proto';
import type { BootedNode, JournalState, NodeSummary } from '@pact-journal/journal-state';
import { bisect } from '@pact-journal/journal-state/internal/history';
import type { ActiveRollout } from '@pact-journal/journal-state/internal/rollouts';
import { READ_TURNS, runWithPauses } from '@pact-journal/journal/internal/member';
import type { OtherMembersOptions } from '../requests/other-members.ts';
import type { Timers } from '../timers.ts';
import { newerContact, type NodeFacts } from './condition.ts';
import { NEVER_MS, type Contacts } from './contacts.ts';
import { naturalKey, naturalOrder } from './natural-order.ts';

export interface FleetOptions extends OtherMembersOptions {
  readonly journal: () => JournalState;
  readonly contacts: Pick<Contacts, 'list' | 'servedEntries'>;
  readonly timers: Timers;
}

export interface FleetFacts {
  /** In the natural order of their names. */
  readonly nodes: readonly NodeFacts[];
  /** The members that did not answer. */
  readonly silentMembers: readonly number[];
}

const ASK_TIMEOUT_MS = 1_500;
/** Callers share the facts for this many times as long as it took to collect them, so that a large fleet costs little. */
const SHARING_FACTOR = 8;
const SHARED_MS_MAX = 10_000;
/** Nodes between two looks at the clock. */
export const NODES_PER_STEP = 256;

export class Fleet {
  readonly #options: FleetOptions;
  #shared: Promise<FleetFacts> | undefined;
  /** The rollouts whose nodes rebooted for an undo when the shared facts were collected. */
  #returning = '';
  readonly #indexes = new WeakMap<FleetFacts, Promise<ReadonlyMap<string, NodeFacts>>>();
  /** The last sorted names. They rarely change. */
  #sorted: { readonly names: readonly string[]; readonly order: readonly number[] } = {
    names: [],
    order: [],
  };

  constructor(options: FleetOptions) {
    this.#options = options;
  }

  /** Returns all nodes, whatever the caller can read. It works in short steps. */
  all(): Promise<FleetFacts> {
    // Facts from before the last reboot of an undo would show a node that still needs it.
    const returning = this.#options
      .journal()
      .rollouts.returning.map(({ id }) => id)
      .join();
    if (this.#shared !== undefined && returning === this.#returning) return this.#shared;
    this.#returning = returning;
    const { timers } = this.#options;
    const startedMs = timers.now();
    const forget = (): void => {
      this.#shared = undefined;
    };
    this.#shared = this.#collect();
    this.#shared.then(() => {
      const sharedMs = Math.min(SHARING_FACTOR * (timers.now() - startedMs), SHARED_MS_MAX);
      timers.setTimer(sharedMs, forget);
    }, forget);
    return this.#shared;
  }

  /** Returns the nodes of `all` by their names. */
  async byName(): Promise<ReadonlyMap<string, NodeFacts>> {
    const all = await this.all();
    const index = this.#indexes.get(all) ?? runWithPauses(indexOf(all.nodes));
    this.#indexes.set(all, index);
    return index;
  }

  /** Asks all members now, and shares nothing with later callers. `isPartial`: a member did not answer. */
  async contacts(): Promise<
    ReadonlyMap<string, Pick<NodeFacts, 'contact'>> & { readonly isPartial: boolean }
  > {
    const { contacts, silentMembers } = await this.#contacts('');
    const heard = new Map<string, Pick<NodeFacts, 'contact'>>();
    for (const [id, contact] of contacts) if (contact.agoMs !== NEVER_MS) heard.set(id, { contact });
    return Object.assign(heard, { isPartial: silentMembers.length > 0 });
  }

  /** Returns the facts of one node. The cost does not depend on the number of nodes. */
  async one(summary: NodeSummary): Promise<{ readonly facts: NodeFacts } & Omit<FleetFacts, 'nodes'>> {
    const { contacts, silentMembers } = await this.#contacts(summary.node_id);
    return { facts: factsOf(this.#options.journal(), summary, contacts), silentMembers };
  }

  /** Returns the nodes that follow no member, and to which no running member has sent the entry that they report. */
  async unserved(reports: readonly BootedNode[]): Promise<readonly BootedNode[]> {
    const unknown = reports.filter(
      ({ node_id, booted_version }) =>
        this.#options.contacts.servedEntries(node_id) <= (booted_version ?? -1),
    );
    const [first] = unknown;
    if (first === undefined) return [];
    const { contacts } = await this.#contacts(unknown.length === 1 ? first.node_id : '');
    return unknown.filter(({ node_id, booted_version }) => {
      const contact = contacts.get(node_id);
      // The stamp of a following node shows its history, so its report need not.
      return contact?.follows !== true && (contact?.entryCount ?? 0) <= (booted_version ?? -1);
    });
  }

  async #collect(): Promise<FleetFacts> {
    const { contacts, silentMembers } = await this.#contacts('');
    return { nodes: await runWithPauses(this.#nodes(contacts)), silentMembers };
  }

  *#nodes(contacts: ReadonlyMap<string, journal.NodeContact>): Generator<void, NodeFacts[], undefined> {
    const state = this.#options.journal();
    const { open } = state.rollouts.facts;
    const [found, names]: [NodeFacts[], string[]] = [[], []];
    for (const summary of state.nodes()) {
      found.push(factsOf(state, summary, contacts, open));
      if (names.push(summary.node_id) % NODES_PER_STEP === 0) yield;
    }
    const known = this.#sorted.names;
    if (known.length !== names.length || names.some((name, at) => name !== known[at]))
      this.#sorted = { names, order: yield* naturalOrder(names) };
    yield;
    return this.#sorted.order.map((position) => found[position]).filter((facts) => facts !== undefined);
  }

  async #contacts(
    nodeId: string,
  ): Promise<{ readonly contacts: ReadonlyMap<string, journal.NodeContact> } & Omit<FleetFacts, 'nodes'>> {
    const { askMember, facts } = this.#options;
    const contacts = new Map<string, journal.NodeContact>();
    const collect = async (
      list: (request: journal.ListContactsRequest) => Promise<journal.ListContactsResponse>,
    ): Promise<void> => {
      for (let page = 0; ; page += 1) {
        const answer = await list({ nodeId, page });
        for (const each of answer.contacts)
          contacts.set(each.nodeId, newerContact(each, contacts.get(each.nodeId)));
        if (!answer.hasMore) return;
        await READ_TURNS.turn(undefined);
      }
    };
    const { members, nodeId: ownId } = facts();
    const { listContacts } = journal.FleetServiceDefinition;
    const [silent] = await Promise.all([
      Promise.all(
        members
          .filter(({ id }) => id !== ownId)
          .map((member) =>
            collect((request) => askMember(member, listContacts, request, ASK_TIMEOUT_MS)).then(
              () => [],
              () => [member.id],
            ),
          ),
      ),
      collect((request) => Promise.resolve(this.#options.contacts.list(request))),
    ]);
    return { contacts, silentMembers: silent.flat() };
  }
}

/** Returns the nodes that follow a name in the natural order, or all of them. */
export function nodesAfter(nodes: readonly NodeFacts[], name: string | undefined): readonly NodeFacts[] {
  if (name === undefined) return nodes;
  const key = naturalKey(name);
  return nodes.slice(bisect(nodes.length, (at) => naturalKey(nodes[at]?.summary.node_id ?? '') <= key));
}

function* indexOf(nodes: readonly NodeFacts[]): Generator<void, ReadonlyMap<string, NodeFacts>, undefined> {
  const index = new Map<string, NodeFacts>();
  for (const facts of nodes) if (index.set(facts.summary.node_id, facts).size % NODES_PER_STEP === 0) yield;
  return index;
}

function factsOf(
  state: JournalState,
  summary: NodeSummary,
  contacts: ReadonlyMap<string, journal.NodeContact>,
  open: readonly ActiveRollout[] = state.rollouts.facts.open,
): NodeFacts {
  const { node_id: id } = summary;
  const contact = contacts.get(id);
  return {
    summary,
    version: state.reports.configVersion(id) ?? -1,
    isDecommissioned: state.registry.get(id)?.state === 'Revoked',
    contact: contact?.agoMs === NEVER_MS ? undefined : contact,
    bootRefusal: contact?.follows === true ? undefined : contact?.bootRefusal,
    rollout: (state.rollouts.dutyOf(id).check?.rollout ?? state.rollouts.of(id))?.id,
    heldBy: state.rollouts.stagingOf(id).find(({ end, undone }) => (end ?? undone) !== undefined)?.id,
    asideIn: open.find(({ reached }) => reached.get(id)?.result === 'aside')?.id,
  };
}
