/** Clients that read, write and swap values on all replicas, including those that are not ready. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Caller, History } from '../chaos/history.ts';
import type { Pods } from './pods.ts';

const CLIENTS = 4;
const PAUSE_MS = 60;
/** A new key keeps the search of the checker short. Each tenth operation uses one that spans the whole run. */
const KEY_MS = 5_000;

export const request = (ip: string, path: string, init: RequestInit = {}): Promise<Response> =>
  fetch(`http://${ip}:8080${path}`, { ...init, signal: AbortSignal.timeout(2_000) });

export function callsTo(ip: string): Caller['calls'] {
  return {
    async read(key) {
      const response = await request(ip, `/values/${key}`);
      const body = await response.text();
      if (![200, 404].includes(response.status)) throw new Error(body);
      return { value: Number(body), version: Number(response.headers.get('etag')?.slice(1, -1)) };
    },
    async write(key, value, expected) {
      const headers = expected === undefined ? {} : { 'if-match': `"${expected.version ?? 0}"` };
      const response = await request(ip, `/values/${key}`, { method: 'PUT', body: String(value), headers });
      const body = await response.text();
      if (![204, 412].includes(response.status)) throw new Error(body);
      return response.status === 204;
    },
  };
}

/** Resolves after the signal has aborted. */
export async function runLoad(pods: Pods, history: History, signal: AbortSignal): Promise<void> {
  const runClient = async (client: number): Promise<void> => {
    for (let turn = client; !signal.aborted; turn += 1) {
      await sleep(PAUSE_MS);
      const [member = 0, pod] = [...pods.running][turn % pods.running.size] ?? [];
      if (pod === undefined) continue;
      const caller = { client, member, calls: callsTo(pod.ip) };
      const key = turn % 10 === 0 ? 'lasting' : `key-${Math.floor(performance.now() / KEY_MS)}`;
      const reading = await history.read(caller, key, false);
      await history.write(caller, key, client % 2 === 0 ? reading : undefined);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, (_, client) => runClient(client)));
}
