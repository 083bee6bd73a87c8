/** EnrollmentService: the registry of compute nodes, and their certificates. */
import { enrollment } from '@pact-journal/journal-proto';
import {
  ENROLLMENT_STATES,
  type EnrollmentState,
  type HardwareIdentity,
  type Identity,
} from '@pact-journal/journal-state';
import {
  approvalRequired,
  invalid,
  notFound,
  notPossible,
  readableBy,
  requiredId,
  statusOf,
  withLimits,
  type CallContext,
  type ServiceMethods,
} from '@pact-journal/journal/internal/member';
import type { FleetHost } from '../host.ts';
import type { NodeCertificates } from './certificates.ts';
import type { IssuedCertificates } from './issued-certificates.ts';
import type { RegistryWriter } from './registry-writer.ts';
import type { Sessions } from './sessions.ts';
import type { UnknownMachines } from './unknown-machines.ts';

const methods = withLimits(enrollment.EnrollmentServiceDefinition, {
  batchRegisterNodes: { size: 'large', hasManyItems: true },
});

/** The author without authentication. */
const UNNAMED: Identity = { principal: 'unknown', principal_type: 'Human', role: 'unknown' };
/** Names that fit into a certificate. */
const NODE_ID = /^[A-Za-z0-9._:-]{1,253}$/;
/** Registrations that wait for their commit at the same time. */
const REGISTRATIONS_AT_ONCE = 256;

export interface EnrollmentParts {
  readonly certificates: NodeCertificates;
  readonly issued: IssuedCertificates;
  readonly sessions: Sessions;
  readonly unknown: UnknownMachines;
  readonly writer: RegistryWriter;
}

export function enrollmentService(
  context: FleetHost,
  { certificates, sessions }: EnrollmentParts,
): ServiceMethods<typeof methods> {
  const { catchUp, rpc, whoLeads, writer, journal: state } = context;
  const clusterId = context.settings.clusterId;

  /** Other members can be behind, so only the leader decides by the present state. */
  const requireLeader = (): void => {
    const other = whoLeads();
    if (other !== undefined) throw other;
  };

  /** Without authentication, only the serial identifies the node. */
  const ownerOf = async (serial: string): Promise<string> => {
    const find = (): string | undefined => {
      for (const { certificates: own, node_id } of state().registry.all())
        if (own.some((each) => each.serial === serial)) return node_id;
      return undefined;
    };
    const known = find();
    if (known !== undefined) return known;
    await catchUp();
    const owner = find();
    if (owner === undefined) throw notFound('no node has a certificate with this serial');
    return owner;
  };

  const register = async (
    { nodeId, hardwareIdentity }: enrollment.RegisterNodeRequest,
    { author = UNNAMED }: Pick<CallContext, 'author'>,
    requestId?: string,
  ): Promise<enrollment.RegisterNodeResponse> => {
    const node_id = requiredId(nodeId, 'node_id');
    if (!NODE_ID.test(node_id))
      throw invalid(`node_id: ${JSON.stringify(node_id)} must have only letters, digits and . _ : -`);
    const hardware = hardwareFromWire(hardwareIdentity);
    checkHardware(hardware);
    await writer.submit({ type: 'RegisterNode', node_id, hardware, author }, requestId);
    return { nodeId: node_id, enrollmentState: 'Registered' };
  };

  /** Moves a node with the command of NodeService. */
  const move = async (
    nodeId: string,
    vcluster_id: string | null,
    { author = UNNAMED, requestId }: CallContext,
  ): Promise<string> => {
    requireLeader();
    const node_id = requiredId(nodeId, 'node_id');
    if (state().nodeState(node_id) === undefined)
      throw notPossible(`NODE_NOT_ENROLLED: the journal does not know node ${JSON.stringify(node_id)}`);
    const from = state().assignment(node_id) ?? '';
    const command = { type: 'AssignNode', node_id, vcluster_id, author } as const;
    const { pendingApproval, sequence } = await writer.submit(command, requestId);
    if (!pendingApproval) return from;
    throw approvalRequired(sequence);
  };

  return {
    enroll: rpc.unary(methods.enroll, async ({ hardwareIdentity, csr }, { call }) => {
      const hardware = hardwareFromWire(hardwareIdentity);
      const { nodeId, ...issued } = await certificates.enroll({
        hardware: [hardware],
        csr,
        address: call.address ?? '',
        isRoot: false,
      });
      return { nodeId, domainId: clusterId, vclusterId: state().assignment(nodeId) ?? '', ...issued };
    }),
    renewCert: rpc.unary(methods.renewCert, async ({ currentCertSerial, csr }, { caller }) => {
      const serial = requiredId(currentCertSerial, 'current_cert_serial');
      const nodeId = caller.kind === 'node' ? caller.nodeId : await ownerOf(serial);
      return certificates.renew(nodeId, serial, csr, { canProve: false });
    }),
    registerNode: rpc.write(methods.registerNode, (request, call) => register(request, call, call.requestId)),
    batchRegisterNodes: rpc.writeOnce(methods.batchRegisterNodes, async ({ nodes }, call) => {
      requireLeader();
      const results: enrollment.BatchNodeResult[] = [];
      for (let at = 0; at < nodes.length; at += REGISTRATIONS_AT_ONCE) {
        const some = nodes.slice(at, at + REGISTRATIONS_AT_ONCE);
        results.push(...(await Promise.all(some.map((node) => batchResult(node, register(node, call))))));
      }
      const succeeded = results.filter(({ success }) => success).length;
      return { results, succeeded, failed: results.length - succeeded };
    }),
    decommissionNode: rpc.write(methods.decommissionNode, async ({ nodeId, force }, call) => {
      requireLeader();
      const node_id = requiredId(nodeId, 'node_id');
      const open = (await sessions.all(node_id)).get(node_id) ?? 0;
      if (open > 0 && !force)
        throw notPossible(`node ${node_id} has ${String(open)} open sessions: use force to end them`);
      const serial = state().registry.get(node_id)?.certificates[0]?.serial ?? '';
      const { author = UNNAMED, requestId } = call;
      await writer.submit({ type: 'RevokeNode', node_id, author }, requestId);
      return {
        nodeId: node_id,
        enrollmentState: 'Revoked',
        sessionsTerminated: open,
        certSerialRevoked: serial,
      };
    }),
    assignNode: rpc.write(methods.assignNode, async ({ nodeId, vclusterId }, call) => {
      await move(nodeId, requiredId(vclusterId, 'vcluster_id'), call);
      return { nodeId, vclusterId };
    }),
    unassignNode: rpc.write(methods.unassignNode, async ({ nodeId }, call) => {
      await move(nodeId, null, call);
      return { nodeId };
    }),
    moveNode: rpc.write(methods.moveNode, async ({ nodeId, toVclusterId }, call) => {
      const fromVclusterId = await move(nodeId, requiredId(toVclusterId, 'to_vcluster_id'), call);
      return { nodeId, fromVclusterId, toVclusterId };
    }),
    listNodes: rpc.unary(methods.listNodes, (request, { caller }) => {
      const isReadable = readableBy(caller, context) ?? (() => true);
      const isWanted = filterOf(request);
      const nodes: enrollment.NodeSummary[] = [];
      for (const node of state().registry.all()) {
        const vclusterId = state().assignment(node.node_id) ?? '';
        if (!isWanted(node.state, vclusterId) || !isReadable({ scope: { Node: node.node_id } })) continue;
        nodes.push({
          nodeId: node.node_id,
          enrollmentState: node.state,
          vclusterId,
          lastSeen: node.last_seen ?? '',
          macAddress: node.hardware?.mac_address ?? '',
        });
      }
      return { nodes };
    }),
    inspectNode: rpc.unary(methods.inspectNode, async ({ nodeId }) => {
      const node = state().registry.get(requiredId(nodeId, 'node_id'));
      if (node === undefined) throw notFound(`node ${JSON.stringify(nodeId)} is not registered`);
      const { certificates: valid, hardware } = node;
      return {
        nodeId,
        domainId: clusterId,
        enrollmentState: node.state,
        hardwareIdentity: hardware === null ? undefined : hardwareToWire(hardware),
        vclusterId: state().assignment(nodeId) ?? '',
        certSerial: valid[0]?.serial ?? '',
        certExpiresAt: valid[0]?.expires_at ?? '',
        lastSeen: node.last_seen ?? '',
        enrolledAt: node.registered_at,
        enrolledBy: node.registered_by,
        activeSessions: (await sessions.all(nodeId)).get(nodeId) ?? 0,
      };
    }),
  };
}

async function batchResult(
  { nodeId }: enrollment.RegisterNodeRequest,
  registration: Promise<enrollment.RegisterNodeResponse>,
): Promise<enrollment.BatchNodeResult> {
  try {
    const { enrollmentState } = await registration;
    return { nodeId, success: true, enrollmentState, error: '' };
  } catch (error) {
    const known = statusOf(error);
    if (known === undefined) throw error;
    return { nodeId, success: false, enrollmentState: '', error: known.message };
  }
}

function filterOf({
  stateFilter,
  unassignedOnly,
  vclusterFilter,
}: enrollment.ListNodesRequest): (state: EnrollmentState, vclusterId: string) => boolean {
  const wanted = ENROLLMENT_STATES.find((state) => state.toLowerCase() === stateFilter.toLowerCase());
  if (wanted === undefined && stateFilter !== '')
    throw invalid(`state_filter: must be one of ${ENROLLMENT_STATES.join(', ')}`);
  return (state, vclusterId) =>
    (wanted === undefined || state === wanted) &&
    (vclusterFilter === '' || vclusterId === vclusterFilter) &&
    (!unassignedOnly || vclusterId === '');
}

function hardwareFromWire(wire: enrollment.HardwareIdentity | undefined): HardwareIdentity {
  const mac_address = withColons(wire?.macAddress.trim() ?? '');
  if (mac_address === '') throw invalid('hardware_identity.mac_address: is missing');
  return { mac_address, bmc_serial: wire?.bmcSerial.trim() ?? '', extra: { ...wire?.extra } };
}

/** Inventories also write `AABBCC000012`, and switches `aabb.cc00.0012`. */
function withColons(address: string): string {
  if (!/^[\da-f]{4}(\.?)[\da-f]{4}(?:\1[\da-f]{4})+$/iu.test(address)) return address;
  return address
    .toLowerCase()
    .replaceAll('.', '')
    .replaceAll(/..(?=.)/gu, '$&:');
}

/** Ethernet has 6 bytes, EUI-64 has 8, and InfiniBand has 20. */
const MAC_ADDRESS =
  /^[0-9a-f]{2}(?:[:-][0-9a-f]{2}){5}(?:(?:[:-][0-9a-f]{2}){2}|(?:[:-][0-9a-f]{2}){14})?$/iu;
/** Addresses for "unknown" and "everyone". */
const NO_INTERFACE = /^(?:[0:-]+|[f:-]+)$/iu;

/** Refuses what no machine has, because the node could never enroll. */
function checkHardware({ bmc_serial, mac_address }: HardwareIdentity): void {
  const refuse = (field: string, value: string, expected: string): never => {
    throw invalid(`hardware_identity.${field}: ${JSON.stringify(value)} is not ${expected}`);
  };
  if (!MAC_ADDRESS.test(mac_address) || NO_INTERFACE.test(mac_address))
    refuse('mac_address', mac_address, 'the address of a network interface, such as aa:bb:cc:dd:ee:01');
  if (/\p{Cc}/u.test(bmc_serial))
    refuse('bmc_serial', bmc_serial, 'a serial number: it has control characters');
}

const hardwareToWire = ({
  bmc_serial,
  extra,
  mac_address,
}: HardwareIdentity): enrollment.HardwareIdentity => ({
  macAddress: mac_address,
  bmcSerial: bmc_serial,
  extra: { ...extra },
});
