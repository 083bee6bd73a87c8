/** The limits for clients. */
import { totalmem } from 'node:os';
import { setting } from './setting.ts';
import { duration, integer, networkList, size } from './value-types.ts';

/** A waiting node needs half of this. */
const BYTES_PER_NODE = 200 * 1024;

/** Replaces each 0 by the limit that follows from the memory. */
export function limitsByMemory(
  given: Readonly<Record<'maxConnections' | 'maxSubscribers', number>>,
  memoryBytes = Math.min(process.constrainedMemory() || Infinity, totalmem()),
): typeof given {
  const fitting = Math.floor(memoryBytes / BYTES_PER_NODE / 1_000) * 1_000;
  const maxSubscribers = given.maxSubscribers || Math.min(Math.max(20_000, fitting), 150_000);
  return {
    maxSubscribers,
    maxConnections: given.maxConnections || Math.max(32_768, Math.ceil(maxSubscribers * 1.25)),
  };
}

/** `[limits]` */
export const limitsSettings = {
  maxConcurrentBootStreams: setting(
    integer(1, 1_000_000),
    'max-concurrent-boot-streams',
    15_000,
    'boots at the same time; beyond it, compute nodes must try again later',
  ),
  maxSubscribers: setting(
    integer(0, 1_000_000),
    'max-subscribers',
    0,
    'connected nodes (long polls), and also subscriptions, at the same time; 0 allows one per 200 KiB of memory, from 20,000 to 150,000',
  ),
  maxMessageSize: setting(
    size(2 ** 16, 2 ** 30),
    'max-message-size',
    16 * 2 ** 20,
    'largest commit that a client can send; other requests have lower limits',
  ),
  readyTimeout: setting(
    duration(10, 60_000),
    'ready-timeout',
    1_000,
    '/ready returns 503 if this member needs longer to apply everything that is committed',
  ),
  maxStreamsPerConnection: setting(
    integer(1, 100_000),
    'max-streams-per-connection',
    256,
    'open calls per connection',
  ),
  maxStreamsPerIdentity: setting(
    integer(1, 1_000_000),
    'max-streams-per-identity',
    10_000,
    'open calls per user or compute node on this member; needs authentication',
  ),
  maxConnections: setting(
    integer(0, 1_000_000),
    'max-connections',
    0,
    'client connections at the same time; 0 allows a quarter more than max_subscribers, and at least 32,768',
  ),
  maxWorkers: setting(
    integer(0, 256),
    'max-workers',
    16,
    'processes for the TLS connections of many booting nodes; at most one per core, or per two cores if co-located',
  ),
  maxConnectionsPerAddress: setting(
    integer(1, 1_000_000),
    'max-connections-per-address',
    4_096,
    'client connections at the same time from one address; needs authentication',
  ),
  connectionRatePerAddress: setting(
    integer(1, 1_000_000),
    'connection-rate-per-address',
    64,
    'new connections without valid credentials per second from one address; a short burst can be 16 times as large; needs authentication',
  ),
  gateways: setting(
    networkList(),
    'gateway',
    [],
    'addresses or networks of load balancers and gateways that many clients share; no limit per address applies to them',
  ),
  maxSessionMemory: setting(
    size(2 ** 20, 2 ** 36),
    'max-session-memory',
    64 * 2 ** 20,
    'memory for queued data of one connection, without responses that several connections share',
  ),
  maxHeaderSize: setting(
    size(2 ** 12, 2 ** 20),
    'max-header-size',
    2 ** 14,
    'total size of the headers of a call, or of a request of the web console; they contain the token',
  ),
  handshakeTimeout: setting(
    duration(100, 600_000),
    'handshake-timeout',
    10_000,
    'time for the TLS handshake and the first frames of a new connection',
  ),
  stallTimeout: setting(
    duration(100, 3_600_000),
    'stall-timeout',
    30_000,
    'a connection is closed if the client reads less than 16 KiB of each waiting response in this time',
  ),
  floodPenalty: setting(
    duration(0, 300_000),
    'flood-penalty',
    10_000,
    'how long an address is blocked after a flood; doubles with each further flood, up to 5 minutes; needs authentication',
  ),
  idleTimeout: setting(
    duration(1_000, 86_400_000),
    'idle-timeout',
    900_000,
    'a connection without calls is closed after this time; clients open a new one if they need it',
  ),
  drainTimeout: setting(
    duration(0, 3_600_000),
    'drain-timeout',
    10_000,
    'how long a stopping member waits for boots and writes in progress, and for its last export to the backup',
  ),
};
