/** Quotas: limits for what one caller, one scope and all together can add to the state. */
import type { ConfigKey } from '../config/cell.ts';
import { layersOf } from '../config/layers-of.ts';
import type { Layer } from '../config/layer.ts';
import { JournalStateError } from '../errors.ts';
import {
  NODES_MAX,
  PENDING_APPROVALS_MAX,
  SCOPE_ITEMS_MAX,
  SCOPE_KEYS_MAX,
  VCLUSTERS_MAX,
} from '../limits.ts';
import { deltaSize } from '../parse/delta.ts';
import { changesConfiguration } from '../parse/entry.ts';
import { formatScope, isNodeList, scopesIn, type LayerScope } from '../parse/scope.ts';
import { historyQuotaOf, payerOf } from '../tables/history-usage.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS, NO_VCLUSTER } from '../types.ts';
import type {
  Author,
  ComputeNodeId,
  Identity,
  NewConfigEntry,
  Scope,
  StateDelta,
  Timestamp,
} from '../types.ts';
import { countedIn, countsPresent, countedVClusters } from './counted.ts';
import { isSystem } from '../policy/system.ts';

/** @throws JournalStateError `quotaExceeded` or `historyQuotaExceeded`, with the limit */
export function checkQuotas(tables: Tables, entry: NewConfigEntry): void {
  if (tables.rules === 0 || isSystem(entry.author)) return;
  checkHistory(tables, entry.author);
  if (isNodeList(entry.scope)) checkNames(tables, entry.scope.Nodes);
  const changes = changesConfiguration(entry.entry_type);
  for (const scope of scopesIn(entry.scope)) {
    checkName(tables, scope);
    if (changes && entry.state_delta !== null) checkItems(tables, scope, entry.state_delta);
  }
}

/** Checks how much the author has added to the history in this month. */
export function checkHistory(tables: Tables, author: Author): void {
  if (tables.rules === 0 || isSystem(author)) return;
  const principal = payerOf(author);
  const quota = historyQuotaOf(principal);
  if (tables.history.of(principal, tables.clock) < quota) return;
  const what = `${principal} has added as much to the history this month as it may: ${String(quota)} bytes`;
  throw new JournalStateError(
    'historyQuotaExceeded',
    `author: ${what}; it may go on from ${monthAfter(tables.clock)} (UTC)`,
  );
}

/** Returns the first day of the next month, for example `2027-01-01`. */
function monthAfter(time: Timestamp): string {
  const [year, month] = [Number(time.slice(0, 4)), Number(time.slice(5, 7))];
  return month === 12
    ? `${String(year + 1)}-01-01`
    : `${String(year)}-${String(month + 1).padStart(2, '0')}-01`;
}

/** Checks the limits for new nodes and virtual clusters. */
export function checkName(tables: Tables, scope: Scope): void {
  if (tables.rules === 0 || scope === 'Global') return;
  const counted = countedIn(tables);
  if ('Node' in scope) {
    if (counted.nodes(tables) >= NODES_MAX && !counted.hasNode(tables, scope.Node))
      refuseName(scope, `${String(NODES_MAX)} nodes`);
    return;
  }
  // The sum counts some virtual clusters twice, but is fast.
  const most = tables.scopes.vclusterCount + tables.nodes.vclusterCount;
  if (most < VCLUSTERS_MAX || scope.VCluster === NO_VCLUSTER || counted.hasVCluster(tables, scope.VCluster))
    return;
  if (countedVClusters(tables, counted).length >= VCLUSTERS_MAX)
    refuseName(scope, `${String(VCLUSTERS_MAX)} virtual clusters`);
}

/** Checks the limit for the new ones of several nodes. */
export function checkNames(tables: Tables, names: readonly ComputeNodeId[]): void {
  const { nodes, hasNode } = countedIn(tables);
  if (nodes(tables) + names.length <= NODES_MAX) return;
  const added = names.filter((name) => !hasNode(tables, name)).length;
  if (nodes(tables) + added > NODES_MAX)
    throw new JournalStateError(
      'quotaExceeded',
      `${String(added)} nodes are new, and the journal has room for ${String(NODES_MAX)} nodes`,
    );
}

function refuseName(scope: Scope, limit: string): never {
  throw new JournalStateError(
    'quotaExceeded',
    `${formatScope(scope)} is new, and the journal has room for ${limit}`,
  );
}

/** Checks how many changes of the author wait for approval. */
export function checkPending(tables: Tables, { principal }: Identity): void {
  if (
    tables.rules === 0 ||
    tables.approvals.countOf(principal, PENDING_APPROVALS_MAX) < PENDING_APPROVALS_MAX
  )
    return;
  const limit = `${String(PENDING_APPROVALS_MAX)} changes of ${principal}`;
  throw new JournalStateError(
    'quotaExceeded',
    `author: ${limit} wait for approval already, which is the limit`,
  );
}

export function checkItems(tables: Tables, scope: LayerScope, delta: StateDelta): void {
  const own = tables.scopes.find(scope);
  const size = deltaSize(delta);
  const cells = own?.allCells() ?? [];
  // This fast check is almost always enough. Without groups, a scope has at most three layers.
  const layers = tables.scopes.groups.size === 0 ? 3 : layersOf(tables, scope).length + 1;
  if (
    layers * tables.scopes.largest.itemCount + size <= SCOPE_ITEMS_MAX &&
    cells.length + size <= SCOPE_KEYS_MAX
  )
    return;
  const { hasKey, included } = countedIn(tables);
  const used = cells.filter(hasKey).length;
  const countsUnset = !countsPresent(tables);
  const keys = declaredKeys(layersOf(tables, scope));
  let [items, names] = [0, 0];
  for (const kind of DELTA_KINDS) {
    for (const { action, key } of delta[kind]) {
      const of = tables.scopes.keys.find(kind, key);
      if (!hasKey(of && own?.cell(of)) && (countsUnset || action !== 'Unset')) names += 1;
      if (action !== 'Remove' && action !== 'Unset' && (of === undefined || !keys.has(of))) items += 1;
    }
  }
  if (items > 0 && keys.size + items > SCOPE_ITEMS_MAX)
    refuseItems(scope, keys.size + items, 'declared items', SCOPE_ITEMS_MAX);
  if (names > 0 && used + names > SCOPE_KEYS_MAX)
    refuseItems(scope, used + names, `keys${included}`, SCOPE_KEYS_MAX);
}

function refuseItems(scope: LayerScope, count: number, what: string, limit: number): never {
  const would = `${formatScope(scope)} would have ${String(count)} ${what}, at most ${String(limit)} are allowed`;
  throw new JournalStateError('quotaExceeded', `entry.state_delta: ${would}`);
}

/** Returns the keys with an item in at least one of the layers. */
function declaredKeys(layers: readonly Layer[]): ReadonlySet<ConfigKey> {
  const keys = new Set<ConfigKey>();
  for (const layer of layers) for (const cell of layer.allCells()) if (cell.hasItem) keys.add(cell.of);
  return keys;
}
