/** Tests changes during an emergency on a running journal. */
import type { ConfigEntry } from '@pact-journal/journal-state';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { runHere } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;

beforeAll(async () => {
  journal = await startJournal();
});

afterAll(() => journal.stop());

async function json(args: readonly string[], stdin?: string): Promise<Partial<ConfigEntry>> {
  const given = stdin === undefined ? {} : { stdin };
  const { code, stderr, stdout } = await runHere([...args, '--json'], { env: journal.env, ...given });
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout) as Partial<ConfigEntry>;
}

test('a commit to a node ends with the time limit of the emergency, unless it has another ttl', async () => {
  const ttlAfter = async (...flags: string[]): Promise<unknown> => {
    const delta = '{"kernel":[{"action":"Add","key":"vm.dirty_ratio","value":"5"}]}';
    const { sequence } = await json(['commit', '--node', 'n1', '-f', '-', ...flags], delta);
    return (await json(['show', String(sequence)])).ttl_seconds;
  };
  await json(['node', 'assign', '--create', 'n1', 'ml']);
  await json(['emergency', 'start', '--vcluster', 'ml', '-m', 'fan failure']);
  expect(await ttlAfter()).toBe(14_400);
  expect(await ttlAfter('--ttl', '1h')).toBe(3600);
  await json(['emergency', 'end', '--vcluster', 'ml']);
  expect(await ttlAfter()).toBeNull();
});
