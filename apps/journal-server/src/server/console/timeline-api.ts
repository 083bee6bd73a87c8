/** The timeline of one compute node, for the console. */
import { fromJson, journal, operationFromWire, scopeToWire } from '@pact-journal/journal-proto';
import type { ConfigEntry } from '@pact-journal/journal-state';
import { timelineOf } from '@pact-journal/journal-state/internal/history';
import { requiredId } from '@pact-journal/journal/internal/member';
import type { TimelineAnswer } from './answers.ts';
import type { ApiSources } from './api-sources.ts';
import type { ServiceCalls } from './calls.ts';

const query = journal.JournalQueryServiceDefinition;
const ENTRIES_MAX = 50;
const RECORDS_MAX = 300;

export async function findEntries(
  calls: ServiceCalls,
  request: Parameters<typeof journal.SearchEntriesRequest.fromPartial>[0],
): Promise<readonly ConfigEntry[]> {
  const pages = await calls.list(query.searchEntries, journal.SearchEntriesRequest.fromPartial(request));
  return pages.flatMap((page) => page.entries.map((json) => fromJson<ConfigEntry>(json, 'entries')));
}

export async function timelineAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
  context: ApiSources,
): Promise<TimelineAnswer> {
  const Node = requiredId(parameters.get('node') ?? '', 'node');
  const scope = scopeToWire({ Node });
  const [author, until, text] = ['author', 'until', 'text'].map((name) => parameters.get(name) ?? undefined);
  const filter = { scope, author, limit: ENTRIES_MAX };
  const entries = await findEntries(calls, { filter, until, text, inherited: true, withoutNodeLists: true });
  const pages = await calls.list(query.searchOperations, {
    scope,
    author,
    until,
    text,
    nodeIds: [],
    operationTypes: [],
    limit: RECORDS_MAX,
  });
  const records = pages.flatMap((page) => page.operations.map((each) => operationFromWire(each)));
  // Only the time after the oldest item of each full list is complete.
  const [, horizon = ''] = [
    entries.at(-ENTRIES_MAX)?.timestamp ?? '',
    records.at(-RECORDS_MAX)?.occurred_at ?? '',
  ].sort();
  const all = timelineOf(entries, records, {
    nodes: [Node],
    nameOf: (principal) => context.journal().audit.names.shown(principal),
  }).toReversed();
  const rows = all.filter(({ time }) => time > horizon);
  if (horizon === '') return { rows };
  return rows.length === 0
    ? { rows: all, older: horizon }
    : { rows, older: new Date(Date.parse(horizon) + 1).toISOString() };
}
