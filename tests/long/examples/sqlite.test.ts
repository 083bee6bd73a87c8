import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startRaft } from '@pact-journal/raft';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Bank } from '../../../apps/examples/src/sqlite/bank.ts';
import { freeAddress } from '../../launcher/ports.ts';

it('the SQLite database applies each command once, whatever a member kept on its disk', async () => {
  const root = mkdtempSync(join(tmpdir(), 'sqlite-'));
  const members = { 1: await freeAddress(), 2: await freeAddress(), 3: await freeAddress() };
  const start = async (id: number) => {
    const bank = new Bank(join(root, `${id}.db`));
    const restore = vi.spyOn(bank, 'restore');
    const directory = join(root, `${id}`);
    const nodeOptions = { tickIntervalMs: 20 };
    const member = await startRaft({ id, directory, members, stateMachine: bank, nodeOptions });
    const balance = async (): Promise<unknown> => {
      await member.catchUp();
      return bank.reader.prepare('SELECT balance FROM accounts').get()?.['balance'];
    };
    return { member, restore, balance, stop: () => member.stop().then(() => bank.close()) };
  };
  const [first, second, initial] = await Promise.all([start(1), start(2), start(3)]);
  let third = initial;
  onTestFinished(async () => {
    await Promise.all([first.stop(), second.stop(), third.stop()]);
    rmSync(root, { recursive: true });
  });
  /** Restarts the third member, which misses one deposit. Returns its balance, and whether it restored a snapshot. */
  const restart = async (change: () => void): Promise<unknown[]> => {
    await third.stop();
    change();
    await first.member.propose('ada 1');
    third = await start(3);
    return [await third.balance(), third.restore.mock.calls.length > 0];
  };

  await third.member.propose('ada 100');
  await Promise.all(
    [first, second, third].map((each) => each.balance().then(() => each.member.node.snapshot())),
  );
  expect((await third.member.propose('ada -101')).result).toEqual({ refused: 'the balance would be -1' });
  expect((await third.member.propose('ada 10')).result).toEqual({ balance: 110 });

  const database = join(root, '3.db');
  expect(await restart(() => cpSync(database, `${database}.old`))).toEqual([111, false]);
  expect(await restart(() => rmSync(database))).toEqual([112, true]);
  // The leader's snapshot is older than the database.
  expect(await restart(() => rmSync(join(root, '3'), { recursive: true }))).toEqual([113, true]);
  await third.member.node.snapshot();
  expect(await restart(() => cpSync(`${database}.old`, database))).toEqual([114, true]);
});
