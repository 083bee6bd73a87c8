/** Finds what would make the values of a site temporary. */
import { UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import {
  formatScope,
  nodesIn,
  scopesIn,
  TTL_SECONDS_MAX,
  type Declaration,
  type EntrySeq,
} from '@pact-journal/journal-state';
import { partsOf } from '@pact-journal/journal-state/internal/commands';
import type { JournalClient } from '@pact-journal/journal-client';
import { itemsIn, nameOfKey, type Plan, type Present } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { shorten } from '../output/tables.ts';
import { levelOf, reportsOrigins } from './present.ts';

/** The longest TTL, and a day for clocks that differ. */
const LOOKBACK_MS = (TTL_SECONDS_MAX + 86_400) * 1000;

/** Sets `lasting` for the values with a TTL, if the server can be too old for that. Their earlier values are then unknown. */
export async function withTtls(
  journal: JournalClient,
  declarations: readonly Declaration[],
  level: number,
): Promise<readonly Declaration[]> {
  if (reportsOrigins(level)) return declarations;
  const expiring = await expiringKeys(journal);
  return declarations.map((each) => {
    const { group, item, kind, scope } = each;
    const isExpiring =
      group === undefined && expiring.has(`${formatScope(scope)} ${nameOfKey(kind, item.key)}`);
    return isExpiring
      ? { lasting: { action: 'Unset', key: item.key, previous: null, value: null }, ...each }
      : each;
  });
}

/** Returns what the scopes will declare when all TTLs have ended, and says so if that differs. Adopted updates are left out. */
export async function lastingDeclarations(
  { out }: CliContext,
  journal: JournalClient,
  declarations: readonly Declaration[],
): Promise<readonly Declaration[]> {
  const level = await levelOf(journal);
  const exported = declarations.filter(({ kind, item }) => kind !== 'files' || item.key !== UPDATES_PATH);
  if (exported.length < declarations.length)
    out.note(`left out ${UPDATES_PATH}, because applying it later would revert newer updates`);
  const marked = await withTtls(journal, exported, level);
  const keys = new Set(
    marked.flatMap(({ kind, lasting }) => (lasting === undefined ? [] : [`${kind} ${lasting.key}`])),
  );
  const instead = reportsOrigins(level)
    ? 'the export has what follows its end'
    : 'the export lacks these keys';
  if (keys.size > 0) out.warn(`${shorten([...keys].join(', '), 100)}: the value has a TTL, so ${instead}`);
  return marked.flatMap(({ lasting, ...each }) =>
    lasting?.action === 'Unset' ? [] : [{ ...each, item: lasting ?? each.item }],
  );
}

/** Returns the keys whose values have a TTL, each as its scope and its `nameOfKey`. */
async function expiringKeys(journal: JournalClient): Promise<ReadonlySet<string>> {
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
