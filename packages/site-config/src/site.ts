/** Reads a site: a file with one table per scope, or a folder with such a file. */
import { createHash } from 'node:crypto';
import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { GroupScope, StateDelta } from '@pact-journal/journal-state';
import { SiteConfigError } from './errors.ts';
import { deltaOfDocument, type ReadOptions } from './input/delta-input.ts';
import { doubtsAbout } from './input/fields/doubts.ts';
import { formatOf, parseFormat } from './input/formats.ts';
import { readInput, type InputContext, type InputText } from './input/input.ts';
import { withLine, withLines } from './input/lines.ts';
import { NewFiles } from './input/new-files.ts';
import { layoutOf, type SiteMembers } from './input/site-layout.ts';
import { checkWellFormed } from './input/well-formed.ts';

/** What one table of a site file declares. */
export interface SiteTable {
  /** `nodes`: the expanded host list. `@NAME` in it stands for the nodes of a group or a virtual cluster. */
  readonly scope:
    'Global' | { readonly VCluster: string } | GroupScope | { readonly nodes: readonly string[] };
  readonly delta: StateDelta;
  /** The file and the table, for messages. */
  readonly where: string;
}

/** The content of a declared file. The deltas contain only its hash. */
export interface SiteContent {
  readonly hash: string;
  /** Where the nodes will have the file. If several files have this content, it is one of them. */
  readonly path: string;
  readonly content: Uint8Array;
  readonly secret: boolean;
}

export interface SiteFile {
  readonly tables: readonly SiteTable[];
  /** The virtual clusters and groups that list their nodes. */
  readonly members: readonly SiteMembers[];
  readonly contents: readonly SiteContent[];
  /** Values that are valid, but probably not what the author meant. */
  readonly warnings: readonly string[];
}

export interface Site extends Pick<SiteFile, 'tables' | 'members'> {
  /** Marks the entries that `apply` commits, so that it can prune their values later. Standard input has none. */
  readonly id: string | undefined;
  /** True for a folder, and for a site with a name. A plain file can be rewritten for other scopes, so it covers only those that it has. */
  readonly isWhole?: boolean;
  /** Deleting a line removes its value, without `--prune`. */
  readonly isComplete?: boolean;
  /** `apply` refuses to overwrite a change that the site has never contained. */
  readonly refusesConflicts?: boolean;
  /** The site file, unless it is a pipe. */
  readonly file?: string;
  /** The declared fields of policies, by virtual cluster. */
  readonly policies?: ReadonlyMap<string, object>;
  /** The vital signs that a change of the site may end. */
  readonly acceptedLosses?: readonly string[];
}

/** The names of the site file in a folder. */
export const SITE_FILES = ['site.toml', 'site.yaml', 'site.yml', 'site.json'] as const;

/**
 * Reads and checks a site file or a folder with `site.toml`, and the files that it names as `source`. The name gives the format:
 * `.toml`, `.yaml`, `.yml`, or else JSON. `-` is standard input. Rejects with a `SiteConfigError`.
 */
export async function readSiteFile(path: string): Promise<SiteFile> {
  const warnings: string[] = [];
  const files = new NewFiles({ force: true });
  const out = { warn: (text: string) => void warnings.push(text) };
  // Programs have always received values that no node can use.
  const { tables, members } = await readSite({ stdin: process.stdin, out }, path, files, { force: true });
  const all = await files.checkedForSecrets({ missingContents: async (hashes) => hashes });
  const contents = all.map(({ hash, path, content, secret = false }) => ({ hash, path, content, secret }));
  return { tables, members, contents, warnings };
}

/** Reads a site and prints its warnings. `files` gets the contents of its files. */
export async function readSite(
  context: InputContext,
  given: string,
  files: NewFiles,
  options: ReadOptions = {},
): Promise<Site> {
  const path = siteFileAt(given);
  return siteIn(context, await readInput(context, path), path, files, options, path !== given);
}

/** `path`: the site file, to which sources are relative. */
export function siteIn(
  context: InputContext,
  input: InputText,
  path: string,
  files: NewFiles,
  options: ReadOptions,
  isFolder = false,
): Promise<Site> {
  const format = options.format ?? formatOf(path);
  const document = parseFormat(input, format, 'a site file');
  files.withLine = (message) => withLine(input, format, message);
  return withLines(input, format, () => {
    const { name, scopes, ...layout } = layoutOf(document, input.name, context);
    const tables = scopes.map(({ scope, document: table, where }) => {
      const delta = deltaOfDocument(files.takeFrom(table, path, where), where);
      if (options.force !== true) checkWellFormed(delta, where, (text) => context.out.warn(text));
      for (const doubt of doubtsAbout(delta, where)) context.out.warn(doubt);
      return { scope, where, delta };
    });
    const id = name === undefined ? idOfPath(path) : `site:${name}`;
    return {
      ...layout,
      id,
      isWhole: name !== undefined || isFolder,
      tables,
      ...(isFile(path) && { file: path }),
    };
  });
}

export function siteFileAt(path: string): string {
  if (path === '-' || !existsSync(path) || !statSync(path).isDirectory()) return path;
  const [found, other] = SITE_FILES.filter((name) => existsSync(join(path, name)));
  if (found !== undefined && other === undefined) return join(path, found);
  const problem =
    found === undefined
      ? 'has no site.toml: "pact-journal init" writes an example'
      : `has both ${found} and ${String(other)}: remove one`;
  throw new SiteConfigError('invalidInput', `${path}: ${problem}`);
}

const isFile = (path: string): boolean =>
  path !== '-' && statSync(path, { throwIfNoEntry: false })?.isFile() === true;

/** Two files with the same name in different folders are different sites. A pipe has no lasting path. */
function idOfPath(path: string): string | undefined {
  if (!isFile(path)) return undefined;
  return `site:${basename(path)}#${createHash('sha256').update(realpathSync(path)).digest('hex').slice(0, 8)}`;
}
