/** What `pact-node` gets from this member: its bundle, and the stamp that tells when it needs another one. */
import { hash } from 'node:crypto';
import { status } from '@grpc/grpc-js';
import { isBootFilesError, type ArchiveOptions, type BootFiles } from '@pact-journal/boot-files';
import { ownDigestIn, Patcher, type PartHolder } from '@pact-journal/boot-files/internal/plans';
import {
  decodeWishes,
  headerLines,
  HEADERS,
  historyIn,
  numberIn,
  withHistory,
  type BundleHeader,
  type JournalOrigin,
} from '@pact-journal/boot-files/internal/protocol';
import { timestampToMs, type EnforcementMode, type JournalState } from '@pact-journal/journal-state';
import { HistoryReadError } from '@pact-journal/journal-state/internal/history';
import {
  fieldsOfDuty,
  isUntested,
  journalOfWave,
  type ActiveRollout,
  type Duty,
} from '@pact-journal/journal-state/internal/rollouts';
import { RpcError, type HttpExchange } from '@pact-journal/rpc-server';
import type { Timers } from '../timers.ts';
import { AcceptedLosses } from './accepted-losses.ts';
import { completeOrder } from './observer-orders.ts';
import type { BundleRequest } from './responses.ts';
import type { SlurmNames } from './slurm-names.ts';
import { slurmWatchers } from './slurm-support.ts';
import type { WaveFiles } from './wave-files.ts';

export interface NodeViewOptions {
  readonly files: Pick<WaveFiles, 'of' | 'committed'>;
  readonly journal: () => JournalState;
  /** Resolves when this member has applied everything that was committed before the call. */
  readonly catchUp: () => Promise<unknown>;
  /** Returns the ID of the Raft group. A restore gives it a new one, which is empty until the members have met. */
  readonly groupId: () => string;
  readonly timers: Timers;
  readonly slurmNames: SlurmNames;
}

type Declared = Pick<BundleHeader, 'compared' | 'gpus'>;

interface Offer extends Pick<BundleHeader, 'stamp'> {
  readonly files: BootFiles;
  readonly duty: Duty;
}

export interface BundleContent {
  readonly header: BundleHeader;
  readonly files: BootFiles;
}

/** Thousands of stamps must not each read a damaged file. */
const READ_AGAIN_MS = 10_000;

const historyOf = (groupId: string): string => hash('sha256', groupId).slice(0, 16);

/** Returns the entry that a node has applied, or -1. */
export function appliedBy(exchange: HttpExchange): number {
  return numberIn(exchange, HEADERS.applied) ?? -1;
}

function ignoreUnassigned(error: unknown): void {
  if (!isBootFilesError(error)) throw error;
}

export class NodeView {
  /** The number of entries that a restore has kept. Only known during the member's first run after that restore. */
  readonly #restoredEntries: number | undefined;
  readonly #options: NodeViewOptions;
  /** A capture has hundreds of packages, so nodes with the same scopes share the result of `#declared`. */
  readonly #shared = new WeakMap<JournalState, { revision: string; byScopes: Map<string, Declared> }>();
  readonly #accepted = new AcceptedLosses();
  readonly #rolloutMarks = new WeakMap<Pick<ActiveRollout, 'id'>, string>();
  #knownHistory: string | undefined;
  #origin: JournalOrigin | undefined;
  #unreadableUntilMs = -Infinity;
  #openedMs: number | undefined;
  #patches = { erasedCount: 0, patcher: new Patcher() };

  constructor(options: NodeViewOptions) {
    this.#options = options;
    const { entryCount } = options.journal();
    this.#restoredEntries = options.groupId() === '' && entryCount > 0 ? entryCount : undefined;
  }

  get #history(): string {
    if (this.#knownHistory !== undefined) return this.#knownHistory;
    const groupId = this.#options.groupId();
    const history = historyOf(groupId);
    if (groupId !== '') this.#knownHistory = history;
    return history;
  }

  /** Undefined without entries, and while the file with the first one is damaged. Boots must not depend on that file. */
  get origin(): JournalOrigin | undefined {
    const { journal, timers } = this.#options;
    if (this.#origin !== undefined || timers.now() < this.#unreadableUntilMs) return this.#origin;
    try {
      const first = journal().entry(0);
      this.#origin = first && {
        beganMs: Math.max(0, timestampToMs(first.timestamp) ?? 0),
        digest: first.hash.slice(-16),
      };
    } catch (error) {
      if (!(error instanceof HistoryReadError)) throw error;
      this.#unreadableUntilMs = timers.now() + READ_AGAIN_MS;
    }
    return this.#origin;
  }

  /**
   * The first entry number that a lost entry can have had too, or Infinity without a restore. The group's ID lists the groups that
   * it has replaced, so every member knows about a restore. If it does not know how many entries were kept, all numbers are ambiguous.
   */
  get ambiguousFrom(): number {
    const groups = this.#options.groupId().split('/');
    // A replaced group without an ID is not listed, but its successor has the founding mark of a restore.
    const restoreCount = groups.length - (/-r\d+(?:@|$)/u.test(groups.at(-1) ?? '') ? 0 : 1);
    if (restoreCount > 1) return 0;
    return this.#restoredEntries ?? (restoreCount === 0 ? Infinity : 0);
  }

  /** Returns true if a stamp or a tag comes from this history, so that the entry numbers sent with it are valid. */
  isOfThisHistory(stamp: string): boolean {
    return historyIn(stamp) === this.#history;
  }

  /** Returns true if a stamp comes from another Raft group, and this group began empty. A restored group can be related to any other. */
  isOfUnrelatedGroup(stamp: string): boolean {
    const history = historyIn(stamp);
    const beganEmpty = /^[^/]*-n\d+$/u.test(this.#options.groupId());
    // A member that is still joining serves nodes without knowing its group.
    return beganEmpty && history !== undefined && history !== this.#history && history !== historyOf('');
  }

  /** Call this when the client port has opened. A node tells an outage from a lockout by the time since then. */
  opened(): void {
    this.#openedMs = this.#options.timers.now();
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

  /** Call this before `bundle`. The bundle of a node in a wave also needs the outputs of its templates without the change. */
  async prepareBundle(nodeId: string, applied: number, { onlyPublic }: ArchiveOptions): Promise<void> {
    const { files, journal } = this.#options;
    const { check } = journal().rollouts.dutyOf(nodeId);
    if (check !== undefined && check.phase !== 'watch')
      await files.of(nodeId, check.rollout).prepare(nodeId).catch(ignoreUnassigned);
    else if (files.of(nodeId) === files.committed && applied <= this.sequence && onlyPublic !== true)
      return files.committed.prepareWhile(nodeId, () => true, 'bundle');
    await this.prepare(nodeId, applied);
  }

  stamp(nodeId: string): string {
    const { files, journal } = this.#options;
    const { rollouts } = journal();
    const { check, observe = [], reboot, reservations = [], staysDrained, turn } = rollouts.dutyOf(nodeId);
    const duties = this.#duties(nodeId);
    const lines = Object.values(duties).some(Boolean) ? JSON.stringify(headerLines(duties)) : '';
    const policy = this.#mode(nodeId) + (lines === '' ? '' : `-${hash('sha256', lines).slice(0, 16)}`);
    const parts = [
      files.of(nodeId).stamp(nodeId),
      policy,
      ...rollouts
        .stagingOf(nodeId)
        .map((each) => (each.end === undefined ? this.#markOf(each) : `held${String(each.id)}`)),
      ...(check?.phase === undefined ? [] : [this.#markOf(check.rollout), check.phase, Number(staysDrained)]),
      ...(check && isUntested(check) ? ['untested'] : []),
      ...(check?.phase === undefined && staysDrained === true ? ['stay'] : []),
      ...rollouts.active.flatMap(({ reached, revisions }) =>
        revisions && reached.has(nodeId) ? `v${String(revisions.at(-1))}` : [],
      ),
      ...observe.map(({ entry }) => `o${String(entry)}`),
      ...reservations.map(({ entry, nodes }) => `k${String(entry)}-${String(nodes.length)}`),
      ...(turn ? [turn.entry, turn.task] : []),
      ...(reboot ? [reboot.id, reboot.phase, reboot.boot] : []),
    ];
    return withHistory(parts.join('.'), this.#history, this.origin);
  }

  /** Identifies a rollout across restores, by the number and the hash of its entry. */
  #markOf(rollout: Pick<ActiveRollout, 'id'>): string {
    const mark =
      this.#rolloutMarks.get(rollout) ??
      `r${String(rollout.id)}-${this.#options.journal().entry(rollout.id)?.hash.slice(-8) ?? ''}`;
    this.#rolloutMarks.set(rollout, mark);
    return mark;
  }

  /**
   * Returns what a node with this tag gets. A node in a lost rollout would mistake a new one with the same number for it, and
   * repeat its old verdict. So it first gets the committed configuration, with a stamp that ends its next wait at once.
   */
  #offer(nodeId: string, tag: string): Offer {
    const { files, journal } = this.#options;
    const [stamp, duty] = [this.stamp(nodeId), journal().rollouts.dutyOf(nodeId)];
    const rollout = duty.check?.rollout;
    const isInLostRollout =
      rollout !== undefined &&
      tag.includes(`.r${String(rollout.id)}-`) &&
      !tag.includes(this.#markOf(rollout));
    return isInLostRollout
      ? { files: files.committed, stamp: withHistory('undo.', this.#history, this.origin), duty: {} }
      : { files: files.of(nodeId), stamp, duty };
  }

  /** Returns the newest entry that the node's bundle has in common with this history, as far as this member can tell. */
  #commonEntry(tag: string, applied: number): number {
    return this.isOfThisHistory(tag) ? applied : Math.min(applied, (this.#restoredEntries ?? Infinity) - 1);
  }

  /** Returns the header of the node's next bundle, and the source of its items. `storedTag` and `applied` describe its present bundle. */
  contentOf(nodeId: string, options: ArchiveOptions, storedTag: string, applied: number): BundleContent {
    const { files, duty, stamp } = this.#offer(nodeId, storedTag);
    const { rollout, ...orders } = fieldsOfDuty(duty);
    const { slurmNames } = this.#options;
    const [duties, { compared, gpus }] = [this.#duties(nodeId), this.#declared(nodeId)];
    const header: BundleHeader = {
      node: encodeURIComponent(nodeId),
      vcluster: encodeURIComponent(journalOfWave(this.#options.journal(), nodeId).assignment(nodeId) ?? ''),
      sequence: this.sequence,
      stamp,
      tag: stamp,
      mode: this.#mode(nodeId),
      ...duties,
      peers:
        (duty.check?.phase === 'watch' ? undefined : duty.check?.rollout.reached.size) ??
        this.#options.journal().nodeCount,
      isPartial: options.onlyPublic === true,
      rollout: rollout && { ...rollout, names: this.#changes(nodeId, duty, options) },
      ...orders,
      observe: orders.observe?.map((order) => completeOrder(this.#options.journal(), slurmNames, order)),
      reservations: orders.reservations?.map((order) => ({
        ...order,
        slurmNames: slurmNames.of(order.nodes),
      })),
      gpus,
      compared: duties.managesPackages ? undefined : compared,
      acceptedLosses: this.#accepted.of(
        this.#options.journal(),
        nodeId,
        this.#commonEntry(storedTag, applied),
      ),
    };
    return { files, header };
  }

  /** Reads the journal at once. Leaves out the parts that the request says the node has, or gets from a cache. */
  async bundle(
    nodeId: string,
    options: ArchiveOptions,
    exchange: HttpExchange,
  ): Promise<BundleRequest & { readonly onTag: (tag: string) => void }> {
    const applied = appliedBy(exchange);
    const { files, header } = this.contentOf(
      nodeId,
      options,
      exchange.header('if-none-match') ?? '',
      applied,
    );
    const bundle = files.bundle(nodeId, options);
    const ifNoneMatch = applied <= this.sequence ? exchange.header('if-none-match') : undefined;
    const { parts, hasCache, takesPatches, pieces } = decodeWishes(exchange);
    const known = new Set(parts);
    // Old parts can have secrets, and files that were public then.
    const patcher = options.onlyPublic === true ? undefined : this.#patcher();
    const holder = this.#holder(nodeId, bundle.ownRevision);
    const patches = takesPatches ? patcher?.patches(holder, bundle.parts, known) : undefined;
    patcher?.remember(holder, bundle.parts);
    const items = patcher?.ownItems(nodeId);
    // A separate request for the bundle, as from a node that repairs it, needs all items.
    const canKeep =
      exchange.header(HEADERS.answer) !== undefined && items?.digest === ownDigestIn(ifNoneMatch ?? '');
    const keptDigest = canKeep ? items?.digest : undefined;
    const { shared, own } = await bundle.plan({ known, hasCache, patches: patches && (await patches) });
    const uptimeS =
      this.#openedMs === undefined ? 0 : Math.floor((this.#options.timers.now() - this.#openedMs) / 1000);
    return {
      onTag: (tag) => items && (items.digest ??= ownDigestIn(tag)),
      shared,
      own: {
        ...own,
        ...(pieces !== undefined && { pieces }),
        ...(keptDigest !== undefined && { keptDigest }),
        ifNoneMatch,
        uptimeS,
        fields: headerLines(header),
      },
    };
  }

  /** Call this if a node has its present bundle. It then gets patches, also if another member has sent that bundle. */
  confirm(nodeId: string, applied: number): void {
    if (this.#knowsParts(nodeId, applied)) return;
    const bundle = this.#options.files.of(nodeId).bundle(nodeId);
    this.#patcher().remember(this.#holder(nodeId, bundle.ownRevision), bundle.parts);
    const items = this.#patcher().ownItems(nodeId);
    if (items !== undefined) items.digest ??= bundle.ownDigest();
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

  #holder(nodeId: string, ownRevision: string): PartHolder {
    const journal = this.#options.journal();
    const rights = JSON.stringify([journal.assignment(nodeId), journal.inventory.groupsOf(nodeId)]);
    return { nodeId, ownRevision, rights, sequence: this.sequence };
  }

  /** Returns a public part of the node's present bundle, or undefined. Call `prepare` first. */
  publicPart(nodeId: string, hash: string): Promise<readonly Uint8Array[]> | undefined {
    return this.#options.files.of(nodeId).bundle(nodeId).publicPart(hash);
  }

  /** Returns the newest entry that has declared a package, and the GPUs. They belong to the header, not to the items. */
  #declared(nodeId: string): Declared {
    const journal = journalOfWave(this.#options.journal(), nodeId);
    const { inventory } = journal;
    const revision = inventory.sharedRevision;
    if (this.#shared.get(journal)?.revision !== revision)
      this.#shared.set(journal, { revision, byScopes: new Map() });
    const hasOwn = inventory.ownKeys(nodeId, 'packages').size + inventory.ownKeys(nodeId, 'gpu').size > 0;
    const shared = hasOwn ? undefined : this.#shared.get(journal)?.byScopes;
    const scopes = JSON.stringify([journal.assignment(nodeId), inventory.groupsOf(nodeId)]);
    const known = shared?.get(scopes);
    if (known !== undefined) return known;
    const packages = [...inventory.items(nodeId, 'packages').values()];
    const newest = packages.reduce((found, { set_by }) => Math.max(found, set_by), -1);
    const gpus = Array.from(
      inventory.items(nodeId, 'gpu'),
      ([index, { set_by, value }]) => [index, set_by, value ?? ''] as const,
    );
    const declared = {
      compared: newest < 0 ? undefined : newest,
      gpus: gpus.length === 0 ? undefined : gpus,
    };
    shared?.set(scopes, declared);
    return declared;
  }

  #changes(nodeId: string, { check }: Duty, options: ArchiveOptions): ReadonlySet<string> | undefined {
    // Whatever arrives after the node has passed comes from another change.
    if (check?.phase === 'watch') return new Set();
    const { files } = this.#options;
    try {
      const names = files.of(nodeId).changesFrom(files.of(nodeId, check?.rollout), nodeId, options);
      return names && new Set(names);
    } catch (error) {
      ignoreUnassigned(error);
      return undefined;
    }
  }

  /** Returns what the policy turns on. */
  #duties(
    nodeId: string,
  ): Pick<
    BundleHeader,
    'managesPackages' | 'recordedGroups' | 'ignoredSigns' | 'requiredChecks' | 'watchesSlurm'
  > {
    const policy = this.#options.journal().review.policyOfNode(nodeId);
    return {
      managesPackages: policy?.manage_packages === true,
      recordedGroups: policy?.record_sessions,
      ignoredSigns: policy?.ignored_signs,
      requiredChecks: policy?.required_checks,
      watchesSlurm: slurmWatchers(this.#options.journal()).has(nodeId) || undefined,
    };
  }

  #mode(nodeId: string): EnforcementMode | 'emergency' {
    const journal = this.#options.journal();
    if (journal.nodeState(nodeId) === 'Emergency') return 'emergency';
    return journal.review.policyOfNode(nodeId)?.enforcement_mode ?? 'observe';
  }
}
