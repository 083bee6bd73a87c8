/** A worker builds responses from the plans of the server. */
import { expect, it } from 'vitest';
import type { GetRequest, ServerStreamMethod } from '../src/index.ts';
import { StoredValues } from '../src/workers/stored-values.ts';
import { IN_WORKER, start } from './support/server.ts';
import { answerOf, framed, post, session } from './support/wire-client.ts';

const workers = { ...IN_WORKER, program: new URL('support/program.ts', import.meta.url).href };
const own = new Map([
  ['empty', Buffer.alloc(0)],
  ['text', Buffer.from('own')],
]);

async function serve(options = { workers }) {
  const state = { values: [{ bytes: Buffer.alloc(600_000, 'a') }], ends: [] as unknown[] };
  const task = (name: string) => ({ name, plan: { shared: { values: state.values }, own } });
  const handle = (request: GetRequest) => {
    const isDelegated = request.delegate(task(request.path.slice(3)), {
      onBuilt: (status) => state.ends.push(status),
      onError: (error) => request.respond(500, {}, [Buffer.from(error.message)]),
    });
    if (!isDelegated) request.respond(204, {}, []);
  };
  const method: ServerStreamMethod = {
    type: 'serverStream',
    maxMessageBytes: 100,
    open: (name, _call, response) =>
      void response.delegate(task(String(name)), () =>
        response.end({ code: 13, message: 'failed', trailers: {}, defect: undefined }),
      ),
    onEnd: ({ statusCode }) => state.ends.push(statusCode),
  };
  const { address } = await start({
    ...options,
    methods: { '/test.Test/Task': method },
    get: { prefix: '/t/', maxDurationMs: 30_000, handle },
  });
  const opened = session(address);
  return {
    state,
    get: (path: string, verb = 'GET') => answerOf(opened.request({ ':path': `/t${path}`, ':method': verb })),
    call: (name: string) => post(opened, framed(Buffer.from(name)), { ':path': '/test.Test/Task' }),
  };
}

it('a shared value reaches the worker once, and a new one takes effect at once', async () => {
  const { get, state } = await serve();
  for (const { headers, body } of await Promise.all(Array.from({ length: 10 }, () => get('/page')))) {
    expect(headers).toMatchObject({ ':status': 203, seen: '1' });
    expect(headers['pid']).not.toBe(String(process.pid));
    expect(String(body)).toBe(`${'a'.repeat(600_000)}own`);
  }
  state.values = [{ bytes: Buffer.from('new ') }];
  expect(String((await get('/page')).body)).toBe('new own');
  expect(await get('/page', 'HEAD')).toMatchObject({ headers: { seen: '2' }, body: Buffer.alloc(0) });
  await expect.poll(() => state.ends).toEqual(Array.from({ length: 12 }, () => 203));
});

it('a value is sent again after the worker has had to forget it', () => {
  const orders: string[] = [];
  const stored = new StoredValues({
    send: (order: object) => orders.push(Object.values(order).join(' ')),
  } as never);
  const bytes = Buffer.alloc(50 * 2 ** 20);
  const [a, b, c] = [{ bytes }, { bytes }, { bytes }];
  for (const value of [a, b, a, c, a, b]) {
    stored.numberOfShared(value);
    stored.trim();
  }
  expect(orders).toEqual(['store 1', 'store 2', 'store 3', 'forget 2', 'store 4', 'forget 3']);
});

it('a failed task ends only its own call, and the server learns how each one has ended', async () => {
  const { get, call, state } = await serve();
  expect(String((await get('/broken')).body)).toContain('no way');
  expect(String((await get('/missing')).body)).toContain('does not export missing');
  expect((await call('broken')).trailers['grpc-status']).toBe('13');
  const { trailers, body } = await call('message');
  expect([trailers['grpc-status'], body.length]).toEqual(['0', 600_008]);
  await expect.poll(() => state.ends).toEqual([13, 0]);
});

it('the server answers itself if the program cannot be loaded', async () => {
  const failures: string[] = [];
  const onFailure = (why: string) => failures.push(why);
  const { get } = await serve({
    workers: { ...workers, program: `${workers.program}.missing`, onFailure } as typeof workers,
  });
  expect((await get('/page')).headers[':status']).toBe(204);
  expect(failures).toEqual([expect.stringContaining('ERR_MODULE_NOT_FOUND')]);
});
