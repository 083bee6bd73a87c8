import type { ServerDuplexStream, ServerUnaryCall, ServerWritableStream } from '@grpc/grpc-js';
import { status } from '@grpc/grpc-js';
import type { NodeId } from '@pact-journal/raft-core';
import { featuresOf } from '../features.ts';
import { Lane } from '../gen/raft/v1/raft.ts';
import type { Hello } from '../gen/raft/v1/raft.ts';
import type { PeerIdentity } from '../options.ts';
import type { CallerRefusal } from './caller-refusal.ts';
import type { InboundHost } from './host.ts';
import { findVersionMismatch } from './version-rule.ts';

export interface HandshakeRefusal {
  readonly kind: CallerRefusal;
  readonly code: status;
  readonly details: string;
  /** The caller, if it has proved its identity and only its feature level is refused. */
  readonly verified?: NodeId;
}

type AnyCall =
  | ServerDuplexStream<unknown, unknown>
  | ServerUnaryCall<unknown, unknown>
  | ServerWritableStream<unknown, unknown>;

/** Returns the id of the caller, or reports and returns why it is rejected. */
export function checkHello(
  call: AnyCall,
  hello: Hello | undefined,
  host: InboundHost,
): NodeId | HandshakeRefusal {
  const outcome = verify(call, hello, host);
  if (typeof outcome !== 'number')
    host.callerRefused(call.getPeer(), hello?.nodeId ?? 0, outcome.kind, outcome.details);
  return outcome;
}

function verify(call: AnyCall, hello: Hello | undefined, host: InboundHost): NodeId | HandshakeRefusal {
  if (hello === undefined) {
    const details = 'the stream does not begin with a handshake';
    return { kind: 'handshake', code: status.INVALID_ARGUMENT, details };
  }
  const mismatch = findMismatch(hello, host.hello());
  if (mismatch !== undefined) return { ...mismatch, code: status.FAILED_PRECONDITION };
  const nodeId = hello.nodeId as NodeId;
  const denial = host.options.verifyPeer?.({ nodeId, ...certificateOf(call) });
  if (denial !== undefined) return { kind: 'identity', code: status.PERMISSION_DENIED, details: denial };
  // Tools that repair a member make single calls, and announce no level.
  const behind =
    hello.lane === Lane.UNSPECIFIED ? undefined : host.options.features?.refusal(nodeId, featuresOf(hello));
  if (behind !== undefined)
    return { kind: 'version', code: status.FAILED_PRECONDITION, details: behind, verified: nodeId };
  const other = host.callers.findOther(nodeId, hello.address);
  if (other !== undefined) {
    const details = `node ${nodeId} is connected from ${other}; stop that process, or give this one its own id`;
    return { kind: 'node', code: status.FAILED_PRECONDITION, details };
  }
  host.options.connectionGuard?.proven(call.getPeer());
  return nodeId;
}

function findMismatch(hello: Hello, own: Hello): Omit<HandshakeRefusal, 'code'> | undefined {
  const { nodeId: id, clusterId } = own;
  if (hello.clusterId !== clusterId) {
    const details = `this is node ${id} of cluster "${clusterId}"; node ${hello.nodeId} belongs to cluster "${hello.clusterId.slice(0, 128)}"`;
    return { kind: 'cluster', details };
  }
  const versions = findVersionMismatch(own, hello);
  if (versions !== undefined) return { kind: 'version', details: versions };
  const misdirected = findWrongNode(hello, id);
  return misdirected === undefined ? undefined : { kind: 'node', details: misdirected };
}

function findWrongNode(hello: Hello, id: number): string | undefined {
  if (hello.toNodeId !== id) return `this is node ${id}, not node ${hello.toNodeId}`;
  if (hello.nodeId === id) return `both nodes have the id ${id}: give each node its own id`;
  if (hello.nodeId < 1) return 'the handshake contains no node id';
  return undefined;
}

function certificateOf(call: AnyCall): Omit<PeerIdentity, 'nodeId'> {
  const certificate = call.getAuthContext().sslPeerCertificate;
  const commonName = certificate?.subject?.CN;
  return {
    subjectAltName: certificate?.subjectaltname,
    commonName: Array.isArray(commonName) ? commonName[0] : commonName,
  };
}
