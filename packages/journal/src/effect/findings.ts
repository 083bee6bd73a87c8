/** Collects what changes on which nodes, and arranges it as the parts of an effect. Memory and output are limited. */
import { hash } from 'node:crypto';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { foldSteps } from '@pact-journal/journal-state/internal/names';
import type { ComputeNodeId } from '@pact-journal/journal-state';
import type {
  Effect,
  EffectPart,
  Hosts,
  ItemEffect,
  NodeAction,
} from '@pact-journal/journal-state/internal/effect';
import type { Reaction } from './files.ts';
import { nameOf, type KeyDifference } from './keys.ts';
import { needsOf, type Need } from './needs.ts';
import { itemName } from '@pact-journal/journal-state/internal/effect';
import { demandsOf, type Demand } from './demands.ts';

/** Different changes of one key, such as an address per node. */
const VARIANTS_KEPT_MAX = 200;
const VARIANTS_SHOWN_MAX = 20;
const KEPT_BYTES_MAX = 32 * 1024 * 1024;
/** With the host lists, the response stays below the 4 MiB that clients accept. */
const SHOWN_BYTES_MAX = 2 * 1024 * 1024;
const PARTS_MAX = 200;
const ACTIONS_MAX = 100;
const COMMANDS_BYTES_MAX = 512 * 1024;
const OMISSIONS_MAX = 20;
const HOST_LIST_LENGTH_MAX = 4_000;

/** Nodes that have many changes in common. A finding refers to all of them at once. */
export interface Cohort {
  readonly number: number;
  readonly nodes: ComputeNodeId[];
}

export type Whom = Cohort | ComputeNodeId;

/** It can contain a node alone and in its cohort. */
type NodeSet = Set<Whom>;

interface Variant {
  item: ItemEffect;
  readonly whom: NodeSet;
}

interface KeyFindings {
  readonly variants: Map<string, Variant>;
  readonly others: NodeSet;
}

export function* nodesAmong(
  whom: Iterable<Whom>,
  isWanted: (id: ComputeNodeId) => boolean,
): Steps<Set<ComputeNodeId>> {
  const names = new Set<ComputeNodeId>();
  let count = 0;
  for (const each of whom)
    for (const id of typeof each === 'string' ? [each] : each.nodes) {
      if (isWanted(id)) names.add(id);
      if ((count += 1) % 1_000 === 0) yield;
    }
  return names;
}

export function* hostsOf(whom: Iterable<Whom>): Steps<Hosts> {
  const names = yield* nodesAmong(whom, () => true);
  const list = yield* foldSteps(names);
  const nodes = list.length > HOST_LIST_LENGTH_MAX ? `${list.slice(0, HOST_LIST_LENGTH_MAX)}…` : list;
  return { nodes, node_count: names.size };
}

function sizeOf(whom: NodeSet): number {
  let size = 0;
  for (const each of whom) size += typeof each === 'string' ? 1 : each.nodes.length;
  return size;
}

const changedLines = (diff: readonly string[]): readonly string[] =>
  diff.filter((line) => /^[-+\\]/u.test(line));

export class Findings {
  /** The names of the items with each need, and their nodes. */
  readonly needs = new Map<Need, { readonly names: Set<string>; readonly whom: NodeSet }>();
  readonly demands = new Map<string, Demand & { readonly whom: NodeSet }>();
  readonly #keys = new Map<string, KeyFindings>();
  readonly #actions = new Map<string, Reaction & { readonly whom: NodeSet }>();
  readonly #reached: NodeSet = new Set();
  readonly #unchecked: NodeSet = new Set();
  readonly #ofScopes = new Map<string, ItemEffect[]>();
  readonly #digests = new WeakMap<readonly string[], string>();
  #reachedHosts: Hosts | undefined;
  #keptBytes = 0;
  #shownBytes = 0;
  #cohortCount = 0;

  newCohort(): Cohort {
    return { number: (this.#cohortCount += 1), nodes: [] };
  }

  add({ item, actions }: KeyDifference, whom: Whom): void {
    if (item.same_value !== true) this.#reached.add(whom);
    this.#addActions(actions, whom);
    const name = nameOf(item);
    for (const need of item.same_value ? [] : needsOf(item)) this.addNeed(need, itemName(item), whom);
    for (const demand of item.same_value ? [] : demandsOf({ item, actions })) {
      const key = `${demand.type} ${name}`;
      const alike = this.demands.get(key) ?? { ...demand, whom: new Set<Whom>() };
      this.demands.set(key, alike);
      alike.whom.add(whom);
    }
    const found = this.#keys.get(name) ?? { variants: new Map<string, Variant>(), others: new Set() };
    this.#keys.set(name, found);
    const identity = this.#identityOf(item);
    const known = found.variants.get(identity);
    if (known !== undefined) {
      known.whom.add(whom);
      const { diff } = known.item;
      if (
        diff !== item.diff &&
        diff?.[0]?.startsWith('@') === true &&
        diff.join('\n') !== item.diff?.join('\n')
      )
        known.item = { ...known.item, diff: changedLines(diff) };
    } else if (found.variants.size < VARIANTS_KEPT_MAX && this.#keep(item))
      found.variants.set(identity, { item, whom: new Set([whom]) });
    else found.others.add(whom);
  }

  /** The nodes that change, and those for which no time was left. */
  get affected(): readonly Whom[] {
    return [...this.#reached, ...this.#unchecked];
  }

  /** Call this after the comparison. Without `nodes`, all affected nodes reboot. */
  addReboots(nodes?: readonly ComputeNodeId[]): void {
    const listed = new Set(nodes);
    const rebooting =
      nodes === undefined
        ? this.affected
        : this.affected
            .flatMap((whom) => (typeof whom === 'string' ? whom : whom.nodes))
            .filter((id) => listed.has(id));
    for (const whom of rebooting) this.addNeed('reboot', 'the node', whom);
  }

  addNeed(need: Need, name: string, whom: Whom): void {
    const known = this.needs.get(need) ?? { names: new Set(), whom: new Set() };
    this.needs.set(need, known);
    known.names.add(name);
    known.whom.add(whom);
  }

  /** Adds a change of a scope, unless nodes have the same one. */
  addToScope(scope: string, { item, actions }: KeyDifference, hasActions = false): void {
    this.#addActions(
      actions.filter(({ action }) => hasActions || action === 'run'),
      undefined,
    );
    const declaration = ({ action, value, previous, spec, previous_spec }: ItemEffect): string =>
      JSON.stringify([action, value, previous, spec, previous_spec]);
    const variants = [...(this.#keys.get(nameOf(item))?.variants.values() ?? [])];
    if (variants.some((each) => declaration(each.item) === declaration(item))) return;
    const items = this.#ofScopes.get(scope) ?? [];
    this.#ofScopes.set(scope, items);
    const { diff: _diff, ...plain } = item;
    items.push(this.#keep(item) ? item : { ...plain, note: 'the description has no room for the lines' });
  }

  /** Notes a node for which no time was left. */
  skip(id: ComputeNodeId): void {
    this.#unchecked.add(id);
  }

  *arrange(): Steps<Pick<Effect, 'actions' | 'node_count' | 'nodes' | 'omitted' | 'parts'>> {
    const hidden = new Map<string, NodeSet>();
    const hide = (name: string, whom: Iterable<Whom>): void => {
      const all = hidden.get(name) ?? new Set();
      for (const each of whom) hidden.set(name, all.add(each));
    };
    const alike = new Map<
      string,
      { readonly items: ItemEffect[]; readonly whom: NodeSet; readonly size: number }
    >();
    for (const [name, { variants, others }] of this.#keys) {
      hide(name, others);
      const sized = Array.from(variants.values(), (variant) => ({ ...variant, size: sizeOf(variant.whom) }));
      for (const [at, { item, whom, size }] of sized.sort((a, b) => b.size - a.size).entries()) {
        if (at >= VARIANTS_SHOWN_MAX) {
          hide(name, whom);
          continue;
        }
        const names = JSON.stringify(
          Array.from(whom, (each) => (typeof each === 'string' ? each : each.number)),
        );
        const part = alike.get(names) ?? { items: [], whom, size };
        alike.set(names, part);
        part.items.push(item);
        yield;
      }
    }
    const parts = new Map<string, EffectPart & { readonly items: ItemEffect[] }>();
    for (const { items, whom } of [...alike.values()].sort((a, b) => b.size - a.size)) {
      const shown = parts.size < PARTS_MAX ? yield* this.#fitting(items) : new Set();
      for (const item of items) if (!shown.has(item)) hide(nameOf(item), whom);
      if (shown.size === 0) continue;
      const hosts = yield* this.#hostsOf(whom);
      const name = hosts.nodes.endsWith('…') ? String(parts.size) : hosts.nodes;
      const earlier = parts.get(name)?.items ?? [];
      parts.set(name, { ...hosts, items: [...earlier, ...items.filter((item) => shown.has(item))] });
    }
    const all: EffectPart[] = [...parts.values()].sort(
      (a, b) => b.node_count - a.node_count || a.nodes.localeCompare(b.nodes, 'en', { numeric: true }),
    );
    const omitted: Effect['omitted'][number][] = [];
    let lost = 0;
    for (const [scope, items] of this.#ofScopes) {
      const shown = yield* this.#fitting(items);
      lost += items.length - shown.size;
      if (shown.size > 0) all.push({ scope, nodes: '', node_count: 0, items: [...shown] });
    }
    if (lost > 0) omitted.push({ what: `${String(lost)} more keys`, nodes: '', node_count: 0 });
    const names = [...hidden.keys()];
    for (const name of names.slice(0, OMISSIONS_MAX))
      omitted.push({ what: `further changes of ${name}`, ...(yield* hostsOf(hidden.get(name) ?? [])) });
    if (names.length > OMISSIONS_MAX) {
      const rest: NodeSet = new Set();
      for (const name of names.slice(OMISSIONS_MAX)) {
        for (const each of hidden.get(name) ?? []) rest.add(each);
        yield;
      }
      omitted.push({
        what: `changes of ${String(names.length - OMISSIONS_MAX)} more keys`,
        ...(yield* hostsOf(rest)),
      });
    }
    const actions: NodeAction[] = [];
    let room = COMMANDS_BYTES_MAX;
    for (const { whom, ...action } of this.#actions.values()) {
      if (action.action !== 'run' || room < 0) continue;
      const command = { ...action, ...(yield* this.#hostsOf(whom)) };
      room -= Buffer.byteLength(JSON.stringify(command));
      if (room >= 0) actions.push(command);
      else omitted.push({ what: 'more commands', nodes: '', node_count: 0 });
    }
    const wanted = [...this.#actions]
      .filter(([, { action }]) => action !== 'run')
      .sort(([a], [b]) => (a < b ? -1 : 1));
    for (const [, { whom, ...action }] of wanted.slice(0, ACTIONS_MAX))
      actions.push({ ...action, ...(yield* this.#hostsOf(whom)) });
    if (wanted.length > ACTIONS_MAX)
      omitted.push({
        what: `${String(wanted.length - ACTIONS_MAX)} more units or reasons for a reboot`,
        nodes: '',
        node_count: 0,
      });
    if (this.#unchecked.size > 0)
      omitted.push({
        what: 'any change, because the time for the comparison ended,',
        ...(yield* hostsOf(this.#unchecked)),
      });
    const sorted = all.map((part) => ({
      ...part,
      items: part.items.toSorted((a, b) => (a.key < b.key ? -1 : 1)),
    }));
    return { ...(yield* this.#hostsOf(this.#reached)), parts: sorted, actions, omitted };
  }

  /** Most parts and actions concern all reached nodes, so their names are folded once. */
  *#hostsOf(whom: NodeSet): Steps<Hosts> {
    const reached = this.#reached;
    const isAll = whom.size === reached.size && [...whom].every((each) => reached.has(each));
    return isAll ? (this.#reachedHosts ??= yield* hostsOf(reached)) : yield* hostsOf(whom);
  }

  #addActions(actions: readonly Reaction[], whom: Whom | undefined): void {
    for (const action of actions) {
      const name = `${action.action} ${action.name}`;
      const known = this.#actions.get(name) ?? { ...action, whom: new Set<Whom>() };
      this.#actions.set(name, known);
      if (whom !== undefined) known.whom.add(whom);
    }
  }

  /** Nodes have the same change if the same lines change, even if the lines around them differ. */
  #identityOf(whole: ItemEffect): string {
    if (whole.diff === undefined) return JSON.stringify(whole);
    const { diff, ...item } = whole;
    const digest = this.#digests.get(diff) ?? hash('sha256', changedLines(diff).join('\n'), 'base64');
    this.#digests.set(diff, digest);
    return JSON.stringify(item) + digest;
  }

  #keep(item: ItemEffect): boolean {
    if (this.#keptBytes > KEPT_BYTES_MAX) return false;
    this.#keptBytes += JSON.stringify(item).length;
    return true;
  }

  *#fitting(items: readonly ItemEffect[]): Steps<ReadonlySet<ItemEffect>> {
    const fitting = new Set<ItemEffect>();
    for (const item of items) {
      const size = Buffer.byteLength(JSON.stringify(item));
      yield;
      if (this.#shownBytes + size > SHOWN_BYTES_MAX) continue;
      this.#shownBytes += size;
      fitting.add(item);
    }
    return fitting;
  }
}
