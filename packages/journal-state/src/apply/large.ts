/** Finds the commands that need the larger limits of a later version of the rules. */
import { base64DecodedLength } from '../base64.ts';
import { utf8Exceeds } from '../canonical.ts';
import { deltaSize } from '../parse/delta.ts';
import { refuseSize } from '../parse/fields.ts';
import { RULES_FOR_LARGE_SITES } from '../parse/rules.ts';
import { nodesIn, parseScope } from '../parse/scope.ts';
import { itemsOf, sizeLimits, SMALL_LIMITS } from '../parse/sizes.ts';
import type { JournalCommand } from '../types.ts';
import { rowOf, type NodeLists } from './commands.ts';

const listsIn = (command: JournalCommand): NodeLists => rowOf(command).lists?.(command) ?? [];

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
    return base64DecodedLength(command.data) > SMALL_LIMITS.contentBytes
      ? `store a file of more than ${String(SMALL_LIMITS.contentBytes)} bytes`
      : undefined;
  const lists = listsIn(command).map(([, nodes]) => nodes ?? []);
  const mentions = lists.reduce((sum, { length }) => sum + length, 0);
  const hasLongList = lists.some(({ length }) => length > SMALL_LIMITS.listedNodes);
  if (
    hasLongList ||
    (mentions > SMALL_LIMITS.listedNodes && new Set(lists.flat()).size > SMALL_LIMITS.listedNodes)
  )
    return `change more than ${String(SMALL_LIMITS.listedNodes)} nodes at once`;
  if (itemsIn(command) > SMALL_LIMITS.listedItems)
    return `change more than ${String(SMALL_LIMITS.listedItems)} items at once`;
  return command.type === 'CommitChange' &&
    utf8Exceeds(JSON.stringify(command.change), SMALL_LIMITS.changeBytes)
    ? `commit a change of more than ${String(SMALL_LIMITS.changeBytes)} bytes`
    : undefined;
}

function itemsIn(command: JournalCommand): number {
  if (command.type === 'CommitChange') return itemsOf(command.change);
  if (command.type !== 'AppendEntry' || command.entry.state_delta === null) return 0;
  const { length } = nodesIn(command.entry.scope);
  return length < 2 ? 0 : length * deltaSize(command.entry.state_delta);
}
