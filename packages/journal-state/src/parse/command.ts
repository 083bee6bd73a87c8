/** Parses the parts of commands, and the fields of their envelope. */
import type { ArchivedRange } from '../archive-types.ts';
import { JournalStateError } from '../errors.ts';
import {
  CURSOR_DETAIL_SIZE_BYTES_MAX,
  CURSOR_NAME_SIZE_BYTES_MAX,
  ID_SIZE_BYTES_MAX,
  IDENTITY_SIZE_BYTES_MAX,
  KEY_SIZE_BYTES_MAX,
  OPERATION_ID_SIZE_BYTES_MAX,
  REQUEST_ID_LENGTH_MAX,
  VALUE_SIZE_BYTES_MAX,
} from '../limits.ts';
import type {
  AdminOperationType,
  BootOverlay,
  ConfigState,
  ExportCursor,
  NewAdminOperation,
} from '../types.ts';
import { parseAuthor } from './entry.ts';
import { entrySeqOrNull, id, integer, oneOf, refuse, text, timestamp } from './fields.ts';
import { objectOf, orNull, textOf } from './object.ts';
import { RULES_NEWEST } from './rules.ts';
import { parseOperationScope } from './scope.ts';
import { base64 } from './secrets.ts';

/** All states of a node. */
export const CONFIG_STATES: readonly ConfigState[] = [
  'ObserveOnly',
  'Committed',
  'Drifted',
  'Converging',
  'Emergency',
];

const OPERATION_TYPES: readonly AdminOperationType[] = ['Exec', 'ShellStart', 'ShellEnd', 'Enrollment'];

const count = (json: unknown, path: string): number => integer(json, path, 0, Number.MAX_SAFE_INTEGER);

const operation = objectOf<NewAdminOperation>(
  {
    author: parseAuthor,
    detail: textOf(VALUE_SIZE_BYTES_MAX),
    exit_code: orNull((json, path) => integer(json, path, -0x8000_0000, 0x7fff_ffff)),
    occurred_at: timestamp,
    operation_id: (json, path) =>
      text(json, path, OPERATION_ID_SIZE_BYTES_MAX) || refuse(path, 'a non-empty string', json),
    operation_type: (json, path) => oneOf(json, path, OPERATION_TYPES),
    scope: parseOperationScope,
  },
  // fields that the journal adds
  ['audit_sequence', 'timestamp', 'hash'],
);

/**
 * Parses an operation. Its detail can have up to 1 MiB. @throws JournalStateError `malformed`, `anonymousAuthor` or
 * `tooLarge`, with the field
 */
export function parseNewOperation(json: unknown, path = 'operation'): NewAdminOperation {
  return operation(json, path);
}

const overlay = objectOf<BootOverlay>({
  checksum: textOf(128),
  data: base64,
  raw_size_bytes: count,
  vcluster_id: id,
  version: (json, path) => entrySeqOrNull(json, path) ?? refuse(path, 'a sequence', json),
});

/** Parses an overlay. Does not decode its data or verify its checksum. */
export function parseOverlay(json: unknown, path = 'overlay'): BootOverlay {
  return overlay(json, path);
}

const cursor = objectOf<ExportCursor>({
  detail: textOf(CURSOR_DETAIL_SIZE_BYTES_MAX),
  name: (json, path) => text(id(json, path), path, CURSOR_NAME_SIZE_BYTES_MAX),
  next_sequence: count,
});

export const parseArchivedRange = objectOf<ArchivedRange>({
  backup_created_at: textOf(ID_SIZE_BYTES_MAX),
  end: count,
  hash: textOf(ID_SIZE_BYTES_MAX),
  timestamp,
  url: textOf(KEY_SIZE_BYTES_MAX),
});

/** Parses the cursor of an exporter. Does not compare it with the length of the journal. */
export function parseCursor(json: unknown, path = 'cursor'): ExportCursor {
  return cursor(json, path);
}

/** Parses a request ID: 1 to 128 characters. */
export function parseRequestId(value: unknown): string | undefined {
  if (value === undefined) return undefined;
  if (typeof value === 'string' && value.length >= 1 && value.length <= REQUEST_ID_LENGTH_MAX) return value;
  return refuse('request_id', `a string of 1 to ${String(REQUEST_ID_LENGTH_MAX)} characters`, value);
}

/** Parses the sender of a command without an author. */
export function parseCaller(value: unknown): string | undefined {
  return value === undefined ? undefined : text(value, 'caller', IDENTITY_SIZE_BYTES_MAX);
}

export function parseAuthorName(value: unknown): string | undefined {
  return value === undefined ? undefined : text(value, 'author_name', IDENTITY_SIZE_BYTES_MAX);
}

/** Parses the version of the rules for a command. */
export function parseRules(value: unknown, otherwise: number): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value > RULES_NEWEST) {
    const reason = `the command has version ${String(value)}, but this package knows versions up to ${String(RULES_NEWEST)}`;
    throw new JournalStateError('rulesUnsupported', `rules: ${reason}: stop here, and upgrade`, {
      path: 'rules',
    });
  }
  return value === undefined ? otherwise : integer(value, 'rules', 0, RULES_NEWEST);
}
