/** Divides the file descriptors of the process between the ports and the log. */

import type { ConnectionAcceptorOptions } from '@pact-journal/rpc-server';
import { isLoopback, type ServerConfig } from '../../config/index.ts';

/** Maximum number of simultaneous connections, per port. */
export interface PortLimits {
  /** The port for boots without TLS, if there is one, shares these places with the client port. */
  readonly clients: number;
  readonly raft: number;
  readonly metrics: number;
}

/** Shares of the open files. The log, snapshots and backups keep a quarter. Clients get what the others leave. */
const SHARES = { log: 1 / 4, raft: 1 / 8, metrics: 1 / 16 };
/** The log, snapshots and backups lend only the descriptors beyond this number. */
const LOG_FILES_MIN = 4_096;
export const RAFT_CONNECTIONS_MAX = 512;
export const METRICS_CONNECTIONS_MAX = 256;

/**
 * Divides `openFiles` descriptors. Clients get at most `maxConnections`, which is the setting `limits.max_connections`.
 */
export function portLimits(maxConnections: number, openFiles: number = openFilesMax()): PortLimits {
  const raft = Math.min(RAFT_CONNECTIONS_MAX, Math.floor(openFiles * SHARES.raft));
  const metrics = Math.min(METRICS_CONNECTIONS_MAX, Math.floor(openFiles * SHARES.metrics));
  const log = Math.ceil(openFiles * SHARES.log);
  return { clients: Math.min(maxConnections, openFiles - log - raft - metrics), raft, metrics };
}

type Ports = Pick<ServerConfig, 'limits' | 'listen'>;

/** Maximum number of connections to the port for boots without TLS. Without this port, 0. */
export function plainPlaces({ limits, listen }: Ports, openFiles?: number): number {
  if (listen.bootHttp === undefined) return 0;
  return Math.floor(portLimits(limits.maxConnections, openFiles).clients / 2);
}

/** Maximum number of connections that wait for the port without TLS. They borrow from the share of the log. */
export function plainWaitingPlaces(): number {
  return Math.max(0, Math.floor(openFilesMax() * SHARES.log) - LOG_FILES_MIN);
}

/** Maximum number of connections to the client port. */
export function clientPlaces(config: Ports): number {
  return portLimits(config.limits.maxConnections).clients - plainPlaces(config);
}

/** How fast one address can open connections to the Raft port and to the metrics port. */
const RATES = { connectionsPerSecond: 64, connectionsBurst: 256, penaltyMs: 0 };

/** Returns the limits for the Raft port and the metrics port. This machine can always connect. */
export function limitsOf(maxConnections: number): Omit<ConnectionAcceptorOptions, 'handshakeTimeoutMs'> {
  return {
    maxConnections,
    maxConnectionsPerAddress: limitPerAddress(maxConnections),
    rates: RATES,
    isExempt: (address) => isLoopback(address.replace(/^::ffff:/, '')),
  };
}

/** Returns the limit for one address. It is half of the port's limit, so one address cannot block all others. */
export function limitPerAddress(places: number): number {
  return Math.ceil(places / 2);
}

let known: number | undefined;

/** Returns how many files this process can open (RLIMIT_NOFILE). */
export function openFilesMax(): number {
  known ??= readOpenFilesMax();
  return known;
}

interface LimitsReport {
  /** Missing on Windows. */
  readonly userLimits?: { readonly open_files?: { readonly soft: number | 'unlimited' } };
}

function readOpenFilesMax(): number {
  // Without this, the report looks up the names of all network addresses, which is slow.
  const report = Object.assign(process.report, { excludeNetwork: true });
  const { userLimits } = report.getReport() as LimitsReport;
  const soft = userLimits?.open_files?.soft;
  return typeof soft === 'number' ? soft : Number.MAX_SAFE_INTEGER;
}
