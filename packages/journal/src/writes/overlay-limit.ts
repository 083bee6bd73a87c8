/**
 * Refuses changes that make a boot overlay too large, because the compute nodes could not boot. An estimate is enough
 * for most changes. Close to the limit, it builds the future overlay.
 */
import { status } from '@grpc/grpc-js';
import {
  changesConfiguration,
  DELTA_KINDS,
  type EntrySeq,
  type JournalCommand,
  type JournalState,
  type NewConfigEntry,
  type Scope,
  type StateDelta,
  type StoredOverlay,
  type VClusterId,
} from '@pact-journal/journal-state';
import {
  buildOverlay,
  isOverlayError,
  OVERLAY_DATA_BYTES_MAX,
  OVERLAY_RAW_BYTES_MAX,
  type OverlayCompressor,
} from '@pact-journal/overlay-builder';
import { RpcError } from '@pact-journal/rpc-server';
import { changeBy } from '../effect/preview.ts';

/** Builds the overlay above this share of a limit. */
const CLOSE = 0.9;

/** The bytes of the changes since an overlay was stored, and of earlier ones that it possibly does not contain yet. */
interface Growth {
  readonly since: StoredOverlay | undefined;
  readonly beforeBytes: number;
  bytes: number;
}

export class OverlayLimit {
  readonly #journal: () => JournalState;
  readonly #compressor: OverlayCompressor;
  readonly #growth = new Map<VClusterId, Growth>();

  constructor(journal: () => JournalState, compressor: OverlayCompressor) {
    this.#journal = journal;
    this.#compressor = compressor;
  }

  /**
   * Returns undefined if the change certainly fits. Otherwise returns a promise that rejects with an RpcError if it
   * does not fit.
   */
  check(command: JournalCommand): Promise<void> | undefined {
    if (command.type !== 'CommitChange') {
      const entry = entryOf(this.#journal(), command);
      return entry && this.#checkEntry(entry);
    }
    const checks = entriesOf(command).flatMap((entry) => this.#checkEntry(entry) ?? []);
    return checks.length === 0 ? undefined : Promise.all(checks).then(() => undefined);
  }

  #checkEntry(entry: NewConfigEntry): Promise<void> | undefined {
    const journal = this.#journal();
    const { scope } = entry;
    // Nodes have no overlays of their own.
    if (scope !== 'Global' && !('VCluster' in scope)) return undefined;
    const affected = scope === 'Global' ? [...journal.vclusters()] : [scope.VCluster];
    // A rollback has no delta of its own.
    const delta = entry.entry_type === 'Rollback' ? effectOf(journal, entry, scope) : entry.state_delta;
    const sizeBytes = roughSize(delta ?? null);
    const close = affected.filter((vclusterId) => this.#isClose(vclusterId, sizeBytes));
    return close.length === 0 ? undefined : this.#build(close, entry);
  }

  #isClose(vclusterId: VClusterId, addedBytes: number): boolean {
    const stored = this.#journal().overlay(vclusterId);
    let growth = this.#growth.get(vclusterId);
    if (growth === undefined || growth.since !== stored) {
      growth = { since: stored, beforeBytes: growth?.bytes ?? 0, bytes: 0 };
      this.#growth.set(vclusterId, growth);
    }
    growth.bytes += addedBytes;
    const grownBytes = growth.beforeBytes + growth.bytes;
    return (
      (stored?.data.byteLength ?? 0) + grownBytes > CLOSE * OVERLAY_DATA_BYTES_MAX ||
      (stored?.raw_size_bytes ?? 0) + grownBytes > CLOSE * OVERLAY_RAW_BYTES_MAX
    );
  }

  async #build(vclusterIds: readonly VClusterId[], entry: NewConfigEntry): Promise<void> {
    const journal = this.#journal();
    if (journal.check({ type: 'AppendEntry', entry }) !== undefined) return;
    const after = journal.config.with(journal.wholeEntry(entry));
    for (const vclusterId of vclusterIds) {
      const config = after.config({ VCluster: vclusterId });
      const content = {
        vcluster_id: vclusterId,
        version: journal.entryCount as EntrySeq,
        config: config.whole(),
        policy: journal.policy(vclusterId),
      };
      await buildOverlay(content, this.#compressor).catch((error: unknown) => {
        // Without a result, accept the commit. The alarm overlayTooLarge reports an overlay that cannot be built.
        if (isOverlayError(error) && error.code === 'tooLarge')
          throw new RpcError(status.FAILED_PRECONDITION, error.message, {}, { cause: error });
      });
    }
  }
}

/** Bytes of an item's JSON besides its texts. */
const ITEM_OVERHEAD_BYTES = 64;

/** Estimates the size of a change. Encoding it would take longer than all else that is checked here. */
function roughSize(delta: StateDelta | null): number {
  let bytes = 0;
  if (delta === null) return bytes;
  for (const kind of DELTA_KINDS) {
    for (const { key, value, spec } of delta[kind])
      bytes +=
        ITEM_OVERHEAD_BYTES +
        key.length +
        (value?.length ?? 0) +
        (spec === undefined ? 0 : JSON.stringify(spec).length);
  }
  return bytes;
}

/** Returns undefined if the journal refuses the change for another reason. */
const effectOf = (journal: JournalState, entry: NewConfigEntry, scope: Scope): StateDelta | undefined =>
  journal.check({ type: 'AppendEntry', entry }) === undefined ? changeBy(journal, entry, scope) : undefined;

/** Returns one commit per scope of a change. Nodes and groups are not a part of any overlay. */
function entriesOf(command: Extract<JournalCommand, { type: 'CommitChange' }>): readonly NewConfigEntry[] {
  const rest = {
    author: command.author,
    emergency_reason: null,
    entry_type: 'Commit',
    parent: null,
    policy_ref: null,
    ttl_seconds: null,
  } as const;
  return command.change.values.flatMap(({ scope, state_delta }) =>
    scope === 'Global' || 'VCluster' in scope ? [{ ...rest, scope, state_delta }] : [],
  );
}

/** Returns the entry that a command would append, if it changes configuration. */
function entryOf(journal: JournalState, command: JournalCommand): NewConfigEntry | undefined {
  let entry: NewConfigEntry | undefined;
  if (command.type === 'AppendEntry')
    entry = command.replace === true ? journal.replacingEntry(command.entry) : command.entry;
  if (command.type === 'DecideApproval' && command.decision === 'approved') {
    const pending = journal.entry(command.pending);
    if (pending?.proposal !== undefined) entry = { ...pending, entry_type: pending.proposal.entry_type };
  }
  // The rollback at the end of a TTL must not fail.
  return entry !== undefined && entry.expires === undefined && changesConfiguration(entry.entry_type)
    ? entry
    : undefined;
}
