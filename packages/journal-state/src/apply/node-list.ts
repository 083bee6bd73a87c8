/** Rules for commands that change several nodes at once. */
import { JournalStateError } from '../errors.ts';
import { deltaSize } from '../parse/delta.ts';
import { isSharedCapabilityChange } from '../parse/features.ts';
import { refuse } from '../parse/fields.ts';
import { isNodeList, scopesIn } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import type { EntryType, NewConfigEntry, NodeList } from '../types.ts';
import { sizeLimits } from '../parse/sizes.ts';
import { RULES_FOR_KEPT_ORIGINS } from '../parse/rules.ts';

/** The entry types that can have a list of nodes. The others report or begin something for one scope. */
const LISTED_TYPES: readonly EntryType[] = ['Commit', 'Rollback', 'BootConfig', 'PendingApproval'];

/** Checks the type and the size of an entry that changes several nodes. @throws JournalStateError */
export function checkNodeList(tables: Tables, entry: NewConfigEntry): void {
  const { entry_type, scope } = entry;
  if (!isNodeList(scope) || isSharedCapabilityChange(entry)) return;
  if (!LISTED_TYPES.includes(entry_type))
    refuse('entry.scope', `one scope (${LISTED_TYPES.join(', ')} can have several nodes)`, scope);
  const items = countItems(tables, entry, scope);
  const { listedItems } = sizeLimits(tables.rules);
  if (items <= listedItems) return;
  const what = `the change has ${String(items)} items on ${String(scope.Nodes.length)} nodes`;
  throw new JournalStateError(
    'quotaExceeded',
    `entry.scope: ${what}, at most ${String(listedItems)} are allowed; change fewer nodes at once, or their vcluster`,
  );
}

/** Returns an upper limit for the number of items that an entry changes on these nodes. */
export function countItems(tables: Tables, entry: NewConfigEntry, nodes: NodeList): number {
  const { entry_type, expires, parent, state_delta } = entry;
  // Only a Rollback changes more than its delta. The end of a TTL changes no more than the expired entry did.
  return entry_type === 'Rollback' && expires === undefined && parent !== null
    ? tables.fold.rollbackSize(scopesIn(nodes), parent, state_delta, tables.rules >= RULES_FOR_KEPT_ORIGINS)
    : nodes.Nodes.length * (state_delta === null ? 0 : deltaSize(state_delta));
}
