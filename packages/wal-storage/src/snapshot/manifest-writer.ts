/** Writes the manifest of a snapshot in small parts, so that it needs little memory. */
import { createHash } from 'node:crypto';
import type { SnapshotChunkRef } from '@pact-journal/raft-core';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { checksum, encodeDocument } from '../checksum.ts';
import type { JsonObject } from '../checksum.ts';
import type { OpenFile } from '../fs/file-system.ts';
import type { PayloadFormat } from '../log/line.ts';
import { sealedDocument } from './manifest.ts';
import type { OpenSection, SealedSection, Section } from './manifest.ts';
import { encodeOpenSection } from './open-section.ts';

const BUFFER_SIZE_BYTES = 256 * 1024;

export class ManifestWriter {
  readonly #file: OpenFile;
  readonly #slicer = new TimeSlicer();
  readonly #hash = createHash('sha256');
  readonly #buffer = Buffer.allocUnsafeSlow(BUFFER_SIZE_BYTES);
  #buffered = 0;
  #flushed = 0;
  /** Checksum of the records of the current open section. */
  #crc = 0;
  readonly sections: Section[] = [];
  /** The oldest format that can hold the sections so far. */
  format = 1;

  constructor(file: OpenFile) {
    this.#file = file;
  }

  get #position(): number {
    return this.#flushed + this.#buffered;
  }

  async document(fields: JsonObject): Promise<void> {
    await this.#put(encodeDocument(fields));
  }

  async sealed(section: SealedSection): Promise<void> {
    await this.document(sealedDocument(section));
    if (section.chunks.some(({ sized }) => sized)) this.format = 2;
    this.sections.push(section);
  }

  async open(key: string, records: Iterable<Uint8Array>, format: PayloadFormat): Promise<void> {
    await this.document({ kind: 'open', key });
    const offset = this.#position;
    this.#crc = 0;
    const parts = encodeOpenSection(records, format);
    let part = parts.next();
    for (; part.done !== true; part = parts.next()) {
      await this.#put(part.value);
      await this.#slicer.pause();
    }
    const { count, sized } = part.value;
    if (sized) this.format = 2;
    const section: OpenSection = {
      kind: 'open',
      key,
      offset,
      sizeBytes: this.#position - offset,
      records: count,
      isSplit: false,
    };
    await this.document({ kind: 'close', key, records: count, records_crc32c: this.#crc });
    this.sections.push(section);
  }

  /**
   * Writes the last line and makes the file durable. If the sections need a newer format than `header` states, this
   * replaces the first line, which keeps its length, and calls `hashAgain` for the hash of the file.
   */
  async finish(header: JsonObject, hashAgain: () => Promise<string>): Promise<SnapshotChunkRef> {
    await this.document({ kind: 'end', sections: this.sections.length });
    await this.#flush();
    const isRaised = this.format !== header['format'];
    if (isRaised) await this.#file.write(encodeDocument({ ...header, format: this.format }), 0);
    await this.#file.sync();
    return { sha256: isRaised ? await hashAgain() : this.#hash.digest('hex'), sizeBytes: this.#flushed };
  }

  async #put(bytes: Uint8Array): Promise<void> {
    for (let from = 0; from < bytes.length;) {
      const part = bytes.subarray(from, from + this.#buffer.length - this.#buffered);
      this.#buffer.set(part, this.#buffered);
      this.#crc = checksum(part, this.#crc);
      this.#buffered += part.length;
      from += part.length;
      if (this.#buffered === this.#buffer.length) await this.#flush();
    }
  }

  async #flush(): Promise<void> {
    const bytes = this.#buffer.subarray(0, this.#buffered);
    this.#hash.update(bytes);
    await this.#file.write(bytes, this.#flushed);
    this.#flushed += this.#buffered;
    this.#buffered = 0;
    await this.#slicer.pause();
  }
}
