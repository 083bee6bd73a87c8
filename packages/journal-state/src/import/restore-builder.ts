import { RULES_FOR_SEVERAL_NODES, RULES_NEWEST } from '../parse/rules.ts';
import { decodeBase64 } from '../base64.ts';
import { decodeUtf8, formatHash } from '../canonical.ts';
import { JournalStateError, isJournalStateError } from '../errors.ts';
import { journalFrom } from '../journal-state.ts';
import type { JournalState, JournalStateOptions } from '../journal-state.ts';
import { REQUEST_IDS_MAX } from '../limits.ts';
import { parseOverlay } from '../parse/command.ts';
import { isRecord } from '../parse/fields.ts';
import type { JsonRecord } from '../parse/fields.ts';
import type { VerifyLater } from '../log/chained-log.ts';
import { HistoryReadError, isColdSection } from '../past/cold-store.ts';
import type { HistoryOptions } from '../past/cold-store.ts';
import type { Allocate } from '../past/segment-log.ts';
import type { RequestRecord } from '../tables/requests.ts';
import { CHUNK_SIZE } from '../tables/cow-table.ts';
import type { ContentRecord } from '../tables/contents.ts';
import { Tables } from '../tables/tables.ts';
import type { BootOverlay } from '../types.ts';
import { FORMAT_WITH_PRESENT, SNAPSHOT_FORMAT } from '../snapshot/capture.ts';
import type { SnapshotSummary } from '../snapshot/capture.ts';
import { Contradiction } from '../snapshot/contradiction.ts';
import { PastRestorer } from '../snapshot/past-sections.ts';
import { PRESENT_SECTIONS, PresentRestorer } from '../snapshot/present.ts';
import { parseContent, parseNodeRecord, parseRequestRecord, parseSummary } from '../snapshot/records.ts';
import { compareWithReplay, replayEntry, replayOperation } from '../snapshot/replay.ts';
import { requestsIn } from '../snapshot/request-rows.ts';

/** The totals in the summary. The digest comes last, because it covers the others. */
const PROMISES = ['entries', 'nodes', 'operations', 'overlays', 'digest'] as const;
const OLD_ORDER = ['summary', 'nodes', 'requests', 'entries', 'operations', 'overlays', 'contents'] as const;
/** The order in format 5. `past` stands for the sections of all logs and columns. */
const ORDER = ['summary', 'nodes', 'requests', 'overlays', ...PRESENT_SECTIONS, 'past'] as const;
const PAST_SECTIONS = ['entries', 'operations', 'contents', 'index'];
type Table = (typeof OLD_ORDER | typeof ORDER)[number];

/** The options of a `RestoreBuilder`. */
export interface RestoreOptions extends JournalStateOptions {
  /**
   * Verifies the hashes of entries elsewhere. It is called with about 1 MiB of entries at a time, the last ones during
   * `finish`. Check a copy of them with `findBrokenLink`. Do not use the result of `finish` before all are verified.
   */
  readonly verifyLater?: VerifyLater;
  /** Returns memory for entries, 1 MiB or more at a time. */
  readonly allocate?: Allocate;
  /** Leaves the cold sections of a snapshot in format 5 in this source. Older formats ignore it. @internal */
  readonly history?: HistoryOptions | undefined;
  /**
   * Makes `finish` replay all entries and operations of a snapshot in format 5, and compare the result with its present
   * state and its indexes. With `history`, the memory for this does not depend on their number. @internal
   */
  readonly replay?: boolean | undefined;
}

/**
 * Restores a journal from the sections of a snapshot, in the order in which they were written:
 *
 *     const builder = new RestoreBuilder();
 *     for await (const { key, records } of sections) {
 *       builder.section(key);
 *       for await (const record of records) builder.record(record);
 *     }
 *     const journal = builder.finish();
 *
 * It checks every hash, and the digest of the whole journal. All methods throw the JournalStateError `snapshotDamaged`
 * or `snapshotUnsupported` if something is wrong. Then you cannot continue to use the builder.
 */
export class RestoreBuilder {
  readonly #tables: Tables;
  readonly #verifyLater: VerifyLater | undefined;
  readonly #history: HistoryOptions | undefined;
  readonly #replays: boolean;
  #summary: SnapshotSummary | undefined;
  #requests: RequestRecord[] = [];
  /** Maps the first position of a chunk to the number of its last change. */
  readonly #nodesChangedAt = new Map<number, number>();
  /** Set for format 5. */
  #present: PresentRestorer | undefined;
  #past: PastRestorer | undefined;
  #restoreRow: ((row: never) => void) | undefined;
  /** The records of the present section, if it is one of the past. */
  #records: Uint8Array[] = [];
  #key = '';
  #table: Table | undefined;

  constructor(options: RestoreOptions = {}) {
    this.#tables = new Tables(options.sha256, options.allocate);
    this.#verifyLater = options.verifyLater;
    this.#history = options.history;
    this.#replays = options.replay === true;
  }

  /** Returns false for a section that stays in `history`. Ask after the sections before it were added. @internal */
  wants(key: string): boolean {
    return this.#history === undefined || this.#present === undefined || !isColdSection(key);
  }

  /** Begins the section with this key. */
  section(key: string): void {
    this.#endSection();
    const [first = ''] = key.split('/', 1);
    const order: readonly Table[] = this.#present === undefined ? OLD_ORDER : ORDER;
    const name = this.#present !== undefined && PAST_SECTIONS.includes(first) ? 'past' : first;
    const table = order.find((candidate) => candidate === name);
    if (this.#table === 'requests' && table !== 'requests') this.#checked(() => this.#restoreRequests());
    this.#key = key;
    if (table === undefined)
      this.#damaged(
        `is not a section of a journal's snapshot (format ${String(this.#summary?.format ?? SNAPSHOT_FORMAT)})`,
      );
    if (table !== 'summary' && this.#summary === undefined) this.#damaged('has no summary before it');
    if (this.#table !== undefined && order.indexOf(table) < order.indexOf(this.#table)) {
      this.#damaged(`comes after section ${this.#table}, must come before it`);
    }
    this.#table = table;
    if (table === 'nodes') this.#beginNodes(key);
    if (PRESENT_SECTIONS.some((each) => each === table))
      this.#restoreRow = this.#checked(() => this.#present?.section(key));
  }

  /** Adds the next record of the section. Copies the bytes if it keeps them. */
  record(bytes: Uint8Array): void {
    const table = this.#table;
    if (table === undefined) this.#damaged('a record came before any section');
    if (table === 'past') this.#records.push(new Uint8Array(bytes));
    else this.#checked(() => this.#restoreRecord(table, bytes, this.#decode(bytes)));
  }

  #endSection(): void {
    if (this.#table === 'past') this.#checked(() => this.#pastRestorer().section(this.#key, this.#records));
    this.#records = [];
  }

  #pastRestorer(): PastRestorer {
    return (this.#past ??= new PastRestorer(this.#tables, this.#history === undefined, this.#verifyLater));
  }

  #checked<Result>(step: () => Result): Result {
    try {
      return step();
    } catch (cause) {
      if (cause instanceof HistoryReadError) throw cause;
      if (isJournalStateError(cause) && cause.code.startsWith('snapshot')) throw cause;
      if (!(cause instanceof Contradiction)) this.#damaged('has a record that does not belong here', cause);
      this.#key = cause.key ?? this.#key;
      return this.#damaged(cause.message);
    }
  }

  #restoreRecord(table: Exclude<Table, 'past'>, bytes: Uint8Array, text: string): void {
    const json = this.#parse(text);
    switch (table) {
      case 'summary':
        this.#restoreSummary(json);
        break;
      case 'nodes':
        this.#tables.nodes.restore(parseNodeRecord(json));
        break;
      case 'requests':
        if (this.#present === undefined) this.#requests.push(parseRequestRecord(json, this.#requests.length));
        else this.#requests.push(...requestsIn(checkDepth(json)));
        break;
      case 'entries':
        replayEntry(this.#tables, { bytes, text, json }, this.#verifyLater);
        break;
      case 'operations':
        replayOperation(this.#tables, { bytes, text, json });
        break;
      case 'overlays':
        this.#restoreOverlay(parseOverlay(json));
        break;
      case 'contents':
        this.#restoreContent(parseContent(json));
        break;
      case 'keys':
      case 'scopes':
      case 'authors':
      case 'tables':
      case 'shapes':
        checkDepth(json);
        for (const row of json['rows'] as readonly never[]) this.#restoreRow?.(row);
        break;
    }
  }

  /** Returns the restored journal. */
  finish(): JournalState {
    return this.#checked(() => this.#finish());
  }

  #finish(): JournalState {
    this.#endSection();
    if (this.#table === 'requests') this.#restoreRequests();
    const summary = this.#summary;
    if (summary === undefined) return this.#damaged('has no summary');
    this.#key = 'summary';
    if (this.#present !== undefined) this.#finishPresent();
    else if (this.#verifyLater !== undefined) this.#tables.entries.allRestored(this.#verifyLater);
    this.#tables.clock = summary.clock;
    for (const cursor of summary.cursors ?? []) this.#tables.cursors.move(cursor);
    for (const authority of summary.authorities ?? []) this.#tables.authorities.add(authority, '');
    this.#tables.formerClusters = summary.former_clusters ?? [];
    this.#tables.nodes.restoreChanges(summary.nodes_changes, this.#nodesChangedAt);
    const found = this.#tables.counts();
    for (const what of PROMISES) {
      if (summary[what] !== found[what]) {
        this.#damaged(
          `promises ${what} ${String(summary[what])}, the other sections give ${String(found[what])}`,
        );
      }
    }
    if (this.#present !== undefined && this.#replays) compareWithReplay(this.#tables);
    return journalFrom(this.#tables);
  }

  #finishPresent(): void {
    this.#pastRestorer().finish();
    this.#present?.finish();
    if (this.#history !== undefined) this.#tables.past.cold.attach(this.#history);
  }

  #decode(bytes: Uint8Array): string {
    try {
      return decodeUtf8(bytes);
    } catch (cause) {
      return this.#damaged('has a record that is not UTF-8', cause);
    }
  }

  #parse(text: string): JsonRecord {
    let json: unknown;
    try {
      json = JSON.parse(text);
    } catch (cause) {
      return this.#damaged('has a record that is not JSON', cause);
    }
    return isRecord(json) ? json : this.#damaged('has a record that is not an object');
  }

  #restoreSummary(json: JsonRecord): void {
    if (this.#summary !== undefined) this.#damaged('has more than one record');
    const { format } = json;
    if (typeof format !== 'number') this.#damaged('does not say its format');
    if (!Number.isInteger(format) || format < 1 || format > SNAPSHOT_FORMAT) {
      const known = `this version reads formats 1 to ${String(SNAPSHOT_FORMAT)}`;
      throw new JournalStateError('snapshotUnsupported', `snapshot: has format ${String(format)}, ${known}`);
    }
    this.#summary = parseSummary(json);
    const level = this.#summary.feature_level ?? (format === 1 ? 0 : RULES_FOR_SEVERAL_NODES);
    if (level > RULES_NEWEST) {
      const known = `this version reads levels up to ${String(RULES_NEWEST)}`;
      throw new JournalStateError(
        'snapshotUnsupported',
        `snapshot: has feature level ${String(level)}, ${known}`,
      );
    }
    this.#tables.setFeatureLevel(level);
    if (format >= FORMAT_WITH_PRESENT) this.#present = new PresentRestorer(this.#tables);
  }

  #beginNodes(key: string): void {
    const [, first, changedAt] = /^nodes\/(\d{12})-(\d{12,16})$/.exec(key) ?? [];
    if (Number(first) !== this.#tables.nodes.size || this.#tables.nodes.size % CHUNK_SIZE !== 0) {
      this.#damaged(`does not follow ${String(this.#tables.nodes.size)} nodes`);
    }
    this.#nodesChangedAt.set(Number(first), Number(changedAt));
  }

  #restoreRequests(): void {
    const total = this.#summary?.requests_total ?? 0;
    if (this.#requests.length > total)
      this.#damaged(`has more requests than there ever were (${String(total)})`);
    const records = this.#summary?.format === 1 ? inSlots(this.#requests, total) : this.#requests;
    this.#tables.requests.restore(records, total);
    this.#requests = [];
  }

  #restoreOverlay({ vcluster_id, version, data: text, checksum, raw_size_bytes }: BootOverlay): void {
    const data = decodeBase64(text);
    if (data === undefined || formatHash(this.#tables.sha256(data)) !== checksum) {
      this.#damaged(`the overlay of vcluster ${vcluster_id} does not have its checksum`);
    }
    this.#tables.overlays.set({ vcluster_id, version, data, checksum, raw_size_bytes });
  }

  #restoreContent(record: ContentRecord): void {
    const { author, data, hash, timestamp } = record;
    const { contents, history, sha256 } = this.#tables;
    const isStored = contents.access(hash) !== undefined;
    const bytes = data === undefined ? undefined : decodeBase64(data);
    const isRight = data === undefined ? isStored : bytes && !isStored && formatHash(sha256(bytes)) === hash;
    if (isRight !== true) this.#damaged(`the content ${hash} does not have its hash`);
    history.add(author, timestamp, contents.add(record));
  }

  #damaged(what: string, cause?: unknown): never {
    throw new JournalStateError('snapshotDamaged', `snapshot section ${this.#key}: ${what}`, {
      path: this.#key,
      cause,
    });
  }
}

/**
 * Returns the requests of a snapshot in format 1, in the order of a journal that has applied all of them. The snapshot
 * lists them by age, and the list can begin with requests that are no longer stored.
 */
function inSlots(listed: readonly RequestRecord[], total: number): readonly RequestRecord[] {
  const first = total - listed.length;
  return listed
    .map((request) => ({ ...request, at: first + request.at }))
    .slice(-REQUEST_IDS_MAX)
    .sort((a, b) => (a.at % REQUEST_IDS_MAX) - (b.at % REQUEST_IDS_MAX));
}

/** Far more than any table has. Some tables keep their rows as they are, and the next snapshot needs stack space per level. */
const LEVELS_MAX = 500;

function checkDepth<Json>(json: Json): Json {
  if (isDeeper(json, LEVELS_MAX)) throw new Contradiction('is nested too deeply');
  return json;
}

function isDeeper(json: unknown, levels: number): boolean {
  if (typeof json !== 'object' || json === null) return false;
  const values: readonly unknown[] = Array.isArray(json) ? json : Object.values(json);
  return levels === 0 || values.some((inner) => isDeeper(inner, levels - 1));
}
