import { hash } from 'node:crypto';
import type {
  SnapshotChunkRef,
  SnapshotContent,
  SnapshotMeta,
  SnapshotSection,
  SnapshotSource,
  SnapshotStore,
  StoredSnapshot,
} from '../runtime/interfaces.ts';

const SNAPSHOTS_KEPT = 3;
const READ_SLICE_BYTES = 64 * 1024;
const NEWLINE = 10;
/**
 * Marks a chunk in which a line with the size precedes each record, because a record contains a newline. It is a prefix
 * of the hash in the manifest.
 */
const SIZED = 'sized:';
const encoder = new TextEncoder();
const decoder = new TextDecoder();

interface ManifestSection {
  readonly key: string;
  readonly sealed: boolean;
  readonly sha256: string;
}

/** Options of a {@link MemorySnapshotStore}. */
export interface MemorySnapshotStoreOptions {
  /** Called before an operation becomes durable. Use it to delay or to fail the operation. */
  readonly beforeSync?: (operation: 'save' | 'install') => Promise<void>;
}

/** A {@link SnapshotStore} in memory. Keeps the three newest snapshots. It can be opened again after `close`. */
export class MemorySnapshotStore implements SnapshotStore {
  readonly #options: MemorySnapshotStoreOptions;
  /** Chunks and manifests by hash. */
  readonly #blobs = new Map<string, Uint8Array>();
  readonly #partial = new Map<string, Uint8Array[]>();
  /** Oldest first. */
  readonly #installed: StoredSnapshot[] = [];
  /** Received snapshots that are not installed yet, oldest first. Their chunks must be kept. */
  #arriving: StoredSnapshot[] = [];
  /** The snapshots that peers began to read most recently. A slow transfer still needs their chunks. */
  #served: StoredSnapshot[] = [];
  #crashed = false;
  #fetchedBytes = 0;

  constructor(options: MemorySnapshotStoreOptions = {}) {
    this.#options = options;
  }

  open(): Promise<StoredSnapshot | undefined> {
    if (this.#crashed)
      return Promise.reject(
        new Error('opening the snapshots: the store crashed; open what crash() returned'),
      );
    return Promise.resolve(this.latest());
  }

  latest(): StoredSnapshot | undefined {
    return this.#installed.at(-1);
  }

  async save(meta: SnapshotMeta, content: SnapshotContent): Promise<StoredSnapshot> {
    await this.#options.beforeSync?.('save');
    this.#checkAlive('save');
    const sections: ManifestSection[] = [];
    const previous = new Map<string, string>();
    const latest = this.latest();
    for (const { key, sealed, sha256 } of latest === undefined ? [] : this.#sections(latest))
      if (sealed) previous.set(key, sha256);
    const sealedKeys = new Set<string>();
    for (const section of content.sections) {
      const { key } = section;
      const sealed = Boolean(section.sealed);
      if (typeof key !== 'string') throw refused(key, 'needs a key that is a string');
      if (sealed && sealedKeys.has(key)) throw refused(key, 'is not unique; give each section its own key');
      if (sealed) sealedKeys.add(key);
      sections.push({
        key,
        sealed,
        sha256: (sealed ? previous.get(key) : undefined) ?? this.#write(section),
      });
    }
    const chunks = sections.map(hashOf).map((sha256) => ({ sha256, sizeBytes: this.#blob(sha256).length }));
    const manifest = this.#keep(encoder.encode(JSON.stringify({ meta, sections })));
    const stored: StoredSnapshot = { meta, manifest, chunks };
    this.#adopt(stored);
    return stored;
  }

  async receive(stored: StoredSnapshot, source: SnapshotSource, signal: AbortSignal): Promise<void> {
    const others = this.#arriving.filter(({ manifest }) => manifest.sha256 !== stored.manifest.sha256);
    this.#arriving = [...others, stored].slice(-SNAPSHOTS_KEPT);
    for (const ref of [stored.manifest, ...stored.chunks]) {
      if (!this.#blobs.has(ref.sha256)) await this.#fetch(ref, source, signal);
    }
    signal.throwIfAborted();
  }

  async install(stored: StoredSnapshot): Promise<void> {
    await this.#options.beforeSync?.('install');
    this.#checkAlive('install');
    for (const ref of [stored.manifest, ...stored.chunks]) {
      if (!this.#blobs.has(ref.sha256))
        throw new Error(`installing a snapshot: chunk ${ref.sha256} was not received`);
    }
    this.#arriving = this.#arriving.filter(({ meta }) => meta.index > stored.meta.index);
    this.#adopt(stored);
  }

  async *load(
    stored: StoredSnapshot,
  ): AsyncIterable<{ readonly key: string; readonly records: AsyncIterable<Uint8Array> }> {
    for (const section of this.#sections(stored)) {
      await Promise.resolve();
      const records = splitRecords(this.#blob(hashOf(section)), section.sha256.startsWith(SIZED));
      yield { key: section.key, records };
    }
  }

  read(sha256: string, offset: number, maxBytes: number): Promise<Uint8Array> {
    const blob = this.#blobs.get(sha256);
    if (blob === undefined)
      return Promise.reject(new Error(`reading chunk ${sha256}: no snapshot here has it`));
    const begun = this.#installed.find(({ manifest }) => manifest.sha256 === sha256);
    if (begun !== undefined && !this.#served.includes(begun))
      this.#served = [...this.#served, begun].slice(-SNAPSHOTS_KEPT);
    return Promise.resolve(blob.slice(offset, offset + maxBytes));
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  /**
   * Simulates the end of the process. Pending operations have no effect, and this store can no longer be used. Returns
   * a new store with the durable data, including partial transfers.
   */
  crash(): MemorySnapshotStore {
    const next = this.copy();
    this.#crashed = true;
    return next;
  }

  /** Returns a store with a copy of the durable data. */
  copy(): MemorySnapshotStore {
    const copy = new MemorySnapshotStore(this.#options);
    for (const [hash, blob] of this.#blobs) copy.#blobs.set(hash, blob);
    for (const [hash, parts] of this.#partial) copy.#partial.set(hash, [...parts]);
    copy.#installed.push(...this.#installed);
    copy.#arriving = [...this.#arriving];
    return copy;
  }

  /** Bytes received from peers since the creation of the store. */
  get fetchedBytes(): number {
    return this.#fetchedBytes;
  }

  /** All installed snapshots, oldest first. */
  get snapshots(): readonly StoredSnapshot[] {
    return this.#installed;
  }

  async #fetch(ref: SnapshotChunkRef, source: SnapshotSource, signal: AbortSignal): Promise<void> {
    const parts = this.#partial.get(ref.sha256) ?? [];
    this.#partial.set(ref.sha256, parts);
    let offset = parts.reduce((sum, part) => sum + part.length, 0);
    while (offset < ref.sizeBytes) {
      signal.throwIfAborted();
      const part = await source.read(ref.sha256, offset, Math.min(READ_SLICE_BYTES, ref.sizeBytes - offset));
      this.#checkAlive('receive');
      if (part.length === 0) break;
      parts.push(new Uint8Array(part));
      offset += part.length;
      this.#fetchedBytes += part.length;
    }
    this.#partial.delete(ref.sha256);
    const whole = concat(parts);
    if (hash('sha256', whole) !== ref.sha256)
      throw new Error(`receiving chunk ${ref.sha256}: its content has another hash`);
    this.#blobs.set(ref.sha256, whole);
  }

  #adopt(stored: StoredSnapshot): void {
    this.#installed.push(stored);
    this.#installed.sort((a, b) => a.meta.index - b.meta.index);
    this.#installed.splice(0, Math.max(0, this.#installed.length - SNAPSHOTS_KEPT));
    const wanted = new Set<string>();
    for (const kept of [...this.#installed, ...this.#arriving, ...this.#served]) {
      wanted.add(kept.manifest.sha256);
      for (const chunk of kept.chunks) wanted.add(chunk.sha256);
    }
    for (const hash of this.#blobs.keys()) {
      if (!wanted.has(hash)) this.#blobs.delete(hash);
    }
  }

  #sections(stored: StoredSnapshot): readonly ManifestSection[] {
    return sectionsOf(JSON.parse(decoder.decode(this.#blob(stored.manifest.sha256))));
  }

  /** Stores the records as a chunk, and returns its name for the manifest. */
  #write(section: SnapshotSection): string {
    const records: Uint8Array[] = [];
    for (const record of section.records()) {
      if (Object.prototype.toString.call(record) !== '[object Uint8Array]')
        throw refused(section.key, 'has a record that is not a Uint8Array; encode it first');
      records.push(new Uint8Array(record));
    }
    const sized = records.some((record) => record.includes(NEWLINE));
    return (sized ? SIZED : '') + this.#keep(joinRecords(records, sized)).sha256;
  }

  #keep(bytes: Uint8Array): SnapshotChunkRef {
    const sha256 = hash('sha256', bytes);
    if (!this.#blobs.has(sha256)) this.#blobs.set(sha256, bytes);
    return { sha256, sizeBytes: bytes.length };
  }

  #blob(sha256: string): Uint8Array {
    const blob = this.#blobs.get(sha256);
    if (blob === undefined) throw new Error(`loading chunk ${sha256}: no snapshot here has it`);
    return blob;
  }

  #checkAlive(operation: string): void {
    if (this.#crashed) throw new Error(`${operation} of a snapshot: the store crashed before it was durable`);
  }
}

function concat(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    whole.set(part, offset);
    offset += part.length;
  }
  return whole;
}

function refused(key: string, why: string): Error {
  return new Error(`saving a snapshot: section ${JSON.stringify(key)} ${why}`);
}

function hashOf({ sha256 }: ManifestSection): string {
  return sha256.replace(SIZED, '');
}

function joinRecords(records: readonly Uint8Array[], sized: boolean): Uint8Array {
  const parts: Uint8Array[] = [];
  const newline = Uint8Array.of(NEWLINE);
  for (const record of records) {
    if (sized) parts.push(encoder.encode(`${record.length}\n`));
    parts.push(record, newline);
  }
  return concat(parts);
}

async function* splitRecords(bytes: Uint8Array, sized: boolean): AsyncIterable<Uint8Array> {
  let from = 0;
  for (let to = bytes.indexOf(NEWLINE); to >= 0; to = bytes.indexOf(NEWLINE, from)) {
    if (sized) [from, to] = [to + 1, to + 1 + Number(decoder.decode(bytes.subarray(from, to)))];
    yield bytes.slice(from, to);
    from = to + 1;
    await Promise.resolve();
  }
}

function sectionsOf(manifest: unknown): readonly ManifestSection[] {
  if (typeof manifest !== 'object' || manifest === null || !('sections' in manifest)) return [];
  return Array.isArray(manifest.sections) ? manifest.sections.filter(isManifestSection) : [];
}

function isManifestSection(value: unknown): value is ManifestSection {
  return (
    typeof value === 'object' && value !== null && 'key' in value && 'sealed' in value && 'sha256' in value
  );
}
