/** Clients that read, write and swap values of the example. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Caller, History } from '../chaos/history.ts';

const CLIENTS = 4;
const PAUSE_MS = 60;
/** A new key keeps the search of the checker short. Each tenth operation uses one that spans the whole run. */
const KEY_MS = 5_000;

export type Send = (path: string, init?: RequestInit) => Promise<Response>;

/** Each request has its own connection, so that no idle one delays a replica's stop. */
export const sendTo =
  (ip: string, port = 8080, timeoutMs = 2_000): Send =>
  (path, init = {}) =>
    fetch(`http://${ip}:${port}${path}`, {
      ...init,
      headers: [...new Headers(init.headers), ['connection', 'close']],
      signal: AbortSignal.timeout(timeoutMs),
    });

export function callsWith(send: Send): Caller['calls'] {
  return {
    async read(key) {
      const response = await send(`/values/${key}`);
      const body = await response.text();
      if (![200, 404].includes(response.status)) throw new Error(body);
      return { value: Number(body), version: Number(response.headers.get('etag')?.slice(1, -1)) };
    },
    async write(key, value, expected) {
      const headers = expected === undefined ? {} : { 'if-match': `"${expected.version ?? 0}"` };
      const response = await send(`/values/${key}`, { method: 'PUT', body: String(value), headers });
      const body = await response.text();
      if (![204, 412].includes(response.status)) throw new Error(body);
      return response.status === 204;
    },
  };
}

/** Resolves after the signal has aborted. `targetOf` returns where a client sends its next operations. */
export async function runLoad(
  targetOf: (turn: number, client: number) => Omit<Caller, 'client'> | undefined,
  history: History,
  signal: AbortSignal,
): Promise<void> {
  const runClient = async (client: number): Promise<void> => {
    for (let turn = client; !signal.aborted; turn += 1) {
      await sleep(PAUSE_MS);
      const target = targetOf(turn, client);
      if (target === undefined) continue;
      const caller = { client, ...target };
      const key = turn % 10 === 0 ? 'lasting' : `key-${Math.floor(performance.now() / KEY_MS)}`;
      const reading = await history.read(caller, key, false);
      await history.write(caller, key, client % 2 === 0 ? reading : undefined);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, (_, client) => runClient(client)));
}
