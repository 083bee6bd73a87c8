/**
 * Returns whether an author may do something. The answer depends only on the state, so every member gives the same one.
 */
import { checkEntry } from '../apply/entry.ts';
import { askingVCluster } from '../apply/approval.ts';
import { canonicalJson } from '../canonical.ts';
import { isJournalStateError } from '../errors.ts';
import { formatScope, sameScope } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  EntrySeq,
  EntryType,
  Identity,
  Scope,
  StateDelta,
  VClusterId,
  VClusterPolicy,
} from '../types.ts';
import { actionNamed, POLICY_ACTIONS, roleMay } from '../policy/actions.ts';
import type { PolicyAction } from '../policy/actions.ts';
import { convergingObjection, enforcedObjection } from '../policy/converging.ts';
import { isWhitelisted } from '../policy/whitelist.ts';

/** An author's action in a scope, for `evaluate`. */
export interface EvaluationRequest {
  /** The person or program that is responsible. */
  readonly author: Identity;
  /** The nodes that this applies to. */
  readonly scope: Scope;
  /** One of `POLICY_ACTIONS`, in snake, kebab or Pascal case. */
  readonly action: string;
  /** The change that would be committed. */
  readonly proposed_change?: StateDelta;
  /** The command line that would run. */
  readonly command?: string;
}

/** The result of `evaluate`: whether the policy allows the request. */
export interface Evaluation {
  /** True if the policy allows the action. */
  readonly authorized: boolean;
  /** The ID of the policy that decided. Empty if the defaults apply. */
  readonly policy_ref: string;
  /** Why the action is refused. If the policy only warns: why it would be refused. */
  readonly reason?: string;
  /** Set if a second person must approve. `pending`: the entry that already requests this change. */
  readonly approval?: { readonly pending: EntrySeq | undefined };
}

/** The entry types that may need approval, by action. */
const PROPOSED: Partial<Readonly<Record<PolicyAction, EntryType>>> = {
  auto_converge: 'AutoConverge',
  boot_config: 'BootConfig',
  commit: 'Commit',
  node_assign: 'Commit',
  policy_update: 'PolicyUpdate',
  rollback: 'Rollback',
};

interface Question extends Omit<EvaluationRequest, 'action'> {
  readonly action: PolicyAction;
  readonly policy: VClusterPolicy;
}

/**
 * Roles and the rules of `apply` always apply. Whitelists and categories apply according to the enforcement mode of the
 * policy. At the end, the function checks whether a second person must approve.
 */
export function evaluate(tables: Tables, request: EvaluationRequest): Evaluation {
  const { author, scope } = request;
  const vcluster = vclusterOf(tables, scope);
  const policy = tables.policies.get(vcluster ?? '');
  const policy_ref = policy.policy_id;
  const action = actionNamed(request.action);
  if (action === undefined) {
    const known = POLICY_ACTIONS.join(', ');
    return {
      authorized: false,
      policy_ref,
      reason: `no policy knows the action ${request.action}: ${known}`,
    };
  }
  if (!roleMay(author, action, vcluster, policy, scope)) {
    const reason = `role ${author.role} may not ${action} in ${formatScope(scope)}`;
    return { authorized: false, policy_ref, reason };
  }
  const question: Question = { ...request, action, policy };
  const denial = ruleAgainst(tables, question);
  if (denial !== undefined) return { authorized: false, policy_ref, reason: denial };
  const objection = policyAgainst(question);
  if (objection !== undefined && policy.enforcement_mode === 'enforce')
    return { authorized: false, policy_ref, reason: objection };
  const warning = objection !== undefined && policy.enforcement_mode === 'warn' ? { reason: objection } : {};
  const type = PROPOSED[action];
  const state_delta = request.proposed_change ?? null;
  const needing =
    type && askingVCluster(tables, { author, entry_type: type, parent: null, scope, state_delta });
  if (type === undefined || needing === undefined) return { authorized: true, policy_ref, ...warning };
  return {
    authorized: false,
    policy_ref: tables.policies.get(needing).policy_id,
    reason: `vcluster ${needing} has changes approved by a second person`,
    approval: { pending: pendingFor(tables, question, type) },
  };
}

function vclusterOf(tables: Tables, scope: Scope): VClusterId | undefined {
  if (scope === 'Global') return undefined;
  return 'VCluster' in scope ? scope.VCluster : (tables.nodes.assignment(scope.Node) ?? undefined);
}

/** Checks the rules that do not depend on the enforcement mode. */
function ruleAgainst(tables: Tables, question: Question): string | undefined {
  const { action, author, scope, policy, proposed_change } = question;
  const isPerson = author.principal_type === 'Human';
  switch (action) {
    case 'emergency_start':
      return emergencyRule(tables, 'EmergencyStart', author, scope);
    case 'emergency_end':
      return emergencyRule(tables, 'EmergencyEnd', author, scope);
    case 'auto_converge':
      return enforcedObjection(tables, scope, proposed_change ?? null);
    case 'approve':
      return isPerson
        ? undefined
        : `only people approve changes, not ${author.principal_type} ${author.principal}`;
    case 'exec':
    case 'shell':
      return author.principal_type === 'Agent' && !policy.ai_exec_allowed
        ? `the policy does not allow AI agents to ${action}, and ${author.principal} is one`
        : undefined;
    default:
      return undefined;
  }
}

/** A2, P8, and whether the policy allows emergencies. `apply` uses the same checks. */
function emergencyRule(
  tables: Tables,
  entry_type: 'EmergencyStart' | 'EmergencyEnd',
  author: Identity,
  scope: Scope,
): string | undefined {
  const nothing = {
    emergency_reason: null,
    parent: null,
    policy_ref: null,
    state_delta: null,
    ttl_seconds: null,
  };
  try {
    checkEntry(tables, { ...nothing, author, entry_type, scope });
    return undefined;
  } catch (error) {
    if (isJournalStateError(error)) return error.message;
    throw error;
  }
}

/** Checks the rules that depend on the enforcement mode. */
function policyAgainst({ action, policy, command, proposed_change }: Question): string | undefined {
  switch (action) {
    case 'exec':
      if (command !== undefined && isWhitelisted(policy.exec_whitelist, command)) return undefined;
      return `${command ?? 'an unnamed command'} is not in the policy's exec_whitelist`;
    case 'shell':
      // When a session opens, there is no command yet.
      if (command === undefined || isWhitelisted(policy.shell_whitelist, command)) return undefined;
      return `${command} is not in the policy's shell_whitelist`;
    case 'auto_converge':
      return convergingObjection(policy, proposed_change ?? null);
    default:
      return undefined;
  }
}

/** Returns the pending approval of the same change by the same author. */
function pendingFor(
  tables: Tables,
  { action, author, scope, proposed_change }: Question,
  type: EntryType,
): EntrySeq | undefined {
  for (const pending of tables.approvals.all()) {
    if (pending.entry_type !== type || pending.requester.principal !== author.principal) continue;
    if (pending.change !== undefined || !sameScope(pending.scope, scope)) continue;
    if ((pending.assignment !== undefined) !== (action === 'node_assign')) continue;
    if (proposed_change === undefined) return pending.sequence;
    const asked = tables.entries.get(pending.sequence).state_delta;
    if (canonicalJson(asked ?? {}) === canonicalJson(proposed_change)) return pending.sequence;
  }
  return undefined;
}
