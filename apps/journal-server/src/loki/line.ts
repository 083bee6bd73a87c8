/** Converts a journal entry for Loki. Every member creates the same labels, time and line. */
import { isNodeList, timestampToMs } from '@pact-journal/journal-state';
import { inSiteWords, itemName } from '@pact-journal/journal-state/internal/effect';
import { activityOf, recordTypeOf } from '@pact-journal/journal-state/internal/history';
import type { ChangeFields } from './change-fields.ts';
import type { LokiRecord } from './source.ts';

/** The labels of a stream. They do not contain the compute node, because that would create too many streams. */
export interface StreamLabels {
  readonly component: 'pact-journal';
  readonly cluster: string;
  readonly entry_type: string;
  /** Only for audit records. */
  readonly log?: 'audit';
  /** Missing if the entry does not belong to one virtual cluster. */
  readonly vcluster?: string;
  /** The hour of the entry, such as `2026-03-01T08`. Only if Loki refuses it in its usual stream, which is too far ahead. */
  readonly late?: string;
}

/** A position in the export of the journal. */
export interface Position {
  /** The first entry that Loki does not have yet. */
  readonly next: number;
  /** Time of the entry before it, in nanoseconds since 1970. */
  readonly lastNs: bigint;
}

export const START: Position = { next: 0, lastNs: 0n };

export interface LokiEntry {
  readonly sequence: number;
  readonly labels: StreamLabels;
  /** Nanoseconds since 1970. */
  readonly timeNs: bigint;
  readonly line: string;
}

/** The number of nodes in a truncated line. */
const TRUNCATED_NODES = 20;
const SUMMARY_KEYS_MAX = 20;
/** Clocks that are right can differ by this much. */
const FUTURE_NS_MAX = 30_000_000_000n;

export interface LineOptions {
  /** Returns the readable name of an author, or else the principal. */
  readonly nameOf?: ((principal: string) => string) | undefined;
  readonly clusterId: string;
  /** In UTF-8 bytes. Loki refuses longer lines than its `max_line_size`. */
  readonly lineSizeBytesMax: number;
}

export function labelsOf(record: LokiRecord, cluster: string): StreamLabels {
  const { scope } = record;
  const type =
    'sequence' in record
      ? { entry_type: record.entry_type }
      : { entry_type: recordTypeOf(record), log: 'audit' as const };
  const labels = { component: 'pact-journal', cluster, ...type } as const;
  return typeof scope === 'object' && 'VCluster' in scope ? { ...labels, vcluster: scope.VCluster } : labels;
}

/**
 * Returns the time of the entry, or one nanosecond after the entry before it if that is later. So the times have the
 * order of the journal. A repeated entry has exactly the same time, and Loki drops it.
 *
 * `lokiNs` is the present time of Loki, if it has refused a time in the future. It replaces the times of a wrong clock.
 */
export function timeOf(entry: LokiRecord, lastNs: bigint, lokiNs?: bigint): bigint {
  const sound = (ns: bigint): bigint => (lokiNs !== undefined && ns > lokiNs + FUTURE_NS_MAX ? lokiNs : ns);
  const own = sound(BigInt(timestampToMs(entry.timestamp) ?? 0) * 1_000_000n);
  const last = sound(lastNs);
  return own > last ? own : last + 1n;
}

/** Names the variables and accounts that a record has as files. Returns undefined if it has none. */
function summaryOf(record: LokiRecord): string | undefined {
  if ('detail' in record) {
    const words =
      activityOf(record) === 'drift' || activityOf(record) === 'repair'
        ? inSiteWords(record.detail)
        : record.detail;
    return words === record.detail ? undefined : words;
  }
  const names = (record.change?.values ?? [record])
    .flatMap(({ state_delta }) => state_delta?.files ?? [])
    .map(({ key }) => itemName({ kind: 'files', key }))
    .filter((name) => !name.startsWith('files '));
  return [...new Set(names)].slice(0, SUMMARY_KEYS_MAX).join(', ') || undefined;
}

/** Returns the entry as JSON. If that is too long, returns only its identifying fields. */
export function lineOf(
  entry: LokiRecord,
  { clusterId, lineSizeBytesMax, nameOf }: LineOptions,
  change: ChangeFields = {},
): string {
  const name = nameOf?.(entry.author.principal);
  const author_name = name === entry.author.principal ? undefined : name;
  const whole = JSON.stringify({
    cluster_id: clusterId,
    author_name,
    summary: summaryOf(entry),
    ...change,
    ...entry,
  });
  if (Buffer.byteLength(whole) <= lineSizeBytesMax) return whole;
  const head = { cluster_id: clusterId, truncated: true, whole_size_bytes: Buffer.byteLength(whole) };
  if ('detail' in entry) return JSON.stringify({ ...head, author_name, ...entry, detail: undefined });
  const { sequence, timestamp, entry_type, scope, author, parent, hash } = entry;
  return JSON.stringify({
    ...head,
    ...change,
    sequence,
    timestamp,
    entry_type,
    scope: isNodeList(scope) ? { Nodes: scope.Nodes.slice(0, TRUNCATED_NODES) } : scope,
    author,
    author_name,
    parent,
    hash,
  });
}
