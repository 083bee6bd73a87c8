/** Describes one item, and a change of it, as a site file declares it. No text has the hash of a content. */
import type { DeltaItem, DeltaKind } from '../types.ts';
import { isFileTable, siteKey } from '../config/site-kinds.ts';
import type { ItemEffect } from './types.ts';
import { fileFieldsWith } from '../parse/file-spec.ts';

export interface EffectLine {
  readonly style: 'added' | 'changed' | 'kind' | 'plain' | 'quiet' | 'removed';
  /** 0 for a fact or a kind, 1 for a key, and 2 for a line of a file. */
  readonly depth: number;
  readonly text: string;
}

export interface Wording {
  /** The most keys per kind, and lines per file. `hint` tells how to see the others. */
  readonly limits?: { readonly items: number; readonly lines: number; readonly hint: string };
  /** Changes how keys are written. */
  readonly mark?: (key: string) => string;
  /** By their hashes: the contents for which `wantedContents` asks. Null stands for a secret. */
  readonly contents?: ReadonlyMap<string, string | null> | undefined;
  /** Returns the readable name of an author. */
  readonly nameOf?: (principal: string) => string;
}

export interface StoredItem extends Pick<DeltaItem, 'key' | 'value'> {
  readonly kind: DeltaKind;
  readonly spec?: DeltaItem['spec'];
  readonly previous?: string | null;
}

type Fields = Readonly<Record<string, unknown>>;

const VALUE_LENGTH_MAX = 100;
const EDITS = { attributes: 'only the attributes', block: 'only a block', lines: 'only some lines' };
const QUOTED = fileFieldsWith('quoted');
/** A change of a longer variable is a diff. */
const VARIABLE_LENGTH_MAX = 500;
/** The other fields of an account follow by name. */
const FIRST_FIELDS = ['uid', 'gid', 'group', 'groups', 'members'];
const FILE = 'file';

export const line = (text: string, style: EffectLine['style'] = 'plain', depth = 0): EffectLine => ({
  style,
  depth,
  text,
});

const cut = (text: string, lengthMax: number): string =>
  text.length > lengthMax ? `${text.slice(0, lengthMax - 1)}…` : text;

/** Returns the value of a key and the details in its spec, for example the type and the options of a mount. */
export function describeValue(
  kind: DeltaKind,
  value: string | null,
  spec: DeltaItem['spec'],
  lengthMax = VALUE_LENGTH_MAX,
): string {
  const text =
    value === null
      ? '(none)'
      : cut(kind === 'files' ? value.slice(0, 'sha256:'.length + 12) : value, lengthMax);
  if (spec === undefined) return text;
  if ('source' in spec) {
    const attributes = [spec.fs_type, spec.options, spec.read_only ? 'read-only' : ''];
    return [text, ...attributes.filter((attribute) => attribute !== '')].join(' ');
  }
  const mode = spec.mode === undefined ? '' : ` 0${spec.mode.toString(8)}`;
  const content =
    spec.type === 'link'
      ? `-> ${cut(spec.target ?? '', lengthMax)}`
      : (spec.type ?? (spec.edit ? `${EDITS[spec.edit]}${value === null ? '' : ` ${text}`}` : text));
  const units = (['reload', 'restart'] as const).map((verb) =>
    spec[verb]?.length ? `${verb}=${spec[verb].join(',')}` : undefined,
  );
  const quoted = QUOTED.flatMap((name) =>
    spec[name] === undefined ? [] : `${name}=${JSON.stringify(spec[name])}`,
  );
  const details = [spec.owner, spec.syntax, spec.template && 'template', ...units, ...quoted];
  return [content + mode, ...details.filter((detail) => detail !== undefined)].join(' ');
}

/** Returns the hashes of the variables and accounts among the items. Their words need the contents. */
export const wantedContents = (items: readonly StoredItem[]): readonly string[] => [
  ...new Set(
    items.flatMap((item) =>
      isFileTable(siteKey(item).kind) ? [item.value ?? [], item.previous ?? []].flat() : [],
    ),
  ),
];

/** Returns the text of a variable or an account. Returns undefined if more than its content decides what a node gets. */
function plainContent({ spec = {}, value }: StoredItem, { contents }: Wording): string | null | undefined {
  return Object.keys(spec).every((name) => name === 'syntax') ? contents?.get(value ?? '') : undefined;
}

export function fieldsOf(item: StoredItem, wording: Wording): Fields | undefined {
  if (!['users', 'unix_groups'].includes(siteKey(item).kind)) return undefined;
  try {
    const json: unknown = JSON.parse(plainContent(item, wording) ?? '');
    // Formatting a deeper value could exhaust the stack.
    const isFlat = (value: unknown): boolean => [value].flat().every((each) => typeof each !== 'object');
    return typeof json === 'object' &&
      json !== null &&
      !Array.isArray(json) &&
      Object.values(json).every(isFlat)
      ? (json as Fields)
      : undefined;
  } catch {
    return undefined;
  }
}

const namesIn = (fields: Fields): readonly string[] => [
  ...FIRST_FIELDS.filter((name) => name in fields),
  ...Object.keys(fields)
    .filter((name) => !FIRST_FIELDS.includes(name))
    .sort(),
];

/** Quotes a text that could be read as several values or fields. */
const word = (value: unknown): string =>
  typeof value === 'string' && /^[\w./@+$-]+$/u.test(value) ? value : JSON.stringify(value);

const fieldWords = (value: unknown, separator: string): string =>
  [value ?? []].flat().map(word).join(separator) || '(none)';

/** Returns the fields of an account, the text of a variable, the attributes of a file, or the value of any other item. */
export function valueWords(item: StoredItem, wording: Wording = {}, lengthMax = VALUE_LENGTH_MAX): string {
  const { kind, spec, value } = item;
  const table = siteKey(item).kind;
  const fields = fieldsOf(item, wording);
  if (fields !== undefined)
    return cut(
      namesIn(fields)
        .map((name) => `${word(name)}=${fieldWords(fields[name], ',')}`)
        .join(' '),
      lengthMax,
    );
  const { template, ...others } = { template: false, ...spec };
  const content = isFileTable(table) ? plainContent({ ...item, spec: others }, wording) : undefined;
  if (content === null) return '(secret)';
  if (table !== 'variables' || content === undefined)
    return describeValue(kind, kind === 'files' ? value && FILE : value, spec, lengthMax);
  const text = content.replace(/\n$/u, '');
  return (
    cut(/^$|^\s|\s$|\n/u.test(text) ? JSON.stringify(text) : text, lengthMax) +
    (template ? ' (template)' : '')
  );
}

/** Returns the name and the value of an item without its kind, such as `owner = Site team` or `oncall uid=2001`. */
export function describeItem(item: StoredItem, wording: Wording = {}, lengthMax = VALUE_LENGTH_MAX): string {
  const name = (wording.mark ?? String)(siteKey(item).key);
  const value = valueWords(item, wording, lengthMax);
  if (fieldsOf(item, wording) !== undefined) return `${name} ${value}`.trimEnd();
  return item.kind === 'files' && value === FILE ? name : `${name} = ${value}`;
}

export const formerOf = ({ key, kind, previous, previous_spec }: ItemEffect): StoredItem => ({
  key,
  kind,
  value: previous,
  spec: previous_spec,
});

/** Returns true if the line of a change has the whole contents, so that a diff adds nothing. */
export function isSaidInFull(item: ItemEffect, wording: Wording): boolean {
  const isSaid = (side: StoredItem): boolean =>
    side.value === null ||
    fieldsOf(side, wording) !== undefined ||
    (siteKey(item).kind === 'variables' &&
      (plainContent(side, wording)?.length ?? Infinity) <= VARIABLE_LENGTH_MAX);
  return (
    isFileTable(siteKey(item).kind) && item.value !== item.previous && isSaid(item) && isSaid(formerOf(item))
  );
}

/** Returns text such as `groups: ops -> ops, sudo`, or an empty one unless both sides are accounts with other fields. */
function changedFields(item: ItemEffect, wording: Wording): string {
  const [from, to] = [fieldsOf(formerOf(item), wording), fieldsOf(item, wording)];
  if (from === undefined || to === undefined) return '';
  return namesIn({ ...from, ...to })
    .map((name) => [name, fieldWords(from[name], ', '), fieldWords(to[name], ', ')] as const)
    .flatMap(([name, old, now]) => (old === now ? [] : `${word(name)}: ${old} -> ${now}`))
    .join('; ');
}

/** Returns a line such as `~ vm.swappiness = 10 (was 60)`. `before` introduces the previous value. Values are never cut. */
export function itemWords(item: ItemEffect, given: Wording = {}, before = 'was'): EffectLine {
  const { action, diff, kind, left_out, note } = item;
  const wording = diff === undefined || isSaidInFull(item, given) ? given : { ...given, contents: undefined };
  const name = (wording.mark ?? String)(siteKey(item).key);
  const whole = describeItem(item, wording, Infinity);
  const [value, old] = [valueWords(item, wording, Infinity), valueWords(formerOf(item), wording, Infinity)];
  const previous = item.previous !== null || item.previous_spec !== undefined ? ` (${before} ${old})` : '';
  if (action === 'Unset') return line(`○ ${name} (not set here)`, 'changed', 1);
  if (item.same_value === true)
    return line(`○ ${action === 'Remove' ? `${name} stays absent` : whole} (now set here)`, 'quiet', 1);
  if (action === 'Remove')
    return line(`- ${name}${kind === 'files' && old === FILE ? '' : previous}`, 'removed', 1);
  if (action === 'Add') return line(`+ ${whole}`, 'added', 1);
  const fields = changedFields(item, wording);
  if (fields !== '') return line(`~ ${name} ${fields}`, 'changed', 1);
  if (kind !== 'files' || value !== old) return line(`~ ${name} = ${value}${previous}`, 'changed', 1);
  const hasDetails = (diff ?? note ?? left_out) !== undefined;
  if (item.value === item.previous)
    return line(hasDetails ? `~ ${name} (same declaration, other result)` : `~ ${whole}`, 'changed', 1);
  return line(hasDetails ? `~ ${whole}` : `~ ${whole} (other content)`, 'changed', 1);
}
