import { randomBytes } from 'node:crypto';
import type { SnapshotContent, SnapshotMeta, StoredSnapshot } from '@pact-journal/raft-core';
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DirectorySnapshotStore } from '../src/index.ts';
import type { PayloadFormat } from '../src/index.ts';
import { FaultyFileSystem } from '../src/testing/index.ts';

function openStore(
  fileSystem = new FaultyFileSystem(),
  payload: PayloadFormat = 'auto',
): DirectorySnapshotStore {
  return new DirectorySnapshotStore({
    dataDir: '/data',
    clusterId: 'c',
    fileSystem,
    onWarning: () => undefined,
    payload,
  });
}

function meta(index: number): SnapshotMeta {
  const confState = {
    voters: [toNodeId(1)],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
  return { index: toLogIndex(index), term: toTerm(1), confState, members: [] };
}

interface Section {
  readonly key: string;
  readonly sealed: boolean;
  readonly records: readonly Uint8Array[];
}

function content(
  sections: readonly Section[],
  onRead: (key: string) => void = () => undefined,
): SnapshotContent {
  return {
    sections: sections.map(({ key, sealed, records }) => ({
      key,
      sealed,
      records: () => {
        onRead(key);
        return records;
      },
    })),
    release: () => undefined,
  };
}

async function read(
  store: DirectorySnapshotStore,
  stored: StoredSnapshot,
): Promise<{ key: string; records: string[] }[]> {
  const found = [];
  for await (const { key, records } of store.load(stored)) {
    const list: string[] = [];
    for await (const record of records) list.push(Buffer.from(record).toString('hex'));
    found.push({ key, records: list });
  }
  return found;
}

const plain = (sections: readonly Section[]) =>
  sections.map(({ key, records }) => ({
    key,
    records: records.map((record) => Buffer.from(record).toString('hex')),
  }));

const bytesOf = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text));

describe('a snapshot', () => {
  it.each<PayloadFormat>(['auto', 'json', 'bytes'])(
    'returns the same records when it is read, stored as %s',
    async (payload) => {
      const records = fc.array(fc.oneof(fc.uint8Array({ maxLength: 200 }), fc.json().map(bytesOf)), {
        maxLength: 30,
      });
      const sections = fc.array(fc.record({ sealed: fc.boolean(), records }), { maxLength: 4 });
      await fc.assert(
        fc.asyncProperty(sections, async (list) => {
          const store = openStore(new FaultyFileSystem(), payload);
          await store.open();
          const saved = list.map((section, position) => ({ key: `section/${position}`, ...section }));
          const stored = await store.save(meta(1), content(saved));
          expect(await read(store, stored)).toEqual(plain(saved));
        }),
        { numRuns: 40 },
      );
    },
  );

  it('can have large sections and large records, open and sealed', async () => {
    const small = Array.from({ length: 9000 }, (_, i) => bytesOf(`{"node":"node-${i}","state":"Committed"}`));
    const large = bytesOf(`{"data":"${'A'.repeat(3 << 20)}"}`);
    const saved: Section[] = [
      {
        key: 'open',
        sealed: false,
        records: [
          ...small,
          large,
          ...small.slice(0, 5),
          Uint8Array.from({ length: 400_000 }, (_, i) => (i % 10) + 11),
        ],
      },
      { key: 'sealed', sealed: true, records: [...small, large, ...small.slice(0, 5)] },
    ];
    const fileSystem = new FaultyFileSystem();
    const store = openStore(fileSystem);
    await store.open();
    const stored = await store.save(meta(7), content(saved));
    expect(await read(store, stored)).toEqual(plain(saved));
    const again = openStore(new FaultyFileSystem(fileSystem.disk.afterShutdown()));
    expect(await again.open()).toEqual(stored);
    expect(await read(again, stored)).toEqual(plain(saved));
  });

  it('stores the records of a small open section as JSON', async () => {
    const fileSystem = new FaultyFileSystem();
    const store = openStore(fileSystem);
    await store.open();
    await store.save(
      meta(7),
      content([{ key: 'state', sealed: false, records: [bytesOf('{"answer":42}')] }]),
    );
    const lines = Buffer.from(fileSystem.content('/data/raft/snapshots/snap-1-7.json'))
      .toString('utf8')
      .trimEnd()
      .split('\n');
    expect(lines.map((line): unknown => JSON.parse(line))).toContainEqual({ record: { answer: 42 } });
  });

  it('does not read a sealed section that an earlier snapshot contains', async () => {
    const store = openStore();
    await store.open();
    const sections: Section[] = ['a', 'b'].map((key) => ({ key, sealed: true, records: [bytesOf(key)] }));
    await store.save(meta(1), content(sections.slice(0, 1)));
    const asked: string[] = [];
    const stored = await store.save(
      meta(2),
      content(sections, (key) => asked.push(key)),
    );
    expect(asked).toEqual(['b']);
    expect(await read(store, stored)).toEqual(plain(sections));
  });

  it.each(['missing', 'damaged'])('writes a sealed section again if its chunk is %s', async (fault) => {
    const fileSystem = new FaultyFileSystem();
    const store = openStore(fileSystem);
    await store.open();
    const sections = Array.from({ length: 20 }, (_, at) => ({
      key: `${at}`,
      sealed: true,
      records: [bytesOf(`${at}`)],
    }));
    for (const { sha256 } of (await store.save(meta(1), content(sections))).chunks) {
      const path = `/data/raft/snapshots/chunks/${sha256}.jsonl.zst`;
      if (fault === 'missing') await fileSystem.remove(path);
      else fileSystem.flipBit(path, 70);
    }
    // One snapshot verifies the contents of only 16 chunks.
    if (fault === 'damaged') await store.save(meta(2), content(sections));
    expect(await read(store, await store.save(meta(3), content(sections)))).toEqual(plain(sections));
  });

  it.each([
    { sealed: true, sizeBytes: 2 ** 28 },
    { sealed: false, sizeBytes: 2 ** 30 + 1 },
  ])(
    'is refused with the name of the section if a record is too large: %o',
    async ({ sealed, sizeBytes }) => {
      const store = openStore();
      await store.open();
      const saving = store.save(
        meta(1),
        content([{ key: 'blob', sealed, records: [new Uint8Array(sizeBytes)] }]),
      );
      await expect(saving).rejects.toThrow(/section "blob" .* divide it into several records/);
      expect(store.latest()).toBeUndefined();
    },
  );

  it('is refused if its metadata could not be read again', async () => {
    const store = openStore();
    await store.open();
    const members = [{ id: toNodeId(1), address: 'one:1', attributes: { port: 80 as unknown as string } }];
    await expect(store.save({ ...meta(1), members }, content([]))).rejects.toThrow(
      'attributes must be strings',
    );
  });

  it('is kept while it is one of the newest three, and longer if another member reads it', async () => {
    const fileSystem = new FaultyFileSystem();
    const store = openStore(fileSystem);
    await store.open();
    const save = (index: number): Promise<StoredSnapshot> =>
      store.save(
        meta(index),
        content([{ key: `only/${index}`, sealed: true, records: [bytesOf(`chunk of ${index}`)] }]),
      );
    const names = (part: string): string[] =>
      [...fileSystem.disk.contents()].map(([path]) => path).filter((path) => path.includes(part));
    const first = await save(1);
    for (const index of [2, 3, 4]) await save(index);
    expect(names('/snap-')).toHaveLength(3);
    expect(names('/chunks/')).toHaveLength(3);
    await expect(store.read(first.manifest.sha256, 0, 10)).rejects.toMatchObject({ code: 'unknownChunk' });
    const second = store.latest();
    if (second === undefined) throw new Error('no snapshot was saved');
    await store.read(second.manifest.sha256, 0, 10);
    for (const index of [5, 6, 7, 8]) await save(index);
    expect(names('/snap-').map((path) => /-([0-9]+)\.json/.exec(path)?.[1])).toEqual(['4', '6', '7', '8']);
    expect(await read(store, second)).toHaveLength(1);
  });

  it('is kept for a slow reader, although many newer ones share a chunk with it', async () => {
    const store = openStore();
    await store.open();
    const section = (key: string): Section => ({ key, sealed: true, records: [Buffer.from(key)] });
    const first = await store.save(meta(1), content([section('shared'), section('1')]));
    const [shared = '', own = ''] = first.chunks.map(({ sha256 }) => sha256);
    await store.read(first.manifest.sha256, 0, 1);
    for (let index = 2; index < 10; index += 1) {
      await store.save(meta(index), content([section('shared'), section(String(index))]));
      await store.read(shared, index, 1);
    }
    expect(await store.read(own, 0, 1)).toHaveLength(1);
  });

  it('serves a retry while the first read is still verifying the file', async () => {
    const fileSystem = new FaultyFileSystem();
    const store = openStore(fileSystem);
    await store.open();
    const { manifest } = await store.save(meta(1), content([]));
    const open = fileSystem.open.bind(fileSystem);
    await new Promise<void>((isVerifying) => {
      fileSystem.open = async (...given) => {
        const file = await open(...given);
        const readFile = file.read.bind(file);
        // Only the verification reads more than the requested byte.
        file.read = (into, position) =>
          into.length === 1 ? readFile(into, position) : new Promise(() => isVerifying());
        return file;
      };
      void store.read(manifest.sha256, 0, 1);
    });
    expect(await store.read(manifest.sha256, 0, 1)).toHaveLength(1);
  });

  it.each([
    { bytesPerMs: 16, latencyMs: 0, largestRead: 16_000 },
    { bytesPerMs: 16_384, latencyMs: 0, largestRead: 512 * 1024 },
    { bytesPerMs: 16_384, latencyMs: 2_000, largestRead: 512 * 1024 },
  ])('is received in reads that suit the link: %o', async ({ bytesPerMs, latencyMs, largestRead }) => {
    const [from, store] = [openStore(), openStore()];
    await Promise.all([from.open(), store.open()]);
    const stored = await from.save(
      meta(5),
      content([{ key: 's', sealed: true, records: [randomBytes(3_000_000)] }]),
    );
    let nowMs = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
    onTestFinished(() => clock.mockRestore());
    const sizes: number[] = [];
    const readSlowly: typeof from.read = (sha256, offset, maxBytes) => {
      sizes.push(maxBytes);
      nowMs += latencyMs + maxBytes / bytesPerMs;
      return from.read(sha256, offset, maxBytes);
    };
    await store.receive(stored, { read: readSlowly }, new AbortController().signal);
    expect(Math.max(...sizes)).toBe(largestRead);
  });

  it('can be received after a hanging transfer was aborted, and close aborts a transfer too', async () => {
    const from = openStore();
    await from.open();
    const stored = await from.save(
      meta(5),
      content([{ key: 's', sealed: true, records: [bytesOf('record')] }]),
    );
    const store = openStore();
    await store.open();
    const hanging = { read: () => new Promise<Uint8Array>(() => undefined) };
    const abort = new AbortController();
    const first = store.receive(stored, hanging, abort.signal);
    abort.abort(new Error('too slow'));
    await expect(first).rejects.toMatchObject({ code: 'aborted' });
    await store.receive(stored, from, new AbortController().signal);
    await store.install(stored);
    expect(store.latest()).toEqual(stored);

    const other = openStore();
    await other.open();
    const second = other.receive(stored, hanging, new AbortController().signal);
    const outcome = expect(second).rejects.toMatchObject({ code: 'aborted' });
    await Promise.resolve();
    await new Promise((resolve) => setImmediate(resolve));
    await other.close();
    await outcome;
  });

  it('is received again after a failed fsync, which may have lost data', async () => {
    const from = openStore();
    await from.open();
    const stored = await from.save(
      meta(5),
      content([{ key: 's', sealed: true, records: [bytesOf('record')] }]),
    );
    const fileSystem = new FaultyFileSystem();
    const store = openStore(fileSystem);
    await store.open();
    for (const path of ['/data/raft', '/data', '/', '/data/raft/snapshots'])
      await fileSystem.syncDirectory(path);
    fileSystem.inject({ call: 'sync', path: /part$/, code: 'EIO', times: 2 });
    const never = new AbortController().signal;
    await expect(store.receive(stored, from, never)).rejects.toMatchObject({ code: 'io' });
    await expect(store.receive(stored, from, never)).rejects.toMatchObject({ code: 'io' });
    await store.receive(stored, from, never);
    await store.install(stored);
    const left = openStore(new FaultyFileSystem(fileSystem.disk.afterPowerCut([])));
    expect(await left.open()).toEqual(stored);
  });

  it('of another cluster is refused', async () => {
    const other = new DirectorySnapshotStore({
      dataDir: '/data',
      clusterId: 'other',
      fileSystem: new FaultyFileSystem(),
      onWarning: () => undefined,
      payload: 'auto',
    });
    await other.open();
    const stored = await other.save(meta(5), content([]));
    const store = openStore();
    await store.open();
    await expect(store.receive(stored, other, new AbortController().signal)).rejects.toMatchObject({
      code: 'foreignDirectory',
    });
  });

  it.each(['/snapshots/snap-1-7.json', '/chunks/'])(
    'is ignored if any bit of %s is flipped',
    async (part) => {
      const fileSystem = new FaultyFileSystem();
      const store = openStore(fileSystem);
      await store.open();
      const records = [bytesOf('{"a":1}'), bytesOf('{"b":2}')];
      await store.save(
        meta(7),
        content([
          { key: 's', sealed: true, records },
          { key: 'o', sealed: false, records },
        ]),
      );
      const path =
        [...fileSystem.disk.contents()].map(([name]) => name).find((name) => name.includes(part)) ?? '';
      for (let bit = 0; bit < fileSystem.content(path).length * 8; bit++) {
        fileSystem.flipBit(path, bit);
        expect(await openStore(fileSystem).open(), `bit ${bit}`).toBeUndefined();
        fileSystem.flipBit(path, bit);
      }
      expect((await openStore(fileSystem).open())?.meta.index).toBe(7);
    },
  );

  it('cannot be saved on a full disk, but the previous one is kept', async () => {
    const fileSystem = new FaultyFileSystem();
    const store = openStore(fileSystem);
    await store.open();
    const stored = await store.save(meta(1), content([]));
    fileSystem.limitCapacity(1000);
    const records = [new Uint8Array(randomBytes(5000)).map((byte) => (byte === 0x0a ? 0x0b : byte))];
    await expect(store.save(meta(2), content([{ key: 's', sealed: true, records }]))).rejects.toMatchObject({
      code: 'diskFull',
    });
    expect(await openStore(new FaultyFileSystem(fileSystem.disk.afterShutdown())).open()).toEqual(stored);
  });
});

describe('a full disk', () => {
  it('has no files of the incomplete snapshot, which can be saved later', async () => {
    const fileSystem = new FaultyFileSystem();
    const store = openStore(fileSystem);
    await store.open();
    const files = () => [...fileSystem.disk.contents()].map(([path]) => path).sort();
    const before = files();
    const sections = ['a', 'b'].map((key) => ({ key, sealed: true, records: [randomBytes(400)] }));
    fileSystem.limitCapacity(600);
    await expect(store.save(meta(1), content(sections))).rejects.toMatchObject({
      code: 'diskFull',
      temporary: true,
    });
    expect(files()).toEqual(before);
    fileSystem.clearFaults();
    const stored = await store.save(meta(1), content(sections));
    expect(await read(store, stored)).toHaveLength(2);
    await store.close();
  });
});
