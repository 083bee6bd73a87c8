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
    return Math.abs(value); // JSON has no -0.
  return refuse(where, 'permission bits, 0 to 4095 (0o7777)', value);
}

function parseTarget(json: unknown, path: string): string {
  const target = text(json, path, KEY_SIZE_BYTES_MAX - 1);
  return /^\P{Cc}+$/u.test(target) ? target : refuse(path, 'a path without control characters', json);
}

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

/**
 * - `option`: `set files` has an option with the name of the field.
 * - `directory`: a directory can have the field.
 * - `reaction`: it describes what happens around a change, so a manual commit keeps it, and the links in a source folder get it.
 * - `quoted`: plans print it as `name=JSON`.
 * - `lasting`: a `Modify` keeps it, whatever else it changes.
 */
type Trait = 'lasting' | 'option' | 'directory' | 'reaction' | 'quoted';

interface FileField<Value> {
  readonly parse: Parser<Value | undefined>;
  /** The version of the rules from which the parser accepts the field. */
  readonly level: number;
  readonly traits: readonly Trait[];
}

/** Defines every attribute of a file. Versions of Node differ in their regular expressions, so no parser compiles one. */
const FIELDS: { readonly [Name in keyof FileSpec]-?: FileField<FileSpec[Name]> } = {
  mode: { parse: parseMode, level: 0, traits: ['option', 'directory'] },
  owner: { parse: textOf(TEXT_SIZE_BYTES_MAX), level: 0, traits: ['option', 'directory'] },
  template: { parse: (json, path) => boolean(json, path) || undefined, level: 0, traits: ['option'] },
  syntax: {
    parse: (json, path) => oneOf(json, path, ['json', 'liquid'] as const),
    level: 5,
    traits: ['option'],
  },
  target: { parse: parseTarget, level: 5, traits: [] },
  type: {
    parse: (json, path) => oneOf(json, path, ['absent', 'directory', 'link'] as const),
    level: 5,
    traits: [],
  },
  reload: { parse: parseUnits, level: 5, traits: ['option', 'directory', 'reaction'] },
  restart: { parse: parseUnits, level: 5, traits: ['option', 'directory', 'reaction'] },
  edit: {
    parse: (json, path) => oneOf(json, path, ['attributes', 'block', 'lines'] as const),
    level: 10,
    traits: [],
  },
  part: { parse: parseLine, level: 12, traits: ['option'] },
  initial: { parse: boolean, level: 12, traits: ['option', 'quoted'] },
  purge: { parse: boolean, level: 10, traits: ['option', 'directory', 'quoted'] },
  replaces: { parse: linesOf('a list of regular expressions'), level: 10, traits: ['option', 'quoted'] },
  before: { parse: parseLine, level: 10, traits: ['option', 'quoted'] },
  after: { parse: parseLine, level: 10, traits: ['option', 'quoted'] },
  comment: { parse: parseLine, level: 10, traits: ['option', 'quoted'] },
  check: { parse: parseArguments, level: 10, traits: ['option', 'quoted'] },
  run: { parse: parseArguments, level: 10, traits: ['option', 'directory', 'reaction', 'quoted'] },
  wait_for: { parse: parseUnits, level: 12, traits: ['option', 'directory', 'reaction', 'quoted'] },
  timeout: {
    parse: (json, path) => integer(json, path, json === 0 ? 0 : 1, TIMEOUT_SECONDS_MAX),
    level: 10,
    traits: ['option', 'directory', 'reaction', 'quoted'],
  },
  drain: { parse: boolean, level: 14, traits: ['lasting', 'directory', 'reaction', 'quoted'] },
  together: { parse: boolean, level: 14, traits: ['lasting', 'directory', 'reaction', 'quoted'] },
};

const NAMES = Object.keys(FIELDS) as readonly (keyof FileSpec)[];
const OLDER_NAMES: readonly string[] = NAMES.filter((name) => FIELDS[name].level === 0);

export const fileFieldsWith = (trait: Trait): readonly (keyof FileSpec)[] =>
  NAMES.filter((name) => FIELDS[name].traits.includes(trait));

/** Returns the attributes with the trait `reaction`. Those that belong to `run` are left out without it. */
export function reactionsOf(
  spec: Readonly<Partial<Record<keyof FileSpec, unknown>>>,
): Readonly<Record<string, unknown>> {
  const given = spec.run === undefined ? { ...spec, timeout: undefined, wait_for: undefined } : spec;
  return Object.fromEntries(
    fileFieldsWith('reaction').flatMap((name) => (given[name] === undefined ? [] : [[name, given[name]]])),
  );
}

const isFieldSince =
  (level: number) =>
  (name: string): boolean =>
    Object.hasOwn(FIELDS, name) && FIELDS[name as keyof FileSpec].level >= level;
const [isSiteField, isManagedField] = [isFieldSince(5), isFieldSince(10)];

const fileSpec = objectOf<FileSpec>(
  Object.fromEntries(
    NAMES.map((name) => [name, optional<unknown>(FIELDS[name].parse)]),
  ) as FieldParsers<FileSpec>,
);

/** Returns undefined if there are no attributes. Only a partial spec, the one of a `Modify`, keeps empty lists. */
export function parseFileSpec(json: unknown, where: string, isPartial = false): FileSpec | undefined {
  // The text of a refusal is a part of the digest, so it must not suggest fields that the rules of a stored command lack.
  for (const name of isRecord(json) ? Object.keys(json) : [])
    if (!Object.hasOwn(FIELDS, name)) refuseField(where, name, OLDER_NAMES);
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

/** Returns a test whether an item of `files` has an attribute that needs at least this version of the rules. */
export const hasFieldsSince =
  (level: number) =>
  ({ spec, previous_spec }: DeltaItem): boolean =>
    Object.keys({ ...spec, ...previous_spec }).some(isFieldSince(level));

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
      const unknown = Object.keys(isRecord(spec) ? spec : {}).find((field) => !OLDER_NAMES.includes(field));
      if (unknown !== undefined && isSiteField(unknown))
        refuseField(`entry.state_delta.files[${String(at)}].${name}`, unknown, OLDER_NAMES);
    }
  });
}

const fieldOf = (json: unknown, name: string): unknown => (isRecord(json) ? json[name] : undefined);
