/** The actions that a policy decides about, and the roles that may do them. */
import type { EntryType, Identity, Scope, VClusterId, VClusterPolicy } from '../types.ts';

/** Actions that change something. Each appends an entry or an operation. */
const WRITES = [
  'commit',
  'rollback',
  'auto_converge',
  'boot_config',
  'exec',
  'shell',
  'service_lifecycle',
  'emergency_start',
  'emergency_end',
  'policy_update',
  'approve',
  'node_state',
  'node_assign',
] as const;

/** All actions. Others are refused. */
export const POLICY_ACTIONS = ['read', ...WRITES] as const;
/** An action that a policy can allow for a role. */
export type PolicyAction = (typeof POLICY_ACTIONS)[number];

/** What an agent may do to its own node. */
const OF_AGENTS: readonly PolicyAction[] = ['read', 'auto_converge', 'node_state', 'service_lifecycle'];
const AGENT_ROLE = 'pact-agent';
/** The role that may do everything. */
export const PLATFORM_ADMIN = 'pact-platform-admin';
const OPS_PREFIX = 'pact-ops-';
const REGULATED_PREFIX = 'pact-regulated-';
const VIEWER_PREFIX = 'pact-viewer-';
/** Programs of AI agents, and other programs that watch the journal. */
const AI_ROLE = 'pact-service-ai';
const SERVICE_ROLE = 'pact-service-agent';
/** Only administrators may do this. */
const OF_ADMINS: readonly PolicyAction[] = ['policy_update'];
const NOT_REGULATED: readonly PolicyAction[] = [
  'emergency_start',
  'emergency_end',
  'node_assign',
  ...OF_ADMINS,
];
/** Stands for every action in a role binding. */
const ANY_ACTION = '*';

/** Returns the action with this name. Accepts `emergency_start`, `EmergencyStart` and `emergency-start`. */
export function actionNamed(name: string): PolicyAction | undefined {
  const plain = name
    .replace(/([a-z])([A-Z])/g, '$1_$2')
    .replace(/-/g, '_')
    .toLowerCase();
  return POLICY_ACTIONS.find((action) => action === plain);
}

/** Returns the action that appends entries of this type, or undefined for types that only record something. */
export const actionOf = (type: EntryType): PolicyAction | undefined => actionNamed(type);

/**
 * Returns whether a role may do something. `pact-platform-admin` may do everything. `pact-ops-V` may do everything in V
 * except changing its policy. `pact-regulated-V` may do the same, except emergencies and assignments of nodes.
 * `pact-viewer-V` may read there. `pact-service-ai` and `pact-service-agent` may read every virtual cluster, and the
 * first may execute commands if the policy has `ai_exec_allowed`. `pact-agent` may report about its node and take over
 * its values. Other roles may do what the `role_bindings` of the policy allow. Everything else is refused.
 *
 * @param vcluster undefined if the scope belongs to no virtual cluster. Then only administrators may do it
 */
export function roleMay(
  { principal, role }: Identity,
  action: PolicyAction,
  vcluster: VClusterId | undefined,
  policy: VClusterPolicy | undefined,
  scope: Scope,
): boolean {
  if (role === PLATFORM_ADMIN) return true;
  if (role === AGENT_ROLE && scope !== 'Global' && 'Node' in scope) return OF_AGENTS.includes(action);
  if (vcluster === undefined) return false;
  if (role === `${OPS_PREFIX}${vcluster}`) return !OF_ADMINS.includes(action);
  if (role === `${REGULATED_PREFIX}${vcluster}`) return !NOT_REGULATED.includes(action);
  if (role === AI_ROLE) return action === 'read' || (action === 'exec' && policy?.ai_exec_allowed === true);
  if (role === SERVICE_ROLE) return action === 'read';
  if (role === `${VIEWER_PREFIX}${vcluster}`) return action === 'read';
  return (policy?.role_bindings ?? []).some(
    (binding) =>
      binding.role === role &&
      binding.principals.includes(principal) &&
      binding.allowed_actions.some((name) => name === ANY_ACTION || actionNamed(name) === action),
  );
}
