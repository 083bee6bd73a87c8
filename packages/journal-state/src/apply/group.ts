/** Changes of groups of nodes (`SetGroup`). */
import { deliversLiquid } from '../policy/reach.ts';
import { JournalStateError } from '../errors.ts';
import { GROUPS_MAX } from '../limits.ts';
import { foldNames } from '../parse/fold-names.ts';
import { protectedReaders } from '../policy/reach.ts';
import { checkOverlap, checkRequired } from '../rollouts/guards.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, JournalCommand, NodeGroup } from '../types.ts';
import { appendSpecial } from './append.ts';
import type { Appended } from './append.ts';
import { wantsApproval } from './change-reach.ts';
import { commitChange } from './change.ts';
import { NO_CHANGES } from './outcome.ts';
import type { StateChanges } from './outcome.ts';
import { checkHistory } from './quota.ts';

type SetGroup = Extract<JournalCommand, { readonly type: 'SetGroup' }>;

/** Longer lists of nodes in messages are cut. */
const SHOWN_LENGTH_MAX = 200;

/** Appends a PolicyUpdate of the global scope with the group. If nothing changes, appends no entry. */
export function setGroup(tables: Tables, command: SetGroup): Appended | { readonly changes: StateChanges } {
  checkGroup(tables, command);
  const { author, message, name, node_ids: nodes } = command;
  const present = tables.groups.get(name) ?? null;
  if (foldNames(present ?? []) === foldNames(nodes ?? [])) return { changes: NO_CHANGES };
  const group: NodeGroup = { name, nodes };
  const words = `group ${name}${nodes === null ? ' removed' : `: ${shortened(foldNames(nodes))}`}`;
  const text = message === undefined ? words : `${words}: ${message}`;
  const change = { groups: [group], moves: [], values: [] };
  if (changesNodes(tables, name, change))
    return commitChange(tables, { author, change, message: text, type: 'CommitChange' });
  return appendSpecial(
    tables,
    {
      author,
      emergency_reason: null,
      entry_type: 'PolicyUpdate',
      message: text,
      parent: null,
      policy_ref: null,
      scope: 'Global',
      state_delta: null,
      ttl_seconds: null,
    },
    { group },
  );
}

/** Returns true if the nodes get other values, or other output of a template. */
const changesNodes = (tables: Tables, name: string, change: Change): boolean =>
  (tables.scopes.groups.get(name)?.allCells().length ?? 0) > 0 ||
  (wantsApproval(tables, change) && deliversLiquid(tables)) ||
  protectedReaders(tables, () => true).length > 0;

export function groupWantsApproval(tables: Tables, { name, node_ids: nodes }: SetGroup): boolean {
  const change = { groups: [{ name, nodes }], moves: [], values: [] };
  return (
    tables.groups.changedBy({ name, nodes }).length > 0 &&
    changesNodes(tables, name, change) &&
    wantsApproval(tables, change)
  );
}

const shortened = (text: string): string =>
  text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}...` : text;

/** @throws JournalStateError `quotaExceeded` or `historyQuotaExceeded` */
export function checkGroup(tables: Tables, { author, name, node_ids }: SetGroup): void {
  checkHistory(tables, author);
  const { groups, scopes } = tables;
  const change = { groups: [{ name, nodes: node_ids }], moves: [], values: [] };
  if (groups.changedBy({ name, nodes: node_ids }).length > 0) {
    checkOverlap(tables, change);
    const hasValues = (scopes.groups.get(name)?.allCells().length ?? 0) > 0;
    if (tables.policies.requiredRollouts.size > 0 && (hasValues || deliversLiquid(tables)))
      checkRequired(tables, change, undefined);
  }
  if (node_ids === null || groups.size < GROUPS_MAX || groups.get(name) !== undefined) return;
  const limit = `the journal has ${String(GROUPS_MAX)} groups, and cannot have more`;
  throw new JournalStateError('quotaExceeded', `name: ${limit}; remove one first`);
}
