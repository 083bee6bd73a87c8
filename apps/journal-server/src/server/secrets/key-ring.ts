/** The keys of this member, one file each, and the encryption of contents: AES-256-GCM with a random nonce. */
import { createDecipheriv, createHmac, randomBytes, randomUUID, subtle } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { status } from '@grpc/grpc-js';
import { SEAL_BYTES, type Decrypt } from '@pact-journal/journal-state/internal/commands';
import { RpcError } from '@pact-journal/rpc-server';
import { ignoreMissing, syncDirectory, systemCode } from '@pact-journal/utilities/internal/system';

export const KEY_BYTES = 32;
const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = SEAL_BYTES - NONCE_BYTES;

/** The ID follows from the key, so a member can check a key from a file or from another member. */
export const keyIdOf = (key: Uint8Array): string =>
  createHmac('sha256', key).update('pact-journal key id').digest('hex').slice(0, 16);

export class KeyRing {
  readonly directory: string;
  readonly #keys = new Map<string, Uint8Array>();

  constructor(directory: string) {
    this.directory = directory;
  }

  get(keyId: string): Uint8Array | undefined {
    return this.#keys.get(keyId);
  }

  /** Returns the needed keys that this member has, and the others unless an operator has deleted their files. */
  kept(neededIds: readonly string[]): readonly Uint8Array[] {
    return [...this.#keys].flatMap(([keyId, key]) =>
      neededIds.includes(keyId) || existsSync(this.#pathOf(keyId)) ? [key] : [],
    );
  }

  /** Reads a key from its file, unless it is known. Returns false if the file is missing. Rejects if it is unusable. */
  async load(keyId: string): Promise<boolean> {
    if (this.#keys.has(keyId)) return true;
    const path = this.#pathOf(keyId);
    const text = await readFile(path, 'utf8').catch(ignoreMissing);
    if (text === undefined) return false;
    const key = Buffer.from(text, 'base64');
    if (keyIdOf(key) !== keyId) throw new Error(`${path} does not contain the key ${keyId}`);
    this.#keys.set(keyId, key);
    return true;
  }

  /** Reads all keys in the directory. Never rejects. */
  async loadAll(onError: (error: unknown) => void): Promise<void> {
    const names = await readdir(this.directory).catch((error: unknown) => {
      if (systemCode(error) !== 'ENOENT') onError(error);
    });
    for (const name of names ?? [])
      if (name.endsWith('.key')) await this.load(name.slice(0, -'.key'.length)).catch(onError);
  }

  /** Stores a key, and returns its ID. It is durable when this resolves. */
  async add(key: Uint8Array): Promise<string> {
    const keyId = keyIdOf(key);
    const path = this.#pathOf(keyId);
    const stored = await readFile(path, 'utf8').catch(() => '');
    // A directory that has the key can be read-only.
    if (!Buffer.from(stored, 'base64').equals(key)) {
      const temporary = `${path}.${randomUUID()}.tmp`;
      await mkdir(this.directory, { recursive: true, mode: 0o700 });
      const text = `${Buffer.from(key).toString('base64')}\n`;
      await writeFile(temporary, text, { flag: 'wx', mode: 0o600, flush: true });
      await rename(temporary, path);
    }
    await syncDirectory(this.directory);
    await syncDirectory(dirname(this.directory));
    this.#keys.set(keyId, Uint8Array.from(key));
    return keyId;
  }

  /** Returns nonce, ciphertext and tag in base64. The hash is the associated data. Rejects with UNAVAILABLE without the key. */
  async encrypt(keyId: string, hash: string, content: Uint8Array): Promise<string> {
    const key = await subtle.importKey('raw', Buffer.from(this.#required(keyId)), 'AES-GCM', false, [
      'encrypt',
    ]);
    const iv = randomBytes(NONCE_BYTES);
    const cipher = { name: 'AES-GCM', iv, additionalData: Buffer.from(hash), tagLength: 8 * TAG_BYTES };
    // Unlike `createCipheriv`, this works in the thread pool.
    const sealed = await subtle.encrypt(cipher, key, content);
    return Buffer.concat([iv, new Uint8Array(sealed)]).toString('base64');
  }

  /** Throws UNAVAILABLE without the key, so that the caller tries another member, and DATA_LOSS for changed data. */
  readonly decrypt: Decrypt = ({ hash, key_id, bytes }) => {
    const nonce = bytes.subarray(0, NONCE_BYTES);
    const decipher = createDecipheriv(CIPHER, this.#required(key_id), nonce, { authTagLength: TAG_BYTES });
    try {
      decipher.setAAD(Buffer.from(hash)).setAuthTag(bytes.subarray(-TAG_BYTES));
      return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
    } catch {
      throw new RpcError(status.DATA_LOSS, `the encrypted content ${hash} is damaged: restore a backup`);
    }
  };

  #required(keyId: string): Uint8Array {
    const key = this.#keys.get(keyId);
    if (key !== undefined) return key;
    throw new RpcError(
      status.UNAVAILABLE,
      `this member lacks the key ${keyId} for secret files: try another member, or run "pact-journal secret add-key FILE"`,
    );
  }

  #pathOf(keyId: string): string {
    return join(this.directory, `${keyId}.key`);
  }
}
