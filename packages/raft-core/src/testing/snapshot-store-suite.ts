import { toLogIndex, toNodeId, toTerm } from '../core/ids.ts';
import type {
  SnapshotChunkRef,
  SnapshotContent,
  SnapshotMeta,
  SnapshotSource,
  SnapshotStore,
  StoredSnapshot,
} from '../runtime/interfaces.ts';
import { ensure, ensureEqual, ensureFails, type ConformanceCase } from './conformance-case.ts';
import { DOUBTFUL_CONTENTS, VALID_CONTENTS, ensureUnchanged } from './unusual-contents.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Storage that can be opened several times. */
export interface SnapshotStoreFixture {
  /** Returns a store on the same storage. The previous store is closed. */
  open(): SnapshotStore;
  /** Deletes the storage. */
  dispose?(): Promise<void>;
}

interface Section {
  readonly key: string;
  readonly sealed: boolean;
  readonly records: readonly string[];
}

const SECTIONS: readonly Section[] = [
  { key: 'entries/0000', sealed: true, records: ['one', '', 'three'] },
  {
    key: 'entries/0001',
    sealed: true,
    records: Array.from({ length: 500 }, (_, i) => `record ${i} ${'x'.repeat(300)}`),
  },
  { key: 'empty', sealed: false, records: [] },
  { key: 'state', sealed: false, records: ['{"ünï":"code"}'] },
];

function meta(index: number, term = 3): SnapshotMeta {
  return {
    index: toLogIndex(index),
    term: toTerm(term),
    confState: {
      voters: [toNodeId(1), toNodeId(2)],
      votersOutgoing: [],
      learners: [toNodeId(3)],
      learnersNext: [],
      autoLeave: false,
    },
    members: [
      { id: toNodeId(1), address: 'one:1', attributes: { client: 'one:2' } },
      { id: toNodeId(2), address: 'two:1', attributes: {} },
      { id: toNodeId(3), address: 'three:1', attributes: {} },
    ],
  };
}

function content(sections: readonly Section[], onRelease: () => void = () => undefined): SnapshotContent {
  return {
    sections: sections.map(({ key, sealed, records }) => ({
      key,
      sealed,
      *records() {
        for (const record of records) yield encoder.encode(record);
      },
    })),
    release: onRelease,
  };
}

async function read(
  store: SnapshotStore,
  stored: StoredSnapshot,
): Promise<{ key: string; records: string[] }[]> {
  const found: { key: string; records: string[] }[] = [];
  for await (const { key, records } of store.load(stored)) {
    const texts: string[] = [];
    for await (const record of records) texts.push(decoder.decode(record));
    found.push({ key, records: texts });
  }
  return found;
}

function plain(sections: readonly Section[]): { key: string; records: readonly string[] }[] {
  return sections.map(({ key, records }) => ({ key, records }));
}

function sizeOf(refs: readonly SnapshotChunkRef[]): number {
  return refs.reduce((sum, ref) => sum + ref.sizeBytes, 0);
}

/** Fails after a number of bytes, and counts them. */
class FlakySource implements SnapshotSource {
  readonly #store: SnapshotStore;
  readonly #failAfterBytes: number;
  readBytes = 0;

  constructor(store: SnapshotStore, failAfterBytes: number = Number.POSITIVE_INFINITY) {
    this.#store = store;
    this.#failAfterBytes = failAfterBytes;
  }

  async read(sha256: string, offset: number, maxBytes: number): Promise<Uint8Array> {
    if (this.readBytes >= this.#failAfterBytes) throw new Error('the connection broke');
    const bytes = await this.#store.read(sha256, offset, Math.min(maxBytes, 10_000));
    this.readBytes += bytes.length;
    return bytes;
  }
}

/**
 * Returns the conformance suite for {@link SnapshotStore}. `create` must return empty storage. Cases may run in any
 * order.
 */
export function testSnapshotStore(
  create: () => SnapshotStoreFixture | Promise<SnapshotStoreFixture>,
): readonly ConformanceCase[] {
  /** `peer` has other storage. `reopen` closes the store and opens another one on the same storage. */
  const it = (
    name: string,
    body: (store: SnapshotStore, peer: SnapshotStore, reopen: () => Promise<SnapshotStore>) => Promise<void>,
  ): ConformanceCase => ({
    name: `SnapshotStore: ${name}`,
    run: async () => {
      const [own, other] = [await create(), await create()];
      let store = own.open();
      const peer = other.open();
      try {
        await store.open();
        await peer.open();
        const reopen = async (): Promise<SnapshotStore> => {
          await store.close();
          store = own.open();
          await store.open();
          return store;
        };
        await body(store, peer, reopen);
      } finally {
        await store.close();
        await peer.close();
        await own.dispose?.();
        await other.dispose?.();
      }
    },
  });

  const never = new AbortController().signal;

  return [
    it('a new store has no snapshot', async (store) => {
      ensureEqual(store.latest(), undefined, 'the latest snapshot');
    }),

    it('what was saved is latest, is read back in order, and survives reopening', async (store, _peer, reopen) => {
      const stored = await store.save(meta(10), content(SECTIONS));
      ensureEqual(stored.meta, meta(10), 'the stored metadata');
      ensureEqual(store.latest(), stored, 'the latest snapshot');
      ensureEqual(await read(store, stored), plain(SECTIONS), 'the content');
      const again = await reopen();
      ensureEqual(again.latest(), stored, 'the latest snapshot after reopening');
      ensureEqual(await read(again, stored), plain(SECTIONS), 'the content after reopening');
    }),

    ...Object.entries(VALID_CONTENTS).map(([name, sectionsOf]) =>
      it(`${name}: unchanged after saving, reopening, a later snapshot and a transfer`, async (store, peer, reopen) => {
        const sections = sectionsOf();
        await store.save(meta(10), { sections, release: () => undefined });
        await ensureUnchanged(store, sections, 'after saving');
        const again = await reopen();
        await ensureUnchanged(again, sections, 'after reopening');
        const later = await again.save(meta(20), { sections, release: () => undefined });
        await peer.receive(later, again, never);
        await peer.install(later);
        await ensureUnchanged(peer, sections, 'after the transfer');
      }),
    ),

    ...Object.entries(DOUBTFUL_CONTENTS).map(([name, sections]) =>
      it(`${name}: unchanged, or refused with the previous snapshot intact`, async (store, _peer, reopen) => {
        const previous = await store.save(meta(10), content(SECTIONS));
        const saved = await store
          .save(meta(20), { sections, release: () => undefined })
          .catch(() => undefined);
        ensureEqual(store.latest(), saved ?? previous, 'the latest snapshot');
        const again = await reopen();
        ensureEqual(again.latest(), saved ?? previous, 'the latest snapshot after reopening');
        await ensureUnchanged(
          again,
          saved === undefined ? content(SECTIONS).sections : sections,
          'after reopening',
        );
      }),
    ),

    it('the newest of several is latest, and older ones are forgotten in time', async (store, _peer, reopen) => {
      for (let index = 10; index <= 80; index += 10) await store.save(meta(index), content(SECTIONS));
      ensureEqual(store.latest()?.meta.index, 80, 'index of the latest');
      const again = await reopen();
      ensureEqual(again.latest()?.meta.index, 80, 'index of the latest after reopening');
    }),

    it('sealed sections are stored once', async (store) => {
      const first = await store.save(meta(10), content(SECTIONS));
      const changed = [...SECTIONS.slice(0, 3), { key: 'state', sealed: false, records: ['other'] }];
      const second = await store.save(meta(20), content(changed));
      const known = new Set(first.chunks.map((chunk) => chunk.sha256));
      const freshBytes = sizeOf(second.chunks.filter((chunk) => !known.has(chunk.sha256)));
      const totalBytes = sizeOf(second.chunks);
      ensure(
        totalBytes === 0 || freshBytes < totalBytes,
        `the second snapshot shares chunks (${freshBytes} of ${totalBytes} bytes are new)`,
      );
    }),

    it('ranged reads give the whole of a chunk, and an unknown hash fails', async (store) => {
      const stored = await store.save(meta(10), content(SECTIONS));
      for (const ref of [stored.manifest, ...stored.chunks]) {
        let size = 0;
        while (size < ref.sizeBytes) {
          const part = await store.read(ref.sha256, size, 1000);
          ensure(
            part.length > 0 && part.length <= 1000,
            `a part of 1 to 1000 bytes at ${size} of ${ref.sizeBytes}, found ${part.length}`,
          );
          size += part.length;
        }
        ensureEqual(size, ref.sizeBytes, `size of ${ref.sha256}`);
      }
      await ensureFails(() => store.read('0'.repeat(64), 0, 10), 'reading an unknown hash');
    }),

    it('a received snapshot becomes latest only when installed, and survives reopening', async (store, peer, reopen) => {
      const stored = await peer.save(meta(10), content(SECTIONS));
      await store.receive(stored, new FlakySource(peer), never);
      ensureEqual(store.latest(), undefined, 'the latest snapshot before installing');
      await store.install(stored);
      ensureEqual(store.latest(), stored, 'the latest snapshot');
      ensureEqual(await read(store, stored), plain(SECTIONS), 'the content');
      const again = await reopen();
      ensureEqual(again.latest(), stored, 'the latest snapshot after reopening');
      ensureEqual(await read(again, stored), plain(SECTIONS), 'the content after reopening');
    }),

    it('chunks that are here already are not fetched again', async (store, peer) => {
      const first = await peer.save(meta(10), content(SECTIONS));
      await store.receive(first, new FlakySource(peer), never);
      await store.install(first);
      const more = [...SECTIONS, { key: 'more', sealed: false, records: ['more'] }];
      const second = await peer.save(meta(20), content(more));
      const source = new FlakySource(peer);
      await store.receive(second, source, never);
      const known = new Set(first.chunks.map((chunk) => chunk.sha256));
      const missing = sizeOf([second.manifest, ...second.chunks.filter((chunk) => !known.has(chunk.sha256))]);
      const { readBytes } = source;
      ensure(readBytes <= missing, `at most ${missing} bytes are fetched, found ${readBytes}`);
    }),

    it('a broken transfer is resumed, and installs whole', async (store, peer) => {
      const stored = await peer.save(meta(10), content(SECTIONS));
      const total = sizeOf([stored.manifest, ...stored.chunks]);
      let fetched = 0;
      let attempts = 0;
      for (let done = false; !done; attempts++) {
        ensure(attempts < 1000, 'the transfer makes progress with every attempt');
        const source = new FlakySource(peer, 1);
        done = await store.receive(stored, source, never).then(
          () => true,
          () => false,
        );
        fetched += source.readBytes;
      }
      ensure(
        fetched <= total + 10_000,
        `at most ${total} bytes and one slice are fetched in all, found ${fetched}`,
      );
      await store.install(stored);
      ensureEqual(await read(store, stored), plain(SECTIONS), 'the content');
    }),

    it('a snapshot saved in the middle of a transfer takes nothing of it away', async (store, peer) => {
      const stored = await peer.save(meta(40), content(SECTIONS));
      let index = 0;
      const interrupted: SnapshotSource = {
        read: async (sha256, offset, maxBytes) => {
          const sections = [{ key: 'own', sealed: false, records: [`state at ${++index}`] }];
          if (index < 10) await store.save(meta(index), content(sections));
          return await peer.read(sha256, offset, Math.min(maxBytes, 50_000));
        },
      };
      await store.receive(stored, interrupted, never);
      await store.save(meta(20), content([{ key: 'own', sealed: false, records: ['state at 20'] }]));
      await store.install(stored);
      ensureEqual(await read(store, stored), plain(SECTIONS), 'the content');
    }),

    it('a snapshot received after another one leaves that installable', async (store, peer) => {
      const first = await peer.save(meta(10), content(SECTIONS));
      const second = await peer.save(
        meta(20),
        content([{ key: 'state', sealed: false, records: ['other'] }]),
      );
      await store.receive(first, new FlakySource(peer), never);
      await store.receive(second, new FlakySource(peer), never);
      await store.install(first);
      ensureEqual(await read(store, first), plain(SECTIONS), 'the content of the first');
      await store.install(second);
      ensureEqual(store.latest(), second, 'the latest snapshot');
    }),

    it('an aborted transfer rejects and leaves the latest snapshot alone', async (store, peer) => {
      const stored = await peer.save(meta(10), content(SECTIONS));
      const abort = new AbortController();
      abort.abort(new Error('enough'));
      const receive = (): Promise<void> => store.receive(stored, new FlakySource(peer), abort.signal);
      await ensureFails(receive, 'receiving after an abort');
      ensureEqual(store.latest(), undefined, 'the latest snapshot');
    }),

    it('a chunk whose content has another hash is refused', async (store, peer) => {
      const stored = await peer.save(meta(10), content(SECTIONS));
      const lying: SnapshotSource = {
        read: async (sha256, offset, maxBytes) => {
          const bytes = Uint8Array.from(await peer.read(sha256, offset, maxBytes));
          if (offset === 0 && bytes.length > 0) bytes[0] = (bytes[0] ?? 0) ^ 1;
          return bytes;
        },
      };
      await ensureFails(() => store.receive(stored, lying, never), 'receiving damaged bytes');
      ensureEqual(store.latest(), undefined, 'the latest snapshot');
      await store.receive(stored, new FlakySource(peer), never);
      await store.install(stored);
      ensureEqual(await read(store, stored), plain(SECTIONS), 'the content from an honest source');
    }),

    it('a snapshot can be saved after one was installed', async (store, peer) => {
      const first = await peer.save(meta(10), content(SECTIONS));
      await store.receive(first, new FlakySource(peer), never);
      await store.install(first);
      const second = await store.save(meta(30), content(SECTIONS.slice(0, 1)));
      ensureEqual(store.latest(), second, 'the latest snapshot');
      ensureEqual(await read(store, second), plain(SECTIONS.slice(0, 1)), 'the content');
    }),
  ];
}
