/** The leader's jobs that write to the backup. */
import { EventEmitter, once } from 'node:events';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { BackupError, verifyBackupAt } from '@pact-journal/journal-backup';
import { DirectoryStore, Repository } from '@pact-journal/journal-backup/internal/backup';
import { JournalState, RULES_NEWEST, type ArchivedRange } from '@pact-journal/journal-state';
import { anOperation, at } from '@pact-journal/journal-state/testing';
import { ManualClock } from '@pact-journal/raft-core/testing';
import { describe, expect, test } from 'vitest';
import { aBackup } from '../../../../../packages/journal-backup/test/writer.ts';
import { Archiver, type ArchiverOptions } from '../../../src/server/data-protection/archiver.ts';
import { ExportHandover } from '../../../src/server/data-protection/export-handover.ts';
import { ExportTerm } from '../../../src/server/data-protection/export-term.ts';
import { aLeader, HOUR_MS, NEVER, SOON } from './leader.ts';
import { log, scratchDirectory } from './scratch.ts';

describe('the export', () => {
  test('includes the last commits when its member stops', async () => {
    const store = scratchDirectory();
    const { backup, commit, machine, isExported } = await aLeader(store);
    await isExported();
    await commit(1);
    await backup.stop(HOUR_MS);
    const { findings, state } = await verifyBackupAt(store);
    expect([findings, state?.digest()]).toEqual([[], machine.state.digest()]);
  });

  test('raises an alarm and writes nothing if the state of its member is wrong', async () => {
    const store = scratchDirectory();
    const { backup, alarms } = await aLeader(store, 'the state differs');
    await expect.poll(alarms, SOON).toEqual(['backupFailing']);
    for (const write of [() => backup.create(NEVER), () => backup.startNew(NEVER), () => backup.confirmed()])
      await expect(write()).rejects.toMatchObject({ code: 'diverged' });
    expect(readdirSync(store)).toEqual([]);
  });

  test('repairs the log before it confirms a restore point, and raises an alarm', async () => {
    const store = scratchDirectory();
    const { backup, commit, isExported, alarms } = await aLeader(store);
    await isExported();
    for (const value of [1, 2]) {
      await commit(value);
      backup.hurry();
      await isExported();
    }
    rmSync(join(store, 'log', readdirSync(join(store, 'log')).sort().at(-2) ?? ''));
    await backup.create(NEVER);
    expect([(await verifyBackupAt(store)).findings, alarms()]).toEqual([[], ['backupDamaged']]);
  });

  test('raises an alarm on a leader without a backup if another member has one', async () => {
    const { backup, alarms } = await aLeader('');
    backup.configuredOn([]);
    expect(alarms()).toEqual([]);
    backup.configuredOn([2]);
    expect(alarms()).toEqual(['backupFailing']);
  });
});

describe('the last export', () => {
  /** The term has one commit that the backup lacks. */
  async function anEndedTerm() {
    const writer = await aBackup(1);
    writer.member.commit(2);
    const term = new ExportTerm({
      term: writer.member.term,
      log: writer.member,
      createExporter: () => {
        writer.stop();
        return Promise.resolve(writer.start());
      },
      currentTerm: () => writer.member.term,
    });
    return { writer, term };
  }

  test('continues after a temporary failure of the store', async () => {
    const { writer, term } = await anEndedTerm();
    writer.store.before = () => {
      writer.store.before = () => undefined;
      throw new BackupError('unavailable', 'injected');
    };
    await term.finish(5_000);
    await writer.expectComplete();
  });

  test.each([
    ['is full', () => Promise.reject(new BackupError('full', 'injected')), 5_000, 'full'],
    ['hangs', () => new Promise(() => undefined), 1, 'slow'],
  ])('reports a store that %s', async (_, respond, timeoutMs, code) => {
    const { writer, term } = await anEndedTerm();
    writer.store.before = respond;
    await expect(term.finish(timeoutMs)).rejects.toMatchObject({ code });
  });

  test('runs again for an entry of its term that is committed later', async () => {
    const { writer, term } = await anEndedTerm();
    await term.finish(5_000);
    writer.member.commit(3);
    await term.finish(5_000);
    await writer.expectComplete();
  });
});

describe('the last export of term 2', () => {
  /** The store has fenced this term. The member has applied an entry of `appliedTerm`. */
  function finish(appliedTerm: number, currentTerm: number): Promise<void> {
    const exporter = {
      flush: () => Promise.reject(new BackupError('fenced', 'fenced')),
      stop: () => undefined,
    };
    return new ExportTerm({
      term: 2,
      log: { firstIndex: () => 1, appliedIndex: () => 1, entries: () => [{ term: appliedTerm }] } as never,
      createExporter: () => Promise.resolve(exporter as never),
      currentTerm: () => currentTerm,
    }).finish(HOUR_MS);
  }

  test('counts as done if a successor has taken over, but not if a copy of the cluster has', async () => {
    await finish(2, 3);
    await expect(finish(2, 2)).rejects.toMatchObject({ code: 'fenced' });
  });

  test('does not touch the store if the term has committed nothing', async () => {
    await expect(finish(1, 2)).resolves.toBeUndefined();
  });
});

test.each([
  ['unavailable', true],
  ['denied', true],
  ['full', false],
])('a leader whose store stays %s lets another member try: %s', async (code, handsOver) => {
  const clock = new ManualClock();
  const handover = new ExportHandover(clock);
  const leadership = new AbortController();
  let hasFailed = false;
  const job = handover.job(leadership).catch(() => (hasFailed = true));
  handover.failed(code, code);
  await clock.advance(60_000);
  expect(hasFailed).toBe(false);
  await clock.advance(90_000);
  leadership.abort();
  await job;
  expect(hasFailed).toBe(handsOver);
});

describe('audit records leave the journal', () => {
  const DAY_SECONDS = 86_400;

  /** Runs an archiver once, for two segments: one that ends on day 1, and one that ends on day 3. Returns the committed ends. */
  async function archive(
    day: number,
    change: (options: ArchiverOptions) => Partial<ArchiverOptions> = () => ({}),
  ) {
    const state = new JournalState();
    for (const each of [0, 1, 2, 3]) {
      const command = { type: 'RecordOperation', operation: anOperation(`op-${each}`) } as const;
      state.apply({ command, rules: RULES_NEWEST, time: at(each * DAY_SECONDS) });
    }
    const open = state.snapshot().sections.find(({ key }) => key.startsWith('operations/'));
    const records = Array.from(open?.records() ?? [], (record) => record.slice());
    const held = new Map([
      ['operations/0-1', records.slice(0, 2)],
      ['operations/2-3', records.slice(2)],
    ]);
    const repository = new Repository(new DirectoryStore(scratchDirectory()));
    const committed: ArchivedRange[] = [];
    const events = new EventEmitter();
    const audit = { retentionDays: 10, archive: committed };
    const options: ArchiverOptions = {
      machine: {
        state: { audit, level: state.level },
        held: { keys: () => held.keys(), read: (key: string) => held.get(key) },
      } as never,
      openBackup: () => Promise.resolve({ repository, identity: { clusterId: 'site', createdAt: at(0) } }),
      commit: (part) => Promise.resolve(committed.push(part)),
      nowMs: () => Date.parse(at(day * DAY_SECONDS)),
      intervalMs: HOUR_MS,
      onOutcome: () => events.emit('ended'),
      log,
    };
    const archiver = new Archiver({ ...options, ...change(options) });
    archiver.start();
    await once(events, 'ended');
    archiver.stop();
    return committed.map(({ end }) => end);
  }

  test('only when the last record of their segment is older than the retention', async () => {
    expect([await archive(10.5), await archive(12.5), await archive(13.5)]).toEqual([[], [2], [4]]);
  });

  test('not if the store fails', async () => {
    const repository = new Repository(new DirectoryStore(join(scratchDirectory(), 'unmounted')));
    const unmounted = ({ openBackup }: ArchiverOptions) => ({
      openBackup: async () => ({ ...(await openBackup()), repository }),
    });
    expect(await archive(20, unmounted)).toEqual([]);
  });

  test('not if the backup is exchanged during the writes', async () => {
    let opened = 0;
    const exchanged = ({ openBackup }: ArchiverOptions) => ({
      openBackup: async () => ({
        ...(await openBackup()),
        identity: { clusterId: 'site', createdAt: at((opened += 1)) },
      }),
    });
    expect(await archive(20, exchanged)).toEqual([]);
  });
});
