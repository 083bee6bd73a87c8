/** Tests that every change of a backup in a directory is detected. */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import fc from 'fast-check';
import { encodeCommand, JournalState } from '@pact-journal/journal-state';
import { aCommit, anEnvelope, vcluster } from '@pact-journal/journal-state/testing';
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import { openWalStorage } from '@pact-journal/wal-storage';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { logKey } from '../src/format/keys.ts';
import { encodeBatch } from '../src/format/log-batch.ts';
import { Repository } from '../src/format/repository.ts';
import { piecesOf } from '../src/format/snapshot-record.ts';
import { sourceOf } from '../src/store/object-store.ts';
import { openStore } from '../src/store/open-store.ts';
import { verifyBackup } from '../src/verify.ts';

const directory = mkdtempSync(join(tmpdir(), 'pact-damage-'));
const sound = join(directory, 'sound');
const NOW = '2026-01-01T00:00:00.000Z';
const WRITER = { clusterId: 'site', nodeId: 1 };
const term = toTerm(1);

async function addSnapshot(repository: Repository, state: JournalState, index: number): Promise<void> {
  const { log, snapshots } = openWalStorage({ ...WRITER, dataDir: join(directory, String(index)) });
  await log.open();
  await snapshots.open();
  const confState = {
    voters: [toNodeId(1)],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
  const { manifest, chunks } = await snapshots.save(
    { index: toLogIndex(index), term, confState, members: [] },
    state.snapshot(),
  );
  const record = {
    ...WRITER,
    index,
    term,
    entries: state.entryCount,
    operations: 0,
    clock: NOW,
    digest: state.digest(),
    createdAt: NOW,
    manifest,
    chunks,
  };
  for (const { sha256, sizeBytes } of piecesOf(record))
    await repository.writeChunk(sha256, sourceOf(await snapshots.read(sha256, 0, sizeBytes)));
  await repository.createSnapshot(record);
  await snapshots.close();
  await log.close();
}

/** Creates a backup with two snapshots and four log objects. */
beforeAll(async () => {
  mkdirSync(sound);
  const repository = new Repository(await openStore(sound));
  await repository.claim(WRITER.clusterId, NOW);
  await repository.announceWriter(term, WRITER.nodeId, NOW);
  const state = new JournalState();
  await addSnapshot(repository, state, 1);
  let previous: string | null = null;
  for (let index = 2; index <= 5; index += 1) {
    const entry = aCommit(vcluster('ml'), { kernel: { 'vm.swappiness': String(index) } });
    const envelope = anEnvelope({ type: 'AppendEntry', entry });
    state.apply(envelope);
    const range = { firstIndex: index, lastIndex: index, runFirstIndex: 2 };
    const { bytes, sha256 } = encodeBatch(
      { ...WRITER, ...range, writerTerm: term, previous, checkpoint: null },
      [{ index: toLogIndex(index), term, type: 'normal', data: encodeCommand(envelope) }],
    );
    await repository.store.create(logKey(index), bytes);
    previous = sha256;
    if (index === 3) await addSnapshot(repository, state, index);
  }
});

afterAll(() => rmSync(directory, { recursive: true }));

function objects(): readonly string[] {
  return readdirSync(sound, { recursive: true, withFileTypes: true })
    .filter((item) => item.isFile())
    .map((item) => relative(sound, join(item.parentPath, item.name)))
    .toSorted();
}

/** Changes one object of a copy while `use` runs. */
async function withChanged(
  key: string,
  change: (bytes: Buffer) => Buffer | undefined,
  use: (copy: string) => Promise<void>,
): Promise<void> {
  const copy = mkdtempSync(join(directory, 'copy-'));
  cpSync(sound, copy, { recursive: true });
  const changed = change(readFileSync(join(sound, key)));
  if (changed === undefined) unlinkSync(join(copy, key));
  else writeFileSync(join(copy, key), changed);
  try {
    await use(copy);
  } finally {
    rmSync(copy, { recursive: true });
  }
}

async function findings(
  copy: string,
): Promise<readonly { readonly key: string; readonly message: string }[]> {
  const store = await openStore(copy);
  return (await verifyBackup(new Repository(store))).findings;
}

test('verify accepts an undamaged backup', async () => {
  const report = await verifyBackup(new Repository(await openStore(sound)));
  expect(report).toMatchObject({ findings: [], snapshots: 2, logObjects: 4, gaps: 0, index: 5 });
  expect(report.state?.entryCount).toBe(4);
});

test('verify detects every changed byte', async () => {
  const change = async (key: string, at: number, xor: number): Promise<void> => {
    const flip = (bytes: Buffer): Buffer => {
      const changed = Buffer.from(bytes);
      changed[at] = (changed[at] ?? 0) ^ xor;
      return changed;
    };
    await withChanged(key, flip, async (copy) => {
      expect((await findings(copy)).map((finding) => finding.key)).toContain(key);
    });
  };
  const places = objects().map((key) => ({ key, sizeBytes: statSync(join(sound, key)).size }));
  // Change each object at least once, and then random bytes.
  for (const { key, sizeBytes } of places) await change(key, Math.floor(sizeBytes / 2), 1);
  await fc.assert(
    fc.asyncProperty(
      fc.constantFrom(...places),
      fc.nat(),
      fc.integer({ min: 1, max: 255 }),
      (place, at, xor) => change(place.key, at % place.sizeBytes, xor),
    ),
    { numRuns: 40 },
  );
});

test('verify detects missing, truncated, extended and swapped objects', async () => {
  for (const key of objects()) {
    const [folder] = key.split('/');
    // No object refers to the lock files of writers, and a backup without its newest log object is still valid.
    const mayBeMissing =
      folder === 'writers' || key === objects().findLast((other) => other.startsWith('log/'));
    if (!mayBeMissing)
      await withChanged(
        key,
        () => undefined,
        async (copy) => {
          if (folder !== 'snapshots') expect(await findings(copy)).not.toEqual([]);
        },
      );
    await withChanged(
      key,
      (bytes) => bytes.subarray(0, -1),
      async (copy) => {
        expect(await findings(copy)).not.toEqual([]);
      },
    );
    await withChanged(
      key,
      (bytes) => Buffer.concat([bytes, Buffer.from('\n')]),
      async (copy) => {
        expect(await findings(copy)).not.toEqual([]);
      },
    );
  }
  const log = objects().filter((key) => key.startsWith('log/'));
  await withChanged(
    log[0] ?? '',
    () => readFileSync(join(sound, log[1] ?? '')),
    async (copy) => {
      expect((await findings(copy)).map(({ key }) => key)).toContain(log[0]);
    },
  );
});
