/** One side of a comparison: a version of the configuration with its contents, as far as the caller can see it. */
import {
  fileSpecOf,
  templatesOf,
  type Item,
  type TemplateJournal,
} from '@pact-journal/boot-files/internal/translation';
import {
  DELTA_KINDS,
  type ComputeNodeId,
  type EffectiveConfig,
  type JournalState,
  type Scope,
} from '@pact-journal/journal-state';
import type { ConfigVersion, Steps } from '@pact-journal/journal-state/internal/config';
import { LRUCache } from 'lru-cache';

/** A content that a proposed change would store. It is missing if it is secret, or too large to send. */
export interface ContentToStore {
  readonly content: Uint8Array | undefined;
  readonly secret: boolean;
}

/** What the caller can read. */
export interface Rights {
  readonly readsEverything: boolean;
  readonly readsScope: (scope: Scope) => boolean;
  /** `vcluster`: the one to which the node belongs in the version in question. */
  readonly readsNode: (id: ComputeNodeId, vcluster: string | undefined) => boolean;
}

const DECODED_BYTES_MAX = 32 * 1024 * 1024;

export class Side {
  readonly version: ConfigVersion;
  /** Templates see only the nodes that the caller can read, so their output cannot name others. */
  readonly journal: TemplateJournal;
  readonly #state: JournalState;
  readonly #rights: Rights;
  readonly #added: ReadonlyMap<string, ContentToStore>;
  readonly #decoded = new LRUCache<string, Uint8Array>({ maxSize: DECODED_BYTES_MAX });
  readonly #readingOthers = new Map<string, boolean>();
  #nodes: readonly ComputeNodeId[] | undefined;

  constructor(
    state: JournalState,
    version: ConfigVersion,
    rights: Rights,
    /** Only for a change that is not committed: the contents that come with it. */
    added?: ReadonlyMap<string, ContentToStore>,
  ) {
    this.version = version;
    this.#state = state;
    this.#rights = rights;
    this.#added = added ?? new Map();
    this.journal = {
      isDraft: added !== undefined,
      assignment: (id) => version.assignment(id),
      effectiveItem: (scope, kind, key) => version.config(scope).item(kind, key),
      effectiveConfig: (scope) => lazyConfig(version, scope),
      fileContent: (hash) => this.#content(hash),
      contentAccess: (hash) => this.#access(hash),
      inventory: {
        groupsOf: (id) => version.groupsOf(id),
        templateRevision: '',
        nodes: (vcluster) =>
          (this.#nodes ?? []).filter((id) => vcluster === undefined || version.assignment(id) === vcluster),
        items: (Node, kind, prefix) => version.config({ Node }).items(kind, prefix),
        isGlobalFile: (Node, path) =>
          version.config({ Node }).origin('files', path)?.hasGlobalFile(path) === true,
      },
    };
  }

  get templates(): ReturnType<typeof templatesOf> {
    return templatesOf(this.journal);
  }

  get readsSecrets(): boolean {
    return this.#rights.readsEverything;
  }

  isReadable(id: ComputeNodeId): boolean {
    return this.#rights.readsEverything || this.#rights.readsNode(id, this.version.assignment(id));
  }

  /** Returns true if the change has this content, but the request does not. */
  isUnsent(hash: string): boolean {
    return (
      this.#added.has(hash) &&
      this.#added.get(hash)?.content === undefined &&
      this.#state.contentAccess(hash) === undefined
    );
  }

  /** Returns false if a template certainly reads only the values of one node. Brackets can contain any name. */
  canReadOthers(item: Item | undefined): boolean {
    if (item === undefined || fileSpecOf(item).syntax !== 'liquid') return false;
    const hash = item.value ?? '';
    const known =
      this.#readingOthers.get(hash) ??
      /nodes|groups|\[/u.test(Buffer.from(this.#content(hash) ?? []).toString());
    this.#readingOthers.set(hash, known);
    return known;
  }

  /** Finds the nodes that Liquid templates see. `named`: the nodes of the change, which can be new. */
  *listNodes(named: Iterable<ComputeNodeId>): Steps {
    if (this.#nodes !== undefined) return;
    const nodes = new Set<ComputeNodeId>();
    for (const names of [this.version.knownNodes(), named])
      for (const id of names) {
        if (!nodes.has(id) && this.version.hasNode(id) && this.isReadable(id)) nodes.add(id);
        yield;
      }
    this.#nodes = [...nodes];
  }

  #access(hash: string): 'public' | 'secret' | undefined {
    const [added, stored] = [this.#added.get(hash), this.#state.contentAccess(hash)];
    if (added === undefined) return stored;
    if (added.secret) return 'secret';
    // Otherwise, anybody could find out if a short secret has a certain value.
    return added.content === undefined || this.#rights.readsEverything ? (stored ?? 'public') : 'public';
  }

  #content(hash: string): Uint8Array | undefined {
    const sent = this.#added.get(hash)?.content;
    if (sent !== undefined) return sent;
    // The hash stands in for the content: it differs from all other contents.
    if (this.isUnsent(hash)) return Buffer.from(hash);
    const content = this.#decoded.get(hash) ?? this.#state.fileContent(hash);
    this.#decoded.set(hash, content, { size: 1 + (content?.length ?? 0) });
    return content;
  }
}

/** Templates read only one kind. */
function lazyConfig(version: ConfigVersion, scope: Scope): EffectiveConfig {
  const config = {};
  for (const kind of DELTA_KINDS)
    Object.defineProperty(config, kind, { get: () => version.config(scope).items(kind) });
  return config as EffectiveConfig;
}
