import type { ClientHttp2Session } from 'node:http2';
import { status } from '@grpc/grpc-js';
import { describe, expect, it } from 'vitest';
import { withClock } from '../../../tests/support/clock.ts';
import { OK } from '../src/index.ts';
import type { Admit, RpcServerOptions } from '../src/index.ts';
import { CHAT_PATH, MAX_MESSAGE_BYTES, start, unary } from './support/server.ts';
import type { Served } from './support/server.ts';
import { answerOf, framed, session } from './support/wire-client.ts';
import type { Answer } from './support/wire-client.ts';

const MESSAGE_BYTES = 40_000;
const UNARY_PATH = '/test.Test/Unary';
const STREAM_PATH = '/test.Test/Stream';

function serve(options: Partial<RpcServerOptions>): Promise<Served> {
  return start({
    ...options,
    methods: {
      [UNARY_PATH]: unary(),
      [STREAM_PATH]: {
        type: 'serverStream',
        maxMessageBytes: MAX_MESSAGE_BYTES,
        open: (message, _call, response) => response.end(OK, [framed(message)]),
      },
    },
  });
}

/** Sends a message without its last byte. */
function begin(opened: ClientHttp2Session, path: string): { readonly finish: () => Promise<Answer> } {
  const request = opened.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  const message = framed(Buffer.alloc(MESSAGE_BYTES, 'x'));
  request.write(message.subarray(0, -1));
  const answer = answerOf(request);
  return {
    finish: () => {
      if (!request.closed) request.end(message.subarray(-1));
      return answer;
    },
  };
}

const statusIn = ({ headers, trailers }: Answer): number =>
  Number(headers['grpc-status'] ?? trailers['grpc-status']);

describe.each([UNARY_PATH, STREAM_PATH, CHAT_PATH])('an unfinished request to %s', (path) => {
  it('counts as memory of its caller on every connection, until it ends', async () => {
    const admit: Admit = ({ headers }) => ({
      type: 'admitted',
      identity: undefined,
      expiresAtMs: Infinity,
      share: headers[':authority'],
    });
    const replica = await serve({ admit, maxCallerMemoryBytes: 2.5 * MESSAGE_BYTES });
    const [one, other] = [session(replica.address), session(replica.address)];
    const begun = [begin(one, path), begin(other, path)];
    // The message is already too large, so its last byte does not matter.
    await expect
      .poll(async () => statusIn(await begin(other, path).finish()), { interval: 10 })
      .toBe(status.RESOURCE_EXHAUSTED);
    for (const request of begun) expect(statusIn(await request.finish())).toBe(status.OK);
    expect(statusIn(await begin(one, path).finish())).toBe(status.OK);
  });

  it(
    'ends if it is not complete in time, even if data still arrives',
    withClock(async (clock) => {
      const replica = await serve({ messageTimeoutMs: 300 });
      const opened = session(replica.address);
      const request = opened.request({
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
      });
      const answer = answerOf(request);
      request.write(framed(Buffer.alloc(MESSAGE_BYTES)).subarray(0, 100));
      const progress = setInterval(() => request.write(Buffer.alloc(1)), 50);
      request.once('response', () => clearInterval(progress));
      await new Promise((resolve) => opened.once('remoteSettings', resolve));
      expect(statusIn(await clock.run(answer))).toBe(status.DEADLINE_EXCEEDED);
      expect(clock.elapsedMs).toBeGreaterThanOrEqual(300);
      expect(clock.elapsedMs).toBeLessThan(1_000);
      // Other calls can still use the connection.
      expect(statusIn(await begin(opened, path).finish())).toBe(status.OK);
      opened.close();
      await new Promise((resolve) => opened.once('close', resolve));
    }),
  );
});
