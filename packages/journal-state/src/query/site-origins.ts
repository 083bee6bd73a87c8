/** Finds the entries whose work a site would replace, and everything that a site has set. */
import { layersOf } from '../config/layers-of.ts';
import { VersionReader } from '../config/resolve.ts';
import { cellAt, declaredAs, isSame, placeName, stagedAt, type ScopedKey } from '../moment/fields.ts';
import {
  differingFields,
  fieldHistory,
  policyAt,
  setSamePolicyField,
  withFields,
} from '../intent/policies.ts';
import { deltaIn, partsOf } from '../parse/change-parts.ts';
import type { Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type { Change, ComputeNodeId, VClusterId } from '../types.ts';
import type { Intent } from '../intent-types.ts';
import { recentChangesOf, siteReferenceOf } from './changes/recent.ts';
import type { TurnedDown } from './changes/turned-down.ts';
import { allScopes } from './declarations.ts';
import { defaultPolicy } from '../parse/policy.ts';
import { itemIn } from '../moment/item-merge.ts';
import { changeAt, replacedPart } from '../tables/rollout-revisions.ts';
import type { RolloutRecord } from '../tables/rollouts.ts';

const NAMES_MAX = 5;

export interface ReplacedEntry extends Omit<Intent, 'base' | 'fields'> {
  readonly sequence: number;
  readonly author: string;
  /** The first keys, groups, nodes and fields of policies that the change would replace. */
  readonly names: readonly string[];
  readonly count: number;
}

export interface Replaced {
  /** The newest entry at the time of the query. It is -1 in an empty journal. */
  readonly base: number;
  readonly entries: readonly ReplacedEntry[];
  /** The hashes of secrets in the change that their files had before they got a newer one. */
  readonly old_secrets: readonly string[];
  /** The earlier values for the same items that were reverted or rolled back. @internal */
  readonly turned_down?: readonly TurnedDown[];
}

/** Something that a site has set. `isOverridden`: another command has changed it since. */
export type Holding =
  | { readonly scope: { readonly Node: ComputeNodeId } }
  | {
      readonly scope: { readonly VCluster: VClusterId };
      readonly field: string;
      readonly isOverridden: boolean;
    }
  | ScopedKey;

type Origin = Omit<ReplacedEntry, 'count' | 'names'> & { readonly hasExpired: boolean };

/** Keeps the entries that it has read, so create one per query. */
export class SiteOrigins {
  readonly #tables: Tables;
  readonly #reader: VersionReader;
  readonly #origins = new Map<number, Origin>();
  readonly #revisions = new Map<number, { readonly by: number; readonly items: Change }>();
  #revised: readonly RolloutRecord[] | undefined;

  constructor(tables: Tables) {
    this.#tables = tables;
    this.#reader = new VersionReader(tables.entries);
  }

  /** The result names only keys in the scopes of the change, so everyone who can read those can get it. */
  *replacedBy(change: Change): Steps<Replaced> {
    const tables = this.#tables;
    yield* recentChangesOf(tables).update();
    const base = tables.entries.length - 1;
    const found = new Map<number, ReplacedEntry>();
    // Adopting a manual value replaces nothing. It still needs a checkout that contains the site's previous value.
    const note = (name: string, history: Iterable<number>, isAdopted = false): void => {
      for (const sequence of history) {
        const { hasExpired, ...origin } = this.#originOf(sequence);
        if (hasExpired || (isAdopted && origin.site === undefined)) continue;
        const { names = [], count = 0 } = found.get(sequence) ?? {};
        found.set(sequence, { ...origin, names: [...names, name].slice(0, NAMES_MAX), count: count + 1 });
        return;
      }
    };
    const staged = (test: (other: Change) => boolean): readonly number[] =>
      [...tables.rollouts.active.values()].reverse().flatMap((each) => (test(each.change) ? each.id : []));
    for (const { scope, delta } of partsOf(change)) {
      for (const kind of DELTA_KINDS)
        for (const item of delta[kind]) {
          const place = { scope, kind, key: item.key };
          const newest = stagedAt(tables, place)[0] ?? cellAt(tables, place);
          if (newest === undefined) continue;
          const isAdopted =
            isSame(newest.declared, declaredAs(item)) && tables.expiryOf(newest.seq) === undefined;
          note(placeName(place), this.#historyOf(place), isAdopted);
        }
      yield;
    }
    for (const { name, nodes } of change.groups) {
      const history = [
        ...staged(({ groups }) => groups.some((each) => each.name === name)),
        tables.groups.at(name).sequence,
      ];
      note(
        `group ${name}`,
        history.filter((sequence) => sequence >= 0),
        tables.groups.changedBy({ name, nodes }).length === 0,
      );
      // The values that other commands have given a group end with it.
      const scope = { Group: name };
      if (nodes === null)
        for (const { isUnset, of, seq } of tables.scopes.find(scope)?.allCells() ?? [])
          if (
            !isUnset &&
            this.#originOf(seq).site === undefined &&
            !deltaIn(change, scope)?.[of.kind].some(({ key }) => key === of.key)
          )
            note(placeName({ scope, kind: of.kind, key: of.key }), [seq]);
    }
    const moving = new Map(
      [...tables.rollouts.active.values()].flatMap(({ change: { moves }, id }) =>
        moves.flatMap(({ nodes }) => nodes.map((node) => [node, [id]] as const)),
      ),
    );
    for (const node of change.moves.flatMap(({ nodes }) => nodes)) {
      note(`node ${node}`, moving.get(node) ?? this.#moveOf(node));
      yield;
    }
    for (const { fields, vcluster_id } of change.policies ?? []) {
      const [history, present] = [fieldHistory(tables, vcluster_id), tables.policies.get(vcluster_id)];
      const changed = differingFields(present, withFields(present, fields));
      for (const name of Object.keys(fields)) {
        const one = { ...change, policies: [{ fields: { [name]: null }, vcluster_id }] };
        const setters = [...staged((other) => setSamePolicyField(one, other)), ...(history.get(name) ?? [])];
        note(`policy ${name} (vcluster ${vcluster_id})`, setters, !changed.includes(name));
      }
    }
    return { base, entries: [...found.values()], old_secrets: yield* this.#oldSecretsIn(change) };
  }

  /** Lists the site's nodes and fields of policies. Of its values, it lists only the overridden ones, because declarations name their site. */
  *heldBy(site: string): Steps<readonly Holding[]> {
    const tables = this.#tables;
    yield* recentChangesOf(tables).update();
    const held: Holding[] = [];
    const siteOf = (sequence: number): string | undefined => this.#originOf(sequence).site;
    for (const { vcluster_id: VCluster } of tables.policies.stored())
      for (const [field, history] of fieldHistory(tables, VCluster)) {
        const sites = history.map(siteOf);
        const newest = history[sites.findIndex(Boolean)];
        // A site gives a field up by returning it to its default.
        if (
          newest === undefined ||
          !differingFields(defaultPolicy(VCluster), policyAt(tables, VCluster, newest)).includes(field)
        )
          continue;
        if (siteOf(newest) === site)
          held.push({ scope: { VCluster }, field, isOverridden: sites[0] !== site });
      }
    for (const { node_id: Node } of tables.nodes.records()) {
      if (this.#moveOf(Node).map(siteOf).includes(site)) held.push({ scope: { Node } });
      yield;
    }
    for (const scope of [
      ...allScopes(tables.scopes),
      ...Array.from(tables.scopes.groups.keys(), (Group) => ({ Group })),
    ])
      for (const cell of tables.scopes.find(scope)?.allCells() ?? [])
        for (const { seq, setBy, isKept } of cell.versions()) {
          yield;
          if (setBy < 0 || isKept === true) break;
          if (siteOf(setBy) === site && seq !== cell.seq)
            held.push({ scope, kind: cell.of.kind, key: cell.of.key });
          if (siteOf(setBy) !== undefined) break;
        }
    return held;
  }

  *#historyOf(place: ScopedKey): Generator<number, void, undefined> {
    for (const { seq } of stagedAt(this.#tables, place)) yield* this.#withMerged(place, seq);
    for (const { seq, isKept } of cellAt(this.#tables, place)?.versions() ?? [])
      if (isKept !== true) yield* this.#withMerged(place, seq);
  }

  /** An item of a rollout can carry the fields of newer changes, such as a lock. A site must not overwrite them as if they were its own. */
  *#withMerged(place: ScopedKey, sequence: number): Generator<number, void, undefined> {
    const { entries, rollouts } = this.#tables;
    this.#revised ??= [...rollouts.all.values()].filter(({ revisions }) => revisions);
    const record = this.#revised.find(({ id, end }) => id === sequence || end === sequence);
    for (const at of record?.revisions?.toReversed() ?? []) {
      if (record !== undefined && !this.#revisions.has(at)) {
        const { rollout } = entries.get(at);
        const items = replacedPart(changeAt(record, entries, at), changeAt(record, entries, at - 1));
        this.#revisions.set(at, { by: rollout?.step === 'start' ? at : (rollout?.by ?? at), items });
      }
      const revision = this.#revisions.get(at);
      if (revision && itemIn(revision.items, place)) yield revision.by;
    }
    yield sequence;
  }

  /** A secret can move to another scope or path, so the files that the change overrides or removes count too. */
  *#oldSecretsIn(change: Change): Steps<readonly string[]> {
    const tables = this.#tables;
    const { contents } = tables;
    const [old, added] = [new Set<string>(), new Set<string>()];
    const removed: ScopedKey[] = [];
    for (const { scope, delta } of partsOf(change)) {
      for (const { key, value } of delta.files) {
        const place = { scope, kind: 'files', key } as const;
        if (value === null) removed.push(place);
        else if (contents.access(value) === 'secret' || contents.isErased(value)) {
          const source = layersOf(tables, scope)
            .map((layer) => ({ ...place, scope: layer.scope }))
            .findLast((each) => cellAt(tables, each)?.isUnset === false);
          if (this.#earlierContents(source ?? place).includes(value)) old.add(value);
          else if (cellAt(tables, place)?.declared?.value !== value) added.add(value);
        }
      }
      yield;
    }
    for (const place of added.size > 0 ? removed : []) {
      for (const hash of this.#earlierContents(place)) if (added.has(hash)) old.add(hash);
      yield;
    }
    return [...old];
  }

  /** Returns the hashes that a file had before it first got its present content. */
  #earlierContents(place: ScopedKey): readonly string[] {
    const cell = cellAt(this.#tables, place);
    if (cell === undefined) return [];
    const hashes = [
      ...stagedAt(this.#tables, place).map(({ declared }) => declared?.value),
      ...Array.from(cell.versions(), (version) => this.#reader.read(cell, version)?.value),
    ];
    return hashes[0] ? hashes.slice(hashes.lastIndexOf(hashes[0]) + 1).flatMap((hash) => hash ?? []) : [];
  }

  /** Returns the entry that has last moved a node, if there is one. */
  #moveOf(node: ComputeNodeId): readonly number[] {
    const { entries, nodes } = this.#tables;
    return nodes
      .assignmentsOf(node)
      .slice(-1)
      .flatMap(({ at }) => (at >= 0 && at < entries.length ? at : []));
  }

  #originOf(sequence: number): Origin {
    const known = this.#origins.get(sequence);
    if (known !== undefined) return known;
    const entry = this.#tables.entries.get(sequence);
    const { author, expires, intent = {}, policy_ref, ttl_seconds } = entry;
    const { base: _base, fields: _fields, site: ofPolicy, ...source } = intent;
    const site = siteReferenceOf(this.#tables, { ...entry, policy_ref: ofPolicy ?? policy_ref });
    const origin = {
      ...source,
      ...(site !== undefined && { site }),
      sequence,
      author: this.#tables.names.shown(author.principal),
      hasExpired:
        expires !== undefined || (ttl_seconds !== null && this.#tables.expiryOf(sequence) === undefined),
    };
    this.#origins.set(sequence, origin);
    return origin;
  }
}
