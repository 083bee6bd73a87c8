/** Writes what a journal declares as a site: `site.toml`, and the contents of its files below `files/`. */
import { isUtf8 } from 'node:buffer';
import { syntaxOf } from '@pact-journal/boot-files/internal/translation';
import { foldNames, type ComputeNodeId, type StateDelta } from '@pact-journal/journal-state';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { signOfSecret } from '@pact-journal/host-capture/internal/secrets';
import { accountIn } from '../input/accounts.ts';
import { documentOf } from '../input/configuration.ts';
import { isList, isTable, type Table } from '../input/fields/values.ts';
import { dataIn } from '../input/variables.ts';
import type { KnownContent } from '../plan/draft.ts';
import { writtenInterface } from '../plan/interfaces.ts';
import { deltaFrom } from '../plan/plan-site.ts';
import { byScope, type PartScope, type Present } from '../plan/present.ts';
import { siteKey } from '@pact-journal/journal-state/internal/effect';

export interface SiteExport {
  readonly document: Table;
  /** By their paths in the folder. */
  readonly files: ReadonlyMap<string, { readonly content: Uint8Array; readonly secret: boolean }>;
}

interface ExportOptions {
  /** The fields of policies, by virtual cluster. */
  readonly policies?: ReadonlyMap<string, Table>;
  /** There is no folder, so only variables and accounts lose their hashes. */
  readonly isOneFile?: boolean;
  /** Variables and accounts stay in the table of the files. */
  readonly keepsPaths?: boolean;
}

/** Returns the document of one scope, with its plain variables and accounts in their own tables. */
export const withSiteTables = (document: Table, contents: ReadonlyMap<string, KnownContent>): Table =>
  new Sources(contents, new Set()).replaceIn(document, undefined);

/** A file whose bytes are not in `contents` keeps its hash. Nodes that declare the same share a table. */
export function exportSite(
  { assignments, declarations, groups }: Present,
  contents: ReadonlyMap<string, KnownContent>,
  { policies = new Map<string, Table>(), isOneFile = false, keepsPaths = false }: ExportOptions = {},
): SiteExport {
  const secrets = declarations.filter(
    ({ kind, item }) => kind === 'files' && contents.get(item.value ?? '')?.secret === true,
  );
  const sources = new Sources(contents, new Set(secrets.map(({ item }) => item.key)));
  const tables = { vclusters: new Map<string, Table>(), groups: new Map<string, Table>() };
  const members = new Map<string, ComputeNodeId[]>();
  for (const [node, vcluster] of assignments)
    if (vcluster !== null) members.set(vcluster, pushed(members.get(vcluster), node));
  for (const [name, nodes] of members) tables.vclusters.set(name, { nodes: foldNames(nodes.sort()) });
  for (const [name, policy] of policies)
    tables.vclusters.set(name, { ...tables.vclusters.get(name), policy });
  for (const { name, nodes, order = 0 } of groups)
    tables.groups.set(name, { nodes: foldNames(nodes ?? []), order });

  const alike = new Map<string, ComputeNodeId[]>();
  let global: Table = {};
  for (const { scope, declared } of byScope(declarations).values()) {
    const stored = documentOf(written(scope, deltaFrom(declared.values())));
    const table = keepsPaths ? stored : sources.replaceIn(stored, isOneFile ? undefined : folderOf(scope));
    if (scope === 'Global') global = table;
    else if ('VCluster' in scope)
      tables.vclusters.set(scope.VCluster, { ...tables.vclusters.get(scope.VCluster), ...table });
    else if ('Group' in scope)
      tables.groups.set(scope.Group, { ...tables.groups.get(scope.Group), ...table });
    else alike.set(JSON.stringify(table), pushed(alike.get(JSON.stringify(table)), scope.Node));
  }
  const nodes = Object.fromEntries(
    Array.from(alike, ([table, names]) => [foldNames(names), JSON.parse(table) as Table]),
  );
  const parts = {
    global,
    vclusters: Object.fromEntries(tables.vclusters),
    groups: Object.fromEntries(tables.groups),
    nodes,
  };
  return {
    document: Object.fromEntries(Object.entries(parts).filter(([, part]) => Object.keys(part).length > 0)),
    files: sources.files,
  };
}

function pushed<Item>(list: Item[] = [], item: Item): Item[] {
  list.push(item);
  return list;
}

function written(scope: PartScope, delta: StateDelta): StateDelta {
  if (scope === 'Global') return delta;
  return {
    ...delta,
    network: delta.network.map((item) => ({ ...item, value: item.value && writtenInterface(item.value) })),
  };
}

function folderOf(scope: PartScope): string {
  if (scope === 'Global') return 'global';
  return 'VCluster' in scope
    ? `vclusters/${scope.VCluster}`
    : 'Group' in scope
      ? `groups/${scope.Group}`
      : `nodes/${scope.Node}`;
}

/** Names that every file system accepts, and that cannot leave the folder. */
const PLAIN_PATH = /^(?:\/(?!\.\.?(?:\/|$))[\w.@+=,:-]{1,200}){1,30}$/u;

/** Returns the value for the table `variables`, or undefined if only a file can declare the same. */
function variableIn(content: Uint8Array, { syntax, ...others }: Table): unknown {
  if (!isUtf8(content) || Object.keys(others).length > 0) return undefined;
  const text = Buffer.from(content).toString();
  return syntax === 'json' ? dataIn(text) : /^([^\p{Cc}]*)\n$/u.exec(text)?.[1];
}

function removedByTable({ files, ...others }: Table): Table {
  const tables = new Map<string, string[]>();
  for (const path of isList(files) ? files.map(String) : []) {
    const { kind, key } = siteKey({ kind: 'files', key: path });
    const [table, name] = /^[a-z_][\w-]{0,31}$/u.test(key) ? [kind, key] : ['files', path];
    tables.set(table, pushed(tables.get(table), name));
  }
  return { ...others, ...Object.fromEntries(tables) };
}

class Sources {
  readonly files = new Map<string, { readonly content: Uint8Array; readonly secret: boolean }>();
  readonly #contents: ReadonlyMap<string, KnownContent>;
  readonly #paths = new Map<string, string>();
  readonly #folders = new Set<string>();
  /** A public file with one of these paths needs `secret = false`, or it would become secret. */
  readonly #secretPaths: ReadonlySet<string>;

  constructor(contents: ReadonlyMap<string, KnownContent>, secretPaths: ReadonlySet<string>) {
    this.#secretPaths = secretPaths;
    this.#contents = contents;
  }

  /** Replaces each hash by a source, and moves plain variables and accounts to their own tables. */
  replaceIn(table: Table, folder: string | undefined): Table {
    const { files: declared, ...others } = table;
    const [files, variables] = [new Map<string, unknown>(), new Map<string, unknown>()];
    const accounts: Record<string, Table> = {};
    for (const [path, file] of Object.entries(isTable(declared) ? declared : {})) {
      const { hash, ...fields } = isTable(file) ? file : { hash: file };
      const { content, secret = false } = this.#contents.get(String(hash)) ?? {};
      const name = path.startsWith(VARIABLES_FOLDER) ? path.slice(VARIABLES_FOLDER.length) : '';
      const isDoubted =
        secret ||
        this.#secretPaths.has(path) ||
        (content !== undefined && signOfSecret(path, content) !== undefined);
      const variable =
        content !== undefined && !isDoubted && /^[\w-]+$/u.test(name)
          ? variableIn(content, fields)
          : undefined;
      const account = isDoubted || Object.keys(fields).length > 0 ? undefined : accountIn(path, content);
      // A variable can have the fields of a file.
      const keep = (value: unknown): unknown =>
        /^[\w-]+$/u.test(name) && typeof hash === 'string'
          ? variables.set(name, isTable(value) ? value : { hash })
          : files.set(path, value);
      if (content === undefined) keep(file);
      else if (account?.isExact === true)
        Object.assign((accounts[account.table] ??= {}), { [account.name]: account.fields });
      else if (variable !== undefined) variables.set(name, variable);
      else if (folder === undefined) keep(file);
      else
        keep({
          source: this.#store(String(hash), `/files/${folder}${path}`, { content, secret }),
          ...fields,
          ...(fields['template'] === true && syntaxOf(content) !== undefined
            ? { syntax: fields['syntax'] ?? 'plain' }
            : {}),
          ...(isDoubted ? { secret } : {}),
        });
    }
    return {
      ...(variables.size === 0 ? {} : { variables: Object.fromEntries(variables) }),
      ...accounts,
      ...others,
      ...(isTable(others['remove']) && { remove: removedByTable(others['remove']) }),
      ...(files.size === 0 ? {} : { files: Object.fromEntries(files) }),
    };
  }

  #store(
    hash: string,
    wanted: string,
    file: { readonly content: Uint8Array; readonly secret: boolean },
  ): string {
    const known = this.#paths.get(hash);
    if (known !== undefined) return known;
    const names = wanted.slice(1).split('/');
    const folders = names.slice(1).map((_, at) => names.slice(0, at + 1).join('/'));
    const isFree =
      PLAIN_PATH.test(wanted) &&
      !this.#folders.has(wanted.slice(1)) &&
      ![...folders, wanted.slice(1)].some((each) => this.files.has(each));
    const path = isFree ? wanted.slice(1) : `files/by-hash/${hash.replace('sha256:', '')}`;
    if (isFree) for (const each of folders) this.#folders.add(each);
    this.#paths.set(hash, path);
    this.files.set(path, file);
    return path;
  }
}
