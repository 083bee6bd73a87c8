/** Checks an entry against the present state of the journal, and applies it. For AppendEntry and SetPolicy. */
import { JournalStateError } from '../errors.ts';
import { temporaryPartOf } from '../parse/change-parts.ts';
import { refuse } from '../parse/fields.ts';
import { formatScope, namesNode, sameScope, singleScope } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import { enforcedObjection } from '../policy/converging.ts';
import { checkEntryAgainstRollouts } from '../rollouts/guards.ts';
import { assignedTo } from '../tables/nodes.ts';
import { timestampToMs } from '../timestamp.ts';
import type { EntrySeq, Identity, NewConfigEntry, Scope, VClusterId, VClusterPolicy } from '../types.ts';
import { append, appendPolicy, ask, changesOf } from './append.ts';
import type { Appended } from './append.ts';
import { checkSecretFiles } from './content.ts';
import { proposedType, twoPersonVCluster } from './approval.ts';
import { withEmergencyTtl } from './emergency-ttl.ts';
import { wholeEntry } from './modify.ts';
import { checkNodeList } from './node-list.ts';
import { NO_VCLUSTERS } from './outcome.ts';
import { checkHistory, checkName, checkQuotas } from './quota.ts';
import { checkErased } from './secrets.ts';
import { isSystem, SYSTEM_IDENTITY } from '../policy/system.ts';
import { RECORD_TYPES } from '../parse/entry.ts';
import { merged } from './merged.ts';

/**
 * Appends an entry in its normal form. @throws JournalStateError with the code of the broken rule. Then nothing has
 * changed
 */
export function appendEntry(tables: Tables, entry: NewConfigEntry): Appended {
  checkEntry(tables, entry);
  checkSecretFiles(tables, entry);
  const ended = entry.expires === undefined ? undefined : tables.fold.endedBy(entry.expires);
  if (ended !== undefined) return { sequence: ended, changes: { staleOverlays: NO_VCLUSTERS } };
  const proposed = proposedType(tables, entry);
  const whole = wholeEntry(tables, entry);
  // A Modify is completed only when the change is approved, because the other fields can change until then.
  if (proposed !== undefined) return ask(tables, entry, proposed);
  const ending = withEmergencyTtl(tables, whole);
  const { appended, layers } = append(tables, ending);
  return { sequence: appended.sequence, changes: changesOf(tables, appended, layers) };
}

/**
 * Checks an entry in its normal form against the present state. @throws JournalStateError with the code of the broken
 * rule
 */
export function checkEntry(tables: Tables, entry: NewConfigEntry, ignoresRollouts = false): void {
  checkNodeList(tables, entry);
  checkReport(entry);
  checkParent(tables, entry);
  if (entry.entry_type === 'EmergencyStart') checkEmergencyStart(tables, entry);
  if (entry.entry_type === 'EmergencyEnd') checkEmergencyEnd(tables, entry);
  if (entry.expires !== undefined) checkExpiry(tables, entry, entry.expires);
  if (entry.entry_type === 'AutoConverge' && tables.rules >= 1) checkConverging(tables, entry);
  if (!ignoresRollouts) checkEntryAgainstRollouts(tables, entry);
  checkErased(tables, entry);
  checkQuotas(tables, entry);
}

/** A node can report what a person did there. It can change nothing in the name of a person. */
function checkReport({ author, entry_type, scope }: NewConfigEntry): void {
  if (author.reported_by === undefined) return;
  if (RECORD_TYPES.includes(entry_type) && namesNode(scope, author.reported_by)) return;
  refuse(
    'entry.author.reported_by',
    `left out (only ${RECORD_TYPES.join(', ')} of the node itself have it)`,
    author.reported_by,
  );
}

/** Refuses an AutoConverge that an enforced policy does not allow. */
function checkConverging(tables: Tables, { scope, state_delta }: NewConfigEntry): void {
  const objection = enforcedObjection(tables, singleScope(scope), state_delta);
  if (objection === undefined) return;
  throw new JournalStateError('policyForbids', `entry.state_delta: ${objection}; report it as DriftDetected`);
}

/**
 * Sets a policy by appending one PolicyUpdate entry. The entry contains the policy, the author and the message. @throws
 * JournalStateError. Then nothing has changed
 */
export function setPolicy(
  tables: Tables,
  vclusterId: VClusterId,
  given: VClusterPolicy,
  author: Identity,
  message: string | undefined,
  fields?: readonly string[],
): Appended {
  checkPolicyCommand(tables, vclusterId, given, author);
  const entry: NewConfigEntry = {
    author,
    emergency_reason: null,
    entry_type: 'PolicyUpdate',
    ...(fields && { intent: { fields } }),
    ...(message === undefined ? {} : { message }),
    parent: null,
    policy_ref: null,
    scope: { VCluster: vclusterId },
    state_delta: null,
    ttl_seconds: null,
  };
  const { policy = given } = merged(tables, entry, { policy: given }).extras;
  // If one person could turn off the approval, that person could then change everything.
  return twoPersonVCluster(tables, entry.scope) === undefined
    ? appendPolicy(tables, entry, policy, {})
    : ask(tables, entry, 'PolicyUpdate', { policy });
}

/** Checks SetPolicy against the present state. @throws JournalStateError with the code of the broken rule */
export function checkPolicyCommand(
  tables: Tables,
  vclusterId: VClusterId,
  policy: VClusterPolicy,
  author: Identity,
): void {
  checkPolicy(vclusterId, policy);
  checkHistory(tables, author);
  checkName(tables, { VCluster: vclusterId });
}

/** J6: the policy belongs to this virtual cluster. */
function checkPolicy(vclusterId: VClusterId, policy: VClusterPolicy): void {
  if (policy.vcluster_id === vclusterId) return;
  const names = `${JSON.stringify(policy.vcluster_id)}, the command ${JSON.stringify(vclusterId)}`;
  throw new JournalStateError('vclusterMismatch', `policy.vcluster_id: the policy names ${names}`);
}

// -- rules ------------------------------------------------------------------------------------------------------

/** J4: the parent has a lower sequence. */
export function checkParent(tables: Tables, entry: NewConfigEntry): void {
  const sequence = tables.entries.length;
  if (entry.parent !== null && entry.parent >= sequence) {
    const what = `entry ${String(sequence)} cannot continue entry ${String(entry.parent)}, which does not exist yet`;
    throw new JournalStateError('parentNotBefore', `entry.parent: ${what}`, { path: 'entry.parent' });
  }
  if (entry.entry_type !== 'Rollback') {
    if (entry.expires !== undefined)
      refuse('entry.expires', 'left out (only a Rollback ends a ttl)', entry.expires);
    return;
  }
  if (entry.ttl_seconds !== null)
    refuse('entry.ttl_seconds', 'null (a Rollback does not run out)', entry.ttl_seconds);
  if (entry.parent === null && entry.expires === undefined) {
    throw new JournalStateError('parentUnknown', 'entry.parent: must name the entry to go back to', {
      path: 'entry.parent',
    });
  }
}

function checkExpiry(tables: Tables, entry: NewConfigEntry, expires: EntrySeq): void {
  const path = 'entry.expires';
  if (!isSystem(entry.author)) {
    const who = `${SYSTEM_IDENTITY.principal} (Service), not ${entry.author.principal}`;
    throw new JournalStateError('principalNotAllowed', `${path}: a ttl is ended by ${who}`, { path });
  }
  // The end of this TTL was proposed twice. The second proposal gets the first answer.
  if (tables.fold.endedBy(expires) !== undefined) return;
  const dueMs = tables.expirations.dueMs(expires);
  if (dueMs === undefined) {
    throw new JournalStateError(
      'parentUnknown',
      `${path}: entry ${String(expires)} has no ttl that could run out`,
      { path },
    );
  }
  if ((timestampToMs(tables.clock) ?? 0) < dueMs) {
    throw new JournalStateError(
      'ttlOutOfRange',
      `${path}: the ttl of entry ${String(expires)} has not run out yet`,
      { path },
    );
  }
  if (!sameScope(temporaryPartOf(tables.entries.get(expires)).scope, entry.scope)) {
    refuse('entry.scope', `that of entry ${String(expires)}, whose ttl ends`, formatScope(entry.scope));
  }
}

/** P8: only people start and end emergencies. */
function checkHuman(author: Identity): void {
  if (author.principal_type === 'Human') return;
  const who = `${author.principal_type} ${author.principal}`;
  throw new JournalStateError(
    'principalNotAllowed',
    `entry.author: only people start and end emergencies, not ${who}`,
  );
}

/** A2: a node is in at most one emergency. */
function checkEmergencyStart(tables: Tables, entry: NewConfigEntry): void {
  checkHuman(entry.author);
  const scope = singleScope(entry.scope);
  for (const active of tables.emergencies.all()) {
    if (!overlaps(tables, active.scope, scope)) continue;
    const since = `one of ${formatScope(active.scope)} has been under way since entry ${String(active.sequence)}`;
    throw new JournalStateError(
      'emergencyActive',
      `entry.scope: no second emergency for ${formatScope(scope)}: ${since}`,
    );
  }
  const forbidding = forbiddenBy(tables, scope);
  if (forbidding === undefined) return;
  const reason = `the policy of vcluster ${forbidding} does not allow emergencies`;
  throw new JournalStateError('emergencyNotAllowed', `entry.scope: ${reason}`);
}

function checkEmergencyEnd(tables: Tables, entry: NewConfigEntry): void {
  checkHuman(entry.author);
  const scope = singleScope(entry.scope);
  if (tables.emergencies.get(scope) !== undefined) return;
  const covering = [...tables.emergencies.all()].find((active) => overlaps(tables, active.scope, scope));
  const hint =
    covering === undefined ? '' : `; the one of ${formatScope(covering.scope)} is to be ended as such`;
  throw new JournalStateError(
    'noEmergency',
    `entry.scope: no emergency of ${formatScope(scope)} is under way${hint}`,
  );
}

/** Returns true if a node can be in both scopes. */
function overlaps(tables: Tables, a: Scope, b: Scope): boolean {
  if (a === 'Global' || b === 'Global' || sameScope(a, b)) return true;
  if ('Node' in a) return 'VCluster' in b && tables.nodes.assignment(a.Node) === b.VCluster;
  return 'Node' in b && tables.nodes.assignment(b.Node) === a.VCluster;
}

/** Returns a virtual cluster whose policy forbids emergencies in this scope, or undefined. */
function forbiddenBy(tables: Tables, scope: Scope): VClusterId | undefined {
  if (scope === 'Global') {
    for (const policy of tables.policies.stored()) if (!policy.emergency_allowed) return policy.vcluster_id;
    return undefined;
  }
  const node = 'Node' in scope ? tables.nodes.get(scope.Node) : undefined;
  const vcluster = 'VCluster' in scope ? scope.VCluster : node === undefined ? null : assignedTo(node);
  return vcluster === null || tables.policies.get(vcluster).emergency_allowed ? undefined : vcluster;
}
