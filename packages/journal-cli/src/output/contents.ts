/** The contents of variables and accounts, for output as text. JSON has only their hashes, as the journal stores them. */
import { isUtf8 } from 'node:buffer';
import type { JournalClient } from '@pact-journal/journal-client';
import type { KnownContent } from '@pact-journal/site-config/internal/plan';
import { isRecord } from '../errors.ts';

export class ContentCache {
  /** By hash. Null stands for a secret. */
  readonly texts = new Map<string, string | null>();
  readonly #known = new Map<string, KnownContent | undefined>();
  /** Set while a command is connected. */
  journal: JournalClient | undefined;

  /** Adds contents that the journal does not have yet, or that become secret. */
  add(files: readonly (KnownContent & { readonly hash: string })[]): void {
    for (const { hash, content, secret = false } of files) {
      this.#known.set(hash, secret ? { secret } : { content, secret });
      if (secret) this.texts.set(hash, null);
      else if (content !== undefined && isUtf8(content))
        this.texts.set(hash, Buffer.from(content).toString());
    }
  }

  /** Returns the contents that the caller can read. It never asks for the bytes of a secret. */
  async load(hashes: readonly string[]): Promise<ReadonlyMap<string, KnownContent>> {
    const missing = hashes.filter((hash) => !this.#known.has(hash) && /^sha256:[0-9a-f]{64}$/u.test(hash));
    for (const hash of missing) this.#known.set(hash, undefined);
    try {
      for await (const found of this.journal?.contents(missing, { withPublic: true, withSecrets: false }) ??
        [])
        this.add([found]);
    } catch (error) {
      // Some roles can read entries but no contents.
      if (!isRecord(error) || error['code'] !== 'refused') throw error;
    }
    return new Map(
      hashes.flatMap((hash) => [this.#known.get(hash) ?? []].flat().map((known) => [hash, known])),
    );
  }

  /** Frees the memory. A listing of files can read any number of contents. */
  clear(): void {
    this.texts.clear();
    this.#known.clear();
  }
}
