import {
  fromJson,
  identityToWire,
  nextApprovalOf,
  pendingApprovalOf,
  policy as policyService,
  policyFromWire,
  policyToWire,
  scopeToWire,
  stateDeltaToWire,
} from '@pact-journal/journal-proto';
import type { Identity, VClusterId, VClusterPolicy } from '@pact-journal/journal-state';
import type { Calls } from './calls.ts';
import { JournalClientError } from './errors.ts';
import { approvalFromWire, evaluationFromWire } from './mapping.ts';
import type { CallOptions, WriteOptions } from './options.ts';
import { OverlayCalls } from './overlays.ts';
import type {
  ApprovalSummary,
  DecisionReceipt,
  PolicyEvaluation,
  PolicyQuestion,
  PolicyReceipt,
} from './types.ts';
import type { ChangeOutcome } from '@pact-journal/journal-state/internal/effect';

const policies = policyService.PolicyServiceDefinition;

/** A missing field would keep its value, so the request names those that are off too. */
export const policyRequest = (
  vclusterId: VClusterId,
  policy: VClusterPolicy,
  author: Identity,
  message: string,
  fields: readonly string[] | undefined,
): policyService.UpdatePolicyRequest => ({
  vclusterId,
  policy: {
    requiredRollout: '',
    managePackages: false,
    recordSessions: { texts: [] },
    rollout: {},
    ignoredSigns: { texts: [] },
    observers: { texts: [] },
    requiredChecks: { texts: [] },
    ...policyToWire(policy),
  },
  author: identityToWire(author),
  message,
  fields: fields && { texts: [...fields] },
});

/** The calls about policies and approvals. */
export class PolicyCalls extends OverlayCalls {
  readonly #calls: Calls;

  protected constructor(calls: Calls) {
    super(calls);
    this.#calls = calls;
  }

  /** Returns the stored policy, or the default one. */
  async policy(vclusterId: VClusterId, options: CallOptions = {}): Promise<VClusterPolicy> {
    const doing = `reading the policy of ${vclusterId}`;
    return await this.#calls.read(
      doing,
      policies.getEffectivePolicy,
      { vclusterId },
      options,
      policyFromWire,
    );
  }

  /**
   * Replaces a policy. It applies when this resolves, unless the current policy requires approval by a second person.
   */
  async setPolicy(
    vclusterId: VClusterId,
    policy: VClusterPolicy,
    author: Identity,
    message: string,
    options: WriteOptions & {
      /** Changes only these fields. */
      readonly fields?: readonly string[];
    } = {},
  ): Promise<PolicyReceipt> {
    const doing = `replacing the policy of ${vclusterId}`;
    const request = policyRequest(vclusterId, policy, author, message, options.fields);
    return await this.#calls.write(
      doing,
      policies.updatePolicy,
      request,
      options,
      (answer): PolicyReceipt => {
        const approvalId = pendingApprovalOf(answer);
        if (approvalId !== undefined) return { pending_approval: true, approval_id: approvalId };
        if (!answer.success)
          throw new JournalClientError('refused', `${doing}: ${answer.error ?? 'refused'}`);
        return { policy_ref: answer.policyRef };
      },
    );
  }

  /** Returns whether the policy allows an action, without performing it. */
  async evaluate(question: PolicyQuestion, options: CallOptions = {}): Promise<PolicyEvaluation> {
    const { author, scope, action, proposed_change, command } = question;
    const request = {
      author: identityToWire(author),
      scope: scopeToWire(scope),
      action,
      proposedChange: proposed_change === undefined ? undefined : stateDeltaToWire(proposed_change),
      command,
    };
    return await this.#calls.read(
      'evaluating the policy',
      policies.evaluate,
      request,
      options,
      evaluationFromWire,
    );
  }

  /** Returns the changes that wait for approval, oldest first, of one virtual cluster or node, or of all. */
  async approvals(scopeFilter?: string, options: CallOptions = {}): Promise<readonly ApprovalSummary[]> {
    const { listPendingApprovals: method } = policies;
    return await this.#calls.read('listing approvals', method, { scopeFilter }, options, ({ approvals }) =>
      approvals.map(approvalFromWire),
    );
  }

  /** Approves or rejects a pending change. The person who requested it cannot approve it. */
  async decideApproval(
    approvalId: string,
    decision: 'approved' | 'rejected',
    approver: Identity,
    reason?: string,
    options: WriteOptions = {},
  ): Promise<DecisionReceipt> {
    const doing = `deciding on approval ${approvalId}`;
    const request = { approvalId, approver: identityToWire(approver), decision, reason };
    return await this.#calls.write(
      doing,
      policies.decideApproval,
      request,
      options,
      (answer): DecisionReceipt => {
        if (!answer.success)
          throw new JournalClientError('refused', `${doing}: ${answer.error ?? 'refused'}`);
        const approvalId = nextApprovalOf(answer);
        if (approvalId !== undefined) return { pending_approval: true, approval_id: approvalId };
        return answer.result ? { result: fromJson<ChangeOutcome>(answer.result, 'result') } : {};
      },
    );
  }
}
