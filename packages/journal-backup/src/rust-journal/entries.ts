/** Converts the entries and operations of the Rust journal. */
import {
  DELTA_KINDS,
  msToTimestamp,
  parseIdentity,
  parseNewEntry,
  parseNewOperation,
  parseScope,
  SYSTEM_IDENTITY,
  timestampToMs,
  type DeltaItem,
  type DeltaKind,
  type MountSpec,
  type NewAdminOperation,
  type NewConfigEntry,
  type Timestamp,
} from '@pact-journal/journal-state';
import { isJsonObject } from '../format/document.ts';

export type RustRecord = Readonly<Record<string, unknown>>;

/** Converts a field that should be a text. `String` can throw for a damaged one that is an object or an array. */
export const textOf = (json: unknown): string =>
  typeof json === 'object' && json !== null ? '(no text)' : String(json);

/** Returns a time with milliseconds, or an empty text if it is not one. The Rust journal stores nanoseconds. */
export function timeOf(text: unknown): Timestamp {
  const ms = typeof text === 'string' ? timestampToMs(text) : undefined;
  return ms === undefined ? '' : msToTimestamp(ms);
}

/** Parses an entry. @throws JournalStateError if our journal has no such entry */
export function entryOf(json: RustRecord): NewConfigEntry {
  const { author, emergency_reason, entry_type, parent, policy_ref, scope, state_delta, ttl_seconds } = json;
  // In the Rust journal, 0 also means that there is no ttl. A rollback does not end.
  const ttl = ttl_seconds === 0 || entry_type === 'Rollback' ? null : ttl_seconds;
  const delta = isJsonObject(state_delta) ? deltaOf(state_delta) : null;
  return parseNewEntry({
    ...{ author, emergency_reason, entry_type, parent, policy_ref, scope },
    state_delta: delta,
    ttl_seconds: ttl,
  });
}

/** Returns the entry that takes the place of one that our journal cannot store. It keeps the author and the scope. */
export function placeholderOf(json: RustRecord, message: string): NewConfigEntry {
  return {
    author: orElse(() => parseIdentity(json['author']), SYSTEM_IDENTITY),
    emergency_reason: null,
    entry_type: 'ServiceLifecycle',
    message,
    parent: null,
    policy_ref: null,
    scope: orElse(() => parseScope(json['scope']), 'Global'),
    state_delta: null,
    ttl_seconds: null,
  };
}

function orElse<Value>(parse: () => Value, otherwise: Value): Value {
  try {
    return parse();
  } catch {
    return otherwise;
  }
}

const OPERATION_TYPES: Readonly<Record<string, string>> = {
  Exec: 'Exec',
  ShellSessionStart: 'ShellStart',
  ShellSessionEnd: 'ShellEnd',
  NodeEnroll: 'Enrollment',
  NodeDecommission: 'Enrollment',
  CertRenew: 'Enrollment',
  CertRevoke: 'Enrollment',
};

/**
 * Parses an operation of the audit log. Types that our journal does not have become an `Exec` whose detail begins with
 * the type. @throws JournalStateError if it is malformed
 */
export function operationOf(json: RustRecord): NewAdminOperation {
  const { actor, detail, operation_id, operation_type, scope, timestamp } = json;
  const type = textOf(operation_type);
  const known = OPERATION_TYPES[type];
  return parseNewOperation({
    author: actor,
    detail: known === undefined ? `${type}: ${textOf(detail)}` : detail,
    exit_code: null,
    occurred_at: timestamp,
    operation_id,
    operation_type: known ?? 'Exec',
    scope,
  });
}

/** Returns the record of a registered node, for our registry. */
export function enrollmentOf(json: RustRecord): RustRecord {
  const { cert_expires_at, cert_serial, enrolled_at, enrolled_by, hardware_identity, last_seen, state } =
    json;
  const { bmc_serial, extra, mac_address } = isJsonObject(hardware_identity) ? hardware_identity : {};
  const hasCertificate = typeof cert_serial === 'string' && typeof cert_expires_at === 'string';
  return {
    certificates: hasCertificate ? [{ expires_at: cert_expires_at, key_hash: '', serial: cert_serial }] : [],
    hardware: { bmc_serial: bmc_serial ?? '', extra: extra ?? {}, mac_address },
    last_seen: last_seen ?? null,
    registered_at: enrolled_at,
    registered_by: isJsonObject(enrolled_by) ? enrolled_by['principal'] : '',
    // No node is connected to the new journal yet, and an active node could not enroll again.
    state: state === 'Active' ? 'Inactive' : state,
  };
}

// -- deltas -----------------------------------------------------------------------------------------------------

type Delta = Readonly<Record<DeltaKind, readonly unknown[]>>;

function deltaOf(json: RustRecord): Delta {
  return Object.fromEntries(DELTA_KINDS.map((kind) => [kind, itemsOf(kind, json[kind])])) as Delta;
}

/** The Rust journal accepts a key several times. The last change wins. */
function itemsOf(kind: DeltaKind, json: unknown): readonly unknown[] {
  const items = new Map<unknown, unknown>();
  for (const item of Array.isArray(json) ? json : []) {
    if (!isJsonObject(item)) continue;
    items.delete(item['key']);
    items.set(item['key'], kind === 'mounts' ? mountOf(item) : kind === 'files' ? fileOf(item) : item);
  }
  return [...items.values()];
}

/** The value of a mount is `TYPE:SOURCE (OPTIONS)`. */
function mountOf({ action, key, previous, value }: RustRecord): Partial<DeltaItem> | RustRecord {
  const [spec, previous_spec] = [mountSpecOf(value), mountSpecOf(previous)];
  return {
    action,
    key,
    value: spec?.source ?? value,
    previous: previous_spec?.source ?? previous,
    ...(spec === undefined ? {} : { spec }),
    ...(previous_spec === undefined ? {} : { previous_spec }),
    // The text is always complete, but an empty field of a Modify would keep the present value.
    ...(action === 'Modify' && spec?.options === '' ? { cleared: ['options'] } : {}),
  };
}

function mountSpecOf(value: unknown): MountSpec | undefined {
  const [, fs_type = '', source = '', options = ''] =
    /^([^:]*):(.*?)(?: \((.*)\))?$/su.exec(typeof value === 'string' ? value : '') ?? [];
  return fs_type === '' && source === '' ? undefined : { fs_type, source, options, read_only: false };
}

/** The Rust journal stores the owner of a file as the previous value. */
function fileOf({ action, key, previous, value }: RustRecord): RustRecord {
  const owner = typeof previous === 'string' && previous !== '' ? previous : undefined;
  return { action, key, previous: null, value, ...(owner === undefined ? {} : { spec: { owner } }) };
}
