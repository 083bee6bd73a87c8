/** Stores the public keys of the OpenID provider, so that a restart does not need the provider. */
import { readFile } from 'node:fs/promises';
import { replaceFileDurably } from '@pact-journal/utilities/internal/system';

/** Public keys as the provider publishes them. */
export interface StoredKeys {
  readonly issuer: string;
  /** Time of the response with the keys, in milliseconds of Date.now. */
  readonly loadedAtMs: number;
  readonly keys: readonly unknown[];
}

export class KeyFile {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  /** Returns undefined if the file is missing or invalid. */
  async read(): Promise<StoredKeys | undefined> {
    try {
      const stored: unknown = JSON.parse(await readFile(this.#path, 'utf8'));
      return isStoredKeys(stored) ? stored : undefined;
    } catch {
      return undefined;
    }
  }

  /** Resolves when the keys are durable. */
  async write(keys: StoredKeys): Promise<void> {
    await replaceFileDurably(this.#path, `${JSON.stringify(keys)}\n`);
  }
}

function isStoredKeys(value: unknown): value is StoredKeys {
  return (
    typeof value === 'object' &&
    value !== null &&
    'issuer' in value &&
    typeof value.issuer === 'string' &&
    'loadedAtMs' in value &&
    typeof value.loadedAtMs === 'number' &&
    'keys' in value &&
    Array.isArray(value.keys)
  );
}
