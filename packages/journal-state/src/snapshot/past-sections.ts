/** The sections with the logs and columns of the history. In format 5, the open parts come first, and the cold ones last. */
import { decodeBase64 } from '../base64.ts';
import { decodeUtf8, formatHash } from '../canonical.ts';
import { EMPTY_HASH } from '../sha256.ts';
import { findBrokenLink } from '../log/chain-stretch.ts';
import type { VerifyLater } from '../log/chained-log.ts';
import { segmentRecords } from '../past/segment-log.ts';
import type { Segment } from '../past/segment-log.ts';
import type { JsonRecord } from '../parse/fields.ts';
import type { ColdPart, Loaded, Sealing } from '../past/cold-store.ts';
import type { Tables } from '../tables/tables.ts';
import type { JournalSnapshotSection } from './section.ts';
import { Contradiction } from './contradiction.ts';

export const sealedSections = ({ past }: Tables, log: Sealing): readonly JournalSnapshotSection[] =>
  log.sealed.map((part) => ({ key: part.key, sealed: true, records: () => past.cold.recordsOf(part) }));

export const openSection = (log: Sealing): JournalSnapshotSection => ({
  key: `${log.name}/open`,
  sealed: false,
  records: log.captureOpen(),
});

export const pastSections = (tables: Tables): readonly JournalSnapshotSection[] => [
  ...tables.past.all.map(openSection),
  ...tables.past.all.flatMap((log) => sealedSections(tables, log)).map((each) => ({ ...each, cold: true })),
];

/** Restores the sections of `pastSections`. Its methods throw a `Contradiction` if something is wrong. */
export class PastRestorer {
  readonly #tables: Tables;
  readonly #verifyLater: VerifyLater | undefined;
  readonly #open: Sealing[];
  /** The cold sections, the next one last. */
  readonly #cold: { readonly log: Sealing; readonly part: ColdPart<Loaded> }[];
  /** The hash of the last record that was checked, by the name of its chain. */
  readonly #heads = new Map<string, string>();
  readonly #hasCold: boolean;

  /** Create it after the shapes were restored. `hasCold`: the cold sections will be added too. */
  constructor(tables: Tables, hasCold: boolean, verifyLater: VerifyLater | undefined) {
    this.#tables = tables;
    this.#verifyLater = verifyLater;
    this.#hasCold = hasCold;
    this.#heads.set('operations', tables.archive.at(-1)?.hash ?? EMPTY_HASH);
    this.#open = [...tables.past.all];
    const logs = hasCold ? tables.past.all : [];
    this.#cold = logs.flatMap((log) => log.sealed.map((part) => ({ log, part }))).reverse();
  }

  section(key: string, records: readonly Uint8Array[]): void {
    const open = this.#open.shift();
    const cold = open === undefined ? this.#cold.pop() : undefined;
    const expected = open === undefined ? cold?.part.key : `${open.name}/open`;
    if (key !== expected) throw new Contradiction(`comes where ${expected ?? 'no section'} belongs`);
    open?.restoreOpen(records);
    if (cold === undefined) return;
    const content = cold.part.decode(records);
    this.#tables.past.cold.hold(cold.part, content);
    const { name } = cold.log;
    if (name === 'entries' || name === 'operations') this.#check(name, content as Segment & Loaded);
    if (name === 'contents') this.#checkContents(content as Segment & Loaded);
  }

  finish(): void {
    const missing = this.#open[0]?.name.concat('/open') ?? this.#cold.at(-1)?.part.key;
    if (missing !== undefined) throw new Contradiction(`lacks the section ${missing}`);
    if (!this.#hasCold) return;
    this.#checkContents(this.#tables.contents.segments.open());
    for (const name of ['entries', 'operations'] as const) {
      const { headHash, segments } = this.#tables[name];
      this.#check(name, segments.open());
      if ((this.#heads.get(name) ?? EMPTY_HASH) !== headHash)
        throw new Contradiction(`has ${name} that do not end with the hash ${headHash}`);
    }
  }

  /** Only the key can verify an encrypted content. */
  #checkContents(segment: Segment): void {
    for (const record of segmentRecords(segment)) {
      const { data, hash, key_id } = JSON.parse(decodeUtf8(record)) as JsonRecord;
      if (typeof data !== 'string' || key_id !== undefined) continue;
      const bytes = decodeBase64(data);
      if (bytes === undefined || formatHash(this.#tables.sha256(bytes)) !== hash)
        throw new Contradiction(`the content ${String(hash)} does not have its hash`);
    }
  }

  #check(name: 'entries' | 'operations', segment: Segment): void {
    const { first, ends } = segment;
    const last = [...segmentRecords(segment)].at(-1);
    if (last === undefined) return;
    const previousHash = this.#heads.get(name) ?? EMPTY_HASH;
    const bytes = segment.bytes.subarray(0, ends.at(-1));
    if (name === 'entries' && this.#verifyLater !== undefined) {
      this.#verifyLater({ first, previousHash, bytes, ends });
    } else {
      const broken = findBrokenLink({ first, previousHash, bytes: bytes.slice(), ends }, this.#tables.sha256);
      if (broken >= 0)
        throw new Contradiction(brokenLink(name === 'entries' ? 'entry' : 'operation', broken));
    }
    this.#heads.set(name, (JSON.parse(decodeUtf8(last)) as { readonly hash: string }).hash);
  }
}

export const brokenLink = (what: 'entry' | 'operation', position: number): string =>
  `${what} ${String(position)} does not have the hash that follows from it and its predecessor`;
