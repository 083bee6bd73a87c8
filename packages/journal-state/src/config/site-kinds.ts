/** The tables of a site file. The journal stores three of them as files below `/etc/pact`. */
import { inRevertWords } from './revert-words.ts';
import { VARIABLES_FOLDER } from './template.ts';
import { DELTA_KINDS, type DeltaKind } from '../types.ts';

const STORED_AS_FILES = {
  variables: VARIABLES_FOLDER,
  users: '/etc/pact/users/',
  unix_groups: '/etc/pact/groups/',
} as const;

type FileTable = 'variables' | 'users' | 'unix_groups';
export type SiteKind = DeltaKind | FileTable;

const FILE_TABLES = Object.keys(STORED_AS_FILES) as readonly FileTable[];
export const SITE_KINDS: readonly SiteKind[] = [...FILE_TABLES, ...DELTA_KINDS];

export const isFileTable = (kind: string): kind is FileTable => Object.hasOwn(STORED_AS_FILES, kind);

/** Returns the kind under which the journal stores the items of a table. */
export const storedKind = (kind: SiteKind): DeltaKind => (isFileTable(kind) ? 'files' : kind);

/** Returns the table and the name under which a site declares a stored key. */
export function siteKey<Kind extends string>({
  kind,
  key,
}: {
  readonly kind: Kind;
  readonly key: string;
}): { readonly kind: FileTable | Kind; readonly key: string } {
  const table =
    kind === 'files' ? FILE_TABLES.find((each) => key.startsWith(STORED_AS_FILES[each])) : undefined;
  const name = table && key.slice(STORED_AS_FILES[table].length);
  return table === undefined || !name || name.includes('/') ? { kind, key } : { kind: table, key: name };
}

/** Returns text such as `users oncall` or `kernel vm.swappiness`. */
export function itemName(stored: { readonly kind: string; readonly key: string }): string {
  const { kind, key } = siteKey(stored);
  return `${kind} ${key}`;
}

/** A node reports a lost vital sign as a difference of pact-node.service. */
const lossWords = (sign: string): string =>
  sign.replace(/^(login:)?(.*?)([,;)]?)$/u, (_, login: string | undefined, name: string, end: string) =>
    login === undefined ? `${name} has stopped working${end}` : `${name} can no longer log in${end}`,
  );

/** Replaces the stored names of items, such as `files /etc/pact/users/ada`, and the stored words for a revert, in the text of a node or a member. */
export const inSiteWords = (text: string): string =>
  inRevertWords(text)
    .replaceAll(/services:? pact-node\.service: misses (\S+)(?: differs)?/gu, (_, sign: string) =>
      lossWords(sign),
    )
    .replaceAll(
      /(?:\bfiles:? |(?<![\w/.-])(?<!item:))(\/etc\/pact\/\w+\/[^\s:;,)"]+)/gu,
      (whole, key: string) =>
        siteKey({ kind: 'files', key }).kind === 'files' ? whole : itemName({ kind: 'files', key }),
    );
