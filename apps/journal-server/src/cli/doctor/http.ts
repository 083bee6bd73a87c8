/** Reads JSON from the metrics port of a member. */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { isRecord } from '@pact-journal/journal-cli/internal/commands';
import { peerNames } from '@pact-journal/raft-grpc/internal/peers';
import type { Address } from '../../config/index.ts';

const TIMEOUT_MS = 2_000;

export interface MetricsPortAnswer {
  readonly body: Readonly<Record<string, unknown>>;
  /** The difference to the clock of this machine in milliseconds, precise to about a second. */
  readonly clockOffsetMs: number;
}

/** Returns undefined if no journal answers in time. */
export async function ask({ host, port }: Address, path: string): Promise<MetricsPortAnswer | undefined> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const request = get({ host, port, path, agent: false, lookup: peerNames.forSockets, signal });
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    // The header has no fraction of a second, so its second is half over on average.
    const clockOffsetMs = Date.parse(response.headers.date ?? '') + 500 - Date.now();
    const body = await json(response);
    return isRecord(body) && typeof body['cluster_id'] === 'string' ? { body, clockOffsetMs } : undefined;
  } catch {
    return undefined;
  }
}
