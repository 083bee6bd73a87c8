import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { simulateStateMachine } from '@pact-journal/raft-core/testing';
import { expect, it, onTestFinished } from 'vitest';
import { Bank } from '../src/sqlite/bank.ts';

it('the bank survives faults', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'bank-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const counts = await simulateStateMachine({
    create: (disk) => new Bank(join(folder, disk)),
    command: (random) => `account${random(5)} ${random(200) - 100}`,
    invariants: { noDebt: ({ reader }) => !reader.prepare('SELECT 1 FROM accounts WHERE balance < 0').get() },
    seeds: 2,
  });
  expect(counts['crashes']).toBeGreaterThan(0);
});
