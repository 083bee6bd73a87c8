/** Reads and prints the timeline. Commands are in two logs: the Rust agent writes entries, and all others write audit records. */
import type { JournalClient } from '@pact-journal/journal-client';
import {
  ENTRY_TYPES,
  nodesIn,
  scopesIn,
  type ArchivedRange,
  type ConfigEntry,
  type EntryScope,
} from '@pact-journal/journal-state';
import { recordTypeOf, timelineOf, type TimelineRow } from '@pact-journal/journal-state/internal/history';
import { markSpaces, visibleText } from '@pact-journal/site-config/internal/text';
import type { Output } from './output.ts';
import { formatTime } from './render.ts';

export interface TimelineFilter {
  readonly type?: readonly string[] | undefined;
  readonly author?: string;
  readonly since?: Date;
  readonly until?: Date;
  readonly grep?: string;
  readonly limit?: number | undefined;
  readonly only?: 'entries' | 'records';
}

/** A row can stand for any number of records, so the search widens by this factor until it has enough rows. */
const GROWTH = 8;
/** Per log. More would not fit into the memory. */
const RECORDS_MAX = 1_000_000;

async function listOf<Item>(items: AsyncIterable<Item>): Promise<readonly Item[]> {
  const list: Item[] = [];
  for await (const item of items) list.push(item);
  return list;
}

export function warnOfArchive(out: Output, parts: readonly ArchivedRange[]): void {
  for (const { end, timestamp, url } of parts)
    out.warn(
      `the records before ${String(end)} (up to ${timestamp}) are archived: search them with "pact-journal backup audit ${url}"`,
    );
}

/** The server searches the entries of one scope only. Returns the filter for a scope that stands for several nodes. */
async function concerning(
  journal: JournalClient,
  scope: EntryScope | undefined,
): Promise<((entry: ConfigEntry) => boolean) | undefined> {
  if (scope === undefined || scope === 'Global' || 'Node' in scope) return undefined;
  const names = new Set(nodesIn(scope));
  const vclusters = new Set<string | null>('VCluster' in scope ? [scope.VCluster] : []);
  for await (const { node_id, vcluster_id } of journal.nodes({ deviating_only: false })) {
    if (names.has(node_id)) vclusters.add(vcluster_id);
    else if ('VCluster' in scope && vcluster_id === scope.VCluster) names.add(node_id);
  }
  return ({ scope: other }) =>
    other === 'Global' ||
    ('VCluster' in other ? vclusters.has(other.VCluster) : nodesIn(other).some((id) => names.has(id)));
}

/** Returns the newest rows, the oldest of them first. */
export async function readTimeline(
  out: Output,
  journal: JournalClient,
  scope: EntryScope | undefined,
  { type, author, since, until, grep, only, limit: wanted = Infinity }: TimelineFilter,
): Promise<readonly TimelineRow[]> {
  await out.names.load(journal);
  const search = {
    text: grep,
    until: until?.toISOString(),
    ...(author && { author }),
    ...(since && { since: since.toISOString() }),
  };
  const entry_types = ENTRY_TYPES.filter((each) => only !== 'records' && type?.includes(each) !== false);
  const concerns = only === 'records' ? undefined : await concerning(journal, scope);
  const scopes = scope && scopesIn(scope);
  const [own] = concerns === undefined ? (scopes ?? []) : [];
  const ofEntries = {
    ...search,
    ...(type && { entry_types }),
    ...(own && { scope: own, inherited: 'also' as const }),
  };
  let archived: readonly ArchivedRange[] = [];
  const ofRecords = { ...search, scopes, onArchived: (parts: typeof archived) => void (archived = parts) };
  for (let count = GROWTH * wanted; ; count *= GROWTH) {
    const limit = Math.min(count, RECORDS_MAX);
    const [entries, records] = await Promise.all([
      entry_types.length === 0 ? [] : listOf(journal.search.entries({ ...ofEntries, limit })),
      only === 'entries' ? [] : listOf(journal.search.operations({ ...ofRecords, limit })),
    ]);
    // The records beyond the limit have arrived, and so happened, before this time.
    const horizon = [entries, records]
      .flatMap((list) => (list.length < limit ? [] : (list[0]?.timestamp ?? [])))
      .sort()
      .at(-1);
    const rows = timelineOf(
      concerns === undefined ? entries : entries.filter(concerns),
      records.filter((record) => type?.includes(recordTypeOf(record)) !== false),
      { nameOf: out.names.of, nodes: scope && nodesIn(scope) },
    );
    const isWhole = horizon === undefined || rows.filter(({ time }) => time > horizon).length > wanted;
    if (!isWhole && limit < RECORDS_MAX) continue;
    if (!isWhole) out.warn(`records before ${horizon} are left out: pass --until to read them`);
    warnOfArchive(out, archived);
    return rows.slice(-wanted);
  }
}

export function printRow(out: Output, row: TimelineRow): void {
  const { sequence, result } = row;
  const note = sequence === undefined ? result : `entry ${String(sequence)}`;
  const author = markSpaces(out.names.of(row.author)) + (row.reported ? ' (by node)' : '');
  const columns = [
    formatTime(row.time),
    row.type.padEnd(16),
    row.where.padEnd(16),
    author.padEnd(20),
    markSpaces(row.text),
  ];
  out.line(visibleText(columns.join('  ') + (note === '' ? '' : `  (${note})`)));
}

/** Completes the listing of one log with the matches in the other one. If `limit` is 0, only says that they exist. */
export async function printOthers(
  out: Output,
  journal: JournalClient,
  scope: EntryScope | undefined,
  filter: TimelineFilter,
): Promise<void> {
  const isFull = filter.limit === 0;
  // The listing itself has succeeded, even without the right to read the other log.
  const rows = await readTimeline(out, journal, scope, isFull ? { ...filter, limit: 1 } : filter).catch(
    () => [],
  );
  if (!isFull) for (const row of rows) printRow(out, row);
  else if (rows.length > 0)
    out.note(
      `${filter.only === 'entries' ? 'entries' : 'audit records'} match too: use "pact-journal timeline"`,
    );
}
