import { afterEach, expect } from 'vitest';
import { OK, RpcServer } from '../../src/index.ts';
import type { RpcMethods, RpcServerOptions, ServerStreamMethod, UnaryMethod } from '../../src/index.ts';
import type { WorkerOptions } from '../../src/options.ts';
import { framed } from '../../src/calls/frames.ts';

/** Functions that run after each test, in reverse order. */
export const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** The method answers with `Served.answer`. */
export const READ_PATH = '/test.Test/Read';
/** The method sends headers and stays open. */
export const FOLLOW_PATH = '/test.Test/Follow';
/** The method sends every message back. */
export const CHAT_PATH = '/test.Test/Chat';

export const MAX_MESSAGE_BYTES = 64 * 1024;

export interface Served {
  readonly server: RpcServer;
  readonly address: string;
  /** The response of `READ_PATH`. All calls share it. */
  answer: Buffer;
  /** The number of calls that have begun, and that are open. */
  begun: number;
  open: number;
}

/** Returns a unary method that responds with the result of `answer`. */
export function unary(
  answer: UnaryMethod['handle'] = (message) => message,
  maxMessageBytes = MAX_MESSAGE_BYTES,
): UnaryMethod {
  return { type: 'unary', maxMessageBytes, handle: answer };
}

/** A worker gets every connection. */
export const IN_WORKER = {
  maxWorkers: 1,
  maxWaiting: 0,
  waveSize: 0,
  patienceMs: 600_000,
  onFailure: expect.unreachable,
};

/** Options for all servers of a test file. */
export const defaults: { workers?: WorkerOptions } = {};

/** Starts a server on its own port. */
export async function start(
  { methods = {}, ...options }: Partial<RpcServerOptions> = {},
  maxDurationMs?: number,
): Promise<Served> {
  const counted = (open: ServerStreamMethod['open']): ServerStreamMethod => ({
    type: 'serverStream',
    maxMessageBytes: MAX_MESSAGE_BYTES,
    sharesMessages: true,
    ...(maxDurationMs === undefined ? {} : { maxDurationMs }),
    open: (message, call, response) => {
      served.begun += 1;
      served.open += 1;
      response.onceClosed(() => (served.open -= 1));
      return open(message, call, response);
    },
  });
  const own: RpcMethods = {
    [READ_PATH]: counted((_message, _call, response) => response.end(OK, [framed(served.answer)])),
    [FOLLOW_PATH]: counted((_message, _call, response) => response.sendHeaders()),
    [CHAT_PATH]: {
      type: 'duplex',
      maxMessageBytes: MAX_MESSAGE_BYTES,
      open: (_call, stream) => {
        served.begun += 1;
        return {
          onMessage: (message) => void stream.write(message),
          onEnd: () => stream.end(OK),
          onDrain: () => undefined,
          onOver: () => undefined,
        };
      },
    },
  };
  const server = new RpcServer({ ...defaults, ...options, methods: { ...own, ...methods } });
  const { port } = await server.listen('127.0.0.1', 0);
  cleanups.push(() => server.close(0));
  const served: Served = {
    server,
    address: `127.0.0.1:${port}`,
    answer: Buffer.from('answer'),
    begun: 0,
    open: 0,
  };
  return served;
}
