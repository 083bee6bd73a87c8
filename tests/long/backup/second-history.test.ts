/** A member never starts a second history unasked, and never writes to the backup of another one. */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { openStore, Repository } from '@pact-journal/journal-backup/internal/backup';
import { journal } from '@pact-journal/journal-proto';
import { pino } from 'pino';
import { describe, expect, onTestFinished, test } from 'vitest';
import { freePlaces, groupFlags, type Flags, type NodePlace } from '../../launcher/flags.ts';
import { startHere } from '../../launcher/in-process.ts';
import type { RunningServer } from '../../../apps/journal-server/src/server/server.ts';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';

const PATIENT = { timeout: 30_000, interval: 50 };

/** Three machines and a store. */
class Room {
  readonly directory = mkdtempSync(join(tmpdir(), 'pact-history-'));
  readonly store = join(this.directory, 'store');
  readonly #servers = new Map<NodePlace, RunningServer>();

  static async open(): Promise<readonly [Room, NodePlace, NodePlace, NodePlace]> {
    const room = new Room();
    mkdirSync(room.store);
    onTestFinished(async () => {
      await room.stop();
      rmSync(room.directory, { recursive: true });
    });
    return [room, ...((await freePlaces(room.directory, 3)) as [NodePlace, NodePlace, NodePlace])];
  }

  async start(place: NodePlace, flags: Flags = {}): Promise<void> {
    const usual = {
      'backup-url': this.store,
      'backup-interval': '10ms',
      'heartbeat-interval': '30ms',
      'election-timeout': '300ms',
      'overlay-rebuild-delay': '60s',
    };
    const server = await startHere(place, { ...usual, ...flags }, pino({ level: 'silent' }));
    this.#servers.set(place, server);
    await server.ready();
  }

  async stop(places: readonly NodePlace[] = [...this.#servers.keys()]): Promise<void> {
    await Promise.all(places.map(async (place) => this.#servers.get(place)?.stop()));
  }

  /** Exports a commit, stops the member, and takes its data away. Returns where the data is now. */
  async loseData(place: NodePlace): Promise<string> {
    await this.start(place);
    await commit(place, 'real');
    await exported(place);
    await this.stop();
    const away = join(this.directory, 'away');
    renameSync(place.dataDir, away);
    return away;
  }

  contents(): Readonly<Record<string, string>> {
    const paths = readdirSync(this.store, { recursive: true }).map((name) => join(this.store, String(name)));
    const files = paths.filter((path) => statSync(path).isFile());
    return Object.fromEntries(files.map((path) => [path, readFileSync(path, 'base64')]));
  }
}

const on = ({ grpc }: NodePlace, command: string): Promise<CliResult> =>
  runHere([...command.split(' '), '--endpoint', grpc]);
const printed = async (place: NodePlace, command: string): Promise<string> =>
  (await on(place, command)).stdout;
const readiness = async ({ metrics }: NodePlace): Promise<number> =>
  (await fetch(`http://${metrics}/ready`)).status;
const startOver = ({ dataDir }: NodePlace): Promise<CliResult> =>
  runHere(['start-over', '--data-dir', dataDir]);

async function commit(place: NodePlace, message: string): Promise<CliResult> {
  const result = await on(place, `set kernel vm.${message} 1 --global -m ${message}`);
  expect(result.code, result.stderr).toBe(0);
  return result;
}

async function exported(place: NodePlace): Promise<void> {
  await expect.poll(() => printed(place, 'backup status --json'), PATIENT).toMatch(/"lag_entries": ?0\b/u);
}

function restore(from: string, place: NodePlace, ...more: string[]): Promise<CliResult> {
  const own = ['--node-id', String(place.id), '--listen-grpc', place.grpc, '--listen-raft', place.raft];
  return runHere(['restore', '--from', from, '--data-dir', place.dataDir, ...own, ...more]);
}

describe('a member without data', () => {
  test('starts no journal next to its backup, and names a restore that works', async () => {
    const [room, one] = await Room.open();
    await room.loseData(one);
    const before = room.contents();
    const start = room.start(one);
    await expect(start).rejects.toThrow(`pact-journal restore --config FILE --from ${room.store}`);
    await expect(start).rejects.toThrow('pact-journal start-over');
    expect(room.contents()).toEqual(before);
    expect(await restore(room.store, one)).toMatchObject({ code: 0 });
    await room.start(one);
    expect(await printed(one, 'log')).toContain('real');
    await exported(one);
  });

  test('takes neither a missing store nor a damaged backup for an empty one', async () => {
    const [room, one] = await Room.open();
    await room.loseData(one);
    const missing = { 'backup-url': join(room.directory, 'unmounted', 'journal') };
    await expect(room.start(one, missing)).rejects.toMatchObject({ code: 'notReady' });
    writeFileSync(join(room.store, 'backup.json'), 'damaged');
    await expect(room.start(one)).rejects.toMatchObject({ code: 'refused' });
    rmSync(join(room.store, 'backup.json'));
    await expect(room.start(one)).rejects.toMatchObject({ code: 'refused' });
  });

  test.each([
    '.old/raft/identity.json',
    '.restoring/restoring.json',
    '/secret-keys/1.key',
    '/hardware.jsonl',
  ])('starts no journal if DATA_DIR%s is left', async (name) => {
    const [room, one] = await Room.open();
    mkdirSync(join(one.dataDir + name, '..'), { recursive: true });
    writeFileSync(one.dataDir + name, '{}\n');
    await expect(room.start(one, { 'backup-url': '' })).rejects.toThrow('pact-journal start-over');
  });

  test('begins again once after start-over', async () => {
    const [room, one] = await Room.open();
    await room.loseData(one);
    expect(await startOver(one)).toMatchObject({ code: 0 });
    await room.start(one);
    expect(await printed(one, 'log')).not.toContain('real');
    await expect.poll(() => printed(one, 'backup status'), PATIENT).toContain('another history');
    expect(await on(one, 'backup prune --keep-count 1 --keep-age 0s')).toMatchObject({ code: 4 });
    await room.stop();
    expect(await startOver(one)).toMatchObject({ code: 4 });
    rmSync(join(one.dataDir, 'raft'), { recursive: true });
    await expect(room.start(one)).rejects.toMatchObject({ code: 'refused' });
  });

  test('keeps all three from founding a cluster, even if only it has the backup', async () => {
    const [room, ...places] = await Room.open();
    const [one, two, three] = places;
    await room.loseData(one);
    const members = groupFlags(places);
    await Promise.all([one, two].map((place) => room.start(place, { ...members, 'backup-url': '' })));
    await room.start(three, members);
    await expect.poll(() => printed(three, 'status'), PATIENT).toContain('pact-journal restore');
    await expect
      .poll(() => printed(one, 'status'), PATIENT)
      .toContain('finds an earlier one: waiting for member 3');
    expect(await Promise.all(places.map(readiness))).toEqual([503, 503, 503]);
    await startOver(three);
    await expect.poll(() => readiness(one), PATIENT).toBe(200);
  });
});

describe('the backup of another history', () => {
  /** Starts an empty journal without a backup, as a machine does that has only got its bundle. */
  async function secondJournal(room: Room, place: NodePlace, commits: number): Promise<void> {
    const flags = { 'backup-url': '', 'retained-entries': '0' };
    await room.start(place, flags);
    for (let count = 0; count < commits; count += 1) {
      await commit(place, `second${String(count)}`);
      await on(place, 'snapshot');
    }
    await room.stop();
  }

  test.each([
    { commits: 0, lacks: 'nothing' },
    { commits: 0, lacks: 'backup.json' },
    { commits: 12, lacks: 'nothing' },
  ])(
    'gets no object from a journal with $commits commits, if it lacks $lacks',
    async ({ commits, lacks }) => {
      const [room, one] = await Room.open();
      await room.loseData(one);
      await secondJournal(room, one, commits);
      rmSync(join(room.store, lacks), { force: true });
      const before = room.contents();
      await room.start(one, { 'retained-entries': '0' });
      await expect.poll(() => printed(one, 'backup status'), PATIENT).toContain('another history');
      for (const command of ['backup create', 'backup start'])
        expect((await on(one, command)).stderr).toContain('restore that backup');
      await room.stop();
      expect(room.contents()).toEqual(before);
    },
  );

  test('gets no restore point from a former member that has no quorum', async () => {
    const [room, one, two, restored] = await Room.open();
    const members = groupFlags([one, two]);
    await Promise.all([one, two].map((place) => room.start(place, members)));
    await commit(one, 'shared');
    await exported(one);
    await room.stop();
    const lagging = join(room.directory, 'lagging');
    cpSync(room.store, lagging, { recursive: true });
    await Promise.all([one, two].map((place) => room.start(place, members)));
    await commit(two, 'lost');
    await room.stop();
    rmSync(room.store, { recursive: true });
    renameSync(lagging, room.store);
    expect(await restore(room.store, restored)).toMatchObject({ code: 0 });
    await room.start(restored);
    for (let count = 0; count < 8; count += 1) {
      await commit(restored, `new${String(count)}`);
      await exported(restored);
    }
    await room.stop();
    const before = room.contents();
    await room.start(two, members);
    // The command line would repeat this call for a minute.
    const client = new journal.BackupServiceClient(two.grpc, credentials.createInsecure());
    onTestFinished(() => client.close());
    const error = await new Promise((resolve) => client.createBackup({}, resolve));
    expect(String(error)).toContain('no quorum confirms');
    expect(room.contents()).toEqual(before);
  });

  test('is continued by its own journal, although a second one has announced later terms', async () => {
    const [room, one] = await Room.open();
    renameSync(await room.loseData(one), one.dataDir);
    const store = await openStore(room.store);
    onTestFinished(() => store.close());
    for (const term of [7, 8]) await new Repository(store).announceWriter(term, 1, new Date().toISOString());
    await room.start(one);
    await commit(one, 'later');
    await exported(one);
    expect(await runHere(['backup', 'verify', room.store])).toMatchObject({ code: 0 });
  });
});

describe('a member that is restored with an old list of members', () => {
  /** Grows the cluster to three members, and then loses the first one. */
  async function grownWithoutFirst(): ReturnType<typeof Room.open> {
    const [room, one, two, three] = await Room.open();
    await room.start(one);
    await commit(one, 'early');
    for (const place of [two, three]) {
      await room.start(place, { join: [one.grpc] });
      expect(await on(one, `member promote ${String(place.id)} --wait 60s`)).toMatchObject({ code: 0 });
    }
    await exported(one);
    await room.stop([one]);
    renameSync(one.dataDir, join(room.directory, 'away'));
    await commit(two, 'late');
    return [room, one, two, three];
  }

  test('starts only when the others have no leader', async () => {
    const [room, one, two] = await grownWithoutFirst();
    for (const [from, ...point] of [['away'], ['store', '--to-sequence', '0'], ['store']]) {
      rmSync(one.dataDir, { recursive: true, force: true });
      expect(await restore(join(room.directory, from ?? ''), one, ...point)).toMatchObject({ code: 0 });
      await expect(room.start(one)).rejects.toThrow(`cluster.join = ["${two.grpc}",`);
    }
    await room.stop();
    await room.start(one);
    await commit(one, 'restored');
  });

  test('warns of each write once the others are back', async () => {
    const [room, one, two, three] = await grownWithoutFirst();
    expect((await commit(two, 'alone')).stderr).not.toContain('two journals');
    await room.stop();
    await restore(room.store, one);
    await room.start(one);
    await Promise.all([two, three].map((place) => room.start(place, { join: [one.grpc] })));
    await expect.poll(() => printed(one, 'status'), PATIENT).toContain('otherJournal');
    expect((await commit(one, 'split')).stderr).toContain('two journals');
    for (const command of ['node assign n1 cpu --create', 'op record --node n1 --type exec --detail ls'])
      expect((await on(one, command)).stderr).toContain('two journals');
  });

  test('gets the remedy for cluster.join', async () => {
    const [room, one, two] = await Room.open();
    expect((await restore(room.store, one, '--join', two.grpc)).stderr).toContain('remove cluster.join');
  });
});
