/** Checks calls with the table of roles. */
import { enrollment } from '@pact-journal/journal-proto';
import type { Identity, JournalView } from '@pact-journal/journal-state';
import { couldBeAnyone } from '@pact-journal/journal-state/internal/names';
import { authorOf, type Caller, type ComputeNode, type User } from './caller.ts';
import { AuthError } from './errors.ts';
import { isRole, parseRole, ROLE_FORMS, type UserRole as Role } from './role-names.ts';
import { BOOT_ROW, ROLES, type Action, type Row } from './roles.ts';
import { approvalTargets, type CallTarget } from './targets.ts';

/** An allowed call. */
export interface Grant {
  readonly caller: Caller;
  /** The author of the change. Undefined without authentication, and then the request contains the author. */
  readonly author: Identity | undefined;
}

export { ADMIN_ROLE } from './role-names.ts';

/** The actions that read parts of the journal. */
export type ReadingAction = 'follow' | 'read' | 'audit';

/** What each role may do, in the scopes that it covers. Administrators may do everything. */
const READING: readonly Action[] = ['observe', 'follow', 'read', 'audit'];
const RIGHTS: Readonly<Record<Exclude<Role['kind'], 'admin'>, readonly Action[]>> = {
  ops: [...READING, 'write', 'execute', 'approve', 'emergency', 'assign'],
  regulated: [...READING, 'write', 'execute', 'approve'],
  viewer: READING,
  ai: ['observe', 'follow', 'read', 'execute'],
  agent: ['observe', 'follow'],
};

/** The actions of a method whose requests have different ones. */
const CHANGES: readonly Action[] = ['write', 'execute', 'emergency', 'administer'];

/** The start of the paths of boots over HTTP. They need the same rights as other boots. */
export const BOOT_PATHS = '/boot/';

/** With these paths, nodes without an agent get their certificates. They need the rights of the gRPC methods. */
export const ENROLL_PATH = '/boot/enroll';
export const RENEW_PATH = '/boot/renew';

const rows = new Map(ROLES.map((row) => [row.path, row]));
const { enroll, renewCert } = enrollment.EnrollmentServiceDefinition;

/** Returns undefined for unknown methods and for methods without a row. These calls are always refused. */
export function rowOf(path: string): Row | undefined {
  if (path === ENROLL_PATH) return rows.get(enroll.path);
  if (path === RENEW_PATH) return rows.get(renewCert.path);
  return path.startsWith(BOOT_PATHS) ? BOOT_ROW : rows.get(path);
}

/** Checks what is known before the request is read. @throws AuthError */
export function admitMethod(caller: Caller, row: Row): void {
  const isRecorded = row.recordsRefusals === true && caller.kind === 'user' && rolesOf(caller).length > 0;
  if (!isRecorded) authorizeMethod(caller, row);
}

/** Throws {@link AuthError} if no request would be allowed. */
function authorizeMethod(caller: Caller, row: Row): void {
  switch (caller.kind) {
    case 'unauthenticated':
      return;
    case 'stranger':
      if (row.credentials !== 'none')
        throw new AuthError('missingCredentials', `${row.path} requires authentication`);
      return;
    case 'node':
      if (!row.nodes) throw new AuthError('roleInsufficient', `compute nodes cannot call ${row.path}`);
      return;
    case 'member':
      if (!row.members)
        throw new AuthError('roleInsufficient', `members can call ${row.path} only for a client`);
      return;
    case 'user': {
      if (row.needsNoRole === true) return;
      const roles = rolesOf(caller);
      if (roles.length === 0) throw noRole(caller);
      const actions = row.actionOf === undefined ? [row.action] : [row.action, ...CHANGES];
      const advice = row.action === 'administer' ? ': this needs the role pact-platform-admin' : '';
      if (!roles.some((role) => actions.some((action) => may(role, action))))
        throw new AuthError(
          'roleInsufficient',
          `${named(caller)} is not allowed to call ${row.path}${advice}`,
        );
    }
  }
}

/** Throws {@link AuthError} if the table does not allow the request. */
export function authorize(caller: Caller, row: Row, request: unknown, view: JournalView): Grant {
  authorizeMethod(caller, row);
  switch (caller.kind) {
    case 'stranger':
    case 'unauthenticated':
      return { caller, author: undefined };
    case 'member':
      if (!row.member(request, caller.memberId))
        throw new AuthError(
          'roleInsufficient',
          `member ${String(caller.memberId)} can do this only for itself`,
        );
      return { caller, author: authorOf(caller, '') };
    case 'node': {
      if (!row.node(request))
        throw new AuthError('roleInsufficient', 'compute nodes can only report about themselves');
      const forbidden = row.targets(request, view).find((target) => !isOwn(caller, row.action, target, view));
      if (forbidden !== undefined)
        throw new AuthError(
          'scopeForbidden',
          `compute node ${caller.nodeId} is not allowed to ${words(row.action)} ${described(forbidden)}`,
        );
      return grantOf(caller, '');
    }
    case 'user':
      return grantOf(caller, row.needsNoRole === true ? '' : roleFor(caller, row, request, view));
  }
}

/** Returns true if the caller can read all of these targets. */
export function canRead(
  caller: Caller,
  targets: readonly CallTarget[],
  view: JournalView,
  action: ReadingAction = 'read',
): boolean {
  switch (caller.kind) {
    case 'unauthenticated':
      return true;
    case 'member':
    case 'stranger':
      return false;
    case 'node':
      return targets.every((target) => isOwn(caller, 'read', target, view));
    case 'user':
      return targets.every((target) => rolesOf(caller).some((role) => covers(role, action, target, view)));
  }
}

/** Returns the virtual clusters that a user can read, or undefined if the roles do not limit this to some of them. */
export function vclustersOf(caller: User): readonly string[] | undefined {
  const ids = rolesOf(caller).map((role) => ('vclusterId' in role ? role.vclusterId : undefined));
  return ids.every((id) => id !== undefined) ? ids : undefined;
}

/** Returns true if the caller is a person whose role allows to approve this pending change. */
export function mayApprove(
  caller: Caller,
  entry: Parameters<typeof approvalTargets>[0],
  view: JournalView,
): boolean {
  if (caller.kind !== 'user' || caller.principalType !== 'Human') return caller.kind === 'unauthenticated';
  if (couldBeAnyone(caller.principal)) return false;
  const roles = rolesOf(caller);
  return approvalTargets(entry, view).every((target) =>
    roles.some((role) => covers(role, 'approve', target, view)),
  );
}

/** Caches by caller and role, because a caller makes many calls. */
const grants = new WeakMap<Caller, Map<string, Grant>>();

function grantOf(caller: Caller, role: string): Grant {
  const byRole = grants.get(caller) ?? new Map<string, Grant>();
  const known = byRole.get(role);
  if (known !== undefined) return known;
  const grant = { caller, author: authorOf(caller, role) };
  grants.set(caller, byRole.set(role, grant));
  return grant;
}

/** Returns the role that allows the request. For several targets, returns the role for the first one. */
function roleFor(caller: User, row: Row, request: unknown, view: JournalView): string {
  const roles = rolesOf(caller);
  // An administrator can do everything, so skip the targets.
  if (roles[0]?.kind === 'admin') return roles[0].name;
  const action = row.actionOf?.(request) ?? row.action;
  const targets = row.targets(request, view);
  const granting = targets.map((target) => {
    const role = roles.find((each) => covers(each, action, target, view));
    if (role !== undefined) return role;
    throw new AuthError(
      'scopeForbidden',
      `${named(caller)} is not allowed to ${words(action)} ${described(target)}`,
    );
  });
  const role = granting[0] ?? roles.find((each) => may(each, action));
  if (role === undefined) throw noRole(caller);
  return role.name;
}

/** Caches by caller, because a caller makes many calls. */
const parsed = new WeakMap<User, readonly Role[]>();

function rolesOf(user: User): readonly Role[] {
  let roles = parsed.get(user);
  if (roles === undefined) {
    roles = user.roles.flatMap((name) => parseRole(name) ?? []);
    parsed.set(user, roles);
  }
  return roles;
}

function may({ kind }: Role, action: Action): boolean {
  return kind === 'admin' || RIGHTS[kind].includes(action);
}

function covers(role: Role, action: Action, target: CallTarget, view: JournalView): boolean {
  if (role.kind === 'admin') return true;
  if (!may(role, action)) return false;
  switch (target.kind) {
    case 'everything':
      return false;
    case 'global':
      return READING.includes(action);
    case 'vcluster':
      return coversAny(role, action, [target.id], view);
    case 'node':
      return coversAny(role, action, target.vclusters ?? [view.assignment(target.id)], view);
    case 'formerNode':
      return coversAny(role, action, [target.vclusterId], view);
  }
}

/** Undefined stands for no virtual cluster. */
function coversAny(
  role: Exclude<Role, { readonly kind: 'admin' }>,
  action: Action,
  vclusters: readonly (string | undefined)[],
  view: JournalView,
): boolean {
  switch (role.kind) {
    case 'agent':
      return true;
    case 'ai':
      return vclusters.some(
        (id) => id !== undefined && (action !== 'execute' || view.policy(id).ai_exec_allowed),
      );
    default:
      return vclusters.includes(role.vclusterId);
  }
}

function isOwn({ nodeId }: ComputeNode, action: Action, target: CallTarget, view: JournalView): boolean {
  switch (target.kind) {
    case 'everything':
      return false;
    case 'global':
      return READING.includes(action);
    case 'vcluster':
      return READING.includes(action) && view.assignment(nodeId) === target.id;
    case 'node':
    case 'formerNode':
      return target.id === nodeId;
  }
}

function noRole({ name, principal, noRoleReason = `it needs ${ROLE_FORMS}` }: User): AuthError {
  return new AuthError('noRole', `${name ?? principal} has no role in this journal: ${noRoleReason}`);
}

function named({ name, principal, roles }: User): string {
  return `${name ?? principal} (${roles.filter(isRole).join(', ')})`;
}

const WORDS: Readonly<Record<Action, string>> = {
  observe: 'see',
  follow: 'read',
  read: 'read',
  audit: 'read the audit log of',
  write: 'change',
  execute: 'record commands in',
  approve: 'approve changes of',
  emergency: 'start or end an emergency of',
  assign: 'assign',
  administer: 'administer',
};

function words(action: Action): string {
  return WORDS[action];
}

function described(target: CallTarget): string {
  switch (target.kind) {
    case 'global':
      return 'the global scope';
    case 'everything':
      return 'all scopes: select one';
    case 'vcluster':
      return `virtual cluster ${JSON.stringify(target.id)}`;
    case 'node':
      return `compute node ${JSON.stringify(target.id)}`;
    case 'formerNode': {
      const { id, vclusterId } = target;
      return `compute node ${JSON.stringify(id)} as it was in virtual cluster ${JSON.stringify(vclusterId)}`;
    }
  }
}
