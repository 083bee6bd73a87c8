/** The types of items that a member sends. */
import type { FileSpec } from '@pact-journal/journal-state';
import * as field from './fields.ts';
import { itemFormat, type BundleItem, type FieldsOf, type ItemFormat, type ItemHead } from './lines.ts';

type OfSpec<Field extends keyof FileSpec> = { readonly [Name in Field]?: FileSpec[Name] | undefined };

export type EditRules = OfSpec<'edit' | 'replaces' | 'before' | 'after' | 'comment' | 'part'> & {
  /** Only the node adds these. Their contents follow the edit's own one, and begin at the byte `start`. */
  readonly parts?: readonly (EditRules & { readonly start: number })[] | undefined;
};

const [path, sha256, isSecret] = [field.text, field.text, field.flag('secret', 'public')];
/** `USER:GROUP`, as names or numbers. */
const owner = field.text;

const wholeFile = { path, sha256, mode: field.mode, owner, isSecret };
/** Without a mode, a user or a group, the path keeps the one that it has. */
const edit = { path, sha256, mode: field.modeOrEmpty, owner, isSecret, rules: field.json<EditRules>() };

export const FILE = itemFormat('file', wholeFile);
export const INITIAL = itemFormat('initial', wholeFile);
export const LINK = itemFormat('link', { path, target: field.text });
export const DIRECTORY = itemFormat('directory', { path, mode: field.mode, owner });
export const ABSENT = itemFormat('absent', { path });
export const EDIT = itemFormat('edit', edit);
/** Its `path` ends with `#NAME`. The node joins all parts of a path to one edit. */
export const PART = itemFormat('part', edit);
export const PURGE = itemFormat('purge', { path });
export const COMMANDS = itemFormat('commands', {
  path,
  commands: field.json<OfSpec<'check' | 'run' | 'timeout' | 'wait_for'>>(),
});
/** Says that the file with this path declares a user or a group. */
export const ACCOUNT = itemFormat('account', { path });
/** `version` can be `*` for any, or `-` for none. A node that manages packages derives an item for each `role`. */
export const PACKAGE = itemFormat('package', {
  packageName: field.text,
  version: field.text,
  role: field.optional,
});
/** `pattern` is below /proc/sys. Without a value, the node only keeps the original. */
export const SYSCTL = itemFormat('sysctl', { pattern: field.text, value: field.optional });
export const HOSTNAME = itemFormat('hostname', { hostname: field.text });
export const COMMAND_LINE = itemFormat('cmdline', { parameters: field.text });
/** `files`: a digest of its files, which are separate items. */
export const INTERFACE = itemFormat('interface', {
  device: field.text,
  macAddress: field.orNone,
  mtu: field.orNone,
  addresses: field.words,
  isOptional: field.flag('optional', 'required'),
  files: field.text,
});
export const MOUNT = itemFormat('mount', {
  /** The mount point, or the device for swap. */
  where: field.text,
  /** As the kernel prints it. */
  printedWhere: field.text,
  /** The unit that starts it. Undefined with `noauto`. */
  unit: field.orNone,
  typePattern: field.text,
  source: field.orNone,
  isReadOnly: field.flag('ro', 'rw'),
  /** A digest of its unit files, which are separate items. */
  files: field.text,
});
/** `state`: `enabled`, `disabled` or `masked`. */
export const UNIT = itemFormat('unit', { unit: field.text, state: field.text });
export const OMITTED = itemFormat('omitted', { reason: field.text });

const PATH_FORMATS = [FILE, INITIAL, LINK, DIRECTORY, ABSENT, EDIT, PART, PURGE] as const;
const FORMATS = [
  ...PATH_FORMATS,
  ...([COMMANDS, ACCOUNT, PACKAGE, SYSCTL, HOSTNAME, COMMAND_LINE, INTERFACE, MOUNT, UNIT, OMITTED] as const),
] as const;

type Tagged<Format> = Format extends { readonly type: infer Type }
  ? FieldsOf<Format> & { readonly type: Type }
  : never;

/** The type and the fields of any item that a member sends. */
export type SentFields = Tagged<(typeof FORMATS)[number]>;

const BY_TYPE = new Map<string, ItemFormat<object>>(FORMATS.map((format) => [format.type, format]));
const PATH_TYPES = new Set<string>(PATH_FORMATS.map(({ type }) => type));

export const encodeItem = (head: ItemHead, fields: SentFields): string =>
  BY_TYPE.get(fields.type)?.lineOf(head, fields) ?? '';

/** Its key is a path of the node. */
export const isPath = ({ type }: { readonly type: string }): boolean => PATH_TYPES.has(type);

/** Returns the item if it has a content. */
export const withContent = (item: BundleItem): ReturnType<typeof FILE.read> | ReturnType<typeof EDIT.read> =>
  FILE.read(item) ?? EDIT.read(item) ?? INITIAL.read(item) ?? PART.read(item);
