/**
 * Cuts the configuration of a node into slices, so that the work for a node follows what only this node has. Nodes form a class
 * if they have the same virtual cluster, groups and own keys. The slices depend only on the journal, so they are equal on all members.
 */
import { hash } from 'node:crypto';
import { NO_VCLUSTER } from '@pact-journal/journal-state';
import type {
  ComputeNodeId,
  DeltaItem,
  DeltaKind,
  EffectiveConfig,
  JournalState,
  JournalView,
  NodeDelta,
  Scope,
} from '@pact-journal/journal-state';
import { isNode, layersOfNode, VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { Cache, type Sized } from './cache.ts';
import { BootFilesError } from './errors.ts';
import type { FileRules } from './kinds/files.ts';
import { KnownNodes, type KnownNode } from './known-nodes.ts';
import { changedItems, rulesOfNode, splitConfig, withRemoved, type SplitConfig } from './split.ts';
import { fileSpecOf, type Item, type ItemsByKey } from './system-file.ts';
import { templatesOf } from './templates/templates.ts';
import type { PartialConfig } from './translate.ts';

export type JournalWithFiles = JournalView &
  Pick<JournalState, 'effectiveItem' | 'fileContent' | 'contentAccess' | 'contentRevision' | 'reports'> &
  Partial<Pick<JournalState, 'inventory'>>;

/** Configuration that many nodes have. */
export interface SharedSlice {
  /** Returns the result of `build`, which runs once per purpose for all of these nodes. */
  readonly once: <Value extends Sized>(purpose: string, build: (config: PartialConfig) => Value) => Value;
}

export type Slice = SharedSlice | { readonly own: () => PartialConfig; readonly kind: DeltaKind };

/** The sysctls of a node that has own ones. The configuration of the slice has all keys, with the values of any node in the class. */
export interface SysctlSlice extends SharedSlice {
  readonly own: () => ItemsByKey;
}

/** The kinds besides files, in the order of their translation. */
const KINDS = ['kernel', 'mounts', 'services', 'network', 'packages', 'gpu'] as const;

/** Returns true if nodes with this own item are likely to have different values. Others, such as states of services, repeat. */
function varies(kind: DeltaKind, { action, ...item }: DeltaItem): boolean {
  if (kind === 'mounts' || kind === 'network') return true;
  if (action === 'Remove') return false;
  // A directory must precede the files in it, which can be shared.
  const { type } = fileSpecOf(item);
  return kind === 'kernel' || (kind === 'files' && type !== 'directory' && type !== 'absent');
}

export const isLiquid = (item: Item): boolean => fileSpecOf(item).syntax === 'liquid';

interface NodeClass extends Sized {
  readonly key: string;
  readonly split: SplitConfig;
  readonly base: SharedSlice;
  /** The kinds that its nodes or their groups declare, besides files. */
  readonly declared: readonly (typeof KINDS)[number][];
  /** The kinds whose values differ between its nodes. */
  readonly varying: ReadonlySet<DeltaKind>;
  readonly kinds: Map<DeltaKind, SharedSlice>;
  readonly pathsKey: string;
  surroundings?: string;
  files?: { readonly shared: ItemsByKey; readonly slice: SharedSlice; readonly templates: ItemsByKey };
}

interface NodeValues {
  readonly vcluster: EffectiveConfig;
  readonly nodeDelta: NodeDelta;
  /** The items that the node declares itself, and whose values can differ within its class. */
  readonly varying: ReadonlyMap<DeltaKind, readonly DeltaItem[]>;
  readonly classKey: string;
}

const NO_ITEMS: readonly DeltaItem[] = [];
/** The memory of an item in a class. */
const ITEM_BYTES = 300;
/** The memory of a path in a set. The journal has the text anyway. */
const PATH_BYTES = 32;

export class Slicer {
  /** For what outlives a commit that does not change it. */
  readonly lasting: Cache;
  /** For what ends with each commit that could affect several nodes. */
  readonly present: Cache;
  /** For what outlives a commit that does not change the node's own values. */
  known = new KnownNodes();
  #last: { readonly revision: string; readonly shared: string; readonly config: SlicedConfig } | undefined;

  constructor(cacheBytesMax: number) {
    this.lasting = new Cache(cacheBytesMax);
    this.present = new Cache(cacheBytesMax);
  }

  /** Throws `notAssigned`. The result is valid until the journal changes. */
  configOf(journal: JournalWithFiles, nodeId: ComputeNodeId): SlicedConfig {
    const isRegistered = journal.registry.get(nodeId) !== undefined;
    const vclusterId = journal.assignment(nodeId) ?? (isRegistered ? NO_VCLUSTER : undefined);
    if (vclusterId === undefined) {
      const message = `node ${JSON.stringify(nodeId)} is assigned to no virtual cluster: assign it first`;
      throw new BootFilesError('notAssigned', message);
    }
    const inventory = journal.inventory;
    const revision = inventory?.revision ?? [journal.entryCount, journal.contentRevision].join();
    const last = this.#last?.config.journal === journal ? this.#last : undefined;
    if (last?.revision === revision && last.config.nodeId === nodeId && last.config.vclusterId === vclusterId)
      return last.config;
    const shared = inventory?.sharedRevision ?? revision;
    if (last?.shared !== shared) this.present.clear();
    if (last === undefined) this.known = new KnownNodes();
    const config = new SlicedConfig(journal, nodeId, vclusterId, this);
    this.#last = { revision, shared, config };
    return config;
  }
}

export class SlicedConfig {
  readonly journal: JournalWithFiles;
  readonly nodeId: ComputeNodeId;
  readonly vclusterId: string;
  /** For `BootFiles.stamp`. */
  outputsDigest: string | undefined;
  readonly #slicer: Slicer;
  #node: KnownNode;
  readonly #class: NodeClass;
  #evaluated: NodeValues | undefined;
  #ownRevision: string | undefined;

  constructor(journal: JournalWithFiles, nodeId: ComputeNodeId, vclusterId: string, slicer: Slicer) {
    this.journal = journal;
    this.nodeId = nodeId;
    this.vclusterId = vclusterId;
    this.#slicer = slicer;
    const inventory = journal.inventory;
    const last = inventory && layersOfNode(inventory, nodeId).at(-1);
    const revision = inventory ? last && isNode(last.scope) && last.revision : journal.entryCount;
    const scopes = JSON.stringify([revision || 0, vclusterId, inventory?.groupsOf(nodeId)]);
    const known = slicer.known.get(nodeId);
    const key = known?.scopes === scopes ? known.classKey : this.#values.classKey;
    this.#class = slicer.present.get(key, () => this.#newClass(key));
    if (known?.scopes === scopes) this.#node = known;
    else {
      const files = this.#values.varying.get('files') ?? NO_ITEMS;
      slicer.known.set(nodeId, (this.#node = { scopes, classKey: this.#class.key, files }));
    }
  }

  /** What the node has in common with its virtual cluster. */
  get base(): SharedSlice {
    return this.#class.base;
  }

  get sysctls(): SysctlSlice | undefined {
    if (!this.#class.varying.has('kernel')) return undefined;
    const own = (): ItemsByKey => changedItems(new Map(), this.#values.varying.get('kernel') ?? []);
    return { ...this.#sliceOf('kernel'), own };
  }

  /** Everything besides `base` and `sysctls`. This renders the templates, so prepare them first. */
  get slices(): readonly Slice[] {
    const slices: Slice[] = [];
    for (const kind of this.#class.declared) {
      if (!this.#class.varying.has(kind)) slices.push(this.#sliceOf(kind));
      else if (kind !== 'kernel') slices.push({ kind, own: () => ({ [kind]: this.items(kind) }) });
    }
    const { shared, slice, templates } = this.#files();
    if (shared.size > 0) slices.push(slice);
    if (templates.size + this.#node.files.length > 0)
      slices.push({ kind: 'files', own: () => ({ files: this.#ownFiles() }) });
    return slices;
  }

  /** The paths of all files that the node has in its configuration. Its class shares the set. */
  get declaredPaths(): ReadonlySet<string> {
    return this.#slicer.present.get(this.#class.pathsKey, () => {
      const paths = new Set(changedItems(this.#values.vcluster.files, this.#delta.files).keys());
      return { paths, sizeBytes: paths.size * PATH_BYTES };
    }).paths;
  }

  /** Changes with the node's own slices, sysctls and hostname, and with some other commits. Members have different ones. */
  get ownRevision(): string {
    const { files, scopes } = this.#node;
    const revisionOf = (item: Item): string => templatesOf(this.journal).revisionOf(item);
    return (this.#ownRevision ??= [this.#surroundings(), scopes, ...files.map(revisionOf)].join());
  }

  /** Returns what `keep` has got, unless `ownRevision` has changed since. */
  kept(purpose: string): string | undefined {
    const { revision, texts } = this.#node;
    return texts && revision === this.ownRevision ? texts[purpose] : undefined;
  }

  keep(purpose: string, text: string): string {
    const { ownRevision: revision } = this;
    const texts = { ...(this.#node.revision === revision && this.#node.texts), [purpose]: text };
    this.#slicer.known.set(this.nodeId, (this.#node = { ...this.#node, revision, texts }));
    return text;
  }

  /** Returns the files that can need rendering for this node. The first node of a class renders all, to find the shared ones. */
  unrendered(purpose?: string): readonly (readonly [string, Item])[] {
    if (this.#class.files === undefined) return [...this.#narrowFiles()];
    if (purpose !== undefined && this.kept(purpose) !== undefined) return [];
    // A stamp has only the outputs of Liquid.
    return [...this.#ownFiles()].filter(([, item]) => purpose !== 'stamp' || isLiquid(item));
  }

  items(kind: Exclude<DeltaKind, 'files'>): ItemsByKey {
    return changedItems(this.#values.vcluster[kind], this.#delta[kind]);
  }

  rules(onlyPublic: boolean): FileRules {
    return rulesOfNode(this.journal, this.nodeId, this.#class.split, onlyPublic);
  }

  get #delta(): NodeDelta['delta'] {
    return this.#values.nodeDelta.delta;
  }

  /** Only the first node of a class needs this after a commit, and nodes whose own values have changed. */
  get #values(): NodeValues {
    if (this.#evaluated !== undefined) return this.#evaluated;
    const { journal, nodeId, vclusterId } = this;
    const [inventory, nodeDelta] = [journal.inventory, journal.nodeDelta(nodeId)];
    const varying = new Map<DeltaKind, readonly DeltaItem[]>();
    const traits: unknown[] = [vclusterId, inventory?.groupsOf(nodeId)];
    for (const kind of [...KINDS, 'files'] as const) {
      if (nodeDelta.delta[kind].length === 0) continue;
      const keys = inventory?.ownKeys(nodeId, kind);
      const own = nodeDelta.delta[kind].filter(({ key }) => keys?.has(key) ?? true);
      const found = own.filter((item) => varies(kind, item));
      if (found.length > 0) varying.set(kind, found);
      traits.push(kind, ...own.map((item) => (varies(kind, item) ? [item.key] : item)));
    }
    // A rollback hides a file or a package with the same item that forbids one.
    for (const kind of ['files', 'packages'] as const)
      if (nodeDelta.delta[kind].some(({ action }) => action === 'Remove'))
        traits.push(inventory?.removedFiles({ Node: nodeId }, kind));
    const vcluster = journal.effectiveConfig({ VCluster: vclusterId });
    return (this.#evaluated = { vcluster, nodeDelta, varying, classKey: JSON.stringify(traits) });
  }

  /** Identifies everything besides its own declarations that the own values of a node in this class depend on. */
  #surroundings(): string {
    if (this.#class.surroundings !== undefined) return this.#class.surroundings;
    const [{ journal }, { split, varying }, { templates }] = [this, this.#class, this.#files()];
    const { inventory } = journal;
    const wide = inventory ? layersOfNode(inventory, this.nodeId).filter(({ scope }) => !isNode(scope)) : [];
    const paths = [...templates.keys(), ...this.#node.files.map(({ key }) => key)];
    const variables = paths.length > 0 ? wide.flatMap((layer) => layer.cells('files')) : [];
    const kinds = KINDS.filter((kind) => varying.has(kind) || (kind === 'network' && paths.length > 0));
    const cells = [
      ...kinds.flatMap((kind) => wide.flatMap((layer) => layer.cells(kind))),
      ...variables.filter(({ of }) => of.key.startsWith(VARIABLES_FOLDER)),
    ];
    const inputs = [
      [this.#slicer.known.id, inventory ? 0 : journal.contentRevision],
      cells.map(({ declared, isUnset, of, scope }) => [
        scope,
        of.kind,
        of.key,
        isUnset,
        declared,
        journal.contentAccess(declared?.value ?? ''),
      ]),
      [...this.declaredPaths],
      Array.from(templates, ([path, item]) => [
        path,
        item.spec,
        item.value,
        templatesOf(journal).revisionOf(item),
        inventory?.isGlobalFile(this.nodeId, path),
      ]),
      paths.map((path) => [split.isFolder(path), split.isMasked(path)]),
    ];
    return (this.#class.surroundings = hash('sha256', JSON.stringify(inputs), 'base64url'));
  }

  #newClass(key: string): NodeClass {
    const [{ journal, nodeId, vclusterId }, { nodeDelta, varying, vcluster }] = [this, this.#values];
    const split = splitConfig(vcluster, nodeDelta, {
      shared: (kind) => journal.inventory?.removedFiles({ VCluster: vclusterId }, kind) ?? [],
      own: () => journal.inventory?.removedFiles({ Node: nodeId }) ?? [],
    });
    const base = sharedSlice(
      this.#slicer.lasting,
      this.#lastingKey(split, journal.contentRevision),
      split.shared,
    );
    const itemCount = Object.values(this.#delta).reduce((count, items) => count + items.length, 0);
    const declared = KINDS.filter((kind) => this.#delta[kind].length > 0);
    const sizeBytes = itemCount * ITEM_BYTES;
    return {
      key,
      split,
      base,
      declared,
      varying: new Set(varying.keys()),
      kinds: new Map(),
      pathsKey: `paths ${key}`,
      sizeBytes,
    };
  }

  #lastingKey({ nodeClass }: SplitConfig, detail: unknown): string {
    const version = this.journal.vclusterVersion(this.vclusterId) ?? -1;
    return JSON.stringify([this.vclusterId, version, nodeClass, detail]);
  }

  #sliceOf(kind: (typeof KINDS)[number]): SharedSlice {
    const { kinds, split } = this.#class;
    let slice = kinds.get(kind);
    if (slice === undefined) {
      const varying = new Set(this.#values.varying.get(kind));
      const changes = this.#delta[kind].map((item) => (varying.has(item) ? item.key : item));
      const removed = kind === 'packages' ? this.#removedPackages() : [];
      const key = this.#lastingKey(split, [kind, changes, removed]);
      slice = sharedSlice(this.#slicer.lasting, key, () => ({
        [kind]: withRemoved(this.items(kind), removed),
      }));
      kinds.set(kind, slice);
    }
    return slice;
  }

  #removedPackages(): readonly string[] {
    const own = new Set(this.#delta.packages.map(({ key }) => key));
    const removedIn = (scope: Scope): readonly string[] =>
      this.journal.inventory?.removedFiles(scope, 'packages') ?? [];
    return [
      ...removedIn({ VCluster: this.vclusterId }).filter((name) => !own.has(name)),
      ...removedIn({ Node: this.nodeId }),
    ];
  }

  #narrowFiles(): ItemsByKey {
    return changedItems(this.#class.split.own().files ?? new Map(), this.#node.files);
  }

  #ownFiles(): ItemsByKey {
    return changedItems(this.#files().templates, this.#node.files);
  }

  #files(): NonNullable<NodeClass['files']> {
    if (this.#class.files !== undefined) return this.#class.files;
    const ownPaths = new Set(this.#node.files.map(({ key }) => key));
    const [shared, templates] = [new Map<string, Item>(), new Map<string, Item>()];
    const rendered = templatesOf(this.journal);
    for (const [path, item] of this.#narrowFiles())
      if (!ownPaths.has(path))
        (rendered.isCommon(this.nodeId, path, item, ownPaths) ? shared : templates).set(path, item);
    const slice = sharedSlice(this.#slicer.present, this.#class.key, () => ({ files: shared }));
    return (this.#class.files = { shared, slice, templates });
  }
}

function sharedSlice(cache: Cache, key: string, config: () => PartialConfig): SharedSlice {
  // A long text is slow to look up for the first time.
  const keys: Record<string, string> = {};
  return {
    once: (purpose, build) => cache.get((keys[purpose] ??= `${purpose} ${key}`), () => build(config())),
  };
}
