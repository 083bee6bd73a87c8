/** Finds out whether a new content replaces or overrides a secret, and which nodes have secrets. */
import type { KeyCell } from '../config/cell.ts';
import { partsWithFiles } from '../parse/change-parts.ts';
import type { Layer } from '../config/layer.ts';
import { layersOf } from '../config/layers-of.ts';
import { VersionReader } from '../config/resolve.ts';
import { scopesIn, type LayerScope, scopeKey } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import type { ConfigEntry } from '../types.ts';
import { fileTargets, scopeOfKey, type FilePlan, type FileTarget } from './file-targets.ts';

/** `unclear`: the path is secret in some scopes, and only the author knows whether the new content is secret too. */
export type SecrecyVerdict = 'public' | 'secret' | 'unclear';

type Access = 'public' | 'secret' | undefined;

/** Limits the entries that are read for a file whose newest versions have no content. */
const VERSIONS_MAX = 8;
/** For a path in more scopes, it is faster to look at the scopes of a change. */
const SCANNED_CELLS_MAX = 1_000;
/** The logs of a node can still quote the secrets of this many rollouts, although they were undone. */
const RECENT_ROLLOUTS = 20;

/** Returns the files of an entry, or of its change. @internal */
export function filePlanOf({
  change,
  scope = 'Global',
  state_delta: delta,
}: Partial<Pick<ConfigEntry, 'change' | 'scope' | 'state_delta'>>): FilePlan {
  if (change !== undefined) return { ...change, parts: [...partsWithFiles(change)] };
  return { parts: delta?.files.length ? scopesIn(scope).map((each) => ({ scope: each, delta })) : [] };
}

/** Maps a path to the scopes that will declare a secret there. */
type Planned = Map<string, Set<string>>;

/** Caches its results, so it is valid only until the next entry or the next secret. */
export class Secrecy {
  readonly #tables: Tables;
  /** The secret files of waiting requests and rollouts. They outlast this object. */
  readonly #ofRecords: WeakMap<object, readonly FileTarget[]>;
  readonly #cells = new Map<string, Record<'public' | 'secret', KeyCell[]>>();
  readonly #layers = new Map<Layer, boolean>();
  #waiting: Planned | undefined;
  #rolledOut: ReadonlySet<string> | undefined;

  constructor(tables: Tables, earlier?: Secrecy) {
    this.#tables = tables;
    this.#ofRecords = earlier === undefined ? new WeakMap() : earlier.#ofRecords;
  }

  /** Returns false only if no scope has or awaits a secret at this path. */
  mayBeSecret(path: string): boolean {
    const count = this.#tables.scopes.keys.find('files', path)?.cells.length ?? 0;
    return count > SCANNED_CELLS_MAX || this.#cellsAt(path).secret.length > 0 || this.#planned().has(path);
  }

  /** Returns true if a scope has replaced a secret with this hash, whose content is still missing. */
  isAwaited(path: string, hash: string): boolean {
    return this.#cellsAt(path).secret.some((cell) => cell.declared?.value === hash);
  }

  /** `secrets`: the secret files of the same change. `isSeen` returns false for scopes that the author cannot read. */
  judge(
    secrets: readonly FileTarget[],
    isSeen: (scope: LayerScope) => boolean = () => true,
  ): (target: FileTarget) => SecrecyVerdict {
    const planned = [this.#planned(), plannedBy(secrets)];
    const reader = new VersionReader(this.#tables.entries);
    return ({ path, scopes }) => {
      const [own, ...joined] = scopes.map(scopeOfKey);
      if (own === undefined) return this.#inAnyScope(path, isSeen);
      const key = this.#tables.scopes.keys.find('files', path);
      const accessIn = (scope: LayerScope): Access => {
        if (planned.some((each) => each.get(path)?.has(scopeKey(scope)))) return 'secret';
        const cell = key && this.#tables.scopes.find(scope)?.cell(key);
        return cell && isSeen(scope) ? this.#accessOf(cell, reader) : undefined;
      };
      const replaced = accessIn(own);
      if (replaced !== undefined) return replaced;
      const members = own !== 'Global' && 'Group' in own ? (this.#tables.groups.get(own.Group) ?? []) : [];
      const overridden = [own, ...joined, ...members.map((Node) => ({ Node }))].map((scope) =>
        this.#chainOf(scope).map(accessIn).find(Boolean),
      );
      if (overridden.includes('secret')) return 'secret';
      if (overridden.includes('public') || (own !== 'Global' && !('VCluster' in own))) return 'public';
      const isBelow = ({ scope }: KeyCell): boolean =>
        isSeen(scope) && (own === 'Global' || this.#isIn(scope, own.VCluster));
      return this.#cellsAt(path).secret.some(isBelow) ? 'unclear' : 'public';
    };
  }

  /** Returns true if a scope of the node declares a secret, or if a recent rollout has tried one there. */
  hasSecrets(Node: string): boolean {
    const { contents, rollouts } = this.#tables;
    if (contents.secretCount === 0) return false;
    const rolledOut = (this.#rolledOut ??= new Set(
      [...[...rollouts.all.values()].slice(-RECENT_ROLLOUTS), ...rollouts.uncommitted].flatMap((record) =>
        this.#secretsOf(record, record.id).flatMap(({ scopes }) => scopes),
      ),
    ));
    const declaresOne = (layer: Layer): boolean => {
      const found =
        this.#layers.get(layer) ??
        layer.cells('files').some((cell) => contents.access(cell.declared?.value ?? '') === 'secret');
      this.#layers.set(layer, found);
      return found;
    };
    return (
      layersOf(this.#tables, { Node }).some(declaresOne) ||
      this.#chainOf({ Node }).some((scope) => rolledOut.has(scopeKey(scope)))
    );
  }

  #inAnyScope(path: string, isSeen: (scope: LayerScope) => boolean): SecrecyVerdict {
    const has = (access: 'public' | 'secret'): boolean =>
      this.#cellsAt(path)[access].some(({ scope }) => isSeen(scope));
    if (!has('secret') && !Array.from(this.#planned().get(path) ?? [], scopeOfKey).some(isSeen))
      return 'public';
    return has('public') ? 'unclear' : 'secret';
  }

  /** Returns a scope and those that it inherits from, the narrowest first. Unlike `layersOf`, it includes scopes without entries. */
  #chainOf(scope: LayerScope): readonly LayerScope[] {
    if (scope === 'Global' || !('Node' in scope)) return [scope, 'Global'];
    const VCluster = this.#tables.nodes.assignment(scope.Node);
    const groups = Array.from(this.#tables.groups.of(scope.Node), (Group) => ({ Group })).reverse();
    return [scope, ...groups, ...(VCluster === null ? [] : [{ VCluster }]), 'Global'];
  }

  #isIn(scope: LayerScope, vcluster: string): boolean {
    if (scope === 'Global' || 'VCluster' in scope) return false;
    const nodes = 'Node' in scope ? [scope.Node] : (this.#tables.groups.get(scope.Group) ?? []);
    return nodes.some((node) => this.#tables.nodes.assignment(node) === vcluster);
  }

  /** An empty file, a link or a hash without its content keeps the access of the version before. */
  #accessOf(cell: KeyCell, reader: VersionReader): Access {
    const { contents } = this.#tables;
    let count = 0;
    for (const version of cell.versions()) {
      const declared = reader.read(cell, version);
      if (declared === undefined || declared === null) return undefined;
      const hash = declared.value ?? '';
      if (contents.sizeOf(hash) > 0) return contents.access(hash);
      if ((count += 1) === VERSIONS_MAX) return undefined;
    }
    return undefined;
  }

  #cellsAt(path: string): Record<'public' | 'secret', readonly KeyCell[]> {
    const known = this.#cells.get(path);
    if (known !== undefined) return known;
    const found: Record<'public' | 'secret', KeyCell[]> = { public: [], secret: [] };
    const key = this.#tables.scopes.keys.find('files', path);
    if (key === undefined || this.#tables.contents.secretCount === 0) return found;
    const reader = new VersionReader(this.#tables.entries);
    for (const cell of key.cells) {
      const access = this.#accessOf(cell, reader);
      if (access !== undefined) found[access].push(cell);
    }
    this.#cells.set(path, found);
    return found;
  }

  #planned(): Planned {
    const { approvals, rollouts } = this.#tables;
    return (this.#waiting ??= plannedBy([
      ...[...approvals.all()].flatMap((request) => this.#secretsOf(request, request.sequence)),
      ...rollouts.uncommitted.flatMap((rollout) => this.#secretsOf(rollout, rollout.id)),
    ]));
  }

  #secretsOf(record: object, sequence: number): readonly FileTarget[] {
    const { contents, entries } = this.#tables;
    const found =
      this.#ofRecords.get(record) ??
      fileTargets(filePlanOf(entries.get(sequence)), (_, hash) => contents.access(hash) === 'secret');
    this.#ofRecords.set(record, found);
    return found;
  }
}

function plannedBy(secrets: readonly FileTarget[]): Planned {
  const planned: Planned = new Map();
  for (const { path, scopes } of secrets)
    planned.set(path, (planned.get(path) ?? new Set<string>()).add(scopes[0] ?? ''));
  return planned;
}
