import { createHash, randomBytes } from 'node:crypto';
import { zstdDecompressSync } from 'node:zlib';
import { credentials, Metadata, status } from '@grpc/grpc-js';
import type { ServiceError } from '@grpc/grpc-js';
import { afterEach, describe, expect, it } from 'vitest';
import { LOCAL_POOL, withClock } from '../../../tests/support/clock.ts';
import { stream } from '@pact-journal/journal-proto';
import { DELTA_KINDS } from '@pact-journal/journal-state';
import { aCommit, node, vcluster } from '@pact-journal/journal-state/testing';
import { NODE_DELTA_KEY } from '../src/index.ts';
import { Replica } from './support/replica.ts';
import type { ReplicaOptions } from './support/replica.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function start(
  options: ReplicaOptions = {},
): Promise<{ replica: Replica; client: stream.BootConfigServiceClient }> {
  const replica = await Replica.start(options);
  const client = new stream.BootConfigServiceClient(
    replica.address,
    credentials.createInsecure(),
    LOCAL_POOL,
  );
  cleanups.push(
    () => replica.stop(),
    () => client.close(),
  );
  return { replica, client };
}

interface Outcome {
  readonly chunks: stream.ConfigChunk[];
  readonly error: ServiceError | undefined;
}

function collect(
  client: stream.BootConfigServiceClient,
  request: Partial<stream.BootConfigRequest>,
  metadata: Record<string, string> = {},
  deadlineMs?: number,
): Promise<Outcome> {
  const sent = new Metadata();
  for (const [key, value] of Object.entries(metadata)) sent.set(key, value);
  const options = deadlineMs === undefined ? {} : { deadline: Date.now() + deadlineMs };
  const call = client.streamBootConfig({ nodeId: 'n1', vclusterId: 'ml', ...request }, sent, options);
  const chunks: stream.ConfigChunk[] = [];
  return new Promise((resolve) => {
    call.on('data', (chunk: stream.ConfigChunk) => chunks.push(chunk));
    call.on('error', (error: ServiceError) => resolve({ chunks, error }));
    call.on('end', () => resolve({ chunks, error: undefined }));
  });
}

function pieces({ chunks }: Outcome): stream.OverlayChunk[] {
  return chunks.flatMap(({ chunk }) => (chunk?.$case === 'baseOverlay' ? [chunk.value] : []));
}

function parts({ chunks, error }: Outcome): {
  kinds: (string | undefined)[];
  overlay: Record<string, unknown> & { version: number; kernel: { key: string; value: string }[] };
  delta: Record<string, unknown>;
  complete: stream.ConfigComplete | undefined;
} {
  if (error !== undefined) throw error;
  const data = pieces({ chunks, error }).map((piece) => piece.data);
  const delta = chunks.flatMap(({ chunk }) => (chunk?.$case === 'nodeDelta' ? [chunk.value] : []))[0];
  const complete = chunks.flatMap(({ chunk }) => (chunk?.$case === 'complete' ? [chunk.value] : []))[0];
  return {
    kinds: chunks.map(({ chunk }) => chunk?.$case),
    overlay: data.length === 0 ? {} : JSON.parse(zstdDecompressSync(Buffer.concat(data)).toString()),
    delta: JSON.parse(Buffer.from(delta?.data ?? '{}').toString()),
    complete,
  };
}

const sha256 = (data: Uint8Array): string => `sha256:${createHash('sha256').update(data).digest('hex')}`;

describe('StreamBootConfig', () => {
  it('sends the overlay, the delta and the end, each with its version and checksum', async () => {
    const { replica, client } = await start();
    const base = replica.append(aCommit(vcluster('ml'), { kernel: { 'vm.swappiness': '10' } }));
    const own = replica.append(
      aCommit(node('n1'), { kernel: { 'vm.swappiness': '1' }, mounts: { '/scratch': null } }),
    );
    const outcome = await collect(client, {});
    const { kinds, overlay, delta, complete } = parts(outcome);
    expect(kinds).toEqual(['baseOverlay', 'nodeDelta', 'complete']);
    expect(overlay).toMatchObject({ vcluster_id: 'ml', version: base });
    for (const kind of DELTA_KINDS) expect(overlay[kind]).toBeInstanceOf(Array);
    for (const kind of DELTA_KINDS) expect(delta[kind]).toBeInstanceOf(Array);
    expect(delta['kernel']).toMatchObject([{ key: 'vm.swappiness', value: '1' }]);
    expect(complete).toMatchObject({ baseVersion: base, nodeVersion: own });
    expect(Math.abs((complete?.timestamp?.seconds ?? 0) - Date.now() / 1000)).toBeLessThan(60);
    for (const { chunk } of outcome.chunks) {
      if (chunk?.$case === 'baseOverlay') {
        expect(chunk.value).toMatchObject({ vclusterId: 'ml', version: base, chunkIndex: 0, totalChunks: 1 });
        expect(chunk.value.checksum).toBe(sha256(chunk.value.data));
      }
      if (chunk?.$case === 'nodeDelta') {
        expect(chunk.value).toMatchObject({ nodeId: 'n1', version: own });
        expect(chunk.value.checksum).toBe(sha256(chunk.value.data));
      }
    }
  });

  it('sends a client that ignores deltas an overlay with the values of the node', async () => {
    const { replica, client } = await start();
    const mount = { fs_type: 'nfs', source: 'nas:/a', options: 'hard', read_only: true };
    const mounts = { '/a': { value: mount.source, spec: mount }, '/b': { value: mount.source, spec: mount } };
    replica.append(aCommit(vcluster('ml'), { kernel: { a: '0', b: '0' }, mounts }));
    replica.append(aCommit(node('n1'), { kernel: { a: '1' }, mounts: { '/b': null } }));
    const own = parts(await collect(client, {})).overlay;
    expect(own.kernel.map(({ key, value }) => [key, value])).toEqual([
      ['a', '1'],
      ['b', '0'],
    ]);
    expect(own['mounts']).toMatchObject([{ key: '/a', value: 'nfs:nas:/a (ro,hard)', spec: mount }]);
    const separate = { [NODE_DELTA_KEY]: 'separate' };
    for (const shared of [await collect(client, { nodeId: 'n2' }), await collect(client, {}, separate)])
      expect(parts(shared).overlay.kernel).toMatchObject([{ value: '0' }, { value: '0' }]);
  });

  it('boots a moved Rust agent with its assignment, and with options that a file system takes', async () => {
    const { replica, client } = await start();
    const agent = new stream.BootConfigServiceClient(replica.address, credentials.createInsecure(), {
      'grpc.primary_user_agent': 'tonic/0.12.3',
    });
    const mount = (options: string) => ({
      value: 'none',
      spec: { fs_type: 'tmpfs', source: 'none', options, read_only: false },
    });
    const mounts = {
      '/a': mount('size=1m,nofail'),
      '/b': mount('noauto'),
      '/c': mount('nosuid,_netdev'),
      '/d': mount('size=2m,nofail'),
    };
    replica.append(aCommit(vcluster('ml'), { kernel: { a: '0' } }), aCommit(vcluster('other'), { mounts }));
    replica.append(aCommit(node('n1'), { mounts: { '/d': mount('defaults,noauto,x-systemd.automount') } }));
    replica.assign('n1', 'other');
    const { overlay } = parts(await collect(agent, { vclusterId: 'ml' }).finally(() => agent.close()));
    expect(overlay['mounts']).toMatchObject([
      { key: '/a', value: 'tmpfs:none (size=1m)' },
      { key: '/c', value: 'tmpfs:none (nosuid)' },
      { key: '/d', value: 'tmpfs:none' },
    ]);
    expect(parts(await collect(client, { vclusterId: 'ml' })).overlay.kernel).toHaveLength(1);
    expect(parts(await collect(client, { vclusterId: 'other' })).overlay['mounts']).toHaveLength(4);
  });

  it('omits the overlay for a client that sends its checksum', async () => {
    const { replica, client } = await start();
    replica.append(aCommit(vcluster('ml'), { kernel: { a: '0' } }), aCommit(vcluster('cpu'), {}));
    const version = replica.append(aCommit('Global', { kernel: { b: '1' } }));
    const checksumOf = async (vclusterId: string): Promise<string> =>
      pieces(await collect(client, { vclusterId }))[0]?.checksum ?? '';
    const [ml, cpu] = [await checksumOf('ml'), await checksumOf('cpu')];
    const known = await collect(client, {}, { 'x-pact-known-overlay': ml });
    expect(parts(known)).toMatchObject({
      kinds: ['nodeDelta', 'complete'],
      complete: { baseVersion: version },
    });

    // Both virtual clusters have an overlay with this version, so the version proves nothing.
    for (const [request, metadata] of [
      [{ lastKnownVersion: version }, {}],
      [{ lastKnownVersion: version }, { 'x-pact-known-overlay': cpu }],
    ] as const) {
      expect(parts(await collect(client, request, metadata)).overlay).toMatchObject({ vcluster_id: 'ml' });
    }
    const newer = replica.append(aCommit(vcluster('ml'), { kernel: { a: '2' } }));
    const { overlay } = parts(await collect(client, {}, { 'x-pact-known-overlay': ml }));
    expect(overlay).toMatchObject({ version: newer, kernel: [{ value: '2' }, { value: '1' }] });
  });

  it('sends an overlay of nearly 1 MiB as one message', async () => {
    const { replica, client } = await start();
    for (const key of ['a', 'b']) {
      const value = randomBytes(515_000).toString('base64');
      replica.append(aCommit(vcluster('ml'), { kernel: { [key]: value } }));
    }
    const sent = pieces(await collect(client, {}));
    expect(sent).toHaveLength(1);
    expect(sent[0]).toMatchObject({ chunkIndex: 0, totalChunks: 1 });
    expect(sent[0]?.data.byteLength).toBeGreaterThan(1_000_000);
    expect(sent[0]?.data.byteLength).toBeLessThanOrEqual(1024 * 1024);
  });

  it('splits an overlay above 1 MiB into messages of at most 1 MiB', async () => {
    const { replica, client } = await start();
    const value = (): string => randomBytes(500_000).toString('base64');
    for (let index = 0; index < 5; index += 1)
      replica.append(aCommit(vcluster('ml'), { kernel: { [`k${index}`]: value() } }));
    const outcome = await collect(client, {});
    const sent = pieces(outcome);
    expect(sent.length).toBeGreaterThan(2);
    for (const [index, piece] of sent.entries()) {
      expect(piece).toMatchObject({ chunkIndex: index, totalChunks: sent.length });
      expect(piece.data.byteLength).toBeLessThanOrEqual(1024 * 1024);
    }
    expect(sha256(Buffer.concat(sent.map(({ data }) => data)))).toBe(sent[0]?.checksum);
    expect(parts(outcome).overlay.kernel).toHaveLength(5);
  });

  it("uses the node's assignment where no virtual cluster is named", async () => {
    const { replica, client } = await start();
    replica.append(aCommit(vcluster('ml'), { kernel: { a: '1' } }));
    expect(await collect(client, { vclusterId: '' })).toMatchObject({ error: { code: status.NOT_FOUND } });
    replica.assign('n1', 'ml');
    expect(parts(await collect(client, { vclusterId: '' })).overlay).toMatchObject({ vcluster_id: 'ml' });
  });

  it('serves an empty virtual cluster', async () => {
    const { replica, client } = await start();
    replica.assign('n1', 'idle');
    const { overlay, complete } = parts(await collect(client, { vclusterId: 'idle', lastKnownVersion: 0 }));
    expect(overlay).toMatchObject({ vcluster_id: 'idle', version: 0, kernel: [] });
    expect(complete).toMatchObject({ baseVersion: 0, nodeVersion: 0 });
  });

  it('refuses invalid boots with the right status', async () => {
    const { replica, client } = await start();
    replica.append(aCommit(vcluster('ml'), {}));
    const refused: [Partial<stream.BootConfigRequest>, Record<string, string>, status][] = [
      [{ vclusterId: 'nowhere' }, {}, status.NOT_FOUND],
      [{ nodeId: '' }, {}, status.INVALID_ARGUMENT],
      [{ nodeId: 'n'.repeat(10_240) }, {}, status.INVALID_ARGUMENT],
      [{ nodeId: 'é'.repeat(129) }, {}, status.INVALID_ARGUMENT],
      [{ vclusterId: 'a\nb' }, {}, status.INVALID_ARGUMENT],
      [{}, { 'x-pact-min-sequence': '-1' }, status.INVALID_ARGUMENT],
      [{}, { 'x-pact-min-sequence': '99999999999999999' }, status.INVALID_ARGUMENT],
    ];
    for (const [request, metadata, code] of refused) {
      expect(await collect(client, request, metadata)).toMatchObject({ chunks: [], error: { code } });
    }
    expect(parts(await collect(client, { nodeId: 'é'.repeat(128) })).kinds).toHaveLength(3);
  });

  it(
    'waits for the requested sequence, up to a limit',
    withClock(async (clock) => {
      const { replica, client } = await start({ limits: { fenceWaitMsMax: 300 } });
      replica.append(aCommit(vcluster('ml'), { kernel: { a: '0' } }));
      expect(parts(await collect(client, {}, { 'x-pact-min-sequence': '0' })).overlay.version).toBe(0);

      const fenced = collect(client, {}, { 'x-pact-min-sequence': '1' });
      await clock.waitFor(() => expect(replica.bootServer.stats().bootsActive).toBe(1));
      replica.append(aCommit(vcluster('ml'), { kernel: { a: '1' } }));
      expect(parts(await fenced).overlay.kernel).toMatchObject([{ value: '1' }]);

      await clock.waitFor(() => expect(replica.bootServer.stats().bootsActive).toBe(0));
      const late = collect(client, {}, { 'x-pact-min-sequence': '2' });
      await clock.waitFor(() => expect(replica.bootServer.stats().bootsActive).toBe(1));
      expect(await clock.settlesAfter(late, 300)).toMatchObject({
        error: { code: status.UNAVAILABLE },
      });
    }),
  );

  it('ends open boots when the member stops serving, and refuses new ones', async () => {
    const { replica, client } = await start();
    replica.append(aCommit(vcluster('ml'), {}));
    const underWay = collect(client, {}, { 'x-pact-min-sequence': '1' });
    await expect.poll(() => replica.bootServer.stats().bootsActive).toBe(1);
    replica.outOfService = 'node 3 is no longer a member';
    replica.append(aCommit(vcluster('ml'), {}));
    for (const outcome of [await underWay, await collect(client, {})])
      expect(outcome).toMatchObject({ chunks: [], error: { code: status.UNAVAILABLE } });
  });

  it('refuses too many boots, with the time to wait, and continues later', async () => {
    const { replica, client } = await start({ limits: { bootStreamsMax: 3, retryAfterMs: 200 } });
    replica.append(aCommit(vcluster('ml'), {}));
    const waiting = [0, 1, 2].map(() => collect(client, {}, { 'x-pact-min-sequence': '1' }));
    await expect.poll(() => replica.bootServer.stats().bootsActive).toBe(3);
    const { error } = await collect(client, {});
    expect(error?.code).toBe(status.RESOURCE_EXHAUSTED);
    const hintMs = Number(error?.metadata.get('retry-after-ms')[0]);
    expect(hintMs).toBeGreaterThanOrEqual(100);
    expect(hintMs).toBeLessThanOrEqual(300);
    replica.append(aCommit(vcluster('ml'), {}));
    for (const boot of waiting) expect(parts(await boot).kinds).toHaveLength(3);
    await expect.poll(() => replica.bootServer.stats().bootsActive).toBe(0);
    expect(parts(await collect(client, {})).kinds).toHaveLength(3);
    expect(replica.bootServer.stats()).toMatchObject({ bootsRefused: 1 });
  });

  it('ends at the deadline and when the client cancels, and frees the place', async () => {
    const { replica, client } = await start();
    replica.append(aCommit(vcluster('ml'), {}));
    const late = await collect(client, {}, { 'x-pact-min-sequence': '9' }, 150);
    expect(late.error?.code).toBe(status.DEADLINE_EXCEEDED);
    const call = client.streamBootConfig({ nodeId: 'n1', vclusterId: 'ml' }, fence('9'));
    call.on('error', () => undefined);
    await expect.poll(() => replica.bootServer.stats().bootsActive).toBe(1);
    call.cancel();
    await expect.poll(() => replica.bootServer.stats().bootsActive).toBe(0);
  });

  it('never mixes two states, and never serves an outdated one, during commits', async () => {
    const { replica, client } = await start();
    // Each commit sets the same value in the virtual cluster and on the node, so a mixture of two states is visible.
    const commit = (round: number): void => {
      replica.append(
        aCommit(vcluster('ml'), { kernel: { round: String(round) } }),
        aCommit(node('n1'), { kernel: { own: String(round) } }),
      );
    };
    commit(0);
    let acknowledged = 0;
    let running = true;
    const committer = (async () => {
      for (let round = 1; running; round += 1) {
        commit(round);
        acknowledged = round;
        await new Promise((resolve) => setImmediate(resolve));
      }
    })();
    const boots = Array.from({ length: 8 }, async () => {
      for (let count = 0; count < 25; count += 1) {
        const atLeast = acknowledged;
        const { overlay, delta } = parts(await collect(client, {}));
        const base = Number(overlay.kernel[0]?.value);
        const own = Number((delta['kernel'] as { value: string }[])[0]?.value);
        expect(own).toBe(base);
        expect(base).toBeGreaterThanOrEqual(atLeast);
      }
    });
    await Promise.all(boots);
    running = false;
    await committer;
    expect(acknowledged).toBeGreaterThan(20);
  });
});

function fence(sequence: string): Metadata {
  const metadata = new Metadata();
  metadata.set('x-pact-min-sequence', sequence);
  return metadata;
}
