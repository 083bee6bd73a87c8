import { utf8Exceeds } from '../canonical.ts';
import { DELTA_ITEMS_MAX, KEY_SIZE_BYTES_MAX, UINT32_MAX, VALUE_SIZE_BYTES_MAX } from '../limits.ts';
import { DELTA_KINDS, MOUNT_ATTRIBUTES } from '../types.ts';
import type { DeltaAction, DeltaItem, DeltaKind, MountAttribute, MountSpec, StateDelta } from '../types.ts';
import { boolean, isRecord, oneOf, refuse, refuseField, refuseSize } from './fields.ts';
import type { JsonRecord } from './fields.ts';
import { checkFileSpec, checkManagedFields, parseFileSpec } from './file-spec.ts';
import { objectOf, textOf } from './object.ts';
import type { Parser } from './object.ts';

const ITEM_FIELDS = ['action', 'key', 'value', 'previous', 'spec', 'previous_spec', 'cleared', 'if_missing'];

/** Returns a parser that uses `otherwise` if the value is missing or null. */
const or =
  <Value, Otherwise>(parse: Parser<Value>, otherwise: Otherwise): Parser<Value | Otherwise> =>
  (json, path) =>
    isAbsent(json) ? otherwise : parse(json, path);

const mountSpec = objectOf<MountSpec>({
  fs_type: or(textOf(VALUE_SIZE_BYTES_MAX), ''),
  options: or(textOf(VALUE_SIZE_BYTES_MAX), ''),
  read_only: or(boolean, false),
  source: or(textOf(VALUE_SIZE_BYTES_MAX), ''),
});

const NO_ITEMS: readonly DeltaItem[] = Object.freeze([]);

/** The delta without changes. */
export const EMPTY_DELTA: StateDelta = Object.freeze({
  files: NO_ITEMS,
  gpu: NO_ITEMS,
  kernel: NO_ITEMS,
  mounts: NO_ITEMS,
  network: NO_ITEMS,
  packages: NO_ITEMS,
  services: NO_ITEMS,
});

/** Returns a delta without changes: seven empty arrays. */
export const emptyDelta = (): StateDelta => EMPTY_DELTA;

/** Identifies an item, such as `{ kind: 'kernel', key: 'vm.swappiness' }`. */
export interface NamedKey {
  /** The kind of item, such as `files` or `kernel`. */
  readonly kind: DeltaKind;
  /** The name of the item, such as a path or a sysctl. */
  readonly key: string;
}

/** Returns the keys that a rollback with this delta restores: the ones with an Unset. Undefined means all keys. */
export function restoredKeys(delta: StateDelta | null): readonly NamedKey[] | undefined {
  if (delta === null) return undefined;
  const keys = DELTA_KINDS.flatMap((kind) =>
    delta[kind].flatMap(({ action, key }) => (action === 'Unset' ? [{ kind, key }] : [])),
  );
  return keys.length === 0 ? undefined : keys;
}

/** Returns the number of items of all kinds. */
export function deltaSize(delta: StateDelta): number {
  let size = 0;
  for (const kind of DELTA_KINDS) size += delta[kind].length;
  return size;
}

/**
 * Parses a StateDelta and returns its normal form, so that equal changes have equal JSON:
 * - Missing arrays are empty. Missing `value` and `previous` are null.
 * - The `value` of a mount is its source. `spec` exists only if there is more to say (type, options, read-only). The
 *   same applies to `previous` and `previous_spec`.
 * - The `spec` of a file contains the known attributes, and `template` only if it is true. It is omitted if it is empty.
 * - The key of a GPU is its index as a decimal number.
 * - `if_missing` is true or left out.
 *
 * Each kind can contain a key only once.
 *
 * @throws JournalStateError `malformed` or `tooLarge`, with the field: `mounts[3].action: must be Add, Remove or ...`
 */
export function parseStateDelta(json: unknown, path = ''): StateDelta {
  if (!isRecord(json)) refuse(path === '' ? 'delta' : path, 'an object of seven arrays', json);
  for (const field in json) if (!Object.hasOwn(EMPTY_DELTA, field)) refuseField(path, field, DELTA_KINDS);
  return {
    files: parseItems('files', json['files'], path),
    gpu: parseItems('gpu', json['gpu'], path),
    kernel: parseItems('kernel', json['kernel'], path),
    mounts: parseItems('mounts', json['mounts'], path),
    network: parseItems('network', json['network'], path),
    packages: parseItems('packages', json['packages'], path),
    services: parseItems('services', json['services'], path),
  };
}

function parseItems(kind: DeltaKind, json: unknown, path: string): readonly DeltaItem[] {
  if (json === undefined || (Array.isArray(json) && json.length === 0)) return NO_ITEMS;
  const base = path === '' ? kind : `${path}.${kind}`;
  if (!Array.isArray(json)) return refuse(base, 'an array', json);
  if (json.length > DELTA_ITEMS_MAX) refuseSize(base, `${String(DELTA_ITEMS_MAX)} items`);
  const items = json.map((item: unknown, at) => parseItem(kind, item, base, at));
  if (items.length > 1) refuseRepeatedKeys(items, base);
  return items;
}

function refuseRepeatedKeys(items: readonly DeltaItem[], base: string): void {
  const firstAt = new Map<string, number>();
  items.forEach((item, at) => {
    const first = firstAt.get(item.key);
    if (first !== undefined) {
      refuse(`${base}[${String(at)}].key`, `given once (${base}[${String(first)}] has it too)`, item.key);
    }
    firstAt.set(item.key, at);
  });
}

/** Parses an item. `at`: its place in `base`, for errors. */
export function parseItem(kind: DeltaKind, json: unknown, base: string, at: number | string): DeltaItem {
  if (!isRecord(json)) return refuse(`${base}[${String(at)}]`, 'an object', json);
  for (const field in json)
    if (!ITEM_FIELDS.includes(field)) refuseField(`${base}[${String(at)}]`, field, ITEM_FIELDS);
  const action = parseAction(json['action'], base, at);
  const key = kind === 'gpu' ? parseGpuKey(json['key'], base, at) : parseKey(json['key'], base, at);
  const previous = parseValue(json['previous'], 'previous', base, at);
  const value = parseValue(json['value'], 'value', base, at);
  const specless = isAbsent(json['spec']) && isAbsent(json['previous_spec']) && isAbsent(json['cleared']);
  if (specless && isAbsent(json['if_missing'])) return { action, key, previous, value };
  const where = `${base}[${String(at)}]`;
  const condition = parseCondition(json['if_missing'], action, previous, `${where}.if_missing`);
  const item = { action, ...condition, key, previous, value };
  if (kind === 'mounts') return mountItem(json, item, where);
  if (kind === 'files') return fileItem(json, item, where);
  if (specless) return item;
  return refuse(
    `${where}.spec`,
    `left out (only mounts and files have one)`,
    json['spec'] ?? json['previous_spec'] ?? json['cleared'],
  );
}

function parseCondition(
  json: unknown,
  action: DeltaAction,
  previous: string | null,
  where: string,
): Pick<DeltaItem, 'if_missing'> {
  if (isAbsent(json)) return {};
  if (json !== true) return refuse(where, 'true or left out', json);
  if (action !== 'Add') return refuse(where, 'left out (only an Add has it)', json);
  if (previous !== null) return refuse(where, 'left out if there is a previous value', json);
  return { if_missing: true };
}

const isAbsent = (value: unknown): boolean => value === undefined || value === null;

function parseAction(value: unknown, base: string, at: number | string): DeltaAction {
  if (value === 'Add' || value === 'Remove' || value === 'Modify' || value === 'Unset') return value;
  return refuse(`${base}[${String(at)}].action`, 'Add, Remove or Modify', value);
}

function parseKey(value: unknown, base: string, at: number | string): string {
  if (typeof value !== 'string' || value.length === 0)
    return refuse(`${base}[${String(at)}].key`, 'a non-empty string', value);
  if (utf8Exceeds(value, KEY_SIZE_BYTES_MAX))
    refuseSize(`${base}[${String(at)}].key`, `${String(KEY_SIZE_BYTES_MAX)} bytes`);
  return value;
}

function parseGpuKey(value: unknown, base: string, at: number | string): string {
  const key = typeof value === 'number' ? String(value) : value;
  if (typeof key === 'string' && /^(0|[1-9]\d{0,9})$/.test(key) && Number(key) <= UINT32_MAX) return key;
  return refuse(`${base}[${String(at)}].key`, `a GPU's index, "0" to "${String(UINT32_MAX)}"`, value);
}

function parseValue(
  value: unknown,
  field: 'value' | 'previous',
  base: string,
  at: number | string,
): string | null {
  if (value === undefined || value === null) return null;
  if (typeof value !== 'string') return refuse(`${base}[${String(at)}].${field}`, 'a string or null', value);
  if (utf8Exceeds(value, VALUE_SIZE_BYTES_MAX)) {
    refuseSize(`${base}[${String(at)}].${field}`, `${String(VALUE_SIZE_BYTES_MAX)} bytes`);
  }
  return value;
}

// -- mounts and files -------------------------------------------------------------------------------------------

type PlainItem = Pick<DeltaItem, 'action' | 'if_missing' | 'key' | 'previous' | 'value'>;

function mountItem(json: JsonRecord, item: PlainItem, where: string): DeltaItem {
  const spec = parseMountSpec(json['spec'], `${where}.spec`, item.value, `${where}.value`);
  const previous = parseMountSpec(
    json['previous_spec'],
    `${where}.previous_spec`,
    item.previous,
    `${where}.previous`,
  );
  const cleared = parseCleared(json['cleared'], item.action, `${where}.cleared`);
  return {
    action: item.action,
    ...(cleared.length === 0 ? {} : { cleared }),
    ...(item.if_missing === true ? { if_missing: true } : {}),
    key: item.key,
    previous: previous === undefined ? item.previous : previous.source,
    ...(previous !== undefined && saysMoreThanSource(previous) ? { previous_spec: previous } : {}),
    ...(spec !== undefined && saysMoreThanSource(spec) ? { spec } : {}),
    value: spec === undefined ? item.value : spec.source,
  };
}

function parseCleared(json: unknown, action: DeltaAction, where: string): readonly MountAttribute[] {
  if (isAbsent(json)) return [];
  if (!Array.isArray(json)) return refuse(where, `an array of ${MOUNT_ATTRIBUTES.join(', ')}`, json);
  if (action !== 'Modify') return refuse(where, 'left out (only a Modify has it)', json);
  const named = json.map((attribute: unknown, at) =>
    oneOf(attribute, `${where}[${String(at)}]`, MOUNT_ATTRIBUTES),
  );
  return MOUNT_ATTRIBUTES.filter((attribute) => named.includes(attribute));
}

const saysMoreThanSource = (spec: MountSpec): boolean =>
  spec.fs_type !== '' || spec.options !== '' || spec.read_only;

function parseMountSpec(
  json: unknown,
  where: string,
  source: string | null,
  sourcePath: string,
): MountSpec | undefined {
  if (isAbsent(json)) return undefined;
  const isNamed = !isRecord(json) || !isAbsent(json['source']);
  const spec = mountSpec(isNamed ? json : { ...json, source }, where);
  if (source !== null && source !== spec.source)
    refuse(sourcePath, `the source in ${where} (${JSON.stringify(spec.source)})`, source);
  return spec;
}

function fileItem(json: JsonRecord, item: PlainItem, where: string): DeltaItem {
  if (!isAbsent(json['cleared']))
    refuse(`${where}.cleared`, 'left out (only mounts have it)', json['cleared']);
  const previous = parseFileSpec(json['previous_spec'], `${where}.previous_spec`);
  const spec = parseFileSpec(json['spec'], `${where}.spec`, item.action === 'Modify');
  if (spec !== undefined) checkFileSpec(spec, item.value, where);
  if (spec !== undefined) checkManagedFields(spec, item, where, item.action === 'Modify');
  return {
    action: item.action,
    ...(item.if_missing === true ? { if_missing: true } : {}),
    key: item.key,
    previous: item.previous,
    ...(previous === undefined ? {} : { previous_spec: previous }),
    ...(spec === undefined ? {} : { spec }),
    value: item.value,
  };
}

/** Returns an object with a value for each of the seven kinds. */
export function mapKinds<T>(of: (kind: DeltaKind) => T): { readonly [Kind in DeltaKind]: T } {
  return {
    mounts: of('mounts'),
    files: of('files'),
    network: of('network'),
    services: of('services'),
    kernel: of('kernel'),
    packages: of('packages'),
    gpu: of('gpu'),
  };
}

/** Compares keys by code units, which is the order in the effective configuration. */
export function compareKeys(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
