import type { EnforcementMode, RoleBinding, VClusterPolicy } from '@pact-journal/journal-state';
import type {
  DecideApprovalResponse,
  UpdatePolicyResponse,
  VClusterPolicy as WirePolicy,
} from '../gen/pact/policy.ts';
import { malformed, nonEmpty, required, WireError } from './errors.ts';
import { timestampFromWire, timestampToWire } from './time.ts';

const enforcementModes: readonly EnforcementMode[] = ['observe', 'warn', 'enforce'];

export function policyToWire(policy: VClusterPolicy): WirePolicy {
  return {
    vclusterId: policy.vcluster_id,
    policyId: policy.policy_id,
    updatedAt:
      policy.updated_at === null ? undefined : timestampToWire(policy.updated_at, 'policy.updated_at'),
    driftSensitivity: policy.drift_sensitivity,
    baseCommitWindowSeconds: policy.base_commit_window_seconds,
    emergencyWindowSeconds: policy.emergency_window_seconds,
    autoConvergeCategories: [...policy.auto_converge_categories],
    requireAckCategories: [...policy.require_ack_categories],
    enforcementMode: policy.enforcement_mode,
    roleBindings: policy.role_bindings.map((binding) => ({
      role: binding.role,
      principals: [...binding.principals],
      allowedActions: [...binding.allowed_actions],
    })),
    regulated: policy.regulated,
    twoPersonApproval: policy.two_person_approval,
    auditRetentionDays: policy.audit_retention_days,
    federationTemplate: policy.federation_template ?? undefined,
    supervisorBackend: policy.supervisor_backend,
    execWhitelist: [...policy.exec_whitelist],
    shellWhitelist: [...policy.shell_whitelist],
    emergencyAllowed: policy.emergency_allowed,
    aiExecAllowed: policy.ai_exec_allowed,
    ...(policy.required_rollout === undefined ? {} : { requiredRollout: policy.required_rollout }),
    ...(policy.manage_packages && { managePackages: true }),
    ...(policy.record_sessions && { recordSessions: { texts: [...policy.record_sessions] } }),
    ...((policy.rollout ??
      policy.max_down ??
      policy.max_draining ??
      policy.max_failed ??
      policy.healthy_seconds) !== undefined && {
      rollout: {
        waves: policy.rollout,
        maxDown: policy.max_down,
        maxDraining: policy.max_draining,
        maxFailed: policy.max_failed,
        healthySeconds: policy.healthy_seconds,
      },
    }),
    ...(policy.observers && { observers: { texts: [...policy.observers] } }),
    ...(policy.required_checks && { requiredChecks: { texts: [...policy.required_checks] } }),
    ...(policy.ignored_signs && { ignoredSigns: { texts: [...policy.ignored_signs] } }),
  };
}

/**
 * An empty enforcement mode or supervisor backend means the default (`observe`, `pact`). Throws a `WireError` for an
 * unknown mode, a sensitivity that is not a number, or a missing virtual cluster or role.
 */
export function policyFromWire(wire: WirePolicy | undefined, at = 'policy'): VClusterPolicy {
  const policy = required(wire, at);
  if (!Number.isFinite(policy.driftSensitivity)) {
    throw new WireError('outOfRange', `${at}.drift_sensitivity`, 'must be a finite number');
  }
  return {
    vcluster_id: nonEmpty(policy.vclusterId, `${at}.vcluster_id`),
    policy_id: policy.policyId,
    updated_at:
      policy.updatedAt === undefined ? null : timestampFromWire(policy.updatedAt, `${at}.updated_at`),
    drift_sensitivity: policy.driftSensitivity,
    base_commit_window_seconds: policy.baseCommitWindowSeconds,
    emergency_window_seconds: policy.emergencyWindowSeconds,
    auto_converge_categories: policy.autoConvergeCategories,
    require_ack_categories: policy.requireAckCategories,
    enforcement_mode: enforcementMode(policy.enforcementMode, `${at}.enforcement_mode`),
    role_bindings: policy.roleBindings.map((binding, index): RoleBinding => ({
      role: nonEmpty(binding.role, `${at}.role_bindings[${index}].role`),
      principals: binding.principals,
      allowed_actions: binding.allowedActions,
    })),
    regulated: policy.regulated,
    two_person_approval: policy.twoPersonApproval,
    audit_retention_days: policy.auditRetentionDays,
    federation_template: policy.federationTemplate ?? null,
    supervisor_backend: policy.supervisorBackend === '' ? 'pact' : policy.supervisorBackend,
    exec_whitelist: policy.execWhitelist,
    shell_whitelist: policy.shellWhitelist,
    emergency_allowed: policy.emergencyAllowed,
    ai_exec_allowed: policy.aiExecAllowed,
    ...(policy.requiredRollout ? { required_rollout: policy.requiredRollout } : {}),
    ...(policy.managePackages ? { manage_packages: true } : {}),
    ...(policy.recordSessions?.texts.length ? { record_sessions: policy.recordSessions.texts } : {}),
    ...(policy.rollout?.waves ? { rollout: policy.rollout.waves } : {}),
    ...(policy.rollout?.maxDown ? { max_down: policy.rollout.maxDown } : {}),
    ...(policy.rollout?.maxDraining ? { max_draining: policy.rollout.maxDraining } : {}),
    ...(policy.rollout?.maxFailed ? { max_failed: policy.rollout.maxFailed } : {}),
    ...(policy.rollout?.healthySeconds === undefined
      ? {}
      : { healthy_seconds: policy.rollout.healthySeconds }),
    ...(policy.observers?.texts.length ? { observers: policy.observers.texts } : {}),
    ...(policy.requiredChecks?.texts.length ? { required_checks: policy.requiredChecks.texts } : {}),
    ...(policy.ignoredSigns?.texts.length ? { ignored_signs: policy.ignoredSigns.texts } : {}),
  };
}

function enforcementMode(value: string, field: string): EnforcementMode {
  if (value === '') return 'observe';
  const mode = enforcementModes.find((candidate) => candidate === value);
  if (mode !== undefined) return mode;
  throw malformed(field, 'observe, warn or enforce', value);
}

/** Returns the `error` of a response if the policy waits for a second person. It contains the ID of the approval. */
export function pendingPolicyError(approvalId: string): string {
  return `the policy in force wants a second person: approval ${approvalId} waits for one`;
}

/** Returns the ID of the approval that the policy waits for, or undefined if it does not wait. */
export function pendingApprovalOf({ success, error }: UpdatePolicyResponse): string | undefined {
  const id = / wants a second person: approval (\d+) waits for one$/.exec(error ?? '')?.[1];
  return success ? undefined : id;
}

/**
 * Returns the `error` of a response if an approval was recorded, but another person must approve too. It contains the
 * ID of the new approval.
 */
export function nextApprovalError(approvalId: string): string {
  return `a program asked for this change: approval ${approvalId} waits for another person`;
}

/** Returns the ID of the approval that another person must give, or undefined if no other approval is needed. */
export function nextApprovalOf({ success, error }: DecideApprovalResponse): string | undefined {
  const id = /: approval (\d+) waits for another person$/.exec(error ?? '')?.[1];
  return success ? id : undefined;
}
