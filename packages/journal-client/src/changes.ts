import { fromJson, identityToWire, journal, scopeToWire, toJson } from '@pact-journal/journal-proto';
import type {
  Change,
  Declaration,
  EntrySeq,
  Identity,
  NewConfigEntry,
  VClusterPolicy,
} from '@pact-journal/journal-state';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import type { Calls } from './calls.ts';
import type { CallOptions, WriteOptions } from './options.ts';
import { entryReceiptOf, RolloutCalls, timeoutsFor } from './rollouts.ts';
import type { ConfigPoint, EntryReceipt } from './types.ts';
import type { Holding, Replaced } from '@pact-journal/journal-state/internal/commands';

const changes = journal.ChangeServiceDefinition;

/** A member compares the nodes for up to 20 seconds. */
export const LONG_CALL: CallOptions = { attemptTimeoutMs: 60_000, deadlineMs: 120_000 };

export interface ChangeOptions extends WriteOptions {
  readonly message?: string | undefined;
  readonly policyRef?: string | undefined;
}

/** What `ChangeCalls.effect` describes: a stored entry, two configurations, or the other fields as one proposed change. */
export interface EffectSubject {
  /** The change would be a rollout with reboots. @internal */
  readonly reboot?: boolean | undefined;
  /** Asks whether the change would be a rollout. @internal */
  readonly rolloutOptions?: object | undefined;
  /** @internal */
  readonly onlyDelivery?: boolean | undefined;
  readonly sequence?: number;
  readonly between?: readonly [ConfigPoint, ConfigPoint];
  readonly changes?: readonly Change[];
  readonly entries?: readonly NewConfigEntry[];
  readonly replace?: boolean;
  readonly policy?: VClusterPolicy;
  readonly contents?: readonly journal.ProposedContent[];
}

/** The calls about changes of several scopes. They need feature level 5. */
export class ChangeCalls {
  readonly rollouts: RolloutCalls;
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
    this.rollouts = new RolloutCalls(calls);
  }

  /** Appends one entry with the whole change, or changes nothing. */
  async commit(
    change: Change,
    author: Identity,
    { message, policyRef, ...options }: ChangeOptions = {},
  ): Promise<EntryReceipt> {
    const request = { change: toJson(change), author: identityToWire(author), message, policyRef };
    return await this.#calls.write(
      'committing a change',
      changes.commitChange,
      request,
      { ...timeoutsFor(request.change), ...options },
      entryReceiptOf,
    );
  }

  /** Returns why the journal would refuse a change, or an empty text, and whether it needs a second person. */
  async preview(
    change: Change,
    author: Identity,
    options: CallOptions = {},
  ): Promise<journal.PreviewChangeResponse> {
    const request = { change: toJson(change), author: identityToWire(author) };
    const call = {
      ...timeoutsFor(request.change),
      ...options,
      doing: 'checking a change',
      repeat: 'read',
    } as const;
    return await this.#calls.unary(changes.previewChange, request, call, (answer) => answer);
  }

  /** Returns what a change does. It needs a server of version 0.4.0, and works at every feature level. */
  async effect(
    {
      sequence,
      between,
      changes: proposed = [],
      entries = [],
      replace = false,
      policy,
      contents = [],
      reboot,
      rolloutOptions,
      onlyDelivery,
    }: EffectSubject,
    options: CallOptions = {},
  ): Promise<Effect> {
    const request = {
      sequence,
      between: between && {
        leftScope: scopeToWire(between[0].scope),
        leftAsOf: between[0].as_of,
        rightScope: scopeToWire(between[1].scope),
        rightAsOf: between[1].as_of,
      },
      changes: proposed.map(toJson),
      entries: entries.map(toJson),
      replace,
      policy: policy && toJson(policy),
      vclusterId: policy?.vcluster_id ?? '',
      contents: [...contents],
      reboot,
      rolloutOptions: rolloutOptions && toJson(rolloutOptions),
      onlyDelivery,
    };
    const call = { ...LONG_CALL, ...options, doing: 'describing a change', repeat: 'read' } as const;
    return await this.#calls.unary(changes.describeEffect, request, call, ({ effect }) =>
      fromJson<Effect>(effect, 'effect'),
    );
  }

  /** Returns the change that undoes an entry. */
  async inverse(sequence: EntrySeq, options: CallOptions = {}): Promise<Change> {
    const call = { ...options, doing: `reverting entry ${String(sequence)}`, repeat: 'read' } as const;
    return await this.#calls.unary(changes.getInverse, { sequence }, call, ({ change }) =>
      fromJson<Change>(change, 'change'),
    );
  }

  /** Returns which nodes have applied these entries. Without entries: the present configuration. */
  async progress(
    sequences: readonly number[],
    options: CallOptions = {},
  ): Promise<readonly journal.NodesInProgress[]> {
    const call = { ...options, doing: 'asking which nodes have the change', repeat: 'read' } as const;
    const request = { sequences: [...sequences], onlyThisMember: false };
    return await this.#calls.unary(
      journal.NodeServiceDefinition.getProgress,
      request,
      call,
      ({ groups }) => groups,
    );
  }

  /** Returns the groups whose nodes were last set by a site. It needs a server of version 0.4.0. */
  siteGroups(site: string, options: CallOptions = {}): AsyncGenerator<string, void> {
    return this.#calls.list(
      'listing the groups of a site',
      changes.listSiteGroups,
      { site },
      options,
      ({ names }) => names,
    );
  }

  /** Returns the entries whose work a change would replace. It needs feature level 14. @internal */
  async replaced(change: Change): Promise<Replaced> {
    const request = { change: toJson(change), author: undefined, onlyReplaced: true };
    const call = { ...timeoutsFor(request.change), doing: 'checking a change', repeat: 'read' } as const;
    return await this.#calls.unary(changes.previewChange, request, call, ({ replaced = new Uint8Array() }) =>
      fromJson<Replaced>(replaced, 'replaced'),
    );
  }

  /** Returns what a site has set, apart from its groups and its unchanged values. It needs feature level 14. @internal */
  siteHoldings(site: string): AsyncGenerator<Holding, void> {
    return this.#calls.list(
      'listing what a site has set',
      changes.listSiteGroups,
      { site, holdings: true },
      {},
      ({ holdings }) => holdings?.texts.map((text) => JSON.parse(text) as Holding) ?? [],
    );
  }

  /** Returns what all scopes or all groups declare, with the origins. The result can have other kinds than `kind`. @internal */
  origins(of: 'scopes' | 'groups', kind?: string): AsyncGenerator<Declaration, void> {
    const [doing, request] = ['reading declarations', { kind, scope: undefined, withOrigins: true }];
    const decode = ({ declarations }: journal.ListDeclarationsResponse): Declaration[] =>
      declarations.map((declaration) => fromJson<Declaration>(declaration, 'declarations'));
    return of === 'groups'
      ? this.#calls.list(doing, changes.listGroupValues, request, {}, decode)
      : this.#calls.list(doing, journal.JournalQueryServiceDefinition.listDeclarations, request, {}, decode);
  }

  /** Returns what the groups declare. */
  groupValues(options: CallOptions = {}): AsyncGenerator<Declaration, void> {
    return this.#calls.list('reading the values of groups', changes.listGroupValues, {}, options, (answer) =>
      answer.declarations.map((declaration) => fromJson<Declaration>(declaration, 'declarations')),
    );
  }
}
