/**
 * Issues certificates to the nodes of the registry. A known node that proves its identity gets one at once, and the record
 * follows. Every other request waits for its commit, because only the whole cluster knows whether the identity is free.
 */
import { status } from '@grpc/grpc-js';
import { VALIDATION_CODE_KEY, type enrollment } from '@pact-journal/journal-proto';
import {
  isJournalStateError,
  type HardwareIdentity,
  type NodeCertificate,
  type NodeRegistry,
  type RegisteredNode,
  type Timestamp,
} from '@pact-journal/journal-state';
import type { IssuedCertificate } from '@pact-journal/journal-state/internal/names';
import { RpcError } from '@pact-journal/rpc-server';
import { nodeUri } from '@pact-journal/journal-auth/internal/tls';
import { keyHashOf, serialNumber } from '@pact-journal/journal-auth/internal/node-certificates';
import { invalid, statusOf, type LagGuard } from '@pact-journal/journal/internal/member';
import type { CertificateSigner } from '../host.ts';
import type { Timers } from '../timers.ts';
import { weighEvidence, WRONG_ADDRESS, type Applicant, type Verdict } from './evidence.ts';
import type { FailedAttempts } from './failed-attempts.ts';
import type { IssuedCertificates } from './issued-certificates.ts';
import type { OwnAuthority } from './own-authority.ts';
import type { RegistryWriter } from './registry-writer.ts';
import type { Sessions } from './sessions.ts';
import type { UnknownMachines } from './unknown-machines.ts';

export interface NodeCertificatesOptions {
  readonly clusterId: string;
  readonly registry: () => NodeRegistry;
  readonly authority: OwnAuthority;
  readonly writer: RegistryWriter;
  readonly attempts: FailedAttempts;
  readonly unknown: UnknownMachines;
  readonly lag: Pick<LagGuard, 'catchUp' | 'catchUpIfPossible'>;
  /** Returns the addresses that a node itself declares, in the form `10.0.0.5/24`. */
  readonly addresses: (nodeId: string) => readonly string[];
  /** Returns true if this member can issue certificates before their commit. */
  readonly canDecideAlone: () => boolean;
  readonly issued: IssuedCertificates;
  readonly sessions: Pick<Sessions, 'all' | 'requested'>;
  readonly now: () => Timestamp;
  readonly signer: CertificateSigner;
  readonly timers: Timers;
}

const ALREADY_ACTIVE = 'ALREADY_ACTIVE';
const VALID_MS = 3 * 86_400_000;
/** New certificates are valid from a short time ago, because clocks of nodes are often wrong at boot. */
const BACKDATE_MS = 300_000;

type Issued = enrollment.RenewCertResponse & { readonly keyHash: string };
type Enrolled = Issued & { readonly nodeId: string };

/** A certificate that is not signed yet. */
interface Draft {
  readonly certificate: NodeCertificate;
  readonly sign: () => Promise<Issued>;
}

interface Admitted extends Verdict {
  readonly hardware: HardwareIdentity;
  /** Includes the certificates that wait for their commit. */
  readonly node: RegisteredNode;
  /** The newest serial that was committed at the time of the check, or an empty text. */
  readonly committed: string;
}

export class NodeCertificates {
  readonly #options: NodeCertificatesOptions;

  constructor(options: NodeCertificatesOptions) {
    this.#options = options;
  }

  /** Issues a certificate to the node with this hardware. */
  async enroll(applicant: Applicant): Promise<Enrolled> {
    const { attempts } = this.#options;
    const { address } = applicant;
    try {
      return await this.#enrollWhenCurrent(applicant);
    } catch (error) {
      const reason = refusalOf(error);
      if (reason === undefined) throw error;
      const isLimited = attempts.isLimited(address);
      attempts.add({ address, macAddress: applicant.hardware[0].mac_address, reason });
      if (!isLimited && reason === 'NODE_NOT_ENROLLED') this.#options.unknown.add(applicant);
      // After a power cut, thousands of nodes need this answer to continue.
      if (!isLimited || reason === WRONG_ADDRESS) throw error;
      throw new RpcError(
        status.RESOURCE_EXHAUSTED,
        'RATE_LIMITED: too many failed attempts: try again later',
      );
    }
  }

  /**
   * Issues the certificate that follows the one with the serial `replaces`. `canProve`: the protocol of the client can carry
   * a proof, so the node can enroll again at once if this member loses the record.
   */
  async renew(
    node_id: string,
    replaces: string,
    csr: Uint8Array,
    { canProve }: { readonly canProve: boolean },
  ): Promise<Issued> {
    const { canDecideAlone, issued, writer } = this.#options;
    const { certificate, sign } = await this.#prepare(node_id, await keyIn(this.#options.signer, csr));
    const node = issued.get(node_id);
    if (node?.pin !== undefined && canDecideAlone() && (canProve || issued.has(node_id)))
      this.#recordLater({ ...node, node_id }, { kind: 'Renewal', replaces, certificate });
    else await writer.submit({ type: 'RenewCertificate', node_id, replaces, certificate });
    return sign();
  }

  async #recordEnrollment(admitted: Admitted, certificate: NodeCertificate): Promise<void> {
    const { canDecideAlone, writer } = this.#options;
    const { committed, hardware, isProven, node, pin } = admitted;
    const [present] = node.certificates;
    const pinned = pin === undefined ? {} : { pin };
    if (isProven && present !== undefined && canDecideAlone())
      return this.#recordLater(node, {
        kind: 'Enrollment',
        replaces: present.serial,
        certificate,
        ...pinned,
      });
    const proof = { replaces: committed, ...pinned };
    return writer.submit({ type: 'EnrollNode', node_id: node.node_id, hardware, certificate, proof });
  }

  #recordLater(
    { node_id, registered_at }: RegisteredNode,
    facts: Pick<IssuedCertificate, 'certificate' | 'kind' | 'pin' | 'replaces'>,
  ): void {
    const { issued, now, sessions } = this.#options;
    issued.add({ node_id, registered_at, issued_at: now(), ...facts });
    // The other members may still see an inactive node, but they ask for its connections.
    sessions.requested(node_id);
  }

  /** A member can be behind, so it reads again before it refuses a node. */
  async #enrollWhenCurrent(applicant: Applicant): Promise<Enrolled> {
    const { attempts, issued, lag, registry } = this.#options;
    try {
      return await this.#enroll(applicant);
    } catch (error) {
      const reason = refusalOf(error);
      if (reason === undefined || statusOf(error)?.code === status.INVALID_ARGUMENT) throw error;
      const isTaken =
        reason === ALREADY_ACTIVE || statusOf(error)?.trailers[VALIDATION_CODE_KEY] === 'certificateReplaced';
      if (isTaken && !attempts.isLimited(applicant.address))
        await issued.collect(findNode(registry(), applicant.hardware).node.node_id);
      // The first answer tells a node how to prove its identity. Neither that nor a repetition may need a majority.
      const needsNoMajority =
        reason === WRONG_ADDRESS || (isTaken && (await this.#repeated(applicant)) !== undefined);
      await (needsNoMajority ? lag.catchUpIfPossible() : lag.catchUp());
    }
    try {
      return await this.#enroll(applicant);
    } catch (error) {
      const sign = refusalOf(error) === ALREADY_ACTIVE ? await this.#repeated(applicant) : undefined;
      if (sign === undefined) throw error;
      return sign();
    }
  }

  async #enroll(applicant: Applicant): Promise<Enrolled> {
    const admitted = await this.#check(applicant);
    const nodeId = admitted.node.node_id;
    const { certificate, sign } = await this.#prepare(
      nodeId,
      await keyIn(this.#options.signer, applicant.csr),
    );
    await this.#recordEnrollment(admitted, certificate);
    return { nodeId, ...(await sign()) };
  }

  /**
   * Returns a function that signs the node's present certificate again, if the request is for its key. The registry stays
   * as it is, so a copy of the request neither locks the node out nor pins another address.
   */
  async #repeated({ csr, hardware }: Applicant): Promise<(() => Promise<Enrolled>) | undefined> {
    const { issued, registry, timers } = this.#options;
    const publicKey = await keyIn(this.#options.signer, csr);
    const nodeId = findNode(registry(), hardware).node.node_id;
    const present = issued.get(nodeId)?.certificates[0];
    if (present?.key_hash !== keyHashOf(publicKey) || Date.parse(present.expires_at) <= timers.wallMs())
      return undefined;
    return async () => ({ nodeId, ...(await (await this.#prepare(nodeId, publicKey, present)).sign()) });
  }

  async #check(applicant: Applicant): Promise<Admitted> {
    const { addresses, clusterId, issued, registry, sessions, timers } = this.#options;
    const { hardware, node: stored } = findNode(registry(), applicant.hardware);
    const { node_id } = stored;
    const node = { ...stored, ...issued.get(node_id) };
    const verdict = weighEvidence(applicant, { clusterId, node, declared: addresses(node_id) });
    if (!verdict.isProven && node.state !== 'Registered') {
      const hasExpired = Date.parse(node.certificates[0]?.expires_at ?? '') <= timers.wallMs();
      if (!hasExpired) registry().toEnroll(hardware);
      // The registry learns of connections only after some seconds.
      if ((await sessions.all(node_id)).has(node_id))
        throw new RpcError(status.ALREADY_EXISTS, `${ALREADY_ACTIVE}: node ${node_id} is connected`);
    }
    return { ...verdict, hardware, node, committed: stored.certificates[0]?.serial ?? '' };
  }

  /** No certificate may exist without its record, so the signature is a separate step. */
  async #prepare(nodeId: string, publicKey: Buffer, recorded?: NodeCertificate): Promise<Draft> {
    const { authority, clusterId, issued, signer, timers } = this.#options;
    const issuer = await authority.get();
    const serial = recorded?.serial ?? serialNumber();
    const notAfterMs = recorded
      ? Date.parse(recorded.expires_at)
      : endAfter(issued.get(nodeId)?.certificates[0], timers.wallMs());
    const expires_at = new Date(notAfterMs).toISOString();
    const keyHash = keyHashOf(publicKey);
    const sign = async (): Promise<Issued> => ({
      signedCert: Buffer.from(
        await signer.sign({
          issuer: issuer.pems,
          commonName: `pact-service-agent/${nodeId}@${clusterId}`,
          uri: nodeUri(clusterId, nodeId),
          serial,
          notBeforeMs: timers.wallMs() - BACKDATE_MS,
          notAfterMs,
          publicKey: publicKey.toString('base64'),
        }),
      ),
      caChain: Buffer.from(issuer.cert),
      certSerial: serial,
      certExpiresAt: expires_at,
      keyHash,
    });
    return { certificate: { serial, expires_at, key_hash: keyHash }, sign };
  }
}

/**
 * Returns the end of a new certificate, in whole seconds. The ends order the records that arrive late, so a certificate
 * ends later than the one before it. An end that is far ahead comes from a wrong clock, and does not count.
 */
function endAfter(present: NodeCertificate | undefined, nowMs: number): number {
  const usualMs = Math.floor((nowMs + VALID_MS) / 1_000) * 1_000;
  const laterMs = Date.parse(present?.expires_at ?? '') + 1_000;
  return laterMs > usualMs && laterMs <= usualMs + BACKDATE_MS ? laterMs : usualMs;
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

async function keyIn(signer: CertificateSigner, csr: Uint8Array): Promise<Buffer> {
  const found = await signer.keyIn(Buffer.from(csr).toString('base64'));
  if ('problem' in found) throw invalid(`csr: ${found.problem}`);
  return Buffer.from(found.key, 'base64');
}
