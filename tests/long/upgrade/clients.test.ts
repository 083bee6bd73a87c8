/** Runs the clients of a real release against the present server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { JournalClient } from '@pact-journal/journal-client';
import {
  aCommit,
  anEmergencyEnd,
  anEmergencyStart,
  anEntry,
  anIdentity,
} from '@pact-journal/journal-state/testing';
import { anOperation, aPolicy, aRollback, seq, vcluster } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test } from 'vitest';
import { LocalCluster } from '../../system/backup/local-cluster.ts';
import { unpackFolder } from '../../system/stored/archives.ts';
import { all } from '../../system/stored/contents.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';
import { loadRelease, present, type Program } from '../../system/upgrade/support/programs.ts';

const release = await loadRelease();
const ml = vcluster('ml');
const spec = { fs_type: 'nfs4', options: 'hard', read_only: false, source: 'nas:/home' };
const first = aCommit(ml, { kernel: { a: '1' }, mounts: { '/home': { value: spec.source, spec } } });
const second = aCommit(ml, { kernel: { a: '2' } }, { message: 'why', ttl_seconds: 900 });

/** The calls of a program that was written for the release. */
const CALLS: Readonly<Record<string, (client: JournalClient) => Promise<unknown>>> = {
  append: async (client) => (await client.append(first)).sequence,
  preview: async (client) => (await client.preview(second)).delta,
  request: async (client) => (await client.append(second, { requestId: 'job' })).sequence,
  repeat: async (client) => (await client.append(second, { requestId: 'job' })).sequence,
  emergency: async (client) => (await client.append(anEmergencyStart(ml))).sequence,
  entry: (client) => client.entry(seq(1)),
  entries: (client) => all(client.entries()),
  history: (client) => all(client.history('kernel', 'a')),
  diff: (client) => client.diff({ scope: 'Global', as_of: undefined }, { scope: ml, as_of: undefined }),
  effectiveConfig: (client) => all(client.effectiveConfig(ml)),
  emergencies: (client) => client.emergencies(),
  end: async (client) => (await client.append(anEmergencyEnd(ml))).sequence,
  rollback: async (client) => (await client.append(aRollback(ml, 0))).sequence,
  recordOperation: (client) =>
    client.recordOperation(anOperation('first')).then(() => all(client.operations())),
  setPolicy: (client) =>
    client.setPolicy('ml', aPolicy('ml'), anIdentity(), 'why').then(() => client.policy('ml')),
  assignNode: (client) =>
    client.assignNode('n1', 'ml').then(async () => (await client.node('n1')).vcluster_id),
  refusal: (client) =>
    client
      .append(anEntry({ parent: seq(99) }))
      .catch(({ validationCode }: { validationCode: string }) => validationCode),
};

const COMMANDS = [
  'commit --vcluster ml -f -',
  'commit --vcluster ml -f - --ttl 15m',
  'log',
  'verify',
  'diff 0 1 --vcluster ml',
  'blame --vcluster ml',
  'rollback --to 0',
  'emergency start --vcluster ml -m cooling',
  'emergency end --vcluster ml',
  'boot n1 --vcluster ml',
  'overlay verify ml',
  'status',
];

/** Times and hashes differ between two journals. */
const VARIES = /^(?:hash|timestamp|\w+_at)$/u;
const comparable = (answer: unknown): unknown =>
  JSON.parse(JSON.stringify(answer, (name, value: unknown) => (VARIES.test(name) ? undefined : value)));

async function serve(server: Program): Promise<{ readonly endpoint: string; readonly dataDir: string }> {
  const cluster = await TestCluster.prepare();
  onTestFinished(() => cluster.stop());
  const { grpc, data_dir } = await cluster.startNode(1, server.start).ready();
  return { endpoint: grpc, dataDir: data_dir };
}

async function answersOf(program: Program, server: Program): Promise<Record<string, unknown>> {
  const { endpoint, dataDir } = await serve(server);
  const client = new program.client.JournalClient({ endpoints: [endpoint] });
  onTestFinished(() => client.close());
  const answers: Record<string, unknown> = {};
  for (const [name, call] of Object.entries(CALLS)) answers[name] = comparable(await call(client));
  const spool = await program.client.openSpool({ directory: join(dataDir, '..', 'spool'), client });
  await spool.append(anEntry({ entry_type: 'DriftDetected', scope: { Node: 'n1' } }));
  await spool.drain();
  expect(spool.status()).toMatchObject({ forwarded: 1, rejected: 0 });
  await spool.close();
  return answers;
}

test('journal-client and its spool get the same answers as from the release', async () => {
  const expected = await answersOf(release, release);
  expect(expected).toMatchObject({ append: 0, request: 1, repeat: 1, refusal: 'parentNotBefore' });
  expect(await answersOf(release, present)).toMatchObject(expected);
});

test('the command line works', async () => {
  const { endpoint } = await serve(present);
  for (const [turn, command] of COMMANDS.entries()) {
    const stdin = JSON.stringify({ kernel: [{ action: 'Add', key: 'vm.swappiness', value: String(turn) }] });
    const author = /^(?:commit|rollback|emergency)/u.test(command) ? ['--author', 'ada'] : [];
    const { code, stdout, stderr } = await release.run([...command.split(' '), ...author], {
      env: { PACT_ENDPOINT: endpoint },
      stdin,
    });
    expect(code, `${command}: ${stderr}`).toBe(0);
    if (command.startsWith('boot')) expect(stdout).toContain('vm.swappiness = 0');
  }
});

test('the release lists and verifies what the present server stores as ranges', async () => {
  const { endpoint } = await serve(present);
  const env = { PACT_ENDPOINT: endpoint };
  const client = new present.client.JournalClient({ endpoints: [endpoint] });
  onTestFinished(() => client.close());
  const nodes = Array.from({ length: 200 }, (_, at) => `n${String(2 * at + 100)}`);
  await client.recordOperation(
    anOperation('many', { scope: present.state.operationScope(nodes) ?? 'Global' }),
  );
  await client.commit({ nodes }, { kernel: { a: '1' } });
  expect((await release.run(['op', 'list'], { env })).stdout).toContain('nodes n[100,102,');
  expect(await release.run(['verify'], { env })).toMatchObject({ code: 0 });
});

test('the release reads and watches rollbacks, the end of a TTL, and groups', async () => {
  // This data has a group with values, and a TTL in `debug` that ends at the start.
  const dataDir = mkdtempSync(join(tmpdir(), 'pact-released-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  unpackFolder('2c8e2907', 'data', dataDir);
  const cluster = await LocalCluster.start(1, '', { 'data-dir': dataDir });
  const env = { PACT_ENDPOINT: cluster.address(1) };
  const stored = () => all(cluster.journal.entries());
  await expect.poll(async () => (await stored()).some(({ expires }) => expires !== undefined)).toBe(true);
  for (const line of [
    'group set rack2 n[1-2] --order 1 --create',
    'set kernel vm.a 1 --group rack2',
    'node assign n1 debug',
    'set kernel vm.b 1 --vcluster debug',
    'rollback --to 1 --node n1',
    'rollback --to 1 --vcluster debug',
  ])
    expect(await present.run([...line.split(' '), '--now'], { env }), line).toMatchObject({ code: 0 });
  const client = new release.client.JournalClient({ endpoints: [env.PACT_ENDPOINT] });
  onTestFinished(() => client.close());
  const entries = await stored();
  expect((await all(client.entries())).slice(0, entries.length)).toEqual(entries);
  const last = entries.findLast(({ entry_type }) => entry_type === 'Rollback')?.sequence;
  for (const target of [{ vcluster: 'debug' }, { node: 'n1' }]) {
    const rollbacks: number[] = [];
    const options = {
      from: 0,
      onInterruption: (error: Error) => expect.fail(error.message),
      signal: AbortSignal.timeout(15_000),
    };
    for await (const { entry, sequence } of client.watch(target, options)) {
      if (entry?.entry_type === 'Rollback') rollbacks.push(sequence);
      if (sequence === last) break;
    }
    expect(rollbacks, JSON.stringify(target)).toContain(last);
    expect(rollbacks.length).toBeGreaterThanOrEqual(2);
  }
  for (const command of ['log', 'verify'])
    expect(await release.run([command], { env })).toMatchObject({ code: 0 });
});

test('the release keeps the fields of policies and files that it does not set', async () => {
  const env = { PACT_ENDPOINT: (await serve(present)).endpoint };
  const run = async (program: Program, line: string): Promise<string> => {
    const { code, stdout, stderr } = await program.run(line.split(' '), { env });
    expect(code, `${line}: ${stderr}`).toBe(0);
    return stdout;
  };
  await run(present, 'set files /etc/a --line a --run sync --vcluster ml');
  await run(present, 'policy set ml --set manage_packages=true --set record_sessions=true');
  await run(release, 'policy set ml --set enforcement_mode=warn');
  expect(JSON.parse(await run(present, 'policy get ml --json'))).toMatchObject({
    enforcement_mode: 'warn',
    manage_packages: true,
    record_sessions: ['root'],
  });
  expect(await run(release, 'show 0')).toContain('runs ["sync"]');
  for (const line of ['log', 'verify', 'set files /etc/b --content b --vcluster ml'])
    await run(release, line);
  const { stderr } = await release.run('set files /etc/a --content b --vcluster ml'.split(' '), { env });
  expect(stderr).toContain('is declared as lines');
});
