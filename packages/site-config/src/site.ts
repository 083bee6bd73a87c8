/** Reads a site file, which has one table per scope. */
import type { StateDelta } from '@pact-journal/journal-state';
import { SiteConfigError } from './errors.ts';
import { deltaOfDocument } from './input/delta-input.ts';
import { doubtsAbout } from './input/fields/doubts.ts';
import { isTable } from './input/fields/values.ts';
import { formatOf, parseFormat, type Format } from './input/formats.ts';
import { parseHostList } from './input/host-list.ts';
import { readInput, type InputContext } from './input/input.ts';
import { NewFiles } from './input/new-files.ts';
import { fromPactTables } from './input/pact-tables.ts';

/** What one table of a site file declares. */
export interface SiteTable {
  /** `nodes`: the expanded host list. `@NAME` in it stands for the nodes of a virtual cluster. */
  readonly scope: 'Global' | { readonly VCluster: string } | { readonly nodes: readonly string[] };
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
  readonly contents: readonly SiteContent[];
  /** Values that are valid, but probably not what the author meant. */
  readonly warnings: readonly string[];
}

/**
 * Reads and checks a site file, and the files that it names as `source`. The name gives the format: `.toml`, `.yaml`,
 * `.yml`, or else JSON. `-` is standard input. Rejects with a `SiteConfigError`.
 */
export async function readSiteFile(path: string): Promise<SiteFile> {
  const warnings: string[] = [];
  const files = new NewFiles();
  const out = { warn: (text: string) => void warnings.push(text) };
  const tables = await readTables({ stdin: process.stdin, out }, path, files);
  const all = await files.checked({ missingContents: async (hashes) => hashes });
  const contents = all.map(({ hash, path, content, secret = false }) => ({ hash, path, content, secret }));
  warnings.push(...tables.flatMap(({ delta, where }) => doubtsAbout(delta, where)));
  return { tables, contents, warnings };
}

/** Returns the tables of a site file. `files` gets the contents of its files. */
export async function readTables(
  context: InputContext,
  path: string,
  files: NewFiles,
  format?: Format,
): Promise<readonly SiteTable[]> {
  const input = await readInput(context, path);
  const site = parseFormat(input, format ?? formatOf(path), 'a site file');
  return tablesOfSite(site, input.name, context).map(({ scope, document, where }) => ({
    scope,
    where,
    delta: deltaOfDocument(files.takeFrom(document, path, where), where),
  }));
}

interface ScopeTable {
  readonly scope: SiteTable['scope'];
  readonly document: unknown;
  readonly where: string;
}

function tablesOfSite(site: unknown, name: string, { out }: InputContext): readonly ScopeTable[] {
  return tablesIn(site, name).flatMap(([part, table]): readonly ScopeTable[] => {
    const where = `${name}: ${part}`;
    switch (part) {
      case 'global':
        return [{ scope: 'Global', document: table, where }];
      case 'vclusters':
        return vclustersIn(table, where);
      case 'vcluster':
        return vclustersIn(table, where).map((each) => ({
          ...each,
          document: fromPactTables(each.document, (text) => out.warn(`${each.where}: ${text}`)),
        }));
      case 'nodes':
        return tablesIn(table, where).map(([list, document]) => ({
          scope: { nodes: parseHostList(where, list) },
          document,
          where: `${where} ${list}`,
        }));
      default:
        throw new SiteConfigError(
          'invalidInput',
          `${name}: unknown table "${part}": use global, vclusters or nodes`,
        );
    }
  });
}

const vclustersIn = (table: unknown, where: string): readonly ScopeTable[] =>
  tablesIn(table, where).map(([vcluster, document]) => ({
    scope: { VCluster: vcluster },
    document,
    where: `${where} ${vcluster}`,
  }));

function tablesIn(value: unknown, where: string): readonly (readonly [string, unknown])[] {
  if (isTable(value)) return Object.entries(value);
  throw new SiteConfigError('invalidInput', `${where}: expected a table`);
}
