/** @isolated The guards for data are connected in a whole server, which runs in this process. */
import { readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { credentials } from '@grpc/grpc-js';
import { journal, newEntryToWire } from '@pact-journal/journal-proto';
import { aCommit } from '@pact-journal/journal-state/testing';
import {
  backupSource,
  inspectSource,
  openStore,
  planRestore,
  Repository,
} from '@pact-journal/journal-backup/internal/backup';
import { expect, onTestFinished, test } from 'vitest';
import { freePlaces, type Flags } from '../../../../../tests/launcher/flags.ts';
import { startHere } from '../../../../../tests/launcher/in-process.ts';
import { addFile, log, scratchDirectory } from './scratch.ts';

const QUICK = { 'max-workers': '0', 'heartbeat-interval': '10ms', 'election-timeout': '200ms' };

async function aMember() {
  const [place = expect.unreachable()] = await freePlaces(scratchDirectory(), 1);
  const start = async (flags: Flags = {}) => {
    const server = await startHere(place, { ...QUICK, ...flags }, log);
    onTestFinished(() => server.stop());
    await server.ready();
    return server;
  };
  return { ...place, start };
}

test('a server leaves the directory of another program as it is', async () => {
  const { dataDir, start } = await aMember();
  addFile(join(dataDir, 'PG_VERSION'));
  await expect(start()).rejects.toMatchObject({ code: 'refused' });
  expect(readdirSync(dataDir)).toEqual(['PG_VERSION']);
});

test('a server exports its last commit when it stops, and founds no empty journal next to that backup', async () => {
  const { dataDir, grpc, start } = await aMember();
  const url = scratchDirectory();
  const flags = { 'backup-url': url, 'backup-interval': '1h' };
  const server = await start(flags);
  const client = new journal.ConfigServiceClient(grpc, credentials.createInsecure());
  const append = promisify<journal.AppendEntryRequest, unknown>(client.appendEntry.bind(client));
  const entry = newEntryToWire(aCommit('Global', { kernel: { 'vm.a': 1 } }));
  const backup = new journal.BackupServiceClient(grpc, credentials.createInsecure());
  onTestFinished(() => backup.close());
  const statusOf = promisify<journal.GetBackupStatusRequest, unknown>(backup.getBackupStatus.bind(backup));
  await expect
    .poll(() => statusOf({}), { interval: 20, timeout: 8_000 })
    .toMatchObject({ exporting: true, lagEntries: 0 });
  await append(journal.AppendEntryRequest.fromPartial({ entry })).finally(() => client.close());
  await server.stop();
  const store = await openStore(url);
  onTestFinished(() => store.close());
  const repository = new Repository(store);
  const source = backupSource(repository, await planRestore(repository, { kind: 'end' }));
  expect(await inspectSource(source, ({ state }) => state.entryCount)).toBe(1);
  renameSync(dataDir, `${dataDir}.lost`);
  await expect(start(flags)).rejects.toThrow('holds a backup');
});
