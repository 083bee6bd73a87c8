/** PolicyService: policies, permissions and approvals. */
import { status } from '@grpc/grpc-js';
import {
  type config,
  decisionGivenFromWire,
  identityFromWire,
  nextApprovalError,
  pendingPolicyError,
  policy,
  policyToWire,
  scopeFromWire,
  stateDeltaFromWire,
  timestampToWire,
  toJson,
} from '@pact-journal/journal-proto';
import {
  formatScope,
  isEntrySeq,
  nodesIn,
  type ApprovalStatus,
  type EntrySeq,
  type EvaluationRequest,
  type Identity,
  type JournalState,
} from '@pact-journal/journal-state';
import { formatChange } from '@pact-journal/journal-state/internal/commands';
import { couldBeAnyone } from '@pact-journal/journal-state/internal/names';
import { RpcError } from '@pact-journal/rpc-server';
import { approvalScopes, readingTargets } from '@pact-journal/journal-auth/internal/roles';
import { NODE_ROLE } from '@pact-journal/journal-auth/internal/access';
import { notFound, requiredId } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { withLimits } from '../rpc/request-limits.ts';
import { decide } from '../submit/approval.ts';
import { policyCommand } from '../submit/commands.ts';
import type { Planner } from '../submit/planner.ts';

export const methods: typeof policy.PolicyServiceDefinition = withLimits(policy.PolicyServiceDefinition, {
  evaluate: { size: 'large' },
  updatePolicy: { size: 'large' },
});
const TWO_PERSON = 'two_person';

export function policyService(member: JournalMember, planner: Planner): ServiceMethods<typeof methods> {
  const { access, rpc, writer, journal: state, now } = member;
  return {
    getEffectivePolicy: rpc.unary(methods.getEffectivePolicy, (request) =>
      policyToWire(state().policy(requiredId(request.vclusterId, 'vcluster_id'))),
    ),
    updatePolicy: rpc.write(methods.updatePolicy, async (request, { requestId, author }) => {
      const command = policyCommand(member, request, author);
      const { sequence, pendingApproval } = await writer.append(command, requestId);
      if (pendingApproval) {
        return { success: false, policyRef: '', error: pendingPolicyError(String(sequence)) };
      }
      const policyRef = state().entry(sequence)?.policy?.policy_id ?? '';
      return { success: true, policyRef, error: undefined };
    }),
    evaluate: rpc.unary(methods.evaluate, (request, { caller, author }) => {
      const { authorized, policy_ref, reason, approval } = state().evaluate(
        // A compute node can ask for another author, or for itself.
        questionOf(request, caller.kind === 'user' || isAgent(request.author) ? author : undefined),
      );
      return {
        authorized,
        policyRef: policy_ref,
        denialReason: reason,
        approval:
          approval === undefined
            ? undefined
            : { approvalType: TWO_PERSON, pendingApprovalId: approval.pending?.toString() ?? '' },
      };
    }),
    listPendingApprovals: rpc.unary(methods.listPendingApprovals, ({ scopeFilter = '' }, { caller }) => {
      const view = state();
      const readersOf = ({ sequence }: ApprovalStatus): readonly Pick<ApprovalStatus, 'scope'>[] =>
        view.review.readersOf(sequence).map((VCluster) => ({ scope: { VCluster } }));
      const listed = view
        .approvals(now())
        .filter(
          (each) =>
            scopeFilter === '' ||
            [each, ...readersOf(each)].some((part) => namesOf(part, view).includes(scopeFilter)),
        )
        .filter((each) => access.canRead(caller, readingTargets(each, view)));
      return { approvals: listed.map(approvalToWire) };
    }),
    decideApproval: rpc.write(methods.decideApproval, async (request, call) => {
      const { author } = call;
      const pending = approvalIdOf(request.approvalId);
      const approver = author ?? identityFromWire(request.approver, 'approver');
      const decision = decisionGivenFromWire(request.decision);
      if (decision === 'approved' && couldBeAnyone(approver.principal)) throw noSecondPerson(approver);
      checkMayApprove(state(), pending, decision, author === undefined ? approver : undefined);
      const reason = request.reason === undefined ? {} : { reason: request.reason };
      const command = { type: 'DecideApproval', pending, approver, decision, ...reason } as const;
      const { sequence, pendingApproval, outcome } = await decide(member, planner, command, call);
      return {
        success: true,
        result: outcome && toJson(outcome),
        error: pendingApproval ? nextApprovalError(String(sequence)) : undefined,
      };
    }),
  };
}

function noSecondPerson({ principal }: Identity): RpcError {
  return new RpcError(
    status.PERMISSION_DENIED,
    `${principal} cannot approve a change, because root on a member or the owner of a certificate could be the same person as its author: log in with a token`,
  );
}

const isAgent = (claimed: config.Identity | undefined): boolean => claimed?.role === NODE_ROLE;

function questionOf(request: policy.PolicyEvalRequest, author: Identity | undefined): EvaluationRequest {
  const { proposedChange, command } = request;
  return {
    action: requiredId(request.action, 'action'),
    author: author ?? identityFromWire(request.author),
    scope: scopeFromWire(request.scope),
    ...(proposedChange === undefined
      ? {}
      : { proposed_change: stateDeltaFromWire(proposedChange, 'proposed_change') }),
    ...(command === undefined ? {} : { command }),
  };
}

/**
 * Returns the filters that list an approval: its scope, its nodes, and the virtual clusters that it concerns, with and
 * without the type of the scope.
 */
function namesOf(
  { assignment, change, scope }: Pick<ApprovalStatus, 'assignment' | 'change' | 'scope'>,
  state: JournalState,
): readonly string[] {
  if (change !== undefined)
    return state.review.reach(change).flatMap((each) => namesOf({ scope: each }, state));
  if (scope === 'Global') return [formatScope(scope)];
  if ('VCluster' in scope) return [formatScope(scope), scope.VCluster];
  const nodes = nodesIn(scope);
  const vclusters = new Set([assignment?.from, assignment?.to, ...nodes.map((id) => state.assignment(id))]);
  const concerned = [...vclusters].filter((id) => typeof id === 'string');
  return [
    formatScope(scope),
    ...nodes.flatMap((Node) => [formatScope({ Node }), Node]),
    ...concerned.flatMap((VCluster) => [formatScope({ VCluster }), VCluster]),
  ];
}

function approvalToWire(pending: ApprovalStatus): policy.PendingApprovalEntry {
  return {
    approvalId: String(pending.sequence),
    action: pending.action,
    scope: pending.change === undefined ? formatScope(pending.scope) : formatChange(pending.change),
    requester: pending.requester.principal,
    status: pending.expired ? 'expired' : 'pending',
    createdAt: timestampToWire(pending.created_at, 'created_at'),
    expiresAt: timestampToWire(pending.expires_at, 'expires_at'),
  };
}

function approvalIdOf(text: string): EntrySeq {
  const id = /^\d{1,16}$/.test(text) ? Number(text) : NaN;
  if (isEntrySeq(id)) return id;
  throw notFound(
    `there is no approval ${JSON.stringify(text.slice(0, 40))}: ids are sequences of the journal`,
  );
}

/**
 * Checks that the approval exists, and the rights of an approver without a token. The table of roles has already checked
 * all roles in a token. The state machine checks the rest.
 */
function checkMayApprove(
  state: JournalState,
  pending: EntrySeq,
  decision: string,
  claimed: Identity | undefined,
): void {
  const entry = state.entry(pending);
  if (entry?.proposal === undefined) {
    throw notFound(
      `there is no approval ${String(pending)}: list the pending ones with "pact-journal policy approvals"`,
    );
  }
  if (claimed === undefined) return;
  for (const scope of approvalScopes(entry, state, decision)) {
    const { authorized, reason } = state.evaluate({ author: claimed, scope, action: 'approve' });
    if (!authorized) throw new RpcError(status.PERMISSION_DENIED, reason ?? 'the policy does not allow it');
  }
}
