/**
 * Cuts the configuration of a node into slices, so that the work for a node follows what only this node has. Nodes form a class
 * if they have the same virtual cluster, groups and own keys. The slices depend only on the journal, so they are equal on all members.
 */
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
import { Cache, type Sized } from './cache.ts';
import { BootFilesError } from './errors.ts';
import type { FileRules } from './kinds/files.ts';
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

export type Slice = SharedSlice | { readonly own: PartialConfig };

/** The sysctls of a node that has own ones. The configuration of the slice has all keys, with the values of any node in the class. */
export interface SysctlSlice extends SharedSlice {
  readonly own: ItemsByKey;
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

interface NodeClass extends Sized {
  readonly key: string;
  readonly split: SplitConfig;
  readonly base: SharedSlice;
  readonly kinds: Map<DeltaKind, SharedSlice>;
  files?: { readonly shared: ItemsByKey; readonly slice: SharedSlice; readonly templates: ItemsByKey };
}

/** The memory of an item in a class. */
const ITEM_BYTES = 300;
/** The memory of a path in a set. The journal has the text anyway. */
const PATH_BYTES = 32;

export class Slicer {
  /** For what outlives a commit that does not change it. */
  readonly lasting: Cache;
  /** For what ends with each commit that could affect several nodes. */
  readonly present: Cache;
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
    const config = new SlicedConfig(journal, nodeId, vclusterId, this);
    this.#last = { revision, shared, config };
    return config;
  }
}

export class SlicedConfig {
  readonly journal: JournalWithFiles;
  readonly nodeId: ComputeNodeId;
  readonly vclusterId: string;
  readonly vcluster: EffectiveConfig;
  readonly #slicer: Slicer;
  readonly #delta: NodeDelta['delta'];
  /** The items that the node declares itself, and whose values can differ within its class. */
  readonly #varying = new Map<DeltaKind, readonly DeltaItem[]>();
  readonly #class: NodeClass;

  constructor(journal: JournalWithFiles, nodeId: ComputeNodeId, vclusterId: string, slicer: Slicer) {
    this.journal = journal;
    this.nodeId = nodeId;
    this.vclusterId = vclusterId;
    this.vcluster = journal.effectiveConfig({ VCluster: vclusterId });
    this.#slicer = slicer;
    const nodeDelta = journal.nodeDelta(nodeId);
    this.#delta = nodeDelta.delta;
    const inventory = journal.inventory;
    const traits: unknown[] = [vclusterId, journal.inventory?.groupsOf(nodeId)];
    for (const kind of [...KINDS, 'files'] as const) {
      if (this.#delta[kind].length === 0) continue;
      const keys = inventory?.ownKeys(nodeId, kind);
      const own = this.#delta[kind].filter(({ key }) => keys?.has(key) ?? true);
      const varying = own.filter((item) => varies(kind, item));
      if (varying.length > 0) this.#varying.set(kind, varying);
      traits.push(kind, ...own.map((item) => (varies(kind, item) ? [item.key] : item)));
    }
    // A rollback hides a package with the same item that forbids one.
    if (this.#delta.packages.some(({ action }) => action === 'Remove'))
      traits.push(inventory?.removedFiles({ Node: nodeId }, 'packages'));
    const key = JSON.stringify(traits);
    this.#class = slicer.present.get(key, () => this.#newClass(key, nodeDelta));
  }

  /** What the node has in common with its virtual cluster. */
  get base(): SharedSlice {
    return this.#class.base;
  }

  get sysctls(): SysctlSlice | undefined {
    const own = this.#varying.get('kernel');
    return own && { ...this.#sliceOf('kernel'), own: changedItems(new Map(), own) };
  }

  /** Everything besides `base` and `sysctls`. This renders the templates, so prepare them first. */
  get slices(): readonly Slice[] {
    const slices: Slice[] = [];
    for (const kind of KINDS) {
      if (this.#delta[kind].length === 0) continue;
      if (!this.#varying.has(kind)) slices.push(this.#sliceOf(kind));
      else if (kind !== 'kernel') slices.push({ own: { [kind]: this.items(kind) } });
    }
    const { shared, slice } = this.#files();
    if (shared.size > 0) slices.push(slice);
    const files = this.#ownFiles();
    return files.size > 0 ? [...slices, { own: { files } }] : slices;
  }

  /** The paths of all files that the node has in its configuration. Its class shares the set. */
  get declaredPaths(): ReadonlySet<string> {
    return this.#slicer.present.get(`paths ${this.#class.key}`, () => {
      const paths = new Set(changedItems(this.vcluster.files, this.#delta.files).keys());
      return { paths, sizeBytes: paths.size * PATH_BYTES };
    }).paths;
  }

  /** The files that can need rendering for this node. */
  get unrendered(): ItemsByKey {
    return this.#class.files === undefined ? this.#narrowFiles() : this.#ownFiles();
  }

  /** A stamp has only the outputs of Liquid. But the first node of a class renders all templates, to find the shared ones. */
  get unrenderedForStamp(): Iterable<readonly [string, Item]> {
    if (this.#class.files === undefined) return this.unrendered;
    return [...this.unrendered].filter(([, item]) => fileSpecOf(item).syntax === 'liquid');
  }

  items(kind: Exclude<DeltaKind, 'files'>): ItemsByKey {
    return changedItems(this.vcluster[kind], this.#delta[kind]);
  }

  rules(onlyPublic: boolean): FileRules {
    return rulesOfNode(this.journal, this.nodeId, this.#class.split, onlyPublic);
  }

  #newClass(key: string, nodeDelta: NodeDelta): NodeClass {
    const { journal, nodeId, vclusterId } = this;
    const split = splitConfig(this.vcluster, nodeDelta, {
      shared: (kind) => journal.inventory?.removedFiles({ VCluster: vclusterId }, kind) ?? [],
      own: () => journal.inventory?.removedFiles({ Node: nodeId }) ?? [],
    });
    const base = sharedSlice(
      this.#slicer.lasting,
      this.#lastingKey(split, journal.contentRevision),
      split.shared,
    );
    const itemCount = Object.values(this.#delta).reduce((count, items) => count + items.length, 0);
    return { key, split, base, kinds: new Map(), sizeBytes: itemCount * ITEM_BYTES };
  }

  #lastingKey({ nodeClass }: SplitConfig, detail: unknown): string {
    const version = this.journal.vclusterVersion(this.vclusterId) ?? -1;
    return JSON.stringify([this.vclusterId, version, nodeClass, detail]);
  }

  #sliceOf(kind: (typeof KINDS)[number]): SharedSlice {
    const { kinds, split } = this.#class;
    let slice = kinds.get(kind);
    if (slice === undefined) {
      const varying = new Set(this.#varying.get(kind));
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
    return changedItems(this.#class.split.own().files ?? new Map(), this.#varying.get('files') ?? []);
  }

  #ownFiles(): ItemsByKey {
    return changedItems(this.#files().templates, this.#varying.get('files') ?? []);
  }

  #files(): NonNullable<NodeClass['files']> {
    if (this.#class.files !== undefined) return this.#class.files;
    const ownPaths = new Set(this.#varying.get('files')?.map(({ key }) => key));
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
  return { once: (purpose, build) => cache.get(`${purpose} ${key}`, () => build(config())) };
}
