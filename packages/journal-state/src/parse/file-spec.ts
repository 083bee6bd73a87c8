/** Parses the attributes of a file. */
import { FILE_MODE_MAX, KEY_SIZE_BYTES_MAX, TEXT_SIZE_BYTES_MAX } from '../limits.ts';
import type { DeltaItem, FileSpec } from '../types.ts';
import { boolean, integer, isRecord, oneOf, refuse, refuseField, refuseSize, text } from './fields.ts';
import { arrayOf, objectOf, textOf, type FieldParsers, type Parser } from './object.ts';

const UNITS_MAX = 16;
const LIST_LENGTH_MAX = 64;
const TIMEOUT_SECONDS_MAX = 3600;

/** A shell script reads these names. None begins with `-`, which `systemctl` would take for an option. */
const UNIT = /^\w[\w:.@\\-]{0,254}$/u;

const optional =
  <Value>(parse: Parser<Value>): Parser<Value | undefined> =>
  (json, path) =>
    json === undefined || json === null ? undefined : parse(json, path);

const unitList = arrayOf(
  (json, path) =>
    typeof json === 'string' && UNIT.test(json)
      ? json
      : refuse(path, 'a unit such as "slurmd.service"', json),
  'an array of units',
);

function parseUnits(json: unknown, path: string): readonly string[] {
  const units = [...new Set(unitList(json, path))];
  return units.length > UNITS_MAX ? refuseSize(path, `${String(UNITS_MAX)} units`) : units;
}

function parseMode(value: unknown, where: string): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= FILE_MODE_MAX)
    return value;
  return refuse(where, 'permission bits, 0 to 4095 (0o7777)', value);
}

function parseTarget(json: unknown, path: string): string {
  const target = text(json, path, KEY_SIZE_BYTES_MAX - 1);
  return /^\P{Cc}+$/u.test(target) ? target : refuse(path, 'a path without control characters', json);
}

const OLDER_FIELDS = {
  mode: optional(parseMode),
  owner: optional(textOf(TEXT_SIZE_BYTES_MAX)),
  template: (json: unknown, path: string) => optional(boolean)(json, path) || undefined,
};

function parseLine(json: unknown, path: string): string {
  const line = text(json, path, KEY_SIZE_BYTES_MAX);
  return /[^\t\P{Cc}]|\p{Cs}/u.test(line) ? refuse(path, 'one line without control characters', json) : line;
}

const linesOf =
  (expected: string): Parser<readonly string[]> =>
  (json, path) => {
    const lines = arrayOf(parseLine, expected)(json, path);
    return lines.length > LIST_LENGTH_MAX ? refuseSize(path, `${String(LIST_LENGTH_MAX)} items`) : lines;
  };

const parseArguments = linesOf('a list of a program and its arguments, such as ["sshd", "-t"]');

/** The fields that need version 12. */
const TAKEOVER_FIELDS = {
  initial: optional(boolean),
  part: optional(parseLine),
  wait_for: optional(parseUnits),
};

/** The fields that need at least version 10. Versions of Node differ in their regular expressions, so `apply` compiles none. */
const MANAGED_FIELDS = {
  ...TAKEOVER_FIELDS,
  after: optional(parseLine),
  before: optional(parseLine),
  check: optional(parseArguments),
  comment: optional(parseLine),
  edit: optional((json, path) => oneOf(json, path, ['attributes', 'block', 'lines'] as const)),
  purge: optional(boolean),
  replaces: optional(linesOf('a list of regular expressions')),
  run: optional(parseArguments),
  timeout: optional((json, path) => integer(json, path, json === 0 ? 0 : 1, TIMEOUT_SECONDS_MAX)),
};

const isManagedField = (name: string): boolean => Object.hasOwn(MANAGED_FIELDS, name);

/** The fields that need at least version 5 of the rules. */
const SITE_FIELDS: FieldParsers<Omit<FileSpec, keyof typeof OLDER_FIELDS>> = {
  ...MANAGED_FIELDS,
  reload: optional(parseUnits),
  restart: optional(parseUnits),
  syntax: optional((json, path) => oneOf(json, path, ['json', 'liquid'] as const)),
  target: optional(parseTarget),
  type: optional((json, path) => oneOf(json, path, ['absent', 'directory', 'link'] as const)),
};

const isSiteField = (name: string): boolean => Object.hasOwn(SITE_FIELDS, name);

const fileSpec = objectOf<FileSpec>({ ...OLDER_FIELDS, ...SITE_FIELDS });

/** Returns undefined if there are no attributes. Only a partial spec, the one of a `Modify`, keeps empty lists. */
export function parseFileSpec(json: unknown, where: string, isPartial = false): FileSpec | undefined {
  // The text of a refusal is a part of the digest, so it must not suggest fields that older members lack.
  for (const name of isRecord(json) ? Object.keys(json) : [])
    if (!isSiteField(name) && !Object.hasOwn(OLDER_FIELDS, name))
      refuseField(where, name, Object.keys(OLDER_FIELDS));
  const spec = optional(fileSpec)(json, where) ?? {};
  return isPartial && Object.keys(spec).length > 0 ? spec : normalSpec(spec);
}

/** Returns the attributes in canonical order and without empty ones, or undefined if none is left. */
export function normalSpec(spec: {
  readonly [Name in keyof FileSpec]?: FileSpec[Name] | undefined;
}): FileSpec | undefined {
  const fields = Object.entries(spec)
    .filter(([, value]) => value !== undefined && !(Array.isArray(value) && value.length === 0))
    .filter(([name, value]) => Boolean(value) || !isManagedField(name))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return fields.length === 0 ? undefined : Object.fromEntries(fields);
}

/** Refuses attributes that contradict each other, or the content. */
export function checkFileSpec(spec: FileSpec, value: string | null, where: string): void {
  const { type, syntax, target, template } = spec;
  if ((type === 'link') !== (target !== undefined))
    refuse(
      `${where}.spec.target`,
      type === 'link' ? 'the path to which the link leads' : 'left out (only a link has it)',
      target,
    );
  if (syntax !== undefined && (syntax === 'liquid') !== (template === true))
    refuse(`${where}.spec.syntax`, 'liquid for a template, or json for another file', syntax);
  if (type === undefined) return;
  const why = `left out (the type is ${type})`;
  if (value !== null) refuse(`${where}.value`, why, value);
  const ofContent = ['template', 'syntax'] as const;
  for (const name of type === 'directory' ? ofContent : ([...ofContent, 'mode', 'owner'] as const))
    if (spec[name] !== undefined) refuse(`${where}.spec.${name}`, why, spec[name]);
}

/** Refuses fields of version 10 that do not fit the item. `isPartial`: a `Modify` can take the rest from the present item. */
export function checkManagedFields(
  given: FileSpec,
  { key, value }: Pick<DeltaItem, 'key' | 'value'>,
  where: string,
  isPartial = false,
): void {
  if (!Object.keys(given).some(isManagedField)) return;
  const spec = normalSpec(given) ?? {};
  const { check, edit, run, type } = spec;
  const demand = (name: keyof FileSpec, holds: boolean, expected: string): void => {
    if (spec[name] !== undefined && !holds) refuse(`${where}.spec.${name}`, expected, spec[name]);
  };
  const isFragment = edit === 'lines' || edit === 'block';
  demand(
    'check',
    check?.slice(1).some((word) => word.includes('%s')) === true,
    'a command with %s for the new file',
  );
  for (const name of ['check', 'run'] as const)
    demand(name, spec[name]?.[0] !== '', 'a command that begins with a program');
  demand('replaces', spec.replaces?.includes('') !== true, 'a list without an empty expression');
  demand('before', spec.after === undefined, 'left out (the item has after)');
  demand('edit', type === undefined && spec.syntax !== 'json', 'left out (only a regular file has it)');
  if (edit !== undefined && isFragment === (value === null))
    refuse(
      `${where}.value`,
      isFragment ? `the hash of the ${edit}` : 'left out (the edit is attributes)',
      value,
    );
  demand('template', edit !== 'attributes', 'left out (the edit is attributes)');
  const [, part] = /[^/]#([\w-]{1,64})$/u.exec(key) ?? [];
  demand('part', spec.part === part, 'letters, digits, _ and -, with which the key ends after a #');
  if (isPartial) return;
  demand('initial', value !== null && edit === undefined, 'left out (only a whole content has it)');
  demand('wait_for', run !== undefined, 'left out (the item has no run)');
  demand('edit', isFragment || (spec.mode ?? spec.owner) !== undefined, 'given with a mode or an owner');
  demand('check', value !== null, 'left out (only a content, lines or a block have it)');
  demand('timeout', (check ?? run) !== undefined, 'left out (the item has neither check nor run)');
  demand('purge', type === 'directory', 'left out (only a directory has it)');
  demand('replaces', edit === 'lines', 'left out (only lines have it)');
  demand('comment', edit === 'block', 'left out (only a block has it)');
  for (const name of ['before', 'after', 'part'] as const)
    demand(name, isFragment, 'left out (only lines or a block have it)');
}

/** Returns true if an item of `files` has an attribute that needs version 10 of the rules. */
export const hasManagedFields = ({ spec, previous_spec }: DeltaItem): boolean =>
  Object.keys({ ...spec, ...previous_spec }).some(isManagedField);

export const hasTakeoverFields = ({ spec, previous_spec }: DeltaItem): boolean =>
  Object.keys({ ...spec, ...previous_spec }).some((name) => Object.hasOwn(TAKEOVER_FIELDS, name));

/** Returns true if an item of `files` has an attribute that needs version 5 of the rules. */
export const hasSiteFields = ({ spec, previous_spec }: DeltaItem): boolean =>
  Object.keys({ ...spec, ...previous_spec }).some(isSiteField);

/** Refuses the attributes of version 5 in an unparsed command, with the words of the older rules. */
export function refuseSiteFields(command: unknown): void {
  const files = ['entry', 'state_delta', 'files'].reduce(fieldOf, command);
  if (!Array.isArray(files)) return;
  files.forEach((item: unknown, at) => {
    for (const name of ['previous_spec', 'spec']) {
      const spec = fieldOf(item, name);
      const unknown = Object.keys(isRecord(spec) ? spec : {}).find(
        (field) => !Object.hasOwn(OLDER_FIELDS, field),
      );
      if (unknown !== undefined && isSiteField(unknown))
        refuseField(`entry.state_delta.files[${String(at)}].${name}`, unknown, Object.keys(OLDER_FIELDS));
    }
  });
}

const fieldOf = (json: unknown, name: string): unknown => (isRecord(json) ? json[name] : undefined);
