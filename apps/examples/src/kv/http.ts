import { createServer } from 'node:http';
import type { IncomingMessage, Server } from 'node:http';
import { isRaftError } from '@pact-journal/raft-core';
import type { RaftNode } from '@pact-journal/raft-core';
import { encodeWrite } from './store.ts';
import type { KeyValueStore } from './store.ts';

const VALUE_MAX_BYTES = 1024 * 1024;

interface Reply {
  readonly status: number;
  readonly body: string;
}

/** PUT, GET and DELETE of /KEY, and GET /status. Every node accepts writes, and its reads are linearizable. */
export function serveHttp(node: RaftNode<{ existed: boolean }>, store: KeyValueStore): Server {
  return createServer((request, response) => {
    void answer(node, store, request)
      .catch((error: unknown) => explain(error))
      .then(({ status, body }) => {
        response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(body);
      });
  });
}

async function answer(
  node: RaftNode<{ existed: boolean }>,
  store: KeyValueStore,
  request: IncomingMessage,
): Promise<Reply> {
  const key = decodeURIComponent((request.url ?? '/').slice(1));
  if (key === 'status') return { status: 200, body: `${JSON.stringify(node.status())}\n` };
  switch (request.method) {
    case 'GET': {
      // After this the local state machine has everything that was acknowledged before the request came in.
      await node.linearizableRead();
      const value = store.get(key);
      return value === undefined
        ? { status: 404, body: `no such key: ${key}\n` }
        : { status: 200, body: value };
    }
    case 'PUT':
    case 'DELETE': {
      const value = request.method === 'PUT' ? await readBody(request) : null;
      const { index, result } = await node.propose(encodeWrite({ key, value }), { forward: true });
      return { status: result.existed ? 200 : 201, body: `committed at index ${String(index)}\n` };
    }
    default:
      return { status: 405, body: 'GET, PUT or DELETE\n' };
  }
}

/** What a client must know after a failure: try again, or find out. */
function explain(error: unknown): Reply {
  if (isRaftError(error)) {
    const status = error.code === 'outcomeUnknown' ? 504 : 503;
    return { status, body: `${error.code}: ${error.message}\n` };
  }
  return { status: 400, body: `${error instanceof Error ? error.message : String(error)}\n` };
}

async function readBody(request: IncomingMessage): Promise<string> {
  const pieces: Buffer[] = [];
  let size = 0;
  for await (const piece of request as AsyncIterable<Buffer>) {
    size += piece.length;
    if (size > VALUE_MAX_BYTES) throw new Error(`a value has at most ${String(VALUE_MAX_BYTES)} bytes`);
    pieces.push(piece);
  }
  return Buffer.concat(pieces).toString();
}
