/** Builders for tests. Each returns a valid value with the given fields, and defaults for the others. */
import { encodeBase64 } from '../base64.ts';
import { encodeUtf8, formatHash } from '../canonical.ts';
import { nativeSha256 } from '../sha256.ts';
import { isJournalStateError } from '../errors.ts';
import { parseNewEntry } from '../parse/entry.ts';
import { entrySeq } from '../parse/fields.ts';
import { deltaOf } from '../parse/new-values.ts';
import { defaultPolicy } from '../parse/policy.ts';
import { scopeOfNodes } from '../parse/scope.ts';
import { msToTimestamp, timestampToMs } from '../timestamp.ts';
import type {
  BootOverlay,
  CommandEnvelope,
  DeltaItem,
  DeltaKind,
  EntryScope,
  EntrySeq,
  Identity,
  JournalCommand,
  MountSpec,
  NewAdminOperation,
  NewConfigEntry,
  Scope,
  StateDelta,
  Timestamp,
  VClusterPolicy,
} from '../types.ts';
import type { WithNumbers } from '../with-numbers.ts';

/** The time at which tests begin. */
export const TEST_EPOCH: Timestamp = '2026-11-24T08:00:00.000Z';

/** Returns the time this many seconds after `TEST_EPOCH`. */
export function at(seconds: number): Timestamp {
  return msToTimestamp((timestampToMs(TEST_EPOCH) ?? 0) + Math.round(seconds * 1000));
}

/** Returns a sequence for an assertion. */
export const seq = (value: number): EntrySeq => entrySeq(value);

/** Returns the scope of a virtual cluster. */
export const vcluster = (id: string): Scope => ({ VCluster: id });
/** Returns the scope of one compute node. */
export const node = (id: string): Scope => ({ Node: id });
/** Returns the scope of an entry that changes these nodes. */
export const nodes = (...ids: readonly string[]): EntryScope => scopeOfNodes(ids);

/** Returns a person with the role of a platform administrator. */
export function anIdentity(over: Partial<Identity> = {}): Identity {
  return { principal: 'ada@example.org', principal_type: 'Human', role: 'pact-platform-admin', ...over };
}

/**
 * Maps keys to strings or whole numbers. `null` removes the key. An object has the fields of an item, and its `previous: null` requires
 * that no value is in effect. Each key gets its usual spelling, unless the object has a `key`.
 */
export type DeclaredKeys = Readonly<
  Record<
    string,
    | string
    | number
    | null
    | Partial<DeltaItem>
    | { readonly value: string; readonly spec: Partial<MountSpec> }
  >
>;

/**
 * Returns the delta that the client's `commit` sends for these keys. `aDelta({ kernel: { 'vm.swappiness': '10', 'kernel.sysrq': null } })`
 * sets one sysctl and removes another. It throws the errors of `deltaOf`.
 */
export function aDelta(declared: { readonly [Kind in DeltaKind]?: DeclaredKeys } = {}): StateDelta {
  return deltaOf(declared);
}

/** Returns a global Commit without changes. An invalid entry stays as it is, to test how a journal refuses it. */
export function anEntry(over: Partial<WithNumbers<NewConfigEntry>> = {}): NewConfigEntry {
  const entry: NewConfigEntry = {
    entry_type: 'Commit',
    scope: 'Global',
    author: anIdentity(),
    parent: null,
    state_delta: null,
    policy_ref: null,
    ttl_seconds: null,
    emergency_reason: null,
    ...(over as Partial<NewConfigEntry>),
  };
  try {
    return parseNewEntry(entry);
  } catch (error) {
    if (isJournalStateError(error)) return entry;
    throw error;
  }
}

/** Returns a Commit of these keys: `aCommit(vcluster('ml'), { kernel: { 'vm.swappiness': '10' } })`. */
export function aCommit(
  scope: EntryScope,
  declared: { readonly [Kind in DeltaKind]?: DeclaredKeys } = {},
  over: Partial<WithNumbers<NewConfigEntry>> = {},
): NewConfigEntry {
  return anEntry({ scope, state_delta: aDelta(declared), ...over });
}

/** Returns a Rollback of a scope to its configuration right after `parent`. */
export function aRollback(
  scope: EntryScope,
  parent: number,
  over: Partial<WithNumbers<NewConfigEntry>> = {},
): NewConfigEntry {
  return anEntry({ entry_type: 'Rollback', scope, parent: entrySeq(parent), ...over });
}

/** Returns the entry that starts an emergency in a scope. */
export function anEmergencyStart(
  scope: Scope,
  over: Partial<WithNumbers<NewConfigEntry>> = {},
): NewConfigEntry {
  return anEntry({ entry_type: 'EmergencyStart', scope, emergency_reason: 'the cooling failed', ...over });
}

/** Returns the entry that ends the emergency of a scope. */
export function anEmergencyEnd(
  scope: Scope,
  over: Partial<WithNumbers<NewConfigEntry>> = {},
): NewConfigEntry {
  return anEntry({ entry_type: 'EmergencyEnd', scope, ...over });
}

/** Returns a policy with defaults. */
export function aPolicy(vclusterId: string, over: Partial<VClusterPolicy> = {}): VClusterPolicy {
  return { ...defaultPolicy(vclusterId), ...over };
}

/** Returns the approval of a PendingApproval entry by another person. */
export function anApproval(
  pending: number,
  over: Partial<Omit<Extract<JournalCommand, { type: 'DecideApproval' }>, 'type' | 'pending'>> = {},
): JournalCommand {
  const approver = anIdentity({ principal: 'grace@example.org' });
  return { type: 'DecideApproval', pending: entrySeq(pending), approver, decision: 'approved', ...over };
}

/** Returns a record for the audit log: a successful `uptime` on the node `n1`. */
export function anOperation(operationId: string, over: Partial<NewAdminOperation> = {}): NewAdminOperation {
  return {
    operation_id: operationId,
    operation_type: 'Exec',
    author: anIdentity(),
    scope: { Node: 'n1' },
    detail: 'uptime',
    exit_code: 0,
    occurred_at: TEST_EPOCH,
    ...over,
  };
}

/** Returns an overlay with any data and the right checksum. The data is not zstd. */
export function anOverlay(
  vclusterId: string,
  version: number,
  data: Uint8Array | string = 'overlay',
): BootOverlay {
  const bytes = typeof data === 'string' ? encodeUtf8(data) : data;
  return {
    vcluster_id: vclusterId,
    version: entrySeq(version),
    data: encodeBase64(bytes),
    checksum: formatHash(nativeSha256(bytes)),
    raw_size_bytes: bytes.length,
  };
}

/** Returns a command as the leader replicates it. */
export function anEnvelope(
  command: JournalCommand,
  time: Timestamp = TEST_EPOCH,
  requestId?: string,
): CommandEnvelope {
  return { command, ...(requestId === undefined ? {} : { request_id: requestId }), time };
}
