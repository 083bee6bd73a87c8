import { RULES_WITH_LEVELS } from '../parse/rules.ts';
import { encodeBase64 } from '../base64.ts';
import { encodeUtf8 } from '../canonical.ts';
import { position } from '../past/cold-store.ts';
import type { Sealing } from '../past/cold-store.ts';
import type { CapturedChunk, CapturedTable } from '../tables/cow-table.ts';
import type { NodeRecord } from '../tables/nodes.ts';
import { keptResult } from '../tables/requests.ts';
import type { RequestRecord } from '../tables/requests.ts';
import type { Tables } from '../tables/tables.ts';
import type { ExportCursor, NodeAuthority, Timestamp } from '../types.ts';
import type { StoredOverlay } from '../view.ts';
import { openSection, pastSections, sealedSections } from './past-sections.ts';
import { presentSections } from './present.ts';
import { requestRowsSection } from './request-rows.ts';
import type { JournalSnapshotSection } from './section.ts';

export type { JournalSnapshotSection };

/**
 * Increased when older versions cannot read the new format. 2: requests have callers. 3: entries change several nodes, nodes
 * are removed, report and enroll, there are groups, and files have contents. 4: the summary has the feature level.
 * 5: it has the present state, so a restore need not read the history. A snapshot has the oldest format that can hold the journal, so that all members can read it during an upgrade.
 */
export const SNAPSHOT_FORMAT = 5;
export const FORMAT_WITH_PRESENT = 5;

/** The state at one moment, as sections of records. Call `release()` when you have read it. */
export interface JournalSnapshot {
  /** The parts of the snapshot, in the order in which a restore needs them. */
  readonly sections: readonly JournalSnapshotSection[];
  /** Releases the memory of the snapshot. Do not read its sections afterwards. */
  release(): void;
}

/** The only record of the first section. It contains the totals of the other sections. */
export interface SnapshotSummary {
  /** Omitted if there are none. */
  readonly authorities?: readonly NodeAuthority[];
  readonly clock: Timestamp;
  /** Omitted if there are none. */
  readonly cursors?: readonly ExportCursor[];
  readonly digest: string;
  readonly entries: number;
  /** From format 4 on. Before that, it follows from the format. */
  readonly feature_level?: number;
  /** Omitted if there are none. */
  readonly former_clusters?: readonly string[];
  readonly format: number;
  readonly nodes: number;
  /** How often the table of nodes has changed. */
  readonly nodes_changes: number;
  readonly operations: number;
  readonly overlays: number;
  readonly requests_total: number;
}

/** Returns true if the journal contains something that format 2 cannot hold. */
const hasNewContent = ({ authorities, contents, entries, groups, nodes }: Tables): boolean =>
  entries.hasNodeLists ||
  nodes.hasRemoved ||
  nodes.hasReports ||
  nodes.hasEnrollments ||
  groups.hasChanged ||
  authorities.size + contents.size > 0;

function formatOf(tables: Tables): number {
  if (tables.canEvict) return FORMAT_WITH_PRESENT;
  if (tables.featureLevel >= RULES_WITH_LEVELS) return 4;
  if (hasNewContent(tables)) return 3;
  return tables.featureLevel === 0 ? 1 : 2;
}

export function captureSnapshot(tables: Tables, digest: string): JournalSnapshot {
  if (tables.failure !== undefined) throw tables.failure;
  const nodes = tables.nodes.capture();
  const overlays = tables.overlays.capture();
  const requests = tables.requests.capture();
  const format = formatOf(tables);
  const summary: SnapshotSummary = {
    ...(tables.authorities.size === 0 ? {} : { authorities: tables.authorities.all() }),
    clock: tables.clock,
    ...(tables.cursors.size === 0 ? {} : { cursors: tables.cursors.capture() }),
    digest,
    entries: tables.entries.length,
    ...(format < 4 ? {} : { feature_level: tables.featureLevel }),
    ...(tables.formerClusters.length === 0 ? {} : { former_clusters: tables.formerClusters }),
    format,
    nodes: nodes.length,
    nodes_changes: tables.nodes.changes,
    operations: tables.operations.length,
    overlays: overlays.length,
    requests_total: tables.requests.total,
  };
  const moment = format < FORMAT_WITH_PRESENT ? undefined : tables.past.moments.now();
  const logs = (...all: readonly Sealing[]): readonly JournalSnapshotSection[] =>
    all.flatMap((log) => [...sealedSections(tables, log), openSection(log)]);
  const others =
    moment === undefined
      ? [
          ...logs(tables.entries.segments, tables.operations.segments),
          ...overlays.map(overlaySection),
          ...(tables.contents.size === 0 ? [] : logs(tables.contents.segments)),
        ]
      : [...overlays.map(overlaySection), ...presentSections(tables, moment), ...pastSections(tables)];
  let sections: readonly JournalSnapshotSection[] = [
    { key: 'summary', sealed: false, records: () => [jsonBytes(summary)] },
    ...Array.from(nodes.chunks(), nodesSection),
    ...(format === 1
      ? [requestsByAge(requests)]
      : Array.from(requests.chunks(), moment === undefined ? requestsSection : requestRowsSection)),
    ...others,
  ];
  return {
    get sections() {
      return sections;
    },
    release() {
      sections = [];
      moment?.release();
    },
  };
}

const jsonBytes = (json: object): Uint8Array => encodeUtf8(JSON.stringify(json));

/** The key contains the number of the last change. Snapshots share the section until one of its nodes changes. */
function nodesSection({ first, changedAt, records }: CapturedChunk<NodeRecord>): JournalSnapshotSection {
  return {
    key: `nodes/${position(first)}-${position(changedAt)}`,
    sealed: true,
    *records() {
      for (const { assignments, booted, drifted, earlier, enrollment, node_id, recorded, state } of records)
        yield jsonBytes({ assignments, booted, drifted, earlier, enrollment, node_id, recorded, state });
    },
  };
}

function requestsSection({
  first,
  changedAt,
  records,
}: CapturedChunk<RequestRecord>): JournalSnapshotSection {
  return {
    key: `requests/${position(first)}-${position(changedAt)}`,
    sealed: true,
    *records() {
      for (const { at, caller, command, kept, request_id } of records) {
        const result = keptResult(kept);
        yield jsonBytes(
          command === undefined ? { at, request_id, result } : { at, caller, command, request_id, result },
        );
      }
    },
  };
}

/** Format 1 lists the requests by age, without their positions. */
function requestsByAge(requests: CapturedTable<RequestRecord>): JournalSnapshotSection {
  return {
    key: 'requests/open',
    sealed: false,
    *records() {
      for (const { kept, request_id } of [...requests].sort((a, b) => a.at - b.at))
        yield jsonBytes({ request_id, result: keptResult(kept) });
    },
  };
}

function overlaySection({
  vcluster_id,
  version,
  data,
  checksum,
  raw_size_bytes,
}: StoredOverlay): JournalSnapshotSection {
  return {
    key: `overlays/${vcluster_id}/${position(version)}-${checksum.slice('sha256:'.length)}`,
    sealed: true,
    *records() {
      yield jsonBytes({ checksum, data: encodeBase64(data), raw_size_bytes, vcluster_id, version });
    },
  };
}
