/** A journal with two running nodes under the policy `rollout`. */
import { JournalClient } from '@pact-journal/journal-client';
import { deltaOf } from '@pact-journal/journal-state';
import { anEntry, restoreFrom } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished } from 'vitest';
import { memoryJournal, type MemoryJournal } from '../../../../tests/support/memory-journal.ts';

export let journal: MemoryJournal;
export let client: JournalClient;

/** Call this before each test. It leaves 5 entries, and `vm.a` is 1. */
export async function startJournal(): Promise<void> {
  journal = await memoryJournal(['n1', 'n2']);
  client = new JournalClient({ endpoints: [journal.endpoint] });
  onTestFinished(async () => {
    client.close();
    await journal.stop();
    expect(restoreFrom(journal.state.snapshot()).digest()).toBe(journal.state.digest());
  });
  await client.assignNodes(['n1', 'n2'], 'a');
  await client.append(entryOf('0'));
  await client.commit({ vcluster: 'b' }, { kernel: { 'vm.a': '9' } });
  await client.append(entryOf('1'));
  await pact('policy set a --set rollout=1,100%');
}

export const entryOf = (value: string) =>
  anEntry({ scope: { VCluster: 'a' }, state_delta: deltaOf({ kernel: { 'vm.a': value } }) });
export const committed = (key = 'vm.a') => journal.state.effectiveItem({ Node: 'n1' }, 'kernel', key)?.value;
export const open = () => journal.state.rollouts.active.map(({ id }) => id);
export const newest = () => String(journal.state.entryCount - 1);

export async function pact(line: string, status = 0): Promise<string> {
  const { code, stdout, stderr } = await journal.run(line);
  expect(code, `${line}\n${stdout}${stderr}`).toBe(status);
  return stdout + stderr;
}

export async function completeAll(): Promise<void> {
  for (const id of open()) await journal.step(id, 'complete');
}
