/** Reads state deltas. */
import {
  canonicalJson,
  DELTA_KINDS,
  ENTRY_SIZE_BYTES_MAX,
  MOUNT_ATTRIBUTES,
  parseStateDelta,
  type StateDelta,
  canonicalKey,
} from '@pact-journal/journal-state';
import { SiteConfigError } from '../errors.ts';
import { deltaOf } from './configuration.ts';
import { doubtsAbout } from './fields/doubts.ts';
import { checkIsSysctl, formatOf, parseFormat, type Format } from './formats.ts';
import { readInput, type InputContext } from './input.ts';
import { withLine, withLines } from './lines.ts';
import type { NewFiles } from './new-files.ts';
import { checkWellFormed } from './well-formed.ts';

/** Maximum size of everything else in an entry, in bytes: author, message, hash and names. */
const ENTRY_OVERHEAD_BYTES = 70 * 1024;

export interface ReadOptions {
  readonly format?: Format | undefined;
  /** Accepts values that no node can use. */
  readonly force?: boolean | undefined;
}

/**
 * Reads and checks a state delta from a file or standard input. `files` gets the contents of its files. The format follows from the name, unless it is given. Errors
 * name the file and the line or field.
 */
export async function readDelta(
  context: InputContext,
  path: string,
  files: NewFiles,
  { format, force }: ReadOptions = {},
): Promise<StateDelta> {
  const input = await readInput(context, path);
  if (format === undefined && formatOf(path) === 'sysctl') checkIsSysctl(input);
  const document = parseFormat(
    input,
    format ?? formatOf(path),
    'a state delta as printed by "pact-journal capture"',
  );
  files.withLine = (message) => withLine(input, format ?? formatOf(path), message);
  const delta = await withLines(input, format ?? formatOf(path), () => {
    const read = deltaOfDocument(files.takeFrom(document, path, input.name), input.name);
    if (force !== true) checkWellFormed(read, input.name);
    return read;
  });
  for (const doubt of doubtsAbout(delta, input.name)) context.out.warn(doubt);
  return delta;
}

/** Checks a state delta, or configuration with a table per kind. Errors begin with `name`. */
export function deltaOfDocument(document: unknown, name: string): StateDelta {
  const json = deltaOf(document, name) as Readonly<Record<string, readonly { readonly key: string }[]>>;
  // A table has keys and fields, and no positions.
  const inTable = (path: string, kind: string, at: string, field?: string): string =>
    isObject(document) && isObject(document[kind])
      ? `${kind} ${json[kind]?.[Number(at)]?.key.slice(0, 200) ?? ''}${field === undefined ? '' : ': '}`
      : path;
  return checkedDelta(withCanonicalKeys(json), name, (reason) =>
    reason.replace(/^(\w+)\[(\d+)\](\.spec\.|\.)?/u, inTable),
  );
}

/** Checks a state delta. Errors begin with `name`. */
export function checkedDelta(
  json: unknown,
  name: string,
  reword: (reason: string) => string = String,
): StateDelta {
  let delta: StateDelta;
  try {
    delta = parseStateDelta(withCleared(json));
  } catch (error) {
    throw new SiteConfigError(
      'invalidInput',
      `${name}: ${error instanceof Error ? reword(error.message) : String(error)}`,
      {
        cause: error,
      },
    );
  }
  const sizeBytes = Buffer.byteLength(canonicalJson(delta));
  const allowedBytes = ENTRY_SIZE_BYTES_MAX - ENTRY_OVERHEAD_BYTES;
  if (sizeBytes > allowedBytes) {
    throw new SiteConfigError(
      'invalidInput',
      `${name}: the delta has ${String(sizeBytes)} bytes, but an entry can contain only ${String(allowedBytes)}: split it into several commits`,
    );
  }
  return delta;
}

function withCanonicalKeys(json: unknown): unknown {
  if (!isObject(json)) return json;
  const kinds = Object.entries(json).map(([name, items]) => {
    const kind = DELTA_KINDS.find((known) => known === name);
    if (kind === undefined || !Array.isArray(items)) return [name, items];
    const canonical = items.map((item: unknown) =>
      isObject(item) && typeof item['key'] === 'string'
        ? { ...item, key: canonicalKey(kind, item['key']) }
        : item,
    );
    return [name, canonical];
  });
  return Object.fromEntries(kinds) as unknown;
}

/**
 * Lists in `cleared` the mount attributes that a Modify sets to empty. JSON distinguishes empty and missing attributes,
 * but a state delta does not.
 */
function withCleared(json: unknown): unknown {
  if (!isObject(json) || !Array.isArray(json['mounts'])) return json;
  const mounts = json['mounts'].map((item: unknown) => {
    if (!isObject(item) || item['action'] !== 'Modify' || 'cleared' in item) return item;
    const { spec } = item;
    if (!isObject(spec)) return item;
    const cleared = MOUNT_ATTRIBUTES.filter((name) => spec[name] === '' || spec[name] === false);
    return cleared.length === 0 ? item : { ...item, cleared };
  });
  return { ...json, mounts };
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
