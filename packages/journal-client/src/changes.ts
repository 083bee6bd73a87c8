import { fromJson, journal, scopeToWire, toJson } from '@pact-journal/journal-proto';
import type {
  Change,
  Declaration,
  EntrySeq,
  NewConfigEntry,
  VClusterPolicy,
} from '@pact-journal/journal-state';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import type { Calls } from './calls.ts';
import type { CallOptions } from './options.ts';
import { RolloutCalls, timeoutsFor } from './rollouts.ts';
import type { ConfigPoint } from './types.ts';
import type { Holding, Replaced } from '@pact-journal/journal-state/internal/commands';

const changes = journal.ChangeServiceDefinition;

/** A member compares the nodes for up to 20 seconds. */
export const LONG_CALL: CallOptions = { attemptTimeoutMs: 60_000, deadlineMs: 120_000 };

/** What `ChangeCalls.effect` describes: a stored entry, two configurations, or the other fields as one proposed change. */
export interface EffectSubject {
  readonly sequence?: number;
  readonly between?: readonly [ConfigPoint, ConfigPoint];
  readonly changes?: readonly Change[];
  readonly entries?: readonly NewConfigEntry[];
  readonly replace?: boolean;
  readonly policy?: VClusterPolicy;
  readonly contents?: readonly journal.ProposedContent[];
}

/** The calls about changes of several scopes. */
export class ChangeCalls {
  readonly rollouts: RolloutCalls;
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
    this.rollouts = new RolloutCalls(calls);
  }

  /** Returns what a change does. */
  async effect(
    {
      sequence,
      between,
      changes: proposed = [],
      entries = [],
      replace = false,
      policy,
      contents = [],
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

  /** Returns the groups whose nodes were last set by a site. */
  siteGroups(site: string, options: CallOptions = {}): AsyncGenerator<string, void> {
    return this.#calls.list(
      'listing the groups of a site',
      changes.listSiteGroups,
      { site },
      options,
      ({ names }) => names,
    );
  }

  /** Returns the entries whose work a change would replace. @internal */
  async replaced(change: Change): Promise<Replaced> {
    const request = { change: toJson(change), onlyReplaced: true };
    const call = { ...timeoutsFor(request.change), doing: 'checking a change', repeat: 'read' } as const;
    return await this.#calls.unary(changes.previewChange, request, call, ({ replaced = new Uint8Array() }) =>
      fromJson<Replaced>(replaced, 'replaced'),
    );
  }

  /** Returns what a site has set, apart from its groups and its unchanged values. @internal */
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
