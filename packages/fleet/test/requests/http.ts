/** HTTP requests to a member in memory, with any caller, source and headers. */
import type { ComputeNode } from '@pact-journal/journal-auth';
import type { NodeRequest } from '../../src/host.ts';
import type { MemoryGroup, MemoryMember } from '../../src/internal/testing.ts';

export interface Sent extends Partial<Pick<NodeRequest, 'address' | 'connection' | 'identity' | 'port'>> {
  readonly headers?: Readonly<Record<string, string | number | undefined>>;
  /** With a body, the request is a POST. */
  readonly body?: Buffer | string;
}

export interface Received {
  readonly status: number;
  readonly headers: object;
  readonly text: string;
}

export const asNode = (nodeId: string): ComputeNode => ({ kind: 'node', nodeId, expiresAtMs: Infinity });

/** `received` is undefined until the response arrives. `close` ends the request as a lost connection does. */
export function send({ serve }: Pick<MemoryMember, 'serve'>, path: string, sent: Sent) {
  const listeners: (() => void)[] = [];
  let closed = false;
  let received: Received | undefined;
  const close = () => {
    closed = true;
    for (const listener of listeners.splice(0)) listener();
  };
  const response = new Promise<Received>((resolve) =>
    serve({
      path,
      address: sent.address,
      port: sent.port,
      connection: sent.connection,
      identity: sent.identity,
      share: path,
      method: sent.body === undefined ? 'GET' : 'POST',
      get closed() {
        return closed;
      },
      header: (name) => sent.headers?.[name]?.toString(),
      body: () => Promise.resolve(Buffer.from(sent.body ?? '')),
      onceClosed: (listener) => void listeners.push(listener),
      respond: (status, headers, parts) => {
        if (closed) return;
        close();
        received = { status, headers, text: Buffer.concat([...parts]).toString() };
        resolve(received);
      },
    }),
  );
  return { close, response, received: () => received };
}

/** Like `group.run`, without its limit. A refusal waits some real milliseconds, which would use up the simulated time. */
export async function settled<Result>(
  { members, timers }: MemoryGroup,
  work: Promise<Result>,
): Promise<Result> {
  const progress = { isSettled: false };
  void Promise.allSettled([work]).then(() => (progress.isSettled = true));
  while (!progress.isSettled && members.length > 1) await timers.advance(1);
  return work;
}
