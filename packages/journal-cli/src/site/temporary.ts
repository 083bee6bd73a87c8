/** Finds what would make the values of a site temporary. */
import {
  formatScope,
  nodesIn,
  partsOf,
  scopesIn,
  TTL_SECONDS_MAX,
  type EntrySeq,
} from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { itemsIn, nameOfKey, type Plan, type Present } from '@pact-journal/site-config/internal/plan';

/** The longest TTL, and a day for clocks that differ. */
const LOOKBACK_MS = (TTL_SECONDS_MAX + 86_400) * 1000;

/** Returns the keys whose values have a TTL, each as its scope and its `nameOfKey`. Only the log records a TTL. */
export async function expiringKeys(journal: JournalClient): Promise<ReadonlySet<string>> {
  const setBy = new Map<string, EntrySeq>();
  const ended = new Set<EntrySeq>();
  for await (const entry of journal.entries({
    entry_types: ['Commit', 'BootConfig', 'Rollback'],
    since: new Date(Date.now() - LOOKBACK_MS).toISOString(),
  })) {
    const { change, expires, sequence, state_delta, ttl_seconds } = entry;
    if (expires !== undefined) ended.add(expires);
    if (expires !== undefined || (ttl_seconds === null && setBy.size === 0)) continue;
    const parts =
      state_delta === null
        ? partsOf(change ?? { values: [] })
        : scopesIn(entry.scope).map((scope) => ({ scope, delta: state_delta }));
    for (const { scope, delta } of parts)
      for (const { kind, item } of itemsIn(delta)) {
        const name = `${formatScope(scope)} ${nameOfKey(kind, item.key)}`;
        if (ttl_seconds === null) setBy.delete(name);
        else setBy.set(name, sequence);
      }
  }
  return new Set([...setBy].flatMap(([name, sequence]) => (ended.has(sequence) ? [] : [name])));
}

/** Returns true if a plan has values for a node in an emergency. An ordinary entry would then get a TTL. */
export async function touchesEmergency(
  journal: JournalClient,
  { parts }: Plan,
  { assignments }: Present,
): Promise<boolean> {
  const nodes = parts.flatMap(({ scope }) => nodesIn(scope));
  if (nodes.length === 0) return false;
  return (await journal.emergencies()).some(
    ({ scope }) =>
      scope === 'Global' ||
      nodes.some((node) =>
        'Node' in scope ? scope.Node === node : scope.VCluster === assignments.get(node),
      ),
  );
}
