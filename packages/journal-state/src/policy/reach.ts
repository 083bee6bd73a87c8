/** Finds the nodes that a change reaches: through its scopes, and through templates. Approvals and rollouts both depend on it. */
import {
  RULES_FOR_BUSY_CLUSTERS,
  RULES_FOR_KEPT_ORIGINS,
  RULES_FOR_TEMPLATE_APPROVALS,
} from '../parse/rules.ts';
import { canListNodes, hasLiquid } from './liquid.ts';
import { VARIABLES_FOLDER } from '../config/template.ts';
import { Moment } from '../moment/moment.ts';
import { canonicalKey } from '../parse/canonical-key.ts';
import { partsOf } from '../parse/change-parts.ts';
import { EMPTY_DELTA, restoredKeys } from '../parse/delta.ts';
import { nodesIn, scopesIn, type LayerScope, scopeKey } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type { Change, ComputeNodeId, ConfigEntry, EntryScope, StateDelta, VClusterId } from '../types.ts';
import { hasGlobalValue, isLiquid } from '../config/global-origin.ts';

/** The scopes of a change with their nodes. */
interface Footprint {
  readonly isGlobal: boolean;
  readonly scopes: ReadonlySet<string>;
  readonly nodes: ReadonlySet<ComputeNodeId>;
}

export function footprintOf({ groups, nodes }: Tables, change: Change): Footprint {
  const scopes = [
    ...change.values.flatMap(({ scope }): readonly LayerScope[] =>
      scope !== 'Global' && 'Group' in scope ? [scope] : scopesIn(scope),
    ),
    ...change.groups.map(({ name }) => ({ Group: name })),
  ];
  const members = scopes.flatMap((scope) => {
    if (scope === 'Global') return [];
    if ('VCluster' in scope) return Array.from(nodes.membersOf(scope.VCluster), ({ node_id }) => node_id);
    if ('Node' in scope) return scope.Node;
    const group = change.groups.find(({ name }) => name === scope.Group);
    const hasValues = change.values.some((part) => part.scope === scope);
    return group === undefined || hasValues ? (groups.get(scope.Group) ?? []) : groups.changedBy(group);
  });
  return {
    isGlobal: scopes.includes('Global'),
    scopes: new Set(scopes.map(scopeKey)),
    nodes: new Set([...members, ...change.moves.flatMap((move) => move.nodes)]),
  };
}

export const rearranges = ({ groups, moves }: Change): boolean => groups.length + moves.length > 0;

const knownKeys = new WeakMap<Change, ReadonlySet<string>>();

export function keysOf(change: Change): ReadonlySet<string> {
  const keys =
    knownKeys.get(change) ??
    new Set(
      change.values.flatMap(({ state_delta }) =>
        DELTA_KINDS.flatMap((kind) =>
          state_delta[kind].map(({ key }) => `${kind} ${canonicalKey(kind, key)}`),
        ),
      ),
    );
  knownKeys.set(change, keys);
  return keys;
}

/** Returns true if a delta has values that templates see of other nodes. */
const hasInputs = ({ files, network }: StateDelta): boolean =>
  network.length > 0 || files.some(({ key }) => canonicalKey('files', key).startsWith(VARIABLES_FOLDER));

/** Templates list a node that is neither assigned nor registered only while it has values. */
const isLoose = ({ nodes }: Tables, id: ComputeNodeId): boolean =>
  nodes.assignment(id) === null && nodes.get(id)?.enrollment === undefined;

export const isUnlisted = (tables: Tables, id: ComputeNodeId): boolean =>
  isLoose(tables, id) && (tables.scopes.findNode(id)?.itemCount ?? 0) === 0;

function changesList(tables: Tables, { scope, state_delta }: Change['values'][number]): boolean {
  const actions = DELTA_KINDS.flatMap((kind) => state_delta[kind].map(({ action }) => action));
  const canEmpty = actions.includes('Unset') || actions.includes('Remove');
  return actions.length > 0 && nodesIn(scope).some((id) => (canEmpty ? isLoose : isUnlisted)(tables, id));
}

/** Returns true if a change alters what templates see of other nodes. */
export const changesInputs = (tables: Tables, change: Change): boolean =>
  rearranges(change) ||
  change.values.some(
    (part) =>
      hasInputs(part.state_delta) ||
      (tables.rules >= RULES_FOR_TEMPLATE_APPROVALS && changesList(tables, part)),
  );

/** A change in the form of an entry. */
type Requested = Pick<ConfigEntry, 'entry_type' | 'scope' | 'state_delta'> &
  Partial<Pick<ConfigEntry, 'assignment' | 'change' | 'parent'>>;

/** Like `changesInputs`, for an entry. */
export function entryChangesInputs(tables: Tables, entry: Requested): boolean {
  const { assignment, change, entry_type, parent = null, scope, state_delta } = entry;
  if (assignment !== undefined) return true;
  if (change !== undefined) return changesInputs(tables, change);
  const isRollback = entry_type === 'Rollback';
  if (isRollback && nodesIn(scope).some((id) => isLoose(tables, id))) return true;
  if (!isRollback || restoredKeys(state_delta) !== undefined)
    return changesInputs(tables, {
      groups: [],
      moves: [],
      values: [{ scope, state_delta: state_delta ?? EMPTY_DELTA }],
    });
  if (parent === null || parent >= tables.entries.length) return true;
  const [now, then] = [new Moment(tables), new Moment(tables, parent)];
  return scopesIn(scope).some((each) => hasInputs(now.difference(then, each)));
}

/** Returns true if a node can get a Liquid template. A site's first one can still be in its rollout. */
export const deliversLiquid = ({ rollouts, rules, scopes }: Tables): boolean =>
  hasLiquid(scopes) ||
  (rules >= RULES_FOR_BUSY_CLUSTERS &&
    rollouts.uncommitted.some(({ change }) =>
      change.values.some(({ state_delta }) => state_delta.files.some((declared) => isLiquid({ declared }))),
    ));

/** Returns true if a change can alter the output of templates on nodes outside of its scopes. */
export const reachesTemplates = (tables: Tables, change: Change): boolean =>
  changesInputs(tables, change) && deliversLiquid(tables);

/** Returns the virtual clusters in which a rollback keeps a global template that can list nodes. */
function keepersOfListings(tables: Tables): ReadonlySet<VClusterId | null> {
  const { contents, nodes, rules, scopes } = tables;
  if (rules < RULES_FOR_KEPT_ORIGINS) return new Set();
  const kept = scopes.global
    .cells('files')
    .flatMap(({ of }) => (of.kept === 0 ? [] : of.cells))
    .filter((cell) => cell.isKept && isLiquid(cell) && hasGlobalValue(tables, cell))
    .filter(({ declared }) => canListNodes(contents, declared?.value ?? ''));
  return new Set(
    kept.flatMap(({ scope }) =>
      scope !== 'Global' && 'VCluster' in scope
        ? scope.VCluster
        : nodesIn(scope).map((id) => nodes.assignment(id)),
    ),
  );
}

/** Returns true if the scope gets a global template at this path that can list nodes. */
function listsAll(moment: Moment, scope: LayerScope, path: string): boolean {
  const config = moment.config(scope);
  const declared = config.item('files', path);
  return (
    isLiquid({ declared }) &&
    config.origin('files', path)?.hasGlobalFile(path) === true &&
    canListNodes(moment.tables.contents, declared?.value ?? '')
  );
}

export interface KeptListing {
  readonly path: string;
  /** True if neither its scope nor the global scope has such a template now. */
  readonly isWithdrawn: boolean;
}

/** Returns the files of an undo that a rollback had kept at the entry `target`, if they are global templates that can list nodes. */
export function keptListings(tables: Tables, change: Change, target: number): readonly KeptListing[] {
  if (!Number.isInteger(target) || target < 0 || target >= tables.entries.length) return [];
  const [now, then] = [new Moment(tables), new Moment(tables, target)];
  const found: KeptListing[] = [];
  for (const { scope, delta } of partsOf(change))
    for (const { key } of delta.files) {
      const of = tables.scopes.keys.find('files', key);
      const cell = of && tables.scopes.find(scope)?.cell(of);
      if (cell?.versionAt(target)?.isKept !== true) continue;
      const path = cell.of.key;
      if (listsAll(then, scope, path))
        found.push({ path, isWithdrawn: !listsAll(now, 'Global', path) && !listsAll(now, scope, path) });
    }
  return found;
}

/**
 * Returns true if a rollback brings back a global template that can list nodes, at a path where its scope no longer gets one.
 * That would show the present nodes of other virtual clusters again, after an administrator has withdrawn the template.
 */
export function revivesListing(
  tables: Tables,
  scope: EntryScope,
  target: number,
  delta: StateDelta | null,
): boolean {
  if (!Number.isInteger(target) || target < 0 || target >= tables.entries.length) return false;
  const only = restoredKeys(delta)?.flatMap(({ kind, key }) =>
    kind === 'files' ? canonicalKey(kind, key) : [],
  );
  const [now, then] = [new Moment(tables), new Moment(tables, target)];
  return tables.scopes.global
    .cells('files')
    .filter(
      (cell) =>
        isLiquid({ declared: then.reader.at(target)(cell) }) ||
        cell.of.cells.some((each) => each.versionAt(target)?.isKept === true),
    )
    .map(({ of }) => of.key)
    .filter((path) => (only?.includes(canonicalKey('files', path)) ?? true) && !listsAll(now, 'Global', path))
    .some((path) => scopesIn(scope).some((each) => listsAll(then, each, path) && !listsAll(now, each, path)));
}

/** Returns a test whether a virtual cluster gets a template that can read all nodes. Only a global template can. */
function readersOfAll(tables: Tables): ((vcluster: VClusterId | null) => boolean) | undefined {
  const { contents, rollouts, scopes } = tables;
  const committed = scopes.global.cells('files').filter(isLiquid);
  if (tables.rules < RULES_FOR_TEMPLATE_APPROVALS) return committed.length === 0 ? undefined : () => true;
  const staged = rollouts.uncommitted.flatMap(({ change }) =>
    change.values.flatMap(({ scope, state_delta }) => (scope === 'Global' ? state_delta.files : [])),
  );
  const keys = [
    ...committed.map(({ declared, of }) => ({ key: of.key, value: declared?.value })),
    ...staged.filter((declared) => isLiquid({ declared })),
  ]
    .filter(({ value }) => canListNodes(contents, value ?? ''))
    .map(({ key }) => scopes.keys.find('files', key));
  const keeping = keepersOfListings(tables);
  if (keys.length + keeping.size === 0) return undefined;
  return (VCluster) => {
    if (keeping.has(VCluster)) return true;
    const own = VCluster === null ? undefined : scopes.find({ VCluster });
    return keys.some((of) => {
      const override = of && own?.cell(of);
      // Without an approval, the template would return at the end of a TTL.
      return (
        override === undefined ||
        override.isUnset ||
        override.isKept ||
        tables.expiryOf(override.setBy) !== undefined
      );
    });
  };
}

/** Returns the nodes of a change, and the nodes whose templates can read them. */
export function nodesSeeing(tables: Tables, change: Change): readonly ComputeNodeId[] {
  const { nodes: table } = tables;
  const { isGlobal, nodes } = footprintOf(tables, change);
  const isRead = reachesTemplates(tables, change);
  const vclusters = new Set(
    isRead ? Array.from(nodes, (nodeId) => table.assignment(nodeId) ?? []).flat() : [],
  );
  const readsAll = isGlobal ? () => true : isRead ? readersOfAll(tables) : undefined;
  const others = [
    ...[...vclusters].flatMap((id) => [...table.membersOf(id)]),
    ...(readsAll === undefined
      ? []
      : [...table.all()].filter(({ node_id }) => readsAll(table.assignment(node_id)))),
  ];
  return [...new Set([...nodes, ...others.map(({ node_id }) => node_id)])];
}

/** Returns the virtual clusters that require a second person, and whose nodes see a change through a global template. */
export function protectedReaders(tables: Tables, isInputChanged: () => boolean): readonly VClusterId[] {
  const { nodes, policies, rules } = tables;
  if (rules < RULES_FOR_TEMPLATE_APPROVALS || policies.twoPersons.size === 0) return [];
  const readsAll = readersOfAll(tables);
  if (readsAll === undefined || !isInputChanged()) return [];
  return [...policies.twoPersons].filter((id) => nodes.memberCount(id) > 0 && readsAll(id));
}
