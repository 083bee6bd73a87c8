/** What the quotas count. From version 7 of the rules on, it is what exists now. Before, it is all that ever existed. */
import type { KeyCell } from '../config/cell.ts';
import type { Layer } from '../config/layer.ts';
import type { Tables } from '../tables/tables.ts';
import type { ComputeNodeId, VClusterId } from '../types.ts';
import { RULES_FOR_LONG_HISTORIES } from '../parse/rules.ts';

export interface Counted {
  readonly nodes: (tables: Tables) => number;
  readonly hasNode: (tables: Tables, nodeId: ComputeNodeId) => boolean;
  readonly hasVCluster: (tables: Tables, vclusterId: VClusterId) => boolean;
  readonly groupNames: (tables: Tables) => readonly string[];
  readonly hasKey: (cell: KeyCell | undefined) => boolean;
  /** Follows the name of what is counted, in messages. */
  readonly included: string;
}

const declares = (layer: Layer | undefined): boolean =>
  layer?.allCells().some(({ isUnset }) => !isUnset) === true;

const PRESENT: Counted = {
  nodes: ({ nodes }) => nodes.presentCount,
  hasNode: ({ nodes }, nodeId) => nodes.has(nodeId),
  hasVCluster: ({ nodes, policies, scopes }, id) =>
    nodes.membersOf(id).next().done !== true ||
    policies.version(id) !== undefined ||
    declares(scopes.findVCluster(id)),
  groupNames: ({ groups, scopes }) =>
    [...scopes.groups].flatMap(([name, layer]) => (groups.get(name) || declares(layer) ? [name] : [])),
  hasKey: (cell) => cell?.isUnset === false,
  included: '',
};

const EVER: Counted = {
  nodes: ({ nodes }) => nodes.size,
  hasNode: ({ nodes }, nodeId) => nodes.get(nodeId) !== undefined,
  hasVCluster: (tables, id) => tables.knowsVCluster(id),
  groupNames: ({ scopes }) => [...scopes.groups.keys()],
  hasKey: (cell) => cell !== undefined,
  included: ', removed ones included',
};

/** Outside of `apply`, the feature level decides. */
export const countsPresent = ({ featureLevel, rules }: Tables): boolean =>
  Math.min(rules, featureLevel) >= RULES_FOR_LONG_HISTORIES;

export const countedIn = (tables: Tables): Counted => (countsPresent(tables) ? PRESENT : EVER);

export const countedVClusters = (tables: Tables, { hasVCluster }: Counted): readonly VClusterId[] =>
  [...tables.vclusterIds()].filter((id) => hasVCluster(tables, id));
