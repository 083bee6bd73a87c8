/** Issues certificates to the nodes of the registry. */
import { status } from '@grpc/grpc-js';
import type { enrollment } from '@pact-journal/journal-proto';
import {
  isJournalStateError,
  type HardwareIdentity,
  type JournalCommand,
  type NodeCertificate,
  type NodeRegistry,
  type RegisteredNode,
} from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';
import { nodeUri } from '@pact-journal/journal-auth/internal/auth';
import {
  issueNodeCertificate,
  keyHashOf,
  requestedKey,
  serialNumber,
} from '@pact-journal/journal-auth/internal/certs';
import { reasonOf } from '@pact-journal/rpc-server/internal/host';
import { invalid } from '../services/context.ts';
import { weighEvidence, WRONG_ADDRESS, type Applicant } from './evidence.ts';
import type { FailedAttempts } from './failed-attempts.ts';
import type { OwnAuthority } from './own-authority.ts';
import type { RegistryWriter } from './registry-writer.ts';

export interface NodeCertificatesOptions {
  readonly clusterId: string;
  readonly registry: () => NodeRegistry;
  readonly authority: OwnAuthority;
  readonly writer: RegistryWriter;
  readonly attempts: FailedAttempts;
  /** Resolves when this member has applied everything that was committed before the call. */
  readonly catchUp: () => Promise<unknown>;
  /** Returns the addresses that a node itself declares, in the form `10.0.0.5/24`. */
  readonly addresses: (nodeId: string) => readonly string[];
  /** Returns true if the feature level allows to pin addresses and TPM keys. */
  readonly hasProofs: () => boolean;
  /** Returns true if the node is connected to a member, or was a short time ago. */
  readonly isConnected: (nodeId: string) => Promise<boolean>;
}

const VALID_MS = 3 * 86_400_000;
/** New certificates are valid from a short time ago, because clocks of nodes are often wrong at boot. */
const BACKDATE_MS = 300_000;

type Admitted = Omit<Extract<JournalCommand, { readonly type: 'EnrollNode' }>, 'type' | 'certificate'>;
type Issued = enrollment.RenewCertResponse;

export class NodeCertificates {
  readonly #options: NodeCertificatesOptions;

  constructor(options: NodeCertificatesOptions) {
    this.#options = options;
  }

  /** Issues a certificate to the node with this hardware. */
  async enroll(applicant: Applicant): Promise<Issued & { readonly nodeId: string }> {
    const { attempts, writer } = this.#options;
    const { address, csr } = applicant;
    try {
      const admitted = await this.#admit(applicant);
      const issue = await this.#prepare(admitted.node_id, csr);
      await writer.submit({ type: 'EnrollNode', ...admitted, certificate: issue.certificate });
      return { nodeId: admitted.node_id, ...issue.sign() };
    } catch (error) {
      const reason = refusalOf(error);
      if (reason === undefined) throw error;
      const isLimited = attempts.isLimited(address);
      attempts.add({ address, macAddress: applicant.hardware[0].mac_address, reason });
      // After a power cut, thousands of nodes need this answer to continue.
      if (!isLimited || reason === WRONG_ADDRESS) throw error;
      throw new RpcError(
        status.RESOURCE_EXHAUSTED,
        'RATE_LIMITED: too many failed attempts: try again later',
      );
    }
  }

  /** Issues the certificate that follows the one with the serial `replaces`. */
  async renew(node_id: string, replaces: string, csr: Uint8Array): Promise<Issued> {
    const issue = await this.#prepare(node_id, csr);
    const { certificate } = issue;
    await this.#options.writer.submit({ type: 'RenewCertificate', node_id, replaces, certificate });
    return issue.sign();
  }

  /** A member can be behind, so it reads again before it refuses a node. */
  async #admit(applicant: Applicant): Promise<Admitted> {
    const { attempts, catchUp } = this.#options;
    try {
      return await this.#check(applicant);
    } catch (error) {
      if (attempts.isLimited(applicant.address)) throw error;
      await catchUp();
      return this.#check(applicant);
    }
  }

  async #check(applicant: Applicant): Promise<Admitted> {
    const { addresses, clusterId, hasProofs, isConnected, registry } = this.#options;
    const { hardware, node } = findNode(registry(), applicant.hardware);
    const {
      node_id,
      state,
      certificates: [present],
    } = node;
    const { isProven, pin } = hasProofs()
      ? weighEvidence(applicant, { clusterId, node, declared: addresses(node_id) })
      : { isProven: false, pin: undefined };
    if (!isProven && state !== 'Registered') {
      const hasExpired = hasProofs() && Date.parse(present?.expires_at ?? '') <= Date.now();
      if (!hasExpired) registry().toEnroll(hardware);
      // The registry learns of connections only after some seconds.
      if (await isConnected(node_id))
        throw new RpcError(status.ALREADY_EXISTS, `ALREADY_ACTIVE: node ${node_id} is connected`);
    }
    const proof = { replaces: present?.serial ?? '', ...(pin === undefined ? {} : { pin }) };
    return { node_id, hardware, ...(hasProofs() ? { proof } : {}) };
  }

  /** The journal must know a certificate before it exists. So a certificate is signed only after its commit. */
  async #prepare(
    nodeId: string,
    csr: Uint8Array,
  ): Promise<{ readonly certificate: NodeCertificate; readonly sign: () => Issued }> {
    const { authority, clusterId } = this.#options;
    const publicKey = keyIn(csr);
    const issuer = await authority.get();
    const serial = serialNumber();
    // Certificates contain whole seconds.
    const notAfterMs = Math.floor((Date.now() + VALID_MS) / 1_000) * 1_000;
    const expires_at = new Date(notAfterMs).toISOString();
    const sign = (): Issued => ({
      signedCert: Buffer.from(
        issueNodeCertificate(issuer, {
          commonName: `pact-service-agent/${nodeId}@${clusterId}`,
          uri: nodeUri(clusterId, nodeId),
          serial,
          notBeforeMs: Date.now() - BACKDATE_MS,
          notAfterMs,
          publicKey,
        }),
      ),
      caChain: Buffer.from(issuer.cert),
      certSerial: serial,
      certExpiresAt: expires_at,
    });
    return { certificate: { serial, expires_at, key_hash: keyHashOf(publicKey) }, sign };
  }
}

/** Returns the node for the first interface that is registered. Otherwise throws the most specific refusal. */
function findNode(
  registry: NodeRegistry,
  interfaces: Applicant['hardware'],
): { readonly hardware: HardwareIdentity; readonly node: RegisteredNode } {
  let refusal: unknown;
  for (const hardware of interfaces) {
    try {
      return { hardware, node: registry.withHardware(hardware) };
    } catch (error) {
      if (refusal === undefined || refusalOf(error) !== 'NODE_NOT_ENROLLED') refusal = error;
    }
  }
  throw refusal;
}

/** Returns the code of a refusal that the client has caused, or undefined for other errors. */
function refusalOf(error: unknown): string | undefined {
  const isRefusal = isJournalStateError(error) || (error instanceof RpcError && CAUSED.has(error.code));
  return isRefusal ? (/^[A-Z_]+(?=:)/.exec(error.message)?.[0] ?? 'INVALID_REQUEST') : undefined;
}

const CAUSED: ReadonlySet<status> = new Set([
  status.ALREADY_EXISTS,
  status.INVALID_ARGUMENT,
  status.NOT_FOUND,
  status.PERMISSION_DENIED,
]);

function keyIn(csr: Uint8Array): Buffer {
  try {
    return requestedKey(Buffer.from(csr));
  } catch (error) {
    throw invalid(`csr: ${reasonOf(error)}`);
  }
}
