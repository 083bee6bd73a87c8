import { Client, credentials } from '@grpc/grpc-js';
import type { Member, NodeId } from '@pact-journal/raft-core';
import type { Hello } from '../gen/raft/v1/raft.ts';
import { PROTOCOL_VERSIONS } from '../inbound/version-rule.ts';
import { peerTarget } from '../names/peer-target.ts';
import type { ResolvedTransportOptions } from '../options.ts';

/** The options that a client needs. */
export type CallerOptions = Pick<
  ResolvedTransportOptions,
  | 'id'
  | 'clusterId'
  | 'release'
  | 'features'
  | 'timeOfDayMs'
  | 'channelCredentials'
  | 'channelOptions'
  | 'limits'
  | 'timings'
>;

/** Opens a separate connection to a peer. With `direct`, it connects there, and still expects the peer's name in TLS. */
export function openClient(
  options: CallerOptions,
  peer: Pick<Member, 'id' | 'address'>,
  direct?: string,
): Client {
  const { limits, timings, channelOptions } = options;
  const channelCredentials = options.channelCredentials?.(peer) ?? credentials.createInsecure();
  return new Client(direct ?? peerTarget(peer.address), channelCredentials, {
    ...(direct === undefined ? {} : { 'grpc.ssl_target_name_override': peer.address.replace(/:\d+$/u, '') }),
    'grpc.max_receive_message_length': limits.maxFrameBytes,
    'grpc.max_send_message_length': limits.maxFrameBytes,
    'grpc.keepalive_time_ms': timings.keepaliveMs,
    'grpc.keepalive_timeout_ms': timings.keepaliveTimeoutMs,
    'grpc.keepalive_permit_without_calls': 1,
    'grpc-node.flow_control_window': limits.windowBytes,
    // Each lane has a separate connection, and repeats failed attempts itself.
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_retries': 0,
    // The default is up to two minutes, which a peer that has restarted must not wait for its snapshot.
    'grpc.initial_reconnect_backoff_ms': timings.backoffMinMs,
    'grpc.max_reconnect_backoff_ms': timings.backoffMaxMs,
    'grpc.service_config_disable_resolution': 1,
    'grpc-node.max_session_memory': limits.maxSessionMemoryMib,
    ...channelOptions,
  });
}

/** Creates a handshake. `address` is the peer port of this node, or empty if it has none. */
export function helloFrom(
  options: Pick<CallerOptions, 'id' | 'clusterId' | 'release' | 'features' | 'timeOfDayMs' | 'limits'>,
  { to, lane, address }: { readonly to: NodeId; readonly lane: Hello['lane']; readonly address: string },
): Hello {
  return {
    clusterId: options.clusterId,
    nodeId: options.id,
    protocolVersion: PROTOCOL_VERSIONS.newest,
    oldestProtocolVersion: PROTOCOL_VERSIONS.oldest,
    softwareVersion: options.release?.version ?? '',
    oldestPeerVersion: options.release?.oldestPeer ?? '',
    timeMs: Math.round(options.timeOfDayMs?.() ?? 0),
    maxEntryBytes: options.limits.maxEntryBytes,
    featureLevel: options.features?.level,
    holdsFeatureLevel: options.features?.holds,
    lane,
    toNodeId: to,
    address,
  };
}
