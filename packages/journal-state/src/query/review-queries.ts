/** What a change needs before its commit: checks, rights and approval. */
import { reachOf, wantsApproval } from '../apply/change-reach.ts';
import {
  entryChangesInputs,
  keptListings,
  nodesSeeing,
  protectedReaders,
  revivesListing,
  type KeptListing,
} from '../policy/reach.ts';
import { checkSteps } from '../apply/check-steps.ts';
import type { Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  Change,
  CommandResult,
  ConfigEntry,
  EntryScope,
  EntrySeq,
  JournalCommand,
  Scope,
  StateDelta,
  VClusterId,
  VClusterPolicy,
} from '../types.ts';
import { merged } from '../apply/merged.ts';
import { JournalStateError } from '../errors.ts';
import { policyAfter } from '../intent/policies.ts';
import { stagingOf } from '../moment/staged.ts';
import { SiteOrigins } from './site-origins.ts';
import { accessChangeBy, accessThroughRollouts, type AccessChange, type AccessQuestion } from './access.ts';
import { proposedType } from '../apply/approval.ts';
import { moveWantsApproval } from '../apply/assignment.ts';
import { groupWantsApproval } from '../apply/group.ts';
import { checkRequired } from '../rollouts/guards.ts';
import { ChangeQueries } from './changes/change-queries.ts';

/** These remember what they have read. */
const changeQueries = new WeakMap<Tables, ChangeQueries>();

export class ReviewQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Calls `check` with parts of the command, with pauses. The command must be well-formed. */
  checkSteps(
    command: JournalCommand,
    check: (command: JournalCommand) => CommandResult | undefined,
  ): Steps<CommandResult | undefined> {
    return checkSteps(this.#tables, command, check);
  }

  /** @internal */
  get changes(): ChangeQueries {
    const known = changeQueries.get(this.#tables) ?? new ChangeQueries(this.#tables);
    changeQueries.set(this.#tables, known);
    return known;
  }

  /** See `reachOf`. */
  reach(change: Change): readonly Scope[] {
    return reachOf(this.#tables, change);
  }

  /** See `nodesSeeing`. @internal */
  nodesSeeing(change: Change): readonly string[] {
    return nodesSeeing(this.#tables, change);
  }

  /** Returns true if any virtual cluster has the policy `rollout`. @internal */
  hasRolloutPolicy(): boolean {
    return [...this.#tables.policies.stored()].some(({ rollout }) => rollout !== undefined);
  }

  /** Returns true if a policy refuses to commit the change at once. @internal */
  requiresRollout(change: Change): boolean {
    try {
      checkRequired(this.#tables, change, undefined);
      return false;
    } catch (error) {
      if (error instanceof JournalStateError) return true;
      throw error;
    }
  }

  /** See `revivesListing`. @internal */
  revivesListing(scope: EntryScope, target: number, delta: StateDelta | null): boolean {
    return revivesListing(this.#tables, scope, target, delta);
  }

  /** See `keptListings`. @internal */
  keptListings(change: Change, target: number): readonly KeptListing[] {
    return keptListings(this.#tables, change, target);
  }

  /** @internal */
  siteOrigins(): SiteOrigins {
    return new SiteOrigins(this.#tables);
  }

  /** Returns the policy that a node follows, with the fields of the uncommitted rollouts that have reached it. @internal */
  policyOfNode(nodeId: string): VClusterPolicy | undefined {
    const vcluster = this.#tables.nodes.assignment(nodeId);
    if (vcluster === null) return undefined;
    return stagingOf(this.#tables, nodeId).reduce(
      (policy, { change, end }) => (end === undefined ? policyAfter(policy, change) : policy),
      this.#tables.policies.get(vcluster),
    );
  }

  /** Returns what an approval would commit now. A request with a conflict stays as it is. @internal */
  asApproved(request: ConfigEntry): {
    readonly entry: ConfigEntry;
    readonly contents?: ReadonlyMap<string, Uint8Array> | undefined;
  } {
    try {
      const { contents, entry, extras } = merged(this.#tables, request, request, request.sequence);
      return { entry: { ...request, ...extras, state_delta: entry.state_delta }, contents };
    } catch (error) {
      if (error instanceof JournalStateError) return { entry: request };
      throw error;
    }
  }

  /** @internal */
  accessChangeBy(change: Change, question?: AccessQuestion): AccessChange {
    return accessChangeBy(this.#tables, change, question);
  }

  /** @internal */
  accessThroughRollouts(change: Change): ReturnType<typeof accessThroughRollouts> {
    return accessThroughRollouts(this.#tables, change);
  }

  /** Returns the entry that has the change of a rollout, as it is now or was right after the entry `at`. @internal */
  revisionOf(id: number, at = Infinity): ConfigEntry {
    const { entries, rollouts } = this.#tables;
    return entries.get(rollouts.all.get(id)?.revisions?.findLast((each) => each <= at) ?? id);
  }

  /** Returns true if the command would wait for a second person. @internal */
  holds(command: JournalCommand): boolean {
    const tables = this.#tables;
    if (command.type === 'AppendEntry') return proposedType(tables, command.entry) !== undefined;
    if (command.type === 'CommitChange') return wantsApproval(tables, command.change);
    if (command.type === 'SetGroup') return groupWantsApproval(tables, command);
    if (command.type === 'SetPolicy') return tables.policies.twoPersons.has(command.vcluster_id);
    return (
      (command.type === 'AssignNode' || command.type === 'AssignNodes') && moveWantsApproval(tables, command)
    );
  }

  wantsApproval(change: Change): boolean {
    return wantsApproval(this.#tables, change);
  }

  /** Returns the virtual clusters that require a second person, and see a pending request through a global template. */
  readersOf(pending: EntrySeq): readonly VClusterId[] {
    const tables = this.#tables;
    const entry_type = tables.approvals.get(pending)?.entry_type;
    if (entry_type === undefined) return [];
    return protectedReaders(tables, () =>
      entryChangesInputs(tables, { ...tables.entries.get(pending), entry_type }),
    );
  }

  /** Returns the entry that has decided on a request. */
  decisionOn(request: EntrySeq): ConfigEntry | undefined {
    const sequence = this.#tables.approvals.decidedBy(request);
    return sequence === undefined ? undefined : this.#tables.entries.get(sequence);
  }
}
