/** What `pact-node` gets from this member: its bundle, and the stamp that tells when it needs another one. */
import { hash } from 'node:crypto';
import { status } from '@grpc/grpc-js';
import { isBootFilesError, type ArchiveOptions } from '@pact-journal/boot-files';
import { Patcher, type PartHolder } from '@pact-journal/boot-files/internal/plans';
import { journalOfWave, type EnforcementMode, type JournalState } from '@pact-journal/journal-state';
import { RpcError, type HttpExchange } from '@pact-journal/rpc-server';
import type { WaveFiles } from './wave-files.ts';
import type { BundleRequest } from './responses.ts';

export interface NodeViewOptions {
  readonly files: Pick<WaveFiles, 'of' | 'committed'>;
  readonly journal: () => JournalState;
  /** Resolves when this member has applied everything that was committed before the call. */
  readonly catchUp: () => Promise<unknown>;
}

/** Returns the entry that a node has applied, or -1. */
export function appliedBy(exchange: HttpExchange): number {
  return sequenceIn(exchange, 'pact-applied') ?? -1;
}

export function sequenceIn(exchange: HttpExchange, header: string): number | undefined {
  const text = exchange.header(header) ?? '';
  return /^\d{1,15}$/u.test(text) ? Number(text) : undefined;
}

function ignoreUnassigned(error: unknown): void {
  if (!isBootFilesError(error)) throw error;
}

export class NodeView {
  readonly #options: NodeViewOptions;
  /** A capture has hundreds of packages, so nodes with the same scopes share the result of `#compared`. */
  readonly #newestPackages = new WeakMap<JournalState, { revision: string; byScopes: Map<string, number> }>();
  #openedMs: number | undefined;
  #patches = { erasedCount: 0, patcher: new Patcher() };

  constructor(options: NodeViewOptions) {
    this.#options = options;
  }

  /** Call this when the client port has opened. A node tells an outage from a lockout by the time since then. */
  opened(): void {
    this.#openedMs = performance.now();
  }

  /** The newest entry of this member, or -1. */
  get sequence(): number {
    return this.#options.journal().entryCount - 1;
  }

  /** Call this before `stamp` and `confirm`. */
  async prepareStamp(nodeId: string, applied: number): Promise<void> {
    if (applied > this.sequence) await this.#catchUp(applied);
    const files = this.#options.files.of(nodeId);
    await (this.#knowsParts(nodeId, applied) ? files.prepareStamp(nodeId) : files.prepare(nodeId));
  }

  /** Call this before `publicPart`. */
  async prepare(nodeId: string, applied: number): Promise<void> {
    if (applied > this.sequence) await this.#catchUp(applied);
    await this.#options.files.of(nodeId).prepare(nodeId);
  }

  /**
   * A member that is behind must not take a node back to an older configuration. A restored journal can, because it stays behind
   * after it has caught up.
   */
  async #catchUp(applied: number): Promise<void> {
    await this.#options.catchUp().catch(() => {
      throw new RpcError(
        status.UNAVAILABLE,
        `this member lacks entry ${String(applied)}: try another member`,
      );
    });
  }

  /** Call this before `bundle`. The bundle of a node in a wave also needs the committed outputs of its templates. */
  async prepareBundle(nodeId: string, applied: number): Promise<void> {
    const { files } = this.#options;
    if (files.of(nodeId) !== files.committed) await files.committed.prepare(nodeId).catch(ignoreUnassigned);
    await this.prepare(nodeId, applied);
  }

  stamp(nodeId: string): string {
    const { files, journal } = this.#options;
    const rollout = journal().rollouts.of(nodeId);
    const duties = JSON.stringify(this.#duties(nodeId));
    const policy = this.#mode(nodeId) + (duties === '{}' ? '' : `-${hash('sha256', duties).slice(0, 16)}`);
    return [
      files.of(nodeId).stamp(nodeId),
      policy,
      ...(rollout ? [rollout.id] : []),
      ...this.#reboot(nodeId),
    ].join('.');
  }

  /** Reads the journal at once. Leaves out the parts that the request says the node has, or gets from a cache. */
  async bundle(nodeId: string, options: ArchiveOptions, exchange: HttpExchange): Promise<BundleRequest> {
    const bundle = this.#options.files.of(nodeId).bundle(nodeId, options);
    const stamp = this.stamp(nodeId);
    const node = encodeURIComponent(nodeId);
    const fields = {
      format: 1,
      node,
      sequence: this.sequence,
      stamp,
      tag: stamp,
      mode: this.#mode(nodeId),
      ...this.#duties(nodeId),
    };
    const partial = options.onlyPublic === true ? { partial: 'yes' } : {};
    const rollout = this.#options.journal().rollouts.of(nodeId);
    const peers = rollout?.reached.size ?? this.#options.journal().nodeCount;
    const gpus = this.#gpus(nodeId);
    const reboot = this.#reboot(nodeId).join(' ');
    // A node that was off must not drain beyond the limit, so it takes the change like a commit.
    const wave = rollout &&
      (rollout.plan.reboot === undefined || reboot !== '') && {
        rollout: [rollout.id, rollout.plan.healthy_seconds].join(' '),
        ...this.#changes(nodeId, options),
      };
    const ifNoneMatch = appliedBy(exchange) <= this.sequence ? exchange.header('if-none-match') : undefined;
    const known = new Set(exchange.header('pact-parts')?.split(' '));
    const hasCache = exchange.header('pact-cache') === 'yes';
    const pieces = exchange.header('pact-pieces');
    const compared = this.#compared(nodeId);
    // Old parts can have secrets, and files that were public then.
    const patcher = options.onlyPublic === true ? undefined : this.#patcher();
    const holder = this.#holder(nodeId);
    const patches =
      exchange.header('pact-patches') === 'zstd' ? patcher?.patches(holder, bundle.parts, known) : undefined;
    patcher?.remember(holder, bundle.parts);
    const { shared, own } = await bundle.plan({ known, hasCache, patches: patches && (await patches) });
    const uptimeS =
      this.#openedMs === undefined ? 0 : Math.floor((performance.now() - this.#openedMs) / 1000);
    return {
      shared,
      own: {
        ...own,
        ...(pieces !== undefined && { pieces }),
        ifNoneMatch,
        uptimeS,
        fields: {
          ...fields,
          peers,
          ...partial,
          ...wave,
          ...(reboot && { reboot }),
          ...gpus,
          ...compared,
        },
      },
    };
  }

  /** Call this if a node has its present bundle. It then gets patches, also if another member has sent that bundle. */
  confirm(nodeId: string, applied: number): void {
    if (this.#knowsParts(nodeId, applied)) return;
    this.#patcher().remember(this.#holder(nodeId), this.#options.files.of(nodeId).bundle(nodeId).parts);
  }

  #knowsParts(nodeId: string, applied: number): boolean {
    return this.#patcher().knows(nodeId, Math.min(applied, this.sequence));
  }

  /** Any old part can have an erased content, so an erasure drops them all. */
  #patcher(): Patcher {
    const { erasedCount } = this.#options.journal().secrets;
    if (erasedCount !== this.#patches.erasedCount) this.#patches = { erasedCount, patcher: new Patcher() };
    return this.#patches.patcher;
  }

  #holder(nodeId: string): PartHolder {
    const journal = this.#options.journal();
    const rights = JSON.stringify([journal.assignment(nodeId), journal.inventory.groupsOf(nodeId)]);
    return { nodeId, rights, sequence: this.sequence };
  }

  /** Returns a public part of the node's present bundle, or undefined. Call `prepare` first. */
  publicPart(nodeId: string, hash: string): Promise<readonly Uint8Array[]> | undefined {
    return this.#options.files.of(nodeId).bundle(nodeId).publicPart(hash);
  }

  /** They are in the header, because an older pact-node would report an unknown type of item. */
  #gpus(nodeId: string): { readonly gpus?: string } {
    const items = journalOfWave(this.#options.journal(), nodeId).inventory.items(nodeId, 'gpu');
    const gpus = Array.from(items, ([index, { set_by, value }]) => [index, set_by, value ?? '']);
    return gpus.length === 0 ? {} : { gpus: encodeURI(JSON.stringify(gpus)) };
  }

  /** Returns the newest entry that has declared a package, if the node only compares packages. */
  #compared(nodeId: string): { readonly compared?: number } {
    if (this.#duties(nodeId).packages !== undefined) return {};
    const journal = journalOfWave(this.#options.journal(), nodeId);
    const { inventory } = journal;
    if (this.#newestPackages.get(journal)?.revision !== inventory.sharedRevision)
      this.#newestPackages.set(journal, { revision: inventory.sharedRevision, byScopes: new Map() });
    const shared =
      inventory.ownKeys(nodeId, 'packages').size > 0
        ? undefined
        : this.#newestPackages.get(journal)?.byScopes;
    const scopes = JSON.stringify([journal.assignment(nodeId), inventory.groupsOf(nodeId)]);
    const compared =
      shared?.get(scopes) ??
      [...inventory.items(nodeId, 'packages').values()].reduce(
        (newest, { set_by }) => Math.max(newest, set_by),
        -1,
      );
    shared?.set(scopes, compared);
    return compared < 0 ? {} : { compared };
  }

  /** Returns the words of the header `reboot`, or none. */
  #reboot(nodeId: string): readonly (string | number)[] {
    const { rollouts } = this.#options.journal();
    const rollout = rollouts.of(nodeId) ?? rollouts.returning.find(({ reached }) => reached.has(nodeId));
    const { boot, bootBack } = rollout?.reached.get(nodeId) ?? {};
    if (rollout === undefined || boot === undefined) return [];
    if (rollout.end === undefined) return [rollout.id, 'forward', boot];
    return bootBack === undefined ? [rollout.end, 'wait', boot] : [rollout.end, 'back', bootBack];
  }

  #changes(nodeId: string, options: ArchiveOptions): { readonly changes?: string } {
    const { files } = this.#options;
    try {
      const names = files.of(nodeId).changesFrom(files.committed, nodeId, options);
      // As in the lists, UTF-8 replaces half of a surrogate pair.
      return names
        ? { changes: names.map((name) => encodeURIComponent(Buffer.from(name).toString())).join(' ') }
        : {};
    } catch (error) {
      ignoreUnassigned(error);
      return {};
    }
  }

  /** Returns the header lines for what the policy turns on. */
  #duties(nodeId: string): { readonly packages?: string; readonly record?: string } {
    const journal = this.#options.journal();
    const vcluster = journal.assignment(nodeId);
    const policy = vcluster === undefined ? undefined : journal.policy(vcluster);
    return {
      ...(policy?.manage_packages && { packages: 'manage' }),
      ...(policy?.record_sessions && { record: policy.record_sessions.join(' ') }),
    };
  }

  #mode(nodeId: string): EnforcementMode | 'emergency' {
    const journal = this.#options.journal();
    if (journal.nodeState(nodeId) === 'Emergency') return 'emergency';
    const vcluster = journal.assignment(nodeId);
    return vcluster === undefined ? 'observe' : journal.policy(vcluster).enforcement_mode;
  }
}
