/** A single member in memory that exports to a directory. */
import { encodeCommand, RULES_NEWEST, type JournalCommand } from '@pact-journal/journal-state';
import { aCommit, TEST_EPOCH } from '@pact-journal/journal-state/testing';
import { JournalMachine } from '@pact-journal/journal/internal/member';
import { RaftNode, systemClock, toNodeId } from '@pact-journal/raft-core';
import { MemoryNetwork } from '@pact-journal/raft-core/testing';
import { openWalStorage } from '@pact-journal/wal-storage';
import { FaultyFileSystem } from '@pact-journal/wal-storage/testing';
import { expect, onTestFinished } from 'vitest';
import { Alarms } from '../../../src/server/alarms/alarms.ts';
import { BackupExport } from '../../../src/server/data-protection/backup-export.ts';
import { aConfig, log } from './scratch.ts';

export const LEADER_ADDRESS = '127.0.0.1:1';
export const NEVER = new AbortController().signal;
export const SOON = { interval: 5, timeout: 20_000 };
export const HOUR_MS = 3_600_000;

/** Starts a leader with one entry. Without a request, it exports only once per hour. */
export async function aLeader(url: string, refusal?: string) {
  const usual = await aConfig(url);
  const config = { ...usual, backup: { ...usual.backup, interval: HOUR_MS } };
  const fileSystem = new FaultyFileSystem();
  const { log: logStore, snapshots } = openWalStorage({
    dataDir: '/data',
    clusterId: 'site',
    nodeId: 1,
    fileSystem,
  });
  const id = toNodeId(1);
  const machine = new JournalMachine();
  const node = await RaftNode.start({
    id,
    logStore,
    snapshotStore: snapshots,
    stateMachine: machine,
    tickIntervalMs: 10,
    transport: new MemoryNetwork({ clock: systemClock }).transport(id),
    bootstrap: { members: [{ id, address: '1', attributes: { grpc: LEADER_ADDRESS } }] },
  });
  await expect.poll(() => node.status().role, SOON).toBe('leader');
  const submit = (command: JournalCommand, time = TEST_EPOCH) =>
    node.propose(encodeCommand({ command, rules: RULES_NEWEST, time }));
  const commit = (value: number) =>
    submit({ type: 'AppendEntry', entry: aCommit('Global', { kernel: { 'vm.a': value } }) });
  await submit({ type: 'RaiseFeatureLevel' });
  await commit(0);
  const alarms = new Alarms();
  const group = { node, snapshots, logStore };
  const backup = new BackupExport({
    config,
    group,
    machine,
    alarms,
    log,
    moveCursor: (cursor) => submit({ type: 'MoveCursor', cursor }),
    refusal: () => refusal,
  });
  onTestFinished(() => backup.stop(0).then(() => node.stop()));
  const isExported = () => expect.poll(() => backup.status().lagEntries, SOON).toBe(0);
  return {
    backup,
    group,
    fileSystem,
    submit,
    commit,
    machine,
    isExported,
    alarms: () => alarms.list().map(({ code }) => code),
  };
}
