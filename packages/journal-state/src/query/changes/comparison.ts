/** Compares what one site wants with what the journal declares, and finds the nodes that lack something. */
import type { ConfigKey, Declared, KeyCell } from '../../config/cell.ts';
import type { Layer } from '../../config/layer.ts';
import { isNode, layersOf, stackOf } from '../../config/layers-of.ts';
import { originOf, resolveKey, sameDeclared } from '../../config/resolve.ts';
import { GAP_REASONS, type SiteGap } from '../../effect/change-words.ts';
import { cellAt } from '../../moment/fields.ts';
import { presentMoment, stagingOf } from '../../moment/staged.ts';
import { mergeAttributes } from '../../parse/interface.ts';
import { scopeKey } from '../../parse/scope.ts';
import { rolloutName } from '../../parse/step-in.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import { DELTA_KINDS, type ConfigEntry } from '../../types.ts';
import type { SiteWant } from './site-wants.ts';
import { isRollback } from './summary.ts';
import { differenceFrom, isSameWant, scopeOfWant, wantsIn, type WantDifference } from './wants.ts';

/** A key can have millions of versions. After this many changes by other commands, a site's removal of it no longer counts. */
const VERSIONS_MAX = 100;

interface Origin {
  readonly isOwn: boolean;
  readonly reason: 'overridden' | 'reverted';
  readonly since: string;
}

export const rankOf = (gap: SiteGap | undefined): number =>
  gap ? GAP_REASONS.indexOf(gap.reason) : GAP_REASONS.length;
export const worse = (a: SiteGap | undefined, b: SiteGap | undefined): SiteGap | undefined =>
  rankOf(b) < rankOf(a) ? b : a;

/** An interface that inherits can add attributes, such as the node's address. */
function satisfies({ kind }: ConfigKey, actual: Declared, wanted: Declared): boolean {
  if (kind !== 'network' || !actual?.value || !wanted?.value) return sameDeclared(actual, wanted);
  const given = mergeAttributes('', actual.value);
  return mergeAttributes('', wanted.value).every((part) => given.includes(part));
}

/** Describes one version of the journal. Run `scan` first. */
export class SiteComparison {
  /** The changes whose wants still count. True if the journal lacks one of them. */
  readonly isUnmet = new Map<number, boolean>();
  readonly #tables: Tables;
  readonly #isOfSite: (entry: ConfigEntry) => boolean;
  readonly #origins = new Map<number, Origin>();
  /** The scopes of the site, each with its worst difference. */
  readonly #scopes = new Map<string, SiteGap | undefined>();
  /** The cells of the site. True if a cell has the wanted value. */
  readonly #cells = new Map<KeyCell, boolean>();
  /** The keys of the site that other commands declare in each layer. */
  readonly #foreign = new Map<Layer | undefined, ConfigKey[]>();
  /** The keys that differ in each stack of shared layers. */
  readonly #shared = new Map<string, readonly ConfigKey[]>();
  /** The open rollouts with another value than the site wants, such as an older revision that was approved late. */
  readonly #contrary = new Set<number>();

  constructor(tables: Tables, isOfSite: (entry: ConfigEntry) => boolean) {
    this.#tables = tables;
    this.#isOfSite = isOfSite;
  }

  *scan(wants: ReadonlyMap<string, SiteWant>): Steps {
    const tables = this.#tables;
    const [staged, keys] = [yield* this.#stagedGaps(wants), new Set<ConfigKey>()];
    for (const [name, { by, want }] of wants) {
      yield;
      const cell = want.type === 'item' ? cellAt(tables, want.place) : undefined;
      const difference = differenceFrom(tables, want);
      if (cell && difference && want.value === undefined && this.#isDeclaredAgain(cell, by)) continue;
      this.isUnmet.set(by, difference !== undefined || this.isUnmet.get(by) === true);
      if (cell) this.#cells.set(cell, difference === undefined);
      if (cell) keys.add(cell.of);
      const [own, open] = [scopeKey(scopeOfWant(want)), staged.get(name)];
      // A node that has left is no longer a node of the site.
      if (want.type !== 'move' || want.value !== null) this.#scopes.set(own, this.#scopes.get(own));
      const gap = difference && (open ? open(difference.what) : this.#gapBy(difference, by));
      for (const scope of difference?.scopes.map(scopeKey) ?? [])
        this.#scopes.set(scope, worse(this.#scopes.get(scope), gap));
    }
    for (const of of keys)
      for (const cell of of.cells) {
        yield;
        if (cell.isUnset || this.#cells.has(cell)) continue;
        const layer = tables.scopes.find(cell.scope);
        if (this.#foreign.get(layer)?.push(of) === undefined) this.#foreign.set(layer, [of]);
      }
  }

  /** Returns true if the site wants anything for a node. */
  reaches(node: string): boolean {
    return this.#scopesOf(node).some((scope) => this.#scopes.has(scope));
  }

  /** Returns why a node lacks a part of the site. The progress of the site's own open changes is left to the caller. */
  gapOf(node: string): SiteGap | undefined {
    const declared = this.#scopesOf(node).map((scope) => this.#scopes.get(scope));
    return [...declared, this.#hiddenGapOf(node), this.#canaryGapOf(node)].reduce(worse);
  }

  #scopesOf(Node: string): readonly string[] {
    const { groups, nodes } = this.#tables;
    return stackOf({ find: scopeKey }, { Node }, nodes.assignment(Node), groups.of(Node));
  }

  /** Returns the wants that open rollouts will meet or replace, each with the gap until then. The newest rollout counts. */
  *#stagedGaps(
    wants: ReadonlyMap<string, SiteWant>,
  ): Steps<Map<string, (what: string) => SiteGap | undefined>> {
    const found = new Map<string, (what: string) => SiteGap | undefined>();
    for (const { change, id } of [...this.#tables.rollouts.active.values()]) {
      const { isOwn, reason, since } = this.#originOf(id);
      const meets = (what: string): SiteGap | undefined =>
        isOwn ? undefined : { reason: 'waiting', detail: `for ${what} in ${rolloutName(id)}`, since };
      const replaces = (what: string): SiteGap => ({
        reason,
        detail: `${what}, by ${rolloutName(id)}`,
        since,
      });
      for (const [name, want] of wantsIn(change)) {
        const known = wants.get(name);
        if (known && isSameWant(known.want, want)) found.set(name, meets);
        else if (known && id >= known.by) {
          found.set(name, replaces);
          this.#contrary.add(id);
        }
        yield;
      }
    }
    return found;
  }

  #gapBy({ sequence, what }: WantDifference, by: number): SiteGap {
    const { approvals, entries } = this.#tables;
    const asked = this.#originOf(by).since;
    if (entries.typeOf(by) === 'PendingApproval' && approvals.decidedBy(by) === undefined)
      return { reason: 'waiting', detail: `for approval ${String(by)}`, since: asked };
    // An assignment can have no entry.
    if (sequence >= entries.length) return { reason: 'overridden', detail: what };
    if (sequence < by) return { reason: 'reverted', detail: `${what} was not committed`, since: asked };
    const { reason, since } = this.#originOf(sequence);
    return { reason, detail: `${what}, by entry ${String(sequence)}`, since };
  }

  /** A site gives up a key once it has removed it, so another command can declare it again. A rollback cannot. */
  #isDeclaredAgain(cell: KeyCell, by: number): boolean {
    const { isOwn, reason } = this.#originOf(cell.seq);
    if (isOwn || reason === 'reverted' || cell.setBy < by) return false;
    let count = 0;
    for (const { seq, setBy } of cell.versions()) {
      if (setBy < 0 || (count += 1) > VERSIONS_MAX) return true;
      if (seq < by) return false;
    }
    return true;
  }

  /** Returns the first item of the site that a narrower value hides from a node. */
  #hiddenGapOf(Node: string): SiteGap | undefined {
    const keysIn = (some: readonly Layer[]): readonly ConfigKey[] =>
      some.flatMap((layer) => this.#foreign.get(layer) ?? []);
    const layers = layersOf(this.#tables, { Node });
    const wider = layers.filter(({ scope }) => !isNode(scope));
    const name = wider.map(({ number }) => number).join();
    const shared = this.#shared.get(name) ?? keysIn(wider).filter((of) => this.#gapIn(wider, of));
    this.#shared.set(name, shared);
    for (const of of [...shared, ...keysIn(layers.slice(wider.length))]) {
      const gap = this.#gapIn(layers, of);
      if (gap !== undefined) return gap;
    }
    return undefined;
  }

  #gapIn(layers: readonly Layer[], of: ConfigKey): SiteGap | undefined {
    const cells = layers.map((layer) => layer.cell(of));
    const widest = cells.findIndex((cell) => cell && this.#cells.has(cell));
    const cell = cells.findLast((each) => each && !each.isUnset && !this.#cells.has(each));
    if (widest < 0 || cell === undefined) return undefined;
    const stack = layers.slice(widest);
    const wanted = resolveKey(stack, of, (each) => (this.#cells.has(each) ? each.declared : undefined));
    if (satisfies(of, resolveKey(stack, of), wanted)) return undefined;
    const { reason, since } = this.#originOf(cell.seq);
    // Only an older copy, or a rollback, defeats a removal.
    if (wanted === undefined && cell.setBy > (cells[widest]?.seq ?? 0) && reason !== 'reverted')
      return undefined;
    return { reason, detail: `${of.kind} ${of.key}, by entry ${String(cell.seq)}`, since };
  }

  /** Returns the first item that is declared as wanted, but in which a rollout makes the node differ. */
  #canaryGapOf(Node: string): SiteGap | undefined {
    const tables = this.#tables;
    for (const staged of stagingOf(tables, Node)) {
      const id = tables.rollouts.all.get(staged.id)?.partOf ?? staged.id;
      const { isOwn, reason, since } = this.#originOf(id);
      if (isOwn && !this.#contrary.has(id)) continue;
      const delta = presentMoment(tables, []).difference(presentMoment(tables, [staged]), { Node });
      const layers = layersOf(tables, { Node });
      const of = DELTA_KINDS.flatMap((kind) =>
        delta[kind].flatMap(({ key }) => tables.scopes.keys.find(kind, key) ?? []),
      ).find((each) => {
        const cell = originOf(layers, each);
        return cell !== undefined && this.#cells.get(cell) === true;
      });
      if (of === undefined) continue;
      return (staged.end ?? staged.undone) === undefined
        ? { reason, detail: `${of.kind} ${of.key}, by ${rolloutName(id)}`, since }
        : { reason: 'waiting', detail: `for ${of.kind} ${of.key} in ${rolloutName(id)}`, since };
    }
    return undefined;
  }

  #originOf(sequence: number): Origin {
    const known = this.#origins.get(sequence);
    if (known !== undefined) return known;
    const entry = this.#tables.entries.get(sequence);
    const reason = isRollback(entry) ? 'reverted' : 'overridden';
    const origin = { isOwn: this.#isOfSite(entry), reason, since: entry.timestamp } as const;
    this.#origins.set(sequence, origin);
    return origin;
  }
}
