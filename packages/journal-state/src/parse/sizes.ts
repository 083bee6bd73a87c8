/** The size limits of each version of the rules, and the commands that need the larger ones. */
import { base64DecodedLength } from '../base64.ts';
import { utf8Exceeds } from '../canonical.ts';
import {
  ENTRY_SIZE_BYTES_MAX,
  FILE_CONTENT_SIZE_BYTES_MAX,
  LISTED_ITEMS_MAX,
  LISTED_NODES_MAX,
  SIZE_LIMITS,
  type SizeLimits,
} from '../limits.ts';
import { deltaSize } from './delta.ts';
import { refuseSize } from './fields.ts';
import { nodesIn, parseScope } from './scope.ts';
import type { Change, ComputeNodeId, JournalCommand } from '../types.ts';
import { RULES_FOR_LARGE_SITES, RULES_FOR_LONG_HISTORIES } from './rules.ts';

const SMALL: SizeLimits = {
  listedNodes: LISTED_NODES_MAX,
  listedItems: LISTED_ITEMS_MAX,
  changeBytes: ENTRY_SIZE_BYTES_MAX,
  contentBytes: FILE_CONTENT_SIZE_BYTES_MAX,
};

const OF_VERSION_6: SizeLimits = { ...SIZE_LIMITS, listedNodes: 100_000, contentBytes: 8 * 2 ** 20 };

export const sizeLimits = (rules: number): SizeLimits =>
  rules < RULES_FOR_LARGE_SITES ? SMALL : rules < RULES_FOR_LONG_HISTORIES ? OF_VERSION_6 : SIZE_LIMITS;

/** Returns the nodes times their items. */
export const itemsOf = ({ values }: Pick<Change, 'values'>): number =>
  values.reduce(
    (sum, { scope, state_delta }) =>
      sum + Math.max(1, nodesIn(scope).length) * Math.max(1, deltaSize(state_delta)),
    0,
  );

type NodeLists = readonly (readonly [path: string, nodes: readonly ComputeNodeId[] | null])[];

/** Returns the lists of nodes in a command, in the order in which they are parsed. */
function listsIn(command: JournalCommand): NodeLists {
  if (command.type === 'AppendEntry') return [['entry.scope.Nodes', nodesIn(command.entry.scope)]];
  if (command.type === 'AssignNodes' || command.type === 'SetGroup') return [['node_ids', command.node_ids]];
  if (command.type !== 'CommitChange') return [];
  const { groups, moves, values } = command.change;
  return [
    ...groups.map(({ nodes }, at) => [`change.groups[${String(at)}].nodes`, nodes] as const),
    ...moves.map(({ nodes }, at) => [`change.moves[${String(at)}].nodes`, nodes] as const),
    ...values.map(({ scope }, at) => [`change.values[${String(at)}].scope.Nodes`, nodesIn(scope)] as const),
  ];
}

/** Returns the path of the first list that is too long for this version of the rules, or undefined. */
export function longListIn(command: JournalCommand, rules: number): string | undefined {
  const isWave = command.type === 'StepRollout' && rules >= RULES_FOR_LARGE_SITES;
  const lists: NodeLists = isWave ? [['nodes', command.nodes ?? null]] : listsIn(command);
  return lists.find(([, nodes]) => (nodes?.length ?? 0) > sizeLimits(rules).listedNodes)?.[0];
}

/** Refuses a list of nodes as the parser of an older version did. @throws JournalStateError `tooLarge` */
export function refuseLongLists(command: JournalCommand, rules: number): void {
  // These versions know no operation on several nodes, so its host list is the name of one node.
  if (command.type === 'RecordOperation') parseScope(command.operation.scope, 'operation.scope');
  const path = longListIn(command, rules);
  if (path !== undefined) refuseSize(path, `${String(sizeLimits(rules).listedNodes)} nodes`);
}

/** Returns what a command does that exceeds the limits before version 6, or undefined. */
export function exceedsSmallLimits(command: JournalCommand): string | undefined {
  if (command.type === 'StoreContent')
    return base64DecodedLength(command.data) > SMALL.contentBytes
      ? `store a file of more than ${String(SMALL.contentBytes)} bytes`
      : undefined;
  const lists = listsIn(command).map(([, nodes]) => nodes ?? []);
  const mentions = lists.reduce((sum, { length }) => sum + length, 0);
  const hasLongList = lists.some(({ length }) => length > SMALL.listedNodes);
  if (hasLongList || (mentions > SMALL.listedNodes && new Set(lists.flat()).size > SMALL.listedNodes))
    return `change more than ${String(SMALL.listedNodes)} nodes at once`;
  if (itemsIn(command) > SMALL.listedItems)
    return `change more than ${String(SMALL.listedItems)} items at once`;
  return command.type === 'CommitChange' && utf8Exceeds(JSON.stringify(command.change), SMALL.changeBytes)
    ? `commit a change of more than ${String(SMALL.changeBytes)} bytes`
    : undefined;
}

function itemsIn(command: JournalCommand): number {
  if (command.type === 'CommitChange') return itemsOf(command.change);
  if (command.type !== 'AppendEntry' || command.entry.state_delta === null) return 0;
  const { length } = nodesIn(command.entry.scope);
  return length < 2 ? 0 : length * deltaSize(command.entry.state_delta);
}
