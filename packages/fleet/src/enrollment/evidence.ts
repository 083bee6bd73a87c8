/**
 * Decides whether a request for a certificate comes from the node whose hardware values it has. Those values are not
 * secret, so the evidence is a key in the node's TPM, or its source address.
 */
import { createHash, verify } from 'node:crypto';
import { isIP } from 'node:net';
import { wrongAddress } from '@pact-journal/boot-files/internal/protocol';
import { status } from '@grpc/grpc-js';
import type { Enrollment, HardwareIdentity, RegisteredNode } from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';
import { keyHashOf } from '@pact-journal/journal-auth/internal/node-certificates';
import { inNetworks } from '../requests/networks.ts';

/** A machine that asks for a certificate. */
export interface Applicant {
  /** One element per network interface. */
  readonly hardware: readonly [HardwareIdentity, ...HardwareIdentity[]];
  readonly csr: Uint8Array;
  readonly address: string;
  /** True if the source port is privileged. Every user of a node can send from its address. */
  readonly isRoot: boolean;
  /** The key is SPKI in DER. The signature is empty until the machine has the challenge. */
  readonly tpm?: { readonly key: Buffer; readonly signature: Buffer };
}

export interface Claimed {
  readonly clusterId: string;
  readonly node: RegisteredNode;
  /** The addresses that the node itself declares, in the form `10.0.0.5/24`. */
  readonly declared: readonly string[];
}

export interface Verdict {
  /** If false, the machine gets a certificate only while the node is not connected. */
  readonly isProven: boolean;
  /** Identifies the node from now on. */
  readonly pin: Enrollment['pin'];
}

export const WRONG_ADDRESS = 'WRONG_ADDRESS';
export const TPM_CHALLENGE = 'TPM_CHALLENGE';

/** @throws RpcError `WRONG_TPM`, `WRONG_ADDRESS`, or `TPM_CHALLENGE` with the text to sign */
export function weighEvidence(applicant: Applicant, claimed: Claimed): Verdict {
  const { node } = claimed;
  const { isRoot, tpm } = applicant;
  if (node.pin?.kind === 'TpmKey') {
    if (tpm === undefined || keyHashOf(tpm.key) !== node.pin.value) {
      const what = `node ${node.node_id} enrolls only with the key in its TPM`;
      const remedy = 'after a board swap, decommission the node and register it again';
      throw new RpcError(status.PERMISSION_DENIED, `WRONG_TPM: ${what}: ${remedy}`);
    }
    checkSignature(tpm, challengeFor(applicant, claimed));
    return { isProven: true, pin: node.pin };
  }
  const byAddress = weighAddress(applicant, claimed);
  // A user of the node must not lock it out with a key of their own.
  if (tpm === undefined || !(isRoot || node.state === 'Registered')) return byAddress;
  checkSignature(tpm, challengeFor(applicant, claimed));
  return { ...byAddress, pin: { kind: 'TpmKey', value: keyHashOf(tpm.key) } };
}

function weighAddress({ address, isRoot, tpm }: Applicant, { declared, node }: Claimed): Verdict {
  const source = address.replace(/^::ffff:(?=\d+\.)/u, '');
  const pin = { kind: 'Address', value: source } as const;
  if (declared.some((each) => isSame(each, source))) return { isProven: isRoot, pin };
  const pinned = node.pin?.value ?? '';
  // An address on another network, such as InfiniBand, may not reach the members. Only `pact-node` chooses its source address.
  const canChoose = isRoot || tpm !== undefined;
  const expected = declared.filter(
    (each) => isSame(each, pinned) || (canChoose && inNetworks([each])(source)),
  );
  if (expected.length > 0)
    throw new RpcError(status.PERMISSION_DENIED, wrongAddress(node.node_id, expected, source));
  return { isProven: isRoot && isSame(pinned, source), pin: isRoot ? pin : undefined };
}

/** Each certificate changes the challenge, so a signature is valid only once, and only for this request. */
function challengeFor({ csr }: Applicant, { clusterId, node }: Claimed): string {
  const state = [clusterId, node.node_id, node.registered_at, node.certificates[0]?.serial ?? ''];
  return createHash('sha256').update(JSON.stringify(state)).update(csr).digest('hex');
}

function checkSignature({ key, signature }: NonNullable<Applicant['tpm']>, challenge: string): void {
  let isValid: boolean;
  try {
    const publicKey = { key, format: 'der', type: 'spki' } as const;
    isValid = signature.length > 0 && verify('sha256', Buffer.from(challenge), publicKey, signature);
  } catch {
    throw new RpcError(
      status.INVALID_ARGUMENT,
      'the header tpm-key must be an ECDSA public key, as DER in Base64',
    );
  }
  if (!isValid) throw new RpcError(status.FAILED_PRECONDITION, `${TPM_CHALLENGE}: sign ${challenge}`);
}

/** Compares addresses, not their texts, because an IPv6 address has several. Ignores a prefix length. */
function isSame(declared: string, address: string): boolean {
  const plain = declared.replace(/\/.*/u, '');
  return plain === address ? isIP(address) !== 0 : inNetworks([plain])(address);
}
