/** Builds the tables from the records of the history. The functions throw a `Contradiction` if a record does not fit. */
import { decodeUtf8 } from '../canonical.ts';
import type { VerifyLater } from '../log/chained-log.ts';
import { SEVERAL_NODES } from '../log/entry-log.ts';
import { hasFoldedLists } from '../parse/folded-lists.ts';
import type { JsonRecord } from '../parse/fields.ts';
import { payerOf } from '../tables/history-usage.ts';
import { Tables } from '../tables/tables.ts';
import type { AdminOperation, ConfigEntry } from '../types.ts';
import type { JournalSnapshotSection } from './capture.ts';
import { Contradiction } from './contradiction.ts';
import { brokenLink, pastSections } from './past-sections.ts';
import { presentSections } from './present.ts';

/** A record in its three forms. */
export interface ReadRecord {
  readonly bytes: Uint8Array;
  readonly text: string;
  readonly json: JsonRecord;
}

export function replayEntry(
  tables: Tables,
  { bytes, text, json }: ReadRecord,
  verifyLater?: VerifyLater,
): void {
  const { entries } = tables;
  const { hash, sequence } = json;
  const position = entries.length;
  if (sequence !== position)
    throw new Contradiction(`has entry ${String(sequence)} where ${String(position)} belongs`);
  if (typeof hash !== 'string' || !entries.restore(bytes, text, hash, verifyLater))
    throw new Contradiction(brokenLink('entry', position));
  // The hash of the entry proves that a journal wrote it. It is verified before the restored journal is used.
  const entry = hasFoldedLists(bytes) ? entries.get(position) : (json as unknown as ConfigEntry);
  const layers = tables.layersFor(entry);
  const [only = SEVERAL_NODES] = layers.length === 1 && entry.change === undefined ? layers : [];
  entries.restored(entry, entry.author.principal, only);
  tables.follow(entry, layers);
}

export function replayOperation({ history, operations }: Tables, { bytes, text, json }: ReadRecord): void {
  const position = operations.length;
  if (json['audit_sequence'] !== position)
    throw new Contradiction(
      `has operation ${String(json['audit_sequence'])} where ${String(position)} belongs`,
    );
  const operation = json as unknown as AdminOperation;
  if (!operations.restore(bytes, text, operation)) throw new Contradiction(brokenLink('operation', position));
  history.add(payerOf(operation.author), operation.timestamp, bytes.length);
}

/** These sections depend on the contents of files, on assignments, or on the names of authors and revoked users, which have no chain. */
const NOT_REPLAYED =
  /^(?:contents\/|(?:shapes\/)?index\/assignments|(?:shapes|tables)\/contents$|tables\/(?:names|revoked|usage)$)/;
/** These sections depend on all operations, also on the archived ones. */
const OF_OPERATIONS = /^(?:shapes\/|tables\/)?(?:index\/)?(?:operations|archive)(?:\/|$)/;

/**
 * Replays all entries and operations of a journal, and compares the result with it. It evicts each sealed part at once,
 * so it needs only the memory of a second present state and a second cache. It leaves out the operations if some are archived.
 */
export function compareWithReplay(tables: Tables): void {
  const copy = new Tables(tables.sha256, undefined, tables.nodes);
  copy.setFeatureLevel(tables.featureLevel);
  if (!tables.nodes.hasRightHistory())
    throw new Contradiction('does not have its digest', 'index/assignments');
  const hasOperations = tables.archive.length === 0;
  const stored = new Map(sectionsOf(tables, hasOperations).map((section) => [section.key, section]));
  const compared = new Set<string>();
  const compare = (key: string, records: () => Iterable<Uint8Array>): void => {
    if (compared.has(key)) return;
    const section = stored.get(key);
    if (section === undefined || !sameRecords(section.records(), records())) throw differs(key);
    compared.add(key);
  };
  const source = { read: (key: string) => [...(stored.get(key)?.records() ?? [])] };
  const { cold } = copy.past;
  for (const [log, replay] of [
    [tables.entries.segments, replayEntry],
    [tables.operations.segments, replayOperation],
  ] as const) {
    if (log.start > 0) continue;
    for (let position = 0; position < log.length; position += 1) {
      const bytes = log.record(position);
      const text = decodeUtf8(bytes);
      replay(copy, { bytes, text, json: JSON.parse(text) as JsonRecord });
      if (cold.held.size === 0) continue;
      for (const part of cold.held) compare(part.key, () => cold.recordsOf(part));
      copy.evict({ source, has: () => true });
    }
  }
  for (const section of sectionsOf(copy, hasOperations)) compare(section.key, () => section.records());
  for (const key of stored.keys()) if (!compared.has(key)) throw differs(key);
}

const differs = (key: string): Contradiction =>
  new Contradiction('is not what follows from the entries and operations', key);

/** Nothing may change the tables while these sections are read. */
function sectionsOf(tables: Tables, hasOperations: boolean): readonly JournalSnapshotSection[] {
  const present = presentSections(tables, { stateOf: (object) => object.freeze(), release: () => undefined });
  return [...present, ...pastSections(tables)].filter(
    ({ key }) => !NOT_REPLAYED.test(key) && (hasOperations || !OF_OPERATIONS.test(key)),
  );
}

function sameRecords(first: Iterable<Uint8Array>, second: Iterable<Uint8Array>): boolean {
  const others = second[Symbol.iterator]();
  for (const record of first) {
    const other = others.next();
    if (other.done === true || other.value.length !== record.length) return false;
    for (let at = 0; at < record.length; at += 1) if (other.value[at] !== record[at]) return false;
  }
  return others.next().done === true;
}
