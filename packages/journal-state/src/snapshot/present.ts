/** The sections of format 5 with everything that follows from the history. Each record is a batch of rows. */
import { encodeUtf8 } from '../canonical.ts';
import { assert } from '../errors.ts';
import { parseArchivedRange } from '../parse/command.ts';
import { position } from '../past/cold-store.ts';
import type { EndingsState } from '../past/endings.ts';
import { SECTION_ITEMS } from '../past/layout.ts';
import type { Frozen } from '../past/moments.ts';
import type { ListState } from '../past/stored-list.ts';
import type { ClockHistoryState } from '../tables/clock-history.ts';
import type { Tables } from '../tables/tables.ts';
import type { DeltaKind } from '../types.ts';
import type { JournalSnapshotSection } from './section.ts';
import { Contradiction } from './contradiction.ts';
import { layerRows, LayerRestorer } from './layer-rows.ts';

/** A table that is stored whole in each snapshot. The checksums of the storage protect its rows. */
interface PresentTable {
  /** Returns rows that can be written as JSON. They depend only on the state, and later changes do not affect them. */
  capturePresent(): Iterable<object>;
  restorePresent(row: never): void;
}

interface Totals {
  /** Only from level 18 on, and only after a clock was wrong. */
  readonly clock?: ClockHistoryState | undefined;
  readonly crowded: readonly number[];
  readonly largest: number;
  readonly templateInputs: number;
  readonly ttls: EndingsState;
}

/** Add each new table that follows from entries or operations here. A restore does not read them again. */
function presentTables(tables: Tables): Readonly<Record<string, PresentTable>> {
  const { approvals, contents, emergencies, entries, expirations, groups, history } = tables;
  const { moves, names, nodes, operations, policies, rollouts } = tables;
  return {
    approvals,
    archive: {
      capturePresent: () => tables.archive,
      restorePresent: (row: unknown) =>
        void (tables.archive = [...tables.archive, parseArchivedRange(row, 'archive')]),
    },
    contents,
    emergencies,
    entries,
    expirations,
    groups,
    moves,
    names,
    nodes,
    operations,
    policies,
    revoked: {
      capturePresent: () => Array.from(tables.revokedUsers, (name) => ({ name })),
      restorePresent: ({ name }: { readonly name: string }) => void tables.revokedUsers.add(name),
    },
    rollouts,
    totals: totalsOf(tables),
    usage: history,
  };
}

function totalsOf({ clockHistory, crowded, endedTtls, scopes }: Tables): PresentTable {
  return {
    capturePresent: (): readonly Totals[] => [
      {
        clock: clockHistory.capture(),
        crowded: Array.from(crowded, ({ number }) => number),
        largest: scopes.largest.itemCount,
        templateInputs: scopes.totals.templateInputs,
        ttls: endedTtls.freeze(),
      },
    ],
    restorePresent(row: Totals) {
      for (const number of row.crowded) {
        const layer = scopes.numbered[number];
        assert(layer !== undefined, 'a crowded scope exists');
        crowded.add(layer);
      }
      scopes.largest.itemCount = row.largest;
      scopes.totals.templateInputs = row.templateInputs;
      endedTtls.restore(row.ttls);
      clockHistory.restore(row.clock);
    },
  };
}

/** A record ends with the row that passes this length. */
const RECORD_LENGTH = 64 * 1024;

function* batches(rows: Iterable<object>): Generator<Uint8Array, void, undefined> {
  let batch: string[] = [];
  let length = 0;
  const record = (): Uint8Array => encodeUtf8(`{"rows":[${batch.join()}]}`);
  for (const row of rows) {
    const text = JSON.stringify(row);
    batch.push(text);
    length += text.length;
    if (length < RECORD_LENGTH) continue;
    yield record();
    [batch, length] = [[], 0];
  }
  if (batch.length > 0) yield record();
}

interface Numbered<Item> {
  readonly length: number;
  at(index: number): Item | undefined;
}

/** `stamp` must return a higher number after each change of the items, because snapshots share sections with equal keys. */
function sharedSections<Item>(
  name: string,
  all: Numbered<Item>,
  stamp: (items: readonly Item[]) => number,
  rows: (items: readonly Item[]) => Iterable<object>,
): readonly JournalSnapshotSection[] {
  return Array.from({ length: Math.ceil(all.length / SECTION_ITEMS) }, (_, number) => {
    const first = number * SECTION_ITEMS;
    const items: Item[] = [];
    for (let at = first; at < Math.min(all.length, first + SECTION_ITEMS); at += 1)
      items.push(all.at(at) as Item);
    const key = `${name}/${position(first)}-${position(stamp(items))}`;
    return { key, sealed: true, records: () => batches(rows(items)) };
  });
}

export function presentSections(tables: Tables, moment: Frozen): readonly JournalSnapshotSection[] {
  const { entries, past, scopes } = tables;
  const whole = (key: string, rows: Iterable<object>): JournalSnapshotSection => ({
    key,
    sealed: false,
    records: () => batches(rows),
  });
  return [
    ...sharedSections(
      'keys',
      scopes.keys.numbered,
      (keys) => keys.length,
      (keys) => keys.map(({ kind, key }) => [kind, key]),
    ),
    ...sharedSections(
      'scopes',
      scopes.numbered,
      (layers) => layers.reduce((last, { newest, version }) => Math.max(last, newest, version), -1) + 1,
      (layers) => layerRows(layers, moment),
    ),
    ...sharedSections(
      'authors',
      entries.authors.all,
      (authors) => authors.reduce((sum, { sequences }) => sum + sequences.length, 0),
      (authors) => authors.map(({ principal, sequences }) => [principal, moment.stateOf(sequences)]),
    ),
    ...Object.entries(presentTables(tables)).map(([name, table]) =>
      whole(`tables/${name}`, table.capturePresent()),
    ),
    ...past.all.map((log) => whole(`shapes/${log.name}`, [log.shape()])),
  ];
}

/** The first parts of the keys of these sections, in their order. */
export const PRESENT_SECTIONS = ['keys', 'scopes', 'authors', 'tables', 'shapes'] as const;

/** Restores the sections of `presentSections`. Its methods throw a `Contradiction` if something is wrong. */
export class PresentRestorer {
  readonly #tables: Tables;
  readonly #layers: LayerRestorer;
  /** The sections that every snapshot has, and that have not come yet. */
  readonly #missing: Map<string, (row: never) => void>;

  constructor(tables: Tables) {
    this.#tables = tables;
    this.#layers = new LayerRestorer(tables.scopes);
    this.#missing = new Map();
    for (const [name, table] of Object.entries(presentTables(tables)))
      this.#missing.set(`tables/${name}`, (row) => table.restorePresent(row));
    for (const log of tables.past.all)
      this.#missing.set(`shapes/${log.name}`, (row: readonly number[]) => {
        assert(Array.isArray(row) && row.every(Number.isSafeInteger), 'a shape is a list of integers');
        log.restoreShape(row);
      });
  }

  /** Begins a section, and returns the function for its rows. */
  section(key: string): (row: never) => void {
    const { entries, scopes } = this.#tables;
    const [, name, first] = /^(keys|scopes|authors)\/(\d{12})-\d{12,16}$/.exec(key) ?? [];
    const follows = (count: number): void => {
      if (Number(first) !== count)
        throw new Contradiction(`does not follow ${String(count)} ${String(name)}`);
    };
    switch (name) {
      case 'keys':
        follows(scopes.keys.numbered.length);
        return ([kind, text]: readonly [DeltaKind, string]) => void scopes.keys.intern(kind, text);
      case 'scopes':
        follows(this.#layers.count);
        return this.#layers.section();
      case 'authors':
        follows(entries.authors.all.length);
        return ([principal, list]: readonly [string, ListState]) =>
          void entries.authors.intern(principal).sequences.restore(list);
      case undefined:
      default: {
        const restore = this.#missing.get(key);
        if (restore === undefined) throw new Contradiction('is unknown, or comes twice');
        this.#missing.delete(key);
        return restore;
      }
    }
  }

  finish(): void {
    for (const key of this.#missing.keys()) throw new Contradiction(`lacks the section ${key}`);
    const { archive, entries, operations, scopes } = this.#tables;
    if (operations.start !== (archive.at(-1)?.end ?? 0))
      throw new Contradiction(`lacks the operations before ${String(operations.start)}`);
    let listed = 0;
    for (const { sequences } of entries.authors.all.from(0)) listed += sequences.length;
    if (listed !== entries.length) throw new Contradiction(`has authors for ${String(listed)} entries`);
    if (this.#layers.count !== scopes.size) throw new Contradiction('lacks the global scope');
    for (const { cells } of scopes.keys.numbered.from(0)) cells.sort((a, b) => a.rank - b.rank);
  }
}
