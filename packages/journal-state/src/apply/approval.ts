/** Two-person approval: decides which changes need a second person, and processes the decision. */
import { asNewEntry, changesConfiguration } from '../parse/entry.ts';
import { nodesIn } from '../parse/scope.ts';
import { JournalStateError } from '../errors.ts';
import { APPROVAL_WINDOW_SECONDS } from '../limits.ts';
import type { EntryExtras } from '../log/entry-log.ts';
import { convergesByItself } from '../policy/converging.ts';
import { entryChangesInputs, protectedReaders } from '../policy/reach.ts';
import { couldBeAnyone } from '../principals.ts';
import type { PendingApproval } from '../tables/approvals.ts';
import type { Tables } from '../tables/tables.ts';
import { msToTimestamp, timestampToMs } from '../timestamp.ts';
import type {
  Decision,
  EntryScope,
  EntrySeq,
  EntryType,
  Identity,
  JournalCommand,
  NewConfigEntry,
  Proposal,
  VClusterId,
} from '../types.ts';
import { RULES_FOR_LONG_HISTORIES } from '../parse/rules.ts';
import { isSystem, SYSTEM_IDENTITY } from '../policy/system.ts';
import { lowerCase, nfkc } from '../unicode.ts';

export type DecideApproval = Extract<JournalCommand, { readonly type: 'DecideApproval' }>;

/** The entry that follows from a decision. */
export interface DecidedEntry {
  readonly entry: NewConfigEntry;
  readonly extras: EntryExtras;
}

/**
 * Returns a virtual cluster whose policy requires a second person for changes in this scope, or undefined. A global
 * change affects every virtual cluster. Without this rule, it could be used to avoid the approval.
 */
export function twoPersonVCluster(tables: Tables, scope: EntryScope): VClusterId | undefined {
  const { twoPersons } = tables.policies;
  if (twoPersons.size === 0) return undefined;
  if (scope === 'Global') return twoPersons.values().next().value;
  const affected =
    'VCluster' in scope ? [scope.VCluster] : nodesIn(scope).map((id) => tables.nodes.assignment(id));
  return affected.find((vcluster) => vcluster !== null && twoPersons.has(vcluster)) ?? undefined;
}

/**
 * Returns the type of the entry that a second person must approve, or undefined if the entry needs no approval. A
 * PendingApproval from a client asks for a commit of its delta. No approval is needed for the end of a TTL (it was
 * approved with its beginning), for emergencies, and for what the policy lets agents take over.
 */
export function proposedType(tables: Tables, entry: NewConfigEntry): EntryType | undefined {
  if (entry.entry_type === 'PendingApproval') return 'Commit';
  if (entry.expires !== undefined || !changesConfiguration(entry.entry_type)) return undefined;
  return askingVCluster(tables, entry) === undefined ? undefined : entry.entry_type;
}

/** Returns a virtual cluster that an entry reaches, and whose policy requires a second person for it. */
export function askingVCluster(
  tables: Tables,
  entry: Pick<NewConfigEntry, 'author' | 'entry_type' | 'parent' | 'scope' | 'state_delta'>,
): VClusterId | undefined {
  const asks = (id: VClusterId): boolean => !convergesByItself(tables.policies.get(id), entry, tables.rules);
  const own = twoPersonVCluster(tables, entry.scope);
  if (own !== undefined && asks(own)) return own;
  return protectedReaders(tables, () => entryChangesInputs(tables, entry)).find(asks);
}

/** Returns the proposal of a change that is requested now. */
export function proposalOf(
  tables: Tables,
  entry_type: EntryType,
  options: Proposal['options'] = tables.deliveryOptions,
): Proposal {
  const nowMs = timestampToMs(tables.clock) ?? 0;
  return {
    entry_type,
    expires_at: msToTimestamp(nowMs + APPROVAL_WINDOW_SECONDS * 1000),
    ...(options && { options }),
  };
}

/**
 * Returns the entry that follows from a decision, or the sequence of the existing entry if the same decision was
 * already made. @throws JournalStateError with the code of the broken rule
 */
export function decisionEntry(tables: Tables, command: DecideApproval): DecidedEntry | EntrySeq {
  const pending = tables.approvals.get(command.pending);
  if (pending === undefined) return alreadyDecided(tables, command);
  if (command.decision === 'expired') checkExpired(tables, command, pending);
  else checkApprover(tables, command, pending);
  const decision: Decision = {
    by: command.approver,
    outcome: command.decision,
    pending: command.pending,
    reason: command.reason ?? null,
  };
  return command.decision === 'approved'
    ? approvedEntry(tables, pending, decision)
    : closing(pending, decision);
}

/**
 * Returns the requested entry, as its author wrote it. If the requester is not a known person, the first person to
 * approve it takes the place of the requester, and the change needs another approval.
 */
function approvedEntry(tables: Tables, pending: PendingApproval, decision: Decision): DecidedEntry {
  const asked = tables.entries.get(pending.sequence);
  const { assignment, change, policy, rollout } = asked;
  const isUnknown = tables.rules >= RULES_FOR_LONG_HISTORIES && couldBeAnyone(pending.requester.principal);
  const again =
    tables.rules >= 1 && (isUnknown || !isPerson(pending.requester)) && pending.approved_by === undefined;
  return {
    entry: { ...asNewEntry(asked), entry_type: again ? 'PendingApproval' : pending.entry_type },
    extras: {
      ...(assignment === undefined ? {} : { assignment }),
      ...(change === undefined ? {} : { change }),
      decision,
      ...(policy === undefined ? {} : { policy }),
      ...(rollout === undefined ? {} : { rollout }),
      ...(again ? { proposal: proposalOf(tables, pending.entry_type, asked.proposal?.options) } : {}),
    },
  };
}

/** Returns the entry that records why the change was not made. */
function closing({ scope, sequence }: PendingApproval, decision: Decision): DecidedEntry {
  return {
    entry: {
      author: decision.by,
      emergency_reason: null,
      entry_type: 'PendingApproval',
      parent: sequence,
      policy_ref: null,
      scope,
      state_delta: null,
      ttl_seconds: null,
    },
    extras: { decision },
  };
}

function alreadyDecided(tables: Tables, { pending, decision, approver }: DecideApproval): EntrySeq {
  const decidedBy = tables.approvals.decidedBy(pending);
  const name = `approval ${String(pending)}`;
  if (decidedBy === undefined) {
    throw new JournalStateError('approvalUnknown', `pending: nothing waits for ${name}`, { path: 'pending' });
  }
  const first = tables.entries.get(decidedBy).decision;
  // Two leaders can both have proposed the end of the same approval.
  if (decision === 'expired' && isSystem(approver) && first?.outcome === 'expired') return decidedBy;
  const what = `${name} was ${first?.outcome ?? 'decided'} by ${first === undefined ? 'somebody' : tables.names.shown(first.by.principal)}`;
  throw new JournalStateError('approvalDecided', `pending: ${what} (entry ${String(decidedBy)})`, {
    path: 'pending',
  });
}

function checkExpired(tables: Tables, { approver }: DecideApproval, pending: PendingApproval): void {
  if (!isSystem(approver)) {
    const who = `${SYSTEM_IDENTITY.principal} (Service), not by ${approver.principal}`;
    throw new JournalStateError('principalNotAllowed', `decision: expired is said by ${who}`);
  }
  if (tables.clock >= pending.expires_at) return;
  const until = `${String(pending.sequence)} can be approved until ${pending.expires_at}`;
  throw new JournalStateError('approvalNotExpired', `decision: approval ${until}`);
}

/**
 * Checks that the approver is not the author, and that the time is not over. The author can reject the change, to
 * withdraw it.
 */
function checkApprover(
  tables: Tables,
  { approver, decision }: DecideApproval,
  { approved_by, requester, sequence, expires_at }: PendingApproval,
): void {
  checkPerson(approver);
  const isSame = tables.rules >= 1 ? isSamePerson : hasSamePrincipal;
  if (decision === 'approved' && approved_by !== undefined && isSame(approver, approved_by)) {
    const what = `${tables.names.shown(approver.principal)} has approved it already; another person must approve it too`;
    throw new JournalStateError('selfApproval', `approver: ${what}`, { path: 'approver' });
  }
  if (decision === 'approved' && isSame(approver, requester)) {
    const what = `${tables.names.shown(approver.principal)} asked for approval ${String(sequence)}; somebody else must approve it`;
    throw new JournalStateError('selfApproval', `approver: ${what}`, { path: 'approver' });
  }
  if (tables.clock < expires_at) return;
  const what = `approval ${String(sequence)} could be decided until ${expires_at}; ask for it again`;
  throw new JournalStateError('approvalExpired', `pending: ${what}`, { path: 'pending' });
}

function checkPerson(approver: Identity): void {
  if (isPerson(approver)) return;
  const who = `${approver.principal_type} ${approver.principal}`;
  throw new JournalStateError('principalNotAllowed', `approver: only people approve changes, not ${who}`);
}

const isPerson = ({ principal_type }: Identity): boolean => principal_type === 'Human';

const hasSamePrincipal = (a: Identity, b: Identity): boolean => a.principal === b.principal;

/** Another role or another way to write the name does not make another person. */
const isSamePerson = (a: Identity, b: Identity): boolean => personKey(a) === personKey(b);

const personKey = ({ principal }: Identity): string => lowerCase(nfkc(principal).trim());
