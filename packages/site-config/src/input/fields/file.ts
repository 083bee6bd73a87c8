/** The fields of a file, and their relation to the attributes that the journal stores. */
import { canonicalKey, type DeltaItem, type FileSpec } from '@pact-journal/journal-state';
import { SiteConfigError } from '../../errors.ts';
import { EDIT_FIELDS, lines } from './edits.ts';
import { formatMode, mode } from './mode.ts';
import {
  flag,
  matching,
  namesOf,
  parseFields,
  text,
  Unquoted,
  type Table,
  type ValueParser,
} from './values.ts';

const quoted =
  (what: string, example: string): ValueParser<string> =>
  (value, where) => {
    if (typeof value === 'string') return value;
    if (value instanceof Unquoted) return value.text;
    throw new SiteConfigError('invalidInput', `${where}: write the ${what} in quotes, such as "${example}"`);
  };

const unit = matching((name) => /^\w[\w:.@\\-]*$/u.test(name), 'a unit such as "slurmd"');

const units = namesOf((name, where) => canonicalKey('services', unit(name, where)));

export const FILE_FIELDS = {
  content: quoted('text', 'Welcome'),
  source: quoted('path', 'files/motd'),
  secret: flag,
  hash: text('sha256:9f86...'),
  mode,
  owner: matching((owner) => /^[^:\n]*(?::[^:\n]*)?$/u.test(owner), 'a user and a group such as "root:adm"'),
  template: flag,
  syntax: matching((name) => /^(?:liquid|plain|json)$/u.test(name), '"liquid", "plain" or "json"'),
  link: matching((path) => /^\P{Cc}+$/u.test(path), 'a path such as "/usr/share/zoneinfo/UTC"'),
  directory: flag,
  absent: flag,
  reload: units,
  restart: units,
  wait_for: units,
  lines,
  block: quoted('text', 'Port 22'),
  edit: matching((name) => /^(?:lines|block|none)$/u.test(name), '"lines", "block" or "none"'),
  drain: flag,
  together: flag,
  ...EDIT_FIELDS,
} satisfies Table & Record<Exclude<keyof FileSpec, 'target' | 'type'>, unknown>;

/** The fields of a file with a hash. `export` writes every owner that the journal has stored. */
export const HASHED_FILE_FIELDS = { ...FILE_FIELDS, owner: text('root:adm') };

/** Returns the part of an item that a table declares. `NewFiles` has already replaced the content and its `secret` by `hash`. */
export function fileOf(
  table: Table,
  where: string,
  isPartial = false,
): { readonly value: string | undefined; readonly spec: Table } {
  const {
    hash,
    secret,
    link,
    directory,
    absent,
    syntax,
    edit: named,
    ...spec
  } = parseFields(HASHED_FILE_FIELDS, table, where);
  const refusal = (reason: string): SiteConfigError =>
    new SiteConfigError('invalidInput', `${where}: ${reason}`);
  if (secret === true)
    throw refusal('secret: only a content can be secret: add content = "TEXT" or source = "FILE"');
  const [type, other] = namesGiven({ link, directory, absent, content: hash });
  if (other !== undefined) throw refusal(`${String(type)} and ${other} exclude each other: remove one`);
  if (syntax !== undefined && (syntax === 'json') === (spec.template === true))
    throw refusal(`syntax: "${syntax}" is ${syntax === 'json' ? 'not' : 'only'} for a template`);
  const hasOnlyAttributes =
    !isPartial && type === undefined && spec.template !== true && (spec.mode ?? spec.owner) !== undefined;
  const edit = named === 'none' ? undefined : (named ?? (hasOnlyAttributes ? 'attributes' : undefined));
  if (type === undefined || type === 'content')
    return { value: hash, spec: { ...spec, edit, syntax: syntax === 'plain' ? undefined : syntax } };
  const permissions = type === 'directory' ? {} : { mode: spec.mode, owner: spec.owner };
  const [useless] = namesGiven({ ...permissions, template: spec.template, syntax, edit });
  if (useless !== undefined) throw refusal(`${useless} has no effect together with ${type}: remove it`);
  return { value: undefined, spec: { ...spec, type, target: link } };
}

const namesGiven = (fields: Table): readonly string[] =>
  Object.keys(fields).filter((name) => fields[name] !== undefined && fields[name] !== false);

/** Returns the table that `fileOf` reads back as the same item. */
export function tableOfFile(
  hash: DeltaItem['value'],
  { mode, owner, template, syntax, type, target, edit, ...others }: FileSpec,
): Table {
  const fields: Table = {
    hash: hash || undefined,
    link: target,
    directory: type === 'directory',
    absent: type === 'absent',
    mode: mode === undefined ? undefined : formatMode(mode),
    owner: owner || undefined,
    template,
    syntax,
    // A capture records the mode of a file that it cannot read. Nodes do not apply that.
    edit:
      edit === 'attributes'
        ? undefined
        : (edit ?? (!hash && !type && (mode ?? owner) !== undefined && 'none')),
    ...others,
  };
  return Object.fromEntries(namesGiven(fields).map((name) => [name, fields[name]]));
}
