/** Runs three members of the example `journal.ts` through a lost leader, a lost disk and a TTL. The server then opens their data. */
import { deepEqual, equal, match } from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { BootClient } from '@pact-journal/boot-stream';
import { JournalClient } from '@pact-journal/journal-client';

const CLI = process.env['CLI_PROGRAM'] ?? join('node_modules', '.bin', 'pact-journal');
const IDS = [1, 2, 3];
const PATIENCE_MS = 90_000;
// scripts/publish/dry-run.mjs claims the ports, and its other programs use the first 20.
const port = Number(process.env['PACT_TEST_FIRST_PORT'] ?? 10_000) + 20;
const folder = mkdtempSync(join(tmpdir(), 'pact-own-journal-'));
const running = new Map<number, ChildProcess>();
const address = (offset: number): string => `127.0.0.1:${String(port + offset)}`;
const dataOf = (id: number): string => join(folder, String(id));

function start(id: number, args: readonly string[], aheadMs = 0): void {
  const clock = `const now = Date.now; Date.now = () => now() + ${String(aheadMs)};`;
  const flags = [...process.execArgv, '--import', `data:text/javascript,${clock}`];
  running.set(id, spawn(process.execPath, [...flags, ...args], { stdio: ['ignore', 'ignore', 'inherit'] }));
}
const startExample = (id: number, aheadMs?: number): void =>
  start(id, ['journal.ts', String(id), dataOf(id), String(port)], aheadMs);

async function kill(id: number): Promise<void> {
  const child = running.get(id);
  running.delete(id);
  if (child?.kill('SIGKILL') === true) await once(child, 'exit');
}

async function command(id: number, ...args: string[]): Promise<string> {
  const all = [...process.execArgv, CLI, '--endpoint', address(id), ...args];
  return (await promisify(execFile)(process.execPath, all)).stdout;
}

async function eventually<Result>(attempt: () => Promise<Result>): Promise<Result> {
  for (const endMs = Date.now() + PATIENCE_MS; Date.now() < endMs; await sleep(200))
    try {
      return await attempt();
    } catch {
      // The last attempt reports the error.
    }
  return attempt();
}

async function withClient<Result>(
  id: number,
  use: (client: JournalClient) => Promise<Result>,
): Promise<Result> {
  const client = new JournalClient({ endpoints: [address(id)] });
  return use(client).finally(() => client.close());
}

/** Boots the node from one member, and fetches its file there. */
async function motdFrom(id: number): Promise<string | undefined> {
  const boots = new BootClient({ endpoints: [address(id)] });
  const { config } = await boots.boot({ nodeId: 'n1' }).finally(() => boots.close());
  const booted = config.files['/etc/motd'];
  if (booted === undefined) return undefined;
  const { content, hash } = await withClient(id, (client) => client.file({ Node: 'n1' }, '/etc/motd'));
  equal(hash, booted.value);
  return Buffer.from(content).toString();
}
const allServe = (ids: readonly number[], motd: string | undefined): Promise<unknown> =>
  Promise.all(ids.map((id) => eventually(async () => equal(await motdFrom(id), motd))));

const digestOf = async (id: number): Promise<string> =>
  (await withClient(id, (client) => client.digest())).digest;

try {
  const lines = readFileSync('journal.ts', 'utf8').trimEnd().split('\n').length;
  equal(lines <= 30, true, `the example has ${String(lines)} lines`);
  for (const id of IDS) startExample(id);
  await eventually(() => command(1, 'node', 'assign', 'n1', 'ml', '--create'));
  const leaderId = (await withClient(1, (client) => client.status())).leader_id ?? 0;
  const followers = IDS.filter((id) => id !== leaderId);
  const [follower = 0] = followers;
  const set = ['set', 'files', '/etc/motd', '--content', 'hello', '--vcluster', 'ml', '--ttl', '15m'];
  match(await command(follower, ...set), /^committed \d+/mu);
  await allServe(followers, 'hello\n');

  await kill(leaderId);
  rmSync(dataOf(leaderId), { recursive: true });
  match(await command(follower, 'set', 'kernel', 'vm.swappiness', '10', '--global'), /^committed \d+/mu);
  startExample(leaderId);
  await allServe(IDS, 'hello\n');

  // The shortest TTL has 15 minutes, and a running member ignores a jump of its clock.
  const laterMs = 16 * 60_000;
  await Promise.all(IDS.map(kill));
  for (const id of IDS) startExample(id, laterMs);
  await allServe(IDS, undefined);
  const digest = await eventually(async () => {
    const [first = '', ...others] = await Promise.all(IDS.map(digestOf));
    deepEqual(others, [first, first]);
    return first;
  });

  await Promise.all(IDS.map(kill));
  const peers = IDS.flatMap((id) => ['--member', `${String(id)}=${address(10 + id)},${address(id)}`]);
  for (const id of IDS) {
    const ports = [
      '--listen-grpc',
      address(id),
      '--listen-raft',
      address(10 + id),
      '--listen-metrics',
      address(20 + id),
    ];
    const place = ['--node-id', String(id), '--data-dir', dataOf(id), '--cluster-id', 'pact'];
    start(id, [CLI, 'serve', '--insecure', ...place, ...ports, ...peers], laterMs);
  }
  for (const id of IDS) await eventually(async () => equal(await digestOf(id), digest));
  match(await command(follower, 'get', 'kernel', 'vm.swappiness', '--global'), /\b10\b/u);
} finally {
  await Promise.all(IDS.map(kill));
  rmSync(folder, { recursive: true, force: true });
}
