/** Tests whether a new connection reaches a member. A firewall usually lets the established ones pass. */
import { setMaxListeners } from 'node:events';
import { WebConnection } from './connection.ts';
import { UntrustedError, type SocketOptions } from './sockets.ts';

/** `busy`: a member has accepted the connection, but has not answered in time. */
export type Reachability = 'reached' | 'busy' | 'unreached';

type Result = { readonly url: string; readonly connection: WebConnection } | Exclude<Reachability, 'reached'>;

/** All attempts start within this time. */
const STAGGER_MS = 2_000;
/** Every member serves this from memory, to any caller. */
const CHEAP_PATH = '/auth/discovery';

export async function probeMembers(
  urls: readonly string[],
  trust: Pick<SocketOptions, 'ca' | 'pair'>,
  seconds: number,
): Promise<Result> {
  const end = new AbortController();
  const { signal } = end;
  setMaxListeners(0, signal);
  const timers = [setTimeout(() => end.abort(), seconds * 1_000)];
  const attempts: Promise<Result>[] = [];
  for (const url of urls) {
    const attempt = ask(url, { ...trust, signal, connectSeconds: seconds }).then((result) => {
      if (typeof result !== 'string') end.abort();
      return result;
    });
    attempts.push(attempt);
    await Promise.race([
      attempt,
      new Promise((next) => timers.push(setTimeout(next, STAGGER_MS / urls.length))),
    ]);
  }
  const results = await Promise.all(attempts);
  for (const timer of timers) clearTimeout(timer);
  const [first, ...others] = results.filter((result) => typeof result !== 'string');
  for (const { connection } of others) connection.destroy();
  return first ?? (results.includes('busy') ? 'busy' : 'unreached');
}

async function ask(url: string, options: SocketOptions): Promise<Result> {
  let failure: Result = 'unreached';
  let connection: WebConnection | undefined;
  try {
    connection = await WebConnection.open(url, { ...options, onAccepted: () => (failure = 'busy') });
    await connection.send({ path: CHEAP_PATH, signal: options.signal });
    return { url, connection };
  } catch (error) {
    connection?.destroy();
    return error instanceof UntrustedError ? 'unreached' : failure;
  }
}
