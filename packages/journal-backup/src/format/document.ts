/**
 * The format of all objects that are not named by their content: one line of canonical JSON, and then the bytes that
 * the line describes. The line contains its own SHA-256 (without that field) and the SHA-256 of the bytes. There is
 * only one valid form, so any changed byte is found.
 */
import { hash } from 'node:crypto';
import { canonicalJson } from '@pact-journal/journal-state';
import { BackupError, damagedObject } from '../errors.ts';

/** Increase this if older versions cannot read the new format. */
export const BACKUP_FORMAT = 1;

type JsonObject = Readonly<Record<string, unknown>>;

export interface SealedObject {
  readonly document: JsonObject;
  readonly body: Uint8Array;
  /** SHA-256 of the line, in hex. It identifies the whole object. */
  readonly sha256: string;
}

export function sha256Hex(bytes: Uint8Array | string): string {
  return hash('sha256', bytes, 'hex');
}

/** Returns the bytes and the hash of an object. */
export function sealObject(
  kind: string,
  fields: JsonObject,
  body: Uint8Array = new Uint8Array(0),
): { readonly bytes: Uint8Array; readonly sha256: string } {
  const document = {
    ...fields,
    kind,
    format: BACKUP_FORMAT,
    body_sha256: sha256Hex(body),
    body_size_bytes: body.length,
  };
  const sha256 = sha256Hex(canonicalJson(document));
  const line = Buffer.from(`${canonicalJson({ ...document, sha256 })}\n`);
  return { bytes: body.length === 0 ? line : Buffer.concat([line, body]), sha256 };
}

/** Reads an object. Throws `damaged` if any byte is wrong, or `newerBackup`. */
export function openObject(key: string, kind: string, bytes: Uint8Array): SealedObject {
  const opened = openLine(key, kind, bytes);
  const { document, body } = opened;
  if (document['body_size_bytes'] !== body.length)
    throw damagedObject(
      key,
      `has ${String(body.length)} bytes after its first line, which is the wrong number`,
    );
  if (document['body_sha256'] !== sha256Hex(body)) throw damagedObject(key, 'its content has a wrong hash');
  return opened;
}

/** Like `openObject`, but checks only the first line. */
export function openLine(key: string, kind: string, bytes: Uint8Array): SealedObject {
  const end = bytes.indexOf(0x0a);
  if (end < 0) throw damagedObject(key, 'has no complete first line');
  const line = Buffer.from(bytes.buffer, bytes.byteOffset, end).toString('utf8');
  const document = parseLine(key, line, 'its first line', 'a JSON object');
  if (isDeeper(document, LEVELS_MAX)) throw damagedObject(key, 'its first line is nested too deeply');
  const { sha256, ...rest } = document;
  if (typeof sha256 !== 'string' || sha256Hex(canonicalJson(rest)) !== sha256)
    throw damagedObject(key, 'its first line has a wrong hash');
  if (canonicalJson(document) !== line || !isSameText(line, bytes, end))
    throw damagedObject(key, 'its first line is not canonical JSON');
  if (typeof document['format'] === 'number' && document['format'] > BACKUP_FORMAT) {
    throw new BackupError(
      'newerBackup',
      `${key}: has format ${String(document['format'])}, but this version of pact-journal reads up to format ${String(BACKUP_FORMAT)}: use a newer version`,
      { key },
    );
  }
  if (document['kind'] !== kind)
    throw damagedObject(
      key,
      `is a ${JSON.stringify(document['kind'])}, but a ${JSON.stringify(kind)} is expected`,
    );
  return { document, body: bytes.subarray(end + 1), sha256 };
}

/** More than any document has. Writing JSON needs stack space per level. */
const LEVELS_MAX = 32;

const isDeeper = (json: unknown, levels: number): boolean =>
  typeof json === 'object' &&
  json !== null &&
  (levels === 0 || Object.values(json).some((inner) => isDeeper(inner, levels - 1)));

/** Compares the bytes, because invalid UTF-8 turns into the replacement character. */
function isSameText(line: string, bytes: Uint8Array, end: number): boolean {
  return Buffer.from(line, 'utf8').equals(bytes.subarray(0, end));
}

/** `subject` begins the reason in an error, for example `its first line`. */
export function parseLine(key: string, line: string, subject: string, expected: string): JsonObject {
  try {
    const json: unknown = JSON.parse(line);
    if (isJsonObject(json)) return json;
  } catch (error) {
    throw damagedObject(key, `${subject} is not JSON`, error);
  }
  throw damagedObject(key, `${subject} is not ${expected}`);
}

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Reads fields. Errors are `damaged` and name the object. */
export class Fields {
  readonly #key: string;
  readonly #json: JsonObject;

  constructor(key: string, json: JsonObject) {
    this.#key = key;
    this.#json = json;
  }

  text(name: string): string {
    const value = this.#json[name];
    return typeof value === 'string' ? value : this.#wrong(name, 'a text');
  }

  /** Reads a text or null. */
  optionalText(name: string): string | null {
    return this.#json[name] === null ? null : this.text(name);
  }

  /** Reads a whole number from `min`. */
  count(name: string, min = 0): number {
    const value = this.#json[name];
    return typeof value === 'number' && Number.isSafeInteger(value) && value >= min
      ? value
      : this.#wrong(name, `a whole number from ${String(min)}`);
  }

  sha256(name: string): string {
    const value = this.text(name);
    return /^[0-9a-f]{64}$/u.test(value) ? value : this.#wrong(name, 'a SHA-256 in hex');
  }

  object(name: string): Fields {
    const value = this.#json[name];
    return isJsonObject(value) ? new Fields(this.#key, value) : this.#wrong(name, 'an object');
  }

  optionalObject(name: string): Fields | null {
    return this.#json[name] === null ? null : this.object(name);
  }

  list(name: string): readonly Fields[] {
    const value = this.#json[name];
    if (!Array.isArray(value)) return this.#wrong(name, 'a list');
    return value.map((item: unknown) =>
      isJsonObject(item) ? new Fields(this.#key, item) : this.#wrong(name, 'a list of objects'),
    );
  }

  #wrong(name: string, expected: string): never {
    throw damagedObject(this.#key, `its field ${name} is not ${expected}`);
  }
}
