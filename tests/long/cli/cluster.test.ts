/** Runs the command line with three servers. */
import type { ConfigEntry } from '@pact-journal/journal-state';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;

beforeAll(async () => {
  journal = await startJournal(3);
});

afterAll(() => journal.stop());

interface Status {
  readonly leader_id: number;
  readonly members: readonly { readonly id: number; readonly role: string }[];
}

async function json<Document>(
  endpoint: string | undefined,
  args: readonly string[],
  stdin = '',
): Promise<Document> {
  const result = await runHere([...args, '--json', '--endpoint', endpoint ?? ''], { stdin });
  expect(result).toMatchObject({ code: 0, stderr: '' });
  return JSON.parse(result.stdout) as Document;
}

test('a commit through any server reaches all of them, and any of them can boot the node', async () => {
  for (const [at, endpoint] of journal.endpoints.entries()) {
    const stdin = JSON.stringify({ kernel: [{ action: 'Add', key: `vm.via${String(at)}`, value: '1' }] });
    const args = ['commit', '--vcluster', 'any', '-f', '-'];
    expect(await json(endpoint, args, stdin)).toMatchObject({ sequence: at });
  }
  const last = String(journal.endpoints.length - 1);
  const hashes = new Set<string>();
  for (const endpoint of journal.endpoints) {
    const boot = ['boot', 'n1', '--vcluster', 'any', '--min-sequence', last];
    const { config } = await json<{ config: { kernel: object } }>(endpoint, boot);
    expect(Object.keys(config.kernel)).toEqual(['vm.via0', 'vm.via1', 'vm.via2']);
    hashes.add((await json<ConfigEntry>(endpoint, ['show', last])).hash);
  }
  expect(hashes.size).toBe(1);
});

test('leadership is transferred to the given member', async () => {
  const [first] = journal.endpoints;
  const { leader_id: leader, members } = await json<Status>(first, ['status']);
  const other = members.find((member) => member.id !== leader)?.id ?? 0;
  expect(await json(first, ['member', 'transfer', String(other)])).toMatchObject({ leader_id: other });
  await expect.poll(async () => (await json<Status>(first, ['status'])).leader_id).toBe(other);
});

test('status without a majority has exit status 3, and shows the missing voters and what to do', async () => {
  const [endpoint = ''] = journal.endpoints;
  for (const pid of journal.pids.slice(1)) process.kill(pid, 'SIGKILL');
  const status = (...more: string[]) => runHere(['status', '--endpoint', endpoint, ...more]);
  await expect.poll(async () => (await status()).code, { timeout: 60_000 }).toBe(3);
  const result = await status();
  expect(result.stdout).toMatch(/^leader +none$/mu);
  expect(result.stdout).toMatch(/^3 .* no answer /mu);
  expect(failureLine(result)).toMatch(
    /^there is no leader: 1 of 3 voters respond, but 2 are needed; start member 2 and member 3 again; /u,
  );
  const json = await status('--json');
  expect(json.code).toBe(3);
  expect(JSON.parse(json.stdout)).toMatchObject({ leader_id: 0 });
});
