/** The registry of nodes: who can get certificates from the journal, and which of them are valid. */
import { JournalStateError } from '../errors.ts';
import { NODE_AUTHORITIES_MAX } from '../limits.ts';
import { isUnlisted, protectedReaders } from '../policy/reach.ts';
import { identityOfNode } from '../policy/system.ts';
import type { NodeRecord } from '../tables/nodes.ts';
import { RULES_FOR_CLOCK_STEPS } from '../parse/rules.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  AdminOperation,
  ComputeNodeId,
  Enrollment,
  HardwareIdentity,
  Identity,
  JournalCommand,
  NodeAuthority,
  NodeCertificate,
  Timestamp,
  ValidationCode,
} from '../types.ts';
import type { IssuedCertificate } from '../registry-types.ts';
import { NO_CHANGES, NO_VCLUSTERS } from './outcome.ts';
import type { StateChanges } from './outcome.ts';
import { checkHistory, checkName } from './quota.ts';
import { lowerCase } from '../unicode.ts';

type CommandOf<Type> = Extract<JournalCommand, { readonly type: Type }>;

/** @throws JournalStateError `nodeAlreadyEnrolled` or `hardwareConflict`, or if a quota is used up */
export function checkRegistration(
  tables: Tables,
  { author, hardware, node_id }: CommandOf<'RegisterNode'>,
): void {
  checkHistory(tables, author);
  checkName(tables, { Node: node_id });
  const known = tables.nodes.get(node_id)?.enrollment;
  if (known !== undefined && known.state !== 'Revoked')
    refuse('nodeAlreadyEnrolled', `NODE_ALREADY_ENROLLED: node ${node_id} is already enrolled`);
  // A registration is no entry, so it cannot wait for an approval.
  const [reader] = protectedReaders(tables, () => isUnlisted(tables, node_id));
  if (reader !== undefined)
    refuse(
      'policyForbids',
      `node ${node_id} would appear in a global template of vcluster ${reader}, which requires a second person: assign the node first`,
    );
  const other = tables.nodes.withMacAddress(hardware.mac_address);
  if (other === undefined || other.node_id === node_id || other.enrollment?.state === 'Revoked') return;
  const what = `MAC address ${hardware.mac_address} is already registered for node ${other.node_id}`;
  refuse('hardwareConflict', `HARDWARE_IDENTITY_CONFLICT: ${what}`);
}

/** Adds a node to the registry, or makes a decommissioned one usable again. Its old certificates stay invalid. */
export function registerNode(tables: Tables, command: CommandOf<'RegisterNode'>): StateChanges {
  checkRegistration(tables, command);
  const { author, hardware, node_id } = command;
  const isNew = !tables.nodes.has(node_id);
  if (isNew) tables.nodes.setState(tables.nodes.ensure(node_id), 'ObserveOnly');
  tables.nodes.enroll(node_id, {
    certificates: [],
    hardware,
    last_seen: null,
    registered_at: tables.clock,
    registered_by: author.principal,
    state: 'Registered',
  });
  const operation = record(tables, node_id, author, `registered with MAC address ${hardware.mac_address}`);
  return { staleOverlays: NO_VCLUSTERS, operation, ...(isNew ? { nodeState: node_id } : {}) };
}

/** @throws JournalStateError `nodeNotEnrolled` if the journal does not know the node */
export function checkRevocation(tables: Tables, { author, node_id }: CommandOf<'RevokeNode'>): void {
  checkHistory(tables, author);
  const node = tables.nodes.get(node_id);
  if (node?.enrollment === undefined && !tables.nodes.has(node_id)) refuseUnknown(node_id);
}

/** Revokes all certificates of a node, also from other authorities. Repeating it changes nothing. */
export function revokeNode(tables: Tables, command: CommandOf<'RevokeNode'>): StateChanges {
  checkRevocation(tables, command);
  const { author, node_id } = command;
  const known = tables.nodes.get(node_id)?.enrollment;
  if (known?.state === 'Revoked') return NO_CHANGES;
  const unregistered: Omit<Enrollment, 'state'> = {
    certificates: [],
    hardware: null,
    last_seen: null,
    registered_at: tables.clock,
    registered_by: author.principal,
  };
  tables.nodes.enroll(node_id, { ...(known ?? unregistered), state: 'Revoked' });
  const operation = record(tables, node_id, author, 'decommissioned');
  return { staleOverlays: NO_VCLUSTERS, operation, revoked: node_id };
}

type EnrolledNode = NodeRecord & { readonly enrollment: Enrollment };

/** Returns the registered node with this hardware. @throws JournalStateError `hardwareUnknown` or `nodeRevoked` */
export function nodeWithHardware(tables: Tables, hardware: HardwareIdentity): EnrolledNode {
  const node = tables.nodes.withMacAddress(hardware.mac_address);
  const enrollment = node?.enrollment;
  if (node === undefined || enrollment === undefined || !matches(enrollment.hardware, hardware))
    return refuse('hardwareUnknown', 'NODE_NOT_ENROLLED: no node is registered with this hardware');
  if (enrollment.state === 'Revoked')
    refuse('nodeRevoked', `NODE_REVOKED: node ${node.node_id} was decommissioned: register it again`);
  return { ...node, enrollment };
}

/** Like `nodeWithHardware`, for an enrollment without a proof. @throws JournalStateError also `nodeActive` */
export function nodeToEnroll(tables: Tables, hardware: HardwareIdentity): EnrolledNode {
  const node = nodeWithHardware(tables, hardware);
  if (node.enrollment.state === 'Active') {
    const until = 'it can enroll again 5 minutes after its last connection';
    refuse('nodeActive', `ALREADY_ACTIVE: node ${node.node_id} has a certificate: ${until}`);
  }
  return node;
}

/** A serial number that was left empty at the registration matches every value. */
function matches(registered: HardwareIdentity | null, { bmc_serial }: HardwareIdentity): boolean {
  if (registered === null) return false;
  return registered.bmc_serial === '' || lowerCase(registered.bmc_serial) === lowerCase(bmc_serial);
}

export function checkEnrollment(
  tables: Tables,
  { hardware, node_id, proof }: CommandOf<'EnrollNode'>,
): Enrollment {
  const found = proof === undefined ? nodeToEnroll(tables, hardware) : nodeWithHardware(tables, hardware);
  // The registry has changed since a member looked up the hardware.
  if (found.node_id !== node_id)
    refuse('hardwareUnknown', `NODE_NOT_ENROLLED: the hardware now belongs to node ${found.node_id}`);
  const { certificates, pin } = found.enrollment;
  if (proof !== undefined && proof.replaces !== (certificates[0]?.serial ?? ''))
    refuse('certificateReplaced', `node ${node_id} has got another certificate in the meantime: try again`);
  if (!keepsTpmKey(pin, proof?.pin))
    refuse('hardwareUnknown', `WRONG_TPM: node ${node_id} enrolls only with the key in its TPM`);
  checkOwnHistory(tables, node_id);
  return found.enrollment;
}

type Pin = Enrollment['pin'];

const keepsTpmKey = (present: Pin, next: Pin): boolean =>
  present?.kind !== 'TpmKey' || (next?.kind === present.kind && next.value === present.value);

/** @throws JournalStateError `historyQuotaExceeded` */
export function checkOwnHistory(tables: Tables, nodeId: ComputeNodeId): void {
  checkHistory(tables, identityOfNode(nodeId));
}

/** Makes a node active. Its earlier certificates become invalid. */
export function enrollNode(tables: Tables, command: CommandOf<'EnrollNode'>): StateChanges {
  const enrollment = checkEnrollment(tables, command);
  const { certificate, node_id, proof: { pin } = {} } = command;
  tables.nodes.enroll(node_id, {
    ...enrollment,
    ...(pin === undefined ? {} : { pin }),
    certificates: [certificate],
    last_seen: tables.clock,
    state: 'Active',
  });
  const operation = record(tables, node_id, identityOfNode(node_id), enrolledText(certificate, pin));
  return { staleOverlays: NO_VCLUSTERS, operation };
}

function enrolledText({ serial }: NodeCertificate, pin: Pin): string {
  const by = pin === undefined ? '' : `, ${pin.kind === 'TpmKey' ? 'TPM key' : 'address'} ${pin.value}`;
  return `enrolled, certificate ${serial}${by}`;
}

/** @throws JournalStateError `nodeNotEnrolled`, `nodeRevoked` or `certificateReplaced` */
export function checkRenewal(
  tables: Tables,
  { certificate, node_id, replaces }: CommandOf<'RenewCertificate'>,
): Enrollment {
  const enrollment = tables.nodes.get(node_id)?.enrollment;
  if (enrollment?.state === 'Revoked')
    refuse('nodeRevoked', `NODE_REVOKED: node ${node_id} was decommissioned: register it again`);
  const renewed = renewedOf(enrollment?.certificates ?? [], replaces, certificate);
  if (enrollment !== undefined && renewed !== undefined) return { ...enrollment, certificates: [renewed] };
  return refuse('certificateReplaced', `the present certificate of node ${node_id} has another serial`);
}

/** Returns the certificate with the serial `replaces`, or undefined if `next` cannot follow it. */
function renewedOf(
  [present, previous]: readonly NodeCertificate[],
  replaces: string,
  next: NodeCertificate,
): NodeCertificate | undefined {
  if (present?.serial === replaces) return present;
  // The node has lost the response, and repeats the request for the same key.
  return previous?.serial === replaces && present?.key_hash === next.key_hash ? previous : undefined;
}

/** Records a new certificate. The one before stays valid, because the node can lose the response. */
export function renewCertificate(tables: Tables, command: CommandOf<'RenewCertificate'>): StateChanges {
  const enrollment = checkRenewal(tables, command);
  const { certificate, node_id } = command;
  tables.nodes.enroll(node_id, {
    ...enrollment,
    certificates: [certificate, ...enrollment.certificates.slice(0, 1)],
    last_seen: tables.clock,
  });
  return NO_CHANGES;
}

/**
 * Returns the record of a node with a certificate that it already has: the same object if it contains the certificate, and
 * undefined if the certificate is outdated. Members decide alone, so their certificates can arrive late, twice and in any order.
 */
export function withIssued(enrollment: Enrollment, issued: IssuedCertificate): Enrollment | undefined {
  const { certificate, kind, pin, replaces } = issued;
  const { certificates, registered_at, state } = enrollment;
  if (certificates.some(({ serial }) => serial === certificate.serial)) return enrollment;
  const [present] = certificates;
  if (present === undefined || state === 'Revoked' || registered_at !== issued.registered_at)
    return undefined;
  if (kind === 'Renewal') {
    const renewed = renewedOf(certificates, replaces, certificate);
    return renewed && { ...enrollment, certificates: [certificate, renewed] };
  }
  // All certificates last equally long. The clocks decide only if the member did not know the present one.
  const isNewest = present.serial === replaces || certificate.expires_at >= present.expires_at;
  if (!isNewest || !keepsTpmKey(enrollment.pin, pin)) return undefined;
  return {
    ...enrollment,
    ...(pin === undefined ? {} : { pin }),
    certificates: [certificate],
    state: 'Active',
  };
}

/** The audit log gets each enrollment with its own time, and each certificate that is outdated. */
export function recordCertificates(tables: Tables, command: CommandOf<'RecordCertificates'>): StateChanges {
  let operation: AdminOperation | undefined;
  for (const issued of command.issued) {
    const { certificate, issued_at, kind, node_id, pin } = issued;
    const before = tables.nodes.get(node_id)?.enrollment;
    const after = before && withIssued(before, issued);
    // The node is unknown, or the journal already has the certificate.
    if (after === before) continue;
    if (after !== undefined) tables.nodes.enroll(node_id, { ...after, last_seen: tables.clock });
    if (after !== undefined && kind === 'Renewal') continue;
    const what =
      kind === 'Renewal' ? `renewed, certificate ${certificate.serial}` : enrolledText(certificate, pin);
    const detail = after === undefined ? `${what}, invalid by now` : what;
    operation = record(tables, node_id, identityOfNode(node_id), detail, issued_at);
  }
  return operation === undefined ? NO_CHANGES : { staleOverlays: NO_VCLUSTERS, operation };
}

/** Changes the state of nodes that have a certificate. Ignores all others. */
export function markNodes(tables: Tables, { nodes, state }: CommandOf<'MarkNodes'>): StateChanges {
  for (const { last_seen, node_id } of nodes) {
    const enrollment = tables.nodes.get(node_id)?.enrollment;
    if (enrollment?.state !== 'Active' && enrollment?.state !== 'Inactive') continue;
    const recorded = enrollment.last_seen ?? '';
    const isFromWrongClock = tables.rules >= RULES_FOR_CLOCK_STEPS && recorded > tables.clock;
    // The node has enrolled again in the meantime.
    if (last_seen < recorded && !isFromWrongClock) continue;
    tables.nodes.enroll(node_id, { ...enrollment, last_seen, state });
  }
  return NO_CHANGES;
}

/** Trusts an authority until it expires. */
export function publishAuthority(tables: Tables, authority: NodeAuthority): StateChanges {
  const { authorities, clock } = tables;
  if (authorities.has(authority)) return NO_CHANGES;
  if (authorities.sizeAt(clock) >= NODE_AUTHORITIES_MAX)
    refuse('quotaExceeded', `the journal already trusts ${String(NODE_AUTHORITIES_MAX)} authorities`);
  authorities.add(authority, clock);
  return { staleOverlays: NO_VCLUSTERS, authority: true };
}

/** Adds a change of the registry to the audit log. */
function record(
  tables: Tables,
  Node: ComputeNodeId,
  author: Identity,
  detail: string,
  occurred_at: Timestamp = tables.clock,
): AdminOperation {
  const { clock, history, operations } = tables;
  const operation = operations.append(
    {
      author,
      detail,
      exit_code: null,
      occurred_at,
      operation_id: `enrollment:${String(operations.length)}`,
      operation_type: 'Enrollment',
      scope: { Node },
    },
    clock,
  );
  history.add(author.principal, clock, operations.segments.newestSizeBytes);
  return operation;
}

function refuseUnknown(nodeId: ComputeNodeId): never {
  return refuse('nodeNotEnrolled', `NODE_NOT_ENROLLED: the journal does not know node ${nodeId}`);
}

function refuse(code: ValidationCode, message: string): never {
  throw new JournalStateError(code, message);
}
