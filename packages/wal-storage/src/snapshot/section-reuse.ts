/** Selects the sealed sections that a new snapshot shares with the previous one. The others are written again. */
import { join } from 'node:path';
import type { FileSystem } from '../fs/file-system.ts';
import { chunkFileName } from '../layout.ts';
import { chunksOf } from './catalog.ts';
import { isIntact } from './chunks.ts';
import { isCold } from './cold-chunks.ts';
import type { SealedSection, Section } from './manifest.ts';

/** Each snapshot verifies the next chunks in turn, so that it does not have to read the whole history. */
const VERIFIED_CHUNKS = 16;

export class SectionReuse {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #excluded = new WeakSet<Section>();
  #unverified = 0;

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
  }

  /** Makes the next snapshot write this section again. */
  exclude(section: Section): void {
    this.#excluded.add(section);
  }

  /** Returns true if all chunks of the section have their hash. */
  async isIntact({ chunks }: SealedSection): Promise<boolean> {
    for (const chunk of chunks) {
      if (!(await isIntact(this.#fileSystem, join(this.#directory, chunkFileName(chunk.sha256)), chunk)))
        return false;
    }
    return true;
  }

  /**
   * Returns the sealed sections by key, except for those with a chunk that is missing or was found damaged. Cold sections
   * are always returned, because the program could not write them again. `verifiesAll` is for a disk that has lost data.
   */
  async select(
    sections: readonly Section[],
    verifiesAll: boolean,
  ): Promise<ReadonlyMap<string, SealedSection>> {
    const usable = new Set((await this.#fileSystem.list(this.#directory)).map(({ name }) => name));
    const chunks = chunksOf(sections.filter((section) => !isCold(section)));
    // The turn goes from new to old chunks, so it ends even if the history grows quickly.
    const end = this.#unverified > 0 ? Math.min(this.#unverified, chunks.length) : chunks.length;
    this.#unverified = Math.max(0, end - VERIFIED_CHUNKS);
    for (const chunk of verifiesAll ? chunks : chunks.slice(this.#unverified, end)) {
      const name = chunkFileName(chunk.sha256);
      if (!(await isIntact(this.#fileSystem, join(this.#directory, name), chunk))) usable.delete(name);
    }
    const selected = new Map<string, SealedSection>();
    for (const section of sections) {
      if (section.kind !== 'sealed') continue;
      if (section.cold !== true && section.chunks.some(({ sha256 }) => !usable.has(chunkFileName(sha256))))
        this.exclude(section);
      if (!this.#excluded.has(section)) selected.set(section.key, section);
    }
    return selected;
  }
}
