/** The readers of what members store. The targets edit the files of a release, and then repair their checksums. */
import { hash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import fc from 'fast-check';
import { item, writeSite } from '../system/rust-journal/rust-directory.ts';
import { BackupError } from '../../packages/journal-backup/src/errors.ts';
import * as backup from '../../packages/journal-backup/src/internal/backup.ts';
import {
  findRustJournal,
  importRustJournal,
} from '../../packages/journal-backup/src/internal/rust-journal.ts';
import { JournalState, RestoreBuilder, RULES_NEWEST } from '../../packages/journal-state/src/index.ts';
import { nativeSha256 as sha256 } from '../../packages/journal-state/src/node/index.ts';
import { aimed, commandLogs, PROPERTY_SCOPES } from '../../packages/journal-state/src/properties/index.ts';
import { toLogIndex } from '../../packages/raft-core/src/index.ts';
import { checksum, hex32 } from '../../packages/wal-storage/src/checksum.ts';
import { inspectWal, openWalStorage, repairWal } from '../../packages/wal-storage/src/index.ts';
import { FaultyFileSystem } from '../../packages/wal-storage/src/testing/index.ts';
import { unpackFolder } from '../system/stored/archives.ts';
import { edited, editSeeds as seeds, filesIn, type Files } from './edits.ts';
import { accepts, once, type Target } from './target.ts';

function releasedFiles(name: 'data' | 'backup'): ReadonlyMap<string, Buffer> {
  const folder = mkdtempSync(join(tmpdir(), 'pact-readers-'));
  try {
    unpackFolder('ee2626f1', name, folder);
    return filesIn(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const textsOf = (files: ReadonlyMap<string, Buffer>, pattern: RegExp): Files =>
  new Map([...files].flatMap(([name, bytes]) => (pattern.test(name) ? [[name, String(bytes)]] : [])));

async function inFolder<Result>(
  files: Iterable<readonly [string, string | Buffer]>,
  use: (folder: string) => Result,
): Promise<Awaited<Result>> {
  const folder = mkdtempSync(join(tmpdir(), 'pact-readers-'));
  try {
    for (const [name, content] of files) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), content);
    }
    return await use(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Repairs the checksums of lines, of the chain of entries and of sections, and the sizes of appends that have grown or shrunk. */
function withChecksums(text: string, original: string): string {
  const known = new Set(original.split('\n'));
  let [previous, records] = ['00000000', 0];
  return text.replaceAll(/^.+$/gmu, (line) => {
    if (!line.startsWith('{"crc32c":"')) {
      records = checksum(Buffer.from(`${line}\n`), records);
      return line;
    }
    let body = line
      .slice(21)
      .replace(/(?<="prev":")\w{8}/u, previous)
      .replace(/(?<="records_crc32c":)\d+/u, String(records));
    if (!known.has(line) && line.length % 8 > 0)
      body = body.replace(/(?<="entries":1,"bytes":)\d+/u, String(Buffer.byteLength(line) + 1));
    previous = hex32(checksum(Buffer.from(body)));
    if (body.startsWith('"kind":"open"')) records = 0;
    return `{"crc32c":"${previous}",${body}`;
  });
}

/** What a member does with a state that it has loaded. */
function use(state: JournalState): void {
  for (const scope of [...PROPERTY_SCOPES, { Node: 'n1' }]) Array.from(state.blame(scope));
  for (const { node_id } of state.nodes()) state.nodeDelta(node_id);
  Array.from([state.entries(), state.operations(), state.declarations()], (each) => [...each]);
  state.approvals(state.clock);
  for (const command of state.dueExpirations(state.clock)) state.apply({ command, time: state.clock });
  sectionsOf(state);
}

function sectionsOf(state: JournalState): Files {
  const { sections } = state.snapshot();
  return new Map(
    sections.map((each) => [
      each.key,
      Array.from(each.records(), (bytes) => `${String(Buffer.from(bytes))}\n`).join(''),
    ]),
  );
}

const dataFiles = once(() => releasedFiles('data'));
const dataTexts = once(() => textsOf(dataFiles(), /(?<!snap-1-1|snap-2-7)\.json$/u));

const log: Target = {
  errors: ['WalStorageError', 'JournalStateError'],
  seeds,
  async read(input) {
    const fileSystem = new FaultyFileSystem();
    const files = new Map(dataFiles());
    for (const [name, text] of edited(dataTexts(), input)) {
      const original = dataTexts().get(name) ?? '';
      if (text !== original)
        files.set(name, Buffer.from(input.length % 4 === 3 ? text : withChecksums(text, original)));
    }
    for (const [name, bytes] of files) {
      await fileSystem.makeDirectory(dirname(`/data/${name}`));
      fileSystem.putFile(`/data/${name}`, bytes);
    }
    const peers = { fetchEntries: () => Promise.resolve([]) };
    await accepts(log, () =>
      input.length % 2 === 0
        ? inspectWal('/data', { fileSystem })
        : repairWal('/data', peers, { fileSystem }),
    );
    const storage = openWalStorage({
      dataDir: '/data',
      clusterId: 'pact',
      nodeId: 1,
      payload: 'json',
      fileSystem,
    });
    try {
      await storage.log.open();
      const stored = await storage.snapshots.open();
      for await (const { records } of stored === undefined ? [] : storage.snapshots.load(stored))
        await Readable.from(records).toArray();
      const state = new JournalState({ sha256 });
      for (const { data } of storage.log.entries(
        storage.log.firstIndex(),
        toLogIndex(storage.log.lastIndex() + 1),
        Infinity,
      ))
        state.applyBytes(data);
      use(state);
    } finally {
      await storage.snapshots.close();
      await storage.log.close();
    }
  },
};

/** Random commands at the first and the newest feature level, whose snapshots have different formats. */
const snapshotTexts = once(() =>
  [RULES_NEWEST, RULES_NEWEST, RULES_NEWEST, 0].map((rules, seed) => {
    const state = new JournalState({ sha256 });
    for (const commands of fc.sample(commandLogs(fc), { seed, numRuns: 2 })) {
      state.apply({ command: { type: 'RaiseFeatureLevel' }, rules, time: state.clock });
      for (const envelope of commands)
        state.apply({ ...aimed(state, envelope), ...(rules > 0 && { rules }) });
    }
    return sectionsOf(state);
  }),
);

const snapshots: Target = {
  errors: ['JournalStateError'],
  seeds,
  read(input) {
    const builder = new RestoreBuilder({ sha256, replay: true });
    for (const [key, text] of edited(snapshotTexts()[(input[2] ?? 0) % 4] ?? new Map(), input)) {
      builder.section(key);
      for (const line of text.match(/[^\n]+/gu) ?? []) builder.record(Buffer.from(line));
    }
    use(builder.finish());
  },
};

const backupFiles = once(() => releasedFiles('backup'));
/** In the order in which objects refer to each other, and without compression. */
const backupTexts = once(
  (): Files =>
    new Map(
      [...backupFiles()].flatMap(([key, bytes]): [string, string][] => {
        const end = bytes.indexOf('\n') + 1;
        if (key.startsWith('log/'))
          return [
            [key, `${bytes.toString('utf8', 0, end)}${String(zstdDecompressSync(bytes.subarray(end)))}`],
          ];
        return bytes[0] === 0x7b ? [[key, String(bytes)]] : [];
      }),
    ),
);

function sealedBackup(texts: Files): ReadonlyMap<string, Buffer> {
  const files = new Map(backupFiles());
  const renamed = new Map<string, string>();
  for (const [key, given] of texts) {
    const original = backupTexts().get(key) ?? '';
    const text = [...renamed].reduce((result, [from, to]) => result.replaceAll(from, to), given);
    if (text === original) continue;
    if (key.startsWith('chunks/')) {
      const bytes = Buffer.from(withChecksums(text, original));
      const name = hash('sha256', bytes);
      files.set(`chunks/${name}`, bytes);
      renamed.set(
        `${key.slice(7)}","size_bytes":${Buffer.byteLength(original)}`,
        `${name}","size_bytes":${bytes.length}`,
      );
      continue;
    }
    const [first = ''] = text.split('\n', 1);
    const raw = Buffer.from(text.slice(first.length + 1));
    const body = raw.length === 0 ? raw : zstdCompressSync(raw);
    const line = first
      .replace(/(?<="body_sha256":")\w+/u, hash('sha256', body))
      .replace(/(?<="body_size_bytes":)\d+/u, String(body.length))
      .replace(/(?<="raw_size_bytes":)\d+/u, (size) =>
        original.endsWith(`\n${String(raw)}`) ? size : String(raw.length),
      );
    const own = /,"sha256":"(\w+)"/u;
    const sum = hash('sha256', line.replace(own, ''));
    renamed.set(own.exec(line)?.[1] ?? sum, sum);
    files.set(key, Buffer.concat([Buffer.from(`${line.replace(own, `,"sha256":"${sum}"`)}\n`), body]));
  }
  return files;
}

function storeOf(files: ReadonlyMap<string, Buffer>): backup.ObjectStore {
  const read = (key: string, from: number, maxBytes: number): Promise<Buffer> => {
    const bytes = files.get(key)?.subarray(from, from + maxBytes);
    return bytes === undefined ? Promise.reject(new BackupError('notFound', key)) : Promise.resolve(bytes);
  };
  const list = (prefix: string, after = ''): Readable =>
    Readable.from(
      [...files].flatMap(([key, { length }]) =>
        key.startsWith(prefix) && key > after ? { key, sizeBytes: length, modifiedMs: 0 } : [],
      ),
    );
  const refuse = (): Promise<never> => Promise.reject(new Error('a reader must not write'));
  const writes = { create: refuse, write: refuse, remove: refuse, removeUnfinished: refuse };
  return {
    ...writes,
    url: 'memory',
    exclusive: true,
    read,
    list,
    get: (key) => read(key, 0, Infinity),
    close: () => undefined,
  };
}

const backups: Target = {
  errors: ['BackupError'],
  seeds,
  async read(input) {
    const repository = new backup.Repository(storeOf(sealedBackup(edited(backupTexts(), input))));
    if (input.length % 2 === 1) return backup.verifyBackup(repository);
    const plan = await backup.planRestore(
      repository,
      input.length % 4 === 0 ? { kind: 'end' } : { kind: 'sequence', sequence: 3 },
    );
    return backup.inspectSource(backup.backupSource(repository, plan), ({ state }) => use(state));
  },
};

/** A snapshot and a log with every kind of record. */
const rustTexts = once(() =>
  inFolder([], (folder): Files => {
    const site = writeSite(folder, 4);
    site.register('n1', '02:00:00:00:00:01');
    const commands = [...textsOf(filesIn(folder), /wal\/(?:2[2-9]|30)\./u).values()];
    const snapshot = site.snapshot();
    for (const text of commands)
      site.send((JSON.parse(text) as { payload: { Normal: never } }).payload.Normal);
    site.commit(
      'Global',
      { services: [item('sshd', 'running')], network: [item('eth0', 'up')] },
      { ttl_seconds: 900 },
    );
    site.append({ entry_type: 'Rollback', parent: 1 });
    site.append({ entry_type: 'EmergencyStart', emergency_reason: 'fire', scope: { Node: 'n1' } });
    site.saveCommitted();
    const files = new Map(textsOf(filesIn(folder), /./u));
    // Edits need JSON on one line.
    const name = snapshot.slice(folder.length + 1);
    return files.set(name, JSON.stringify(JSON.parse(files.get(name) ?? '')));
  }),
);

const rustJournal: Target = {
  errors: ['BackupError'],
  seeds,
  read: async (input) =>
    inFolder(edited(await rustTexts(), input), async (folder) => {
      const found = await findRustJournal(folder);
      if (found !== undefined) use((await importRustJournal(found, true)).state);
    }),
};

export const TARGETS: Readonly<Record<string, Target>> = {
  log,
  snapshots,
  backups,
  'rust-journal': rustJournal,
};
