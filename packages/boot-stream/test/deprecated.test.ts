/** Programs that were written for the first release. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { Client, credentials, Metadata, Server, ServerCredentials } from '@grpc/grpc-js';
import type { handleUnaryCall, ServiceError } from '@grpc/grpc-js';
import { stream as wire } from '@pact-journal/journal-proto';
import { aCommit, node, vcluster } from '@pact-journal/journal-state/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  CallHeaders,
  dataFrame,
  headersFrames,
  plainField,
  PREFACE,
  resetFrame,
} from '../src/deprecated/testing.ts';
import {
  BLACKLIST_KEY,
  BootClient,
  BootFront,
  BootServer,
  bootServiceDefinition,
  bootServiceHandlers,
  BootStreamError,
  FRONT_KEY_PREFIX,
  FRONT_PEER_KEY,
} from '../src/index.ts';
import type {
  Admit,
  BootFrontOptions,
  BootLimits,
  BootSource,
  CallStatus,
  ConfigUpdate,
  DuplexMethod,
  FrontCallEnd,
  FrontRequest,
  UnaryMethod,
} from '../src/index.ts';
import { Replica } from './support/replica.ts';

const USER_KEY = `${FRONT_KEY_PREFIX}user`;
const asIs = (bytes: Buffer): Buffer => bytes;

const admitAda: Admit = ({ headers }) =>
  headers.authorization === 'Bearer ada'
    ? { type: 'admitted', metadata: { [USER_KEY]: 'ada' }, expiresAtMs: Infinity }
    : { type: 'refused', status: { code: 16, message: 'unknown token', trailers: {} } };

/** Returns a journal with two entries, and a server whose source has no `catchUp`. */
function member(limits: Partial<BootLimits> = {}): { replica: Replica; bootServer: BootServer } {
  const replica = new Replica();
  onTestFinished(() => replica.stop());
  replica.append(
    aCommit(vcluster('ml'), { kernel: { a: '1', b: '1' } }),
    aCommit(node('n1'), { kernel: { b: '2' } }),
  );
  const source: BootSource = {
    view: () => replica.view(),
    currentOverlay: (id) => replica.currentOverlay(id),
    waitForSequence: (sequence, signal) => replica.waitForSequence(sequence, signal),
    onAppended: (listener) => replica.onAppended(listener),
    onAssigned: (listener) => replica.onAssigned(listener),
  };
  return { replica, bootServer: new BootServer({ source, limits }) };
}

async function startFront(bootServer: BootServer, options: Partial<BootFrontOptions> = {}): Promise<string> {
  const front = new BootFront({ bootServer, grpcServer: new Server(), ...options });
  onTestFinished(() => front.close(0));
  return `127.0.0.1:${(await front.listen('127.0.0.1', 0)).port}`;
}

function startGrpcJs(bootServer: BootServer): Promise<string> {
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  server.addService(bootServiceDefinition, bootServiceHandlers(bootServer));
  return new Promise((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, port) =>
      error === null ? resolve(`127.0.0.1:${port}`) : reject(error),
    );
  });
}

function bootClient(...endpoints: string[]): BootClient {
  const client = new BootClient({ endpoints, token: 'ada' });
  onTestFinished(() => client.close());
  return client;
}

function grpcClient(address: string): Client {
  const client = new Client(address, credentials.createInsecure());
  onTestFinished(() => client.close());
  return client;
}

function metadataOf(values: Readonly<Record<string, string>>): Metadata {
  const metadata = new Metadata();
  for (const [key, value] of Object.entries({ authorization: 'Bearer ada', ...values }))
    metadata.set(key, value);
  return metadata;
}

function ask(
  address: string,
  path: string,
  text: string,
  values: Readonly<Record<string, string>> = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const done = (error: ServiceError | null, answer?: Buffer): void =>
      error === null ? resolve(String(answer)) : reject(error);
    grpcClient(address).makeUnaryRequest(path, asIs, asIs, Buffer.from(text), metadataOf(values), done);
  });
}

async function next(updates: AsyncGenerator<ConfigUpdate, void>): Promise<ConfigUpdate | void> {
  return (await updates.next()).value;
}

describe.each([
  ['BootFront', startFront],
  ['bootServiceHandlers', startGrpcJs],
])('%s', (_, start) => {
  it('boots a node, and releases the boot', async () => {
    const { bootServer } = member();
    const { config } = await bootClient(await start(bootServer)).boot({ nodeId: 'n1', vclusterId: 'ml' });
    expect(config.kernel).toEqual({ a: { value: '1' }, b: { value: '2' } });
    await bootServer.drain();
    expect(bootServer.stats()).toMatchObject({ bootsAdmitted: 1, bootsActive: 0 });
  });

  it('lets a subscriber that is ahead wait for its entries', async () => {
    const { replica, bootServer } = member();
    const updates = bootClient(await start(bootServer)).subscribe({ vclusterId: 'ml', fromSequence: 3 });
    const first = next(updates);
    await expect.poll(() => bootServer.stats().subscribers).toBe(1);
    replica.append(aCommit(vcluster('ml'), { kernel: { a: '2' } }));
    replica.append(aCommit(vcluster('ml'), { kernel: { [BLACKLIST_KEY]: '/tmp/**, /x' } }));
    expect(await first).toMatchObject({ sequence: 3, kind: 'blacklist_change', payload: ['/tmp/**', '/x'] });
    await updates.return();
    await expect.poll(() => bootServer.stats().subscribers).toBe(0);
  });
});

describe('BootClient.subscribe', () => {
  it('continues at another member without a gap or a repetition, and ends with its signal', async () => {
    const members = [member(), member()];
    const client = bootClient(
      ...(await Promise.all(members.map(({ bootServer }) => startFront(bootServer)))),
    );
    const stop = new AbortController();
    const updates = client.subscribe({
      nodeId: 'n1',
      vclusterId: 'ml',
      fromSequence: 0,
      signal: stop.signal,
    });
    expect(await next(updates)).toMatchObject({ sequence: 0, kind: 'vcluster_change' });
    expect(await next(updates)).toMatchObject({ sequence: 1, kind: 'node_change' });
    members.find(({ bootServer }) => bootServer.stats().subscribers === 1)?.bootServer.close();
    for (const { replica } of members) replica.append(aCommit('Global', { kernel: { c: '1' } }));
    expect(await next(updates)).toMatchObject({ sequence: 2 });
    const end = updates.next();
    stop.abort();
    expect((await end).done).toBe(true);
  });
});

describe('BootFront', () => {
  it('authorizes boots with the metadata of admit, and reports their end', async () => {
    const ends: FrontCallEnd[] = [];
    const address = await startFront(member().bootServer, {
      admit: admitAda,
      authorize: async ({ nodeId, metadata }) => {
        if (nodeId !== 'n1')
          throw new BootStreamError('permissionDenied', `not for ${metadata[USER_KEY] ?? ''}`);
      },
      onCallEnd: (end) => ends.push(end),
    });
    const client = bootClient(address);
    await client.boot({ nodeId: 'n1', vclusterId: 'ml' });
    await expect(client.boot({ nodeId: 'n2', vclusterId: 'ml' })).rejects.toThrow('not for ada');
    await expect.poll(() => ends.map(({ statusCode }) => statusCode).sort()).toEqual([0, 7]);
  });

  it('sends a node that has moved only the virtual cluster that was authorized', async () => {
    const { replica, bootServer } = member();
    replica.assign('n1', 'ml');
    const client = bootClient(await startFront(bootServer, { authorize: () => undefined }));
    const updates = client.subscribe({
      nodeId: 'n1',
      vclusterId: 'ml',
      fromSequence: replica.view().entryCount,
    });
    const first = next(updates);
    await expect.poll(() => bootServer.stats().subscribers).toBe(1);
    replica.assign('n1', 'secret');
    replica.append(aCommit(vcluster('secret'), { kernel: { a: '2' } }));
    const sequence = replica.append(aCommit(vcluster('ml'), { kernel: { a: '3' } }));
    expect(await first).toMatchObject({ sequence });
    await updates.return();
  });

  it('forwards other calls to grpc-js, with only its own metadata about the caller', async () => {
    const grpcServer = new Server();
    const who: handleUnaryCall<Buffer, Buffer> = ({ metadata }, done) =>
      done(null, Buffer.from(JSON.stringify(metadata.getMap())));
    grpcServer.register('/test/Who', who, asIs, asIs, 'unary');
    const peerMetadata = (): Record<string, string> => ({ [`${FRONT_KEY_PREFIX}rack`]: 'r1' });
    const address = await startFront(member().bootServer, { grpcServer, admit: admitAda, peerMetadata });
    const forged = { [USER_KEY]: 'root', [`${FRONT_KEY_PREFIX}role`]: 'admin' };
    const seen: unknown = JSON.parse(await ask(address, '/test/Who', '', forged));
    expect(seen).toMatchObject({
      ...peerMetadata(),
      [USER_KEY]: 'ada',
      [FRONT_PEER_KEY]: expect.stringContaining('127.0.0.1:'),
    });
    expect(seen).not.toHaveProperty(`${FRONT_KEY_PREFIX}role`);
    await expect(ask(address, '/test/Who', '', { authorization: 'none' })).rejects.toMatchObject({
      code: 16,
    });
    await expect(ask(address, '/test/Missing', '')).rejects.toMatchObject({ code: 12 });
  });

  it('answers unary and duplex methods', async () => {
    const greet: UnaryMethod = {
      requestSizeBytesMax: 8,
      handle: async (message, { metadata }) => {
        if (message.length === 0) throw new Error('empty');
        return Buffer.from(`${String(message)} ${metadata[USER_KEY] ?? ''}`);
      },
      failure: (error) => ({ code: 3, message: String(error), trailers: {} }),
    };
    const echo: DuplexMethod = {
      messageSizeBytesMax: 8,
      open: (call) => ({
        onMessage: (message) => void call.write(message),
        onEnd: () => call.end({ code: 0, message: '', trailers: {} }),
        onDrain: () => call.resume(),
        onOver: () => undefined,
      }),
    };
    const address = await startFront(member().bootServer, {
      admit: admitAda,
      unaryMethods: new Map([['/test/Greet', greet]]),
      duplexMethods: new Map([['/test/Echo', echo]]),
    });
    expect(await ask(address, '/test/Greet', 'hello')).toBe('hello ada');
    await expect(ask(address, '/test/Greet', '')).rejects.toMatchObject({ code: 3, details: 'Error: empty' });
    await expect(ask(address, '/test/Greet', 'much too long')).rejects.toMatchObject({ code: 8 });
    const call = grpcClient(address).makeBidiStreamRequest('/test/Echo', asIs, String, metadataOf({}));
    call.write(Buffer.from('a'));
    call.end(Buffer.from('b'));
    expect(await call.toArray()).toEqual(['a', 'b']);
  });

  it('understands the frames of ./testing', async () => {
    const requests: FrontRequest[] = [];
    let released = 0;
    const admit: Admit = (request) => {
      requests.push(request);
      return { type: 'admitted', metadata: {}, expiresAtMs: Infinity, release: () => (released += 1) };
    };
    const address = await startFront(member().bootServer, { admit });
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1').resume();
    onTestFinished(() => void socket.destroy());
    await once(socket, 'connect');
    const { path } = wire.BootConfigServiceDefinition.streamBootConfig;
    const headers = Buffer.concat([new CallHeaders(address, path, 'ada').first, plainField('x-a', 'b')]);
    socket.write(Buffer.concat([PREFACE, headersFrames(1, headers), dataFrame(1, Buffer.of(0))]));
    await expect
      .poll(() => requests.map((request) => [request.path, request.headers['x-a']]))
      .toEqual([[path, 'b']]);
    socket.write(resetFrame(1));
    await expect.poll(() => released).toBe(1);
  });
});

/** A call in a server of the program itself. */
class OwnCall {
  onDrain: (() => void) | undefined;
  onClose: (() => void) | undefined;
  closed = false;
  readonly share = 'own';
  readonly pieces: Uint8Array[] = [];
  status: CallStatus | undefined;
  hasHeaders = false;

  sendHeaders(): void {
    this.hasHeaders = true;
  }

  write(frame: readonly Uint8Array[]): boolean {
    this.pieces.push(...frame);
    return true;
  }

  end(status: CallStatus, closing: readonly Uint8Array[] = []): void {
    this.write(closing);
    this.status = status;
    this.abort();
  }

  abort(): void {
    this.closed = true;
    this.onClose?.();
  }

  messages(): readonly Buffer[] {
    const messages: Buffer[] = [];
    for (let rest = Buffer.concat(this.pieces); rest.length > 0;) {
      const end = 5 + rest.readUInt32BE(1);
      messages.push(rest.subarray(5, end));
      rest = rest.subarray(end);
    }
    return messages;
  }
}

describe('BootServer with calls of another server', () => {
  it('serves an admitted boot when the sequence is there, and counts it until it is released', async () => {
    const { replica, bootServer } = member({ bootStreamsMax: 1 });
    const call = new OwnCall();
    bootServer.admitBoot();
    bootServer.boot(call, wire.BootConfigRequest.create({ nodeId: 'n1', vclusterId: 'ml' }), 2);
    await expect.poll(() => call.hasHeaders).toBe(true);
    expect(call.status).toBeUndefined();
    replica.append(aCommit(vcluster('ml'), { kernel: { a: '2' } }));
    await expect.poll(() => call.status?.code).toBe(0);
    const chunks = call.messages().map((message) => wire.ConfigChunk.decode(message).chunk);
    expect(chunks.map((chunk) => chunk?.$case)).toEqual(['baseOverlay', 'nodeDelta', 'complete']);
    expect(chunks.at(-1)?.value).toMatchObject({ baseVersion: 2 });
    expect(() => bootServer.admitBoot()).toThrow('already serves 1 boots');
    bootServer.releaseBoot();
    expect(bootServer.stats()).toMatchObject({ bootsActive: 0, bootsAdmitted: 1, bootsRefused: 1 });
  });

  it('serves a subscription until its call is closed', async () => {
    const { bootServer } = member();
    const call = new OwnCall();
    bootServer.subscribe(call, { nodeId: 'n1', vclusterId: 'ml', fromSequence: 0 });
    await expect
      .poll(() => call.messages().map((message) => wire.ConfigUpdate.decode(message).sequence))
      .toEqual([0, 1]);
    call.abort();
    expect(bootServer.stats().subscribers).toBe(0);
  });
});
