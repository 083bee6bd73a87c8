/** Gives the package `fleet` the real clock, threads, files and counters of this member. */
import { status } from '@grpc/grpc-js';
import type { BootCallEnd } from '@pact-journal/boot-stream';
import { filesIn, type FleetHost, type Timers } from '@pact-journal/fleet/internal/server';
import { systemClock } from '@pact-journal/raft-core';
import { reportScript } from '../boots/report-script.ts';
import { placesInWorkers } from '../boots/workers.ts';
import type { ServerMember } from '../member.ts';
import { clientPlaces } from '../rpc/port-limits.ts';
import { sideThread } from '../threads/side-thread.ts';
import type { SigningFunctions } from '../threads/signing-worker.ts';

/** Each waiting node has a connection, and booting nodes need some too. */
const WAITING_SHARE = 7 / 8;

const signingThread = sideThread<SigningFunctions>('signing-worker');

const systemTimers: Timers = {
  ...systemClock,
  wallMs: () => Date.now(),
  setTimer(delayMs, callback) {
    const timer = setTimeout(callback, Math.max(0, delayMs)).unref();
    return () => clearTimeout(timer);
  },
};

function countBootCall(
  { metrics, tracing }: ServerMember,
  { method, statusCode, durationMs }: BootCallEnd,
): void {
  if (method === 'StreamBootConfig') {
    const code = status[statusCode] ?? String(statusCode);
    metrics.boot(code, durationMs);
    tracing?.ended('boot', durationMs, undefined, { code });
  }
  metrics.call(`/pact.stream.BootConfigService/${method}`, statusCode, durationMs);
}

export function fleetHostOf(member: ServerMember): FleetHost {
  const { config, group } = member;
  const { maxConcurrentBootStreams, maxSubscribers } = config.limits;
  const connections = clientPlaces(config) + placesInWorkers(config);
  let script: Buffer | undefined;
  return {
    ...member,
    settings: {
      clusterId: config.cluster.id,
      maxBootStreams: maxConcurrentBootStreams,
      maxSubscribers,
      maxWaits: Math.min(maxSubscribers, Math.ceil(connections * WAITING_SHARE)),
    },
    timers: systemTimers,
    dataFiles: filesIn(config.node.dataDir),
    hasSilentMembers: () => group.silentMembers().length > 0,
    signer: {
      keyIn: (request) => signingThread.call('keyIn', request),
      sign: (job) => signingThread.call('sign', job),
    },
    reportScript: () => (script ??= Buffer.from(reportScript())),
    onBootCallEnd: (end) => countBootCall(member, end),
  };
}
