/** Tests saved contexts, `doctor` and `--watch` with a running journal. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere, startCli, type CliResult } from '../../support/server/run-cli.ts';

let journal: RunningJournal;
let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'pact-contexts-'));
  journal = await startJournal();
});

afterAll(async () => {
  await journal.stop();
  rmSync(folder, { recursive: true });
});

const run = (args: readonly string[], env = journal.env): Promise<CliResult> =>
  runHere(args, { env: { XDG_CONFIG_HOME: folder, ...env } });

/** An address of this machine on which no server listens. */
const NOWHERE = '127.0.0.1:1';

test('commands use the current context, unless an option or a variable names another journal', async () => {
  const alone = (...args: string[]): Promise<CliResult> => run(args, {});
  const status = ['status', '--json'];
  expect(failureLine(await alone('context', 'set', 'good'))).toContain('missing servers: pass --endpoint');
  expect((await alone('context', 'set', 'good', '--endpoint', journal.endpoints.join(','))).code).toBe(0);
  expect((await alone('context', 'set', 'down', '--endpoint', NOWHERE)).code).toBe(0);
  expect((await alone(...status)).code).toBe(0);

  expect((await alone(...status, '--context', 'down')).code).toBe(3);
  expect((await run(status, { PACT_CONTEXT: 'down' })).code).toBe(3);
  expect((await alone('context', 'use', 'down')).code).toBe(0);
  const failed = await alone(...status);
  expect(failed.code).toBe(3);
  expect(failureLine(failed)).toMatch(/ \(context down\)$/u);
  expect((await run(status)).code).toBe(0);
  expect((await alone(...status, '--endpoint', journal.endpoints.join(','))).code).toBe(0);

  const typo = await alone(...status, '--context', 'godo');
  expect(failureLine(typo)).toContain('there is no context "godo": did you mean good?');
  expect(typo.code).toBe(2);
  expect((await alone('context', 'remove', 'down')).code).toBe(0);
  expect(JSON.parse((await alone('context', 'list', '--json')).stdout)).toEqual({
    ...{ name: 'good', current: false, issuer: null },
    endpoints: journal.endpoints,
  });
});

test('files that this user cannot read are ignored, and a damaged file does not stop a server', async () => {
  const file = join(folder, 'file');
  writeFileSync(file, '');
  expect((await run(['status'], { ...journal.env, XDG_CONFIG_HOME: file })).code).toBe(0);
  expect((await run(['status'], { XDG_CONFIG_HOME: file })).code).toBe(3);

  mkdirSync(join(folder, 'damaged', 'pact-journal'), { recursive: true });
  writeFileSync(join(folder, 'damaged', 'pact-journal', 'contexts.json'), '{');
  const damaged = { XDG_CONFIG_HOME: join(folder, 'damaged') };
  expect(failureLine(await run(['status'], damaged))).toContain('not a list of contexts');
  expect((await run(['config', 'check'], damaged)).code).toBe(0);
});

test('a context contains the paths of files, and never a token', async () => {
  const token = join(folder, 'token');
  writeFileSync(token, 'secret-token\n');
  const set = ['context', 'set', 'safe', '--endpoint', NOWHERE];
  expect(failureLine(await run([...set, '--token', 'secret-token'], {}))).toContain('contains no token');
  expect((await run([...set, '--ca', join(folder, 'missing.pem')], {})).code).toBe(2);
  expect((await run([...set, '--token-file', token], {})).code).toBe(0);
  const saved = readFileSync(join(folder, 'pact-journal', 'contexts.json'), 'utf8');
  expect(saved).toContain(token);
  expect(saved).not.toContain('secret-token');
});

test('a context keeps its credentials if a member is replaced, but not for another journal', async () => {
  const token = join(folder, 'kept-token');
  writeFileSync(token, 'secret-token\n');
  const dropped: unknown[] = [];
  const set = async (...args: string[]): Promise<string> => {
    const { code, stderr } = await run(['context', 'set', 'room', '--endpoint', ...args], {});
    expect(code).toBe(0);
    dropped.push(/no longer has (.*):/u.exec(stderr)?.[1]);
    return readFileSync(join(folder, 'pact-journal', 'contexts.json'), 'utf8');
  };
  await set('127.0.0.1:1,127.0.0.1:3', '--token-file', token);
  const replaced = await set('127.0.0.1:1,127.0.0.1:4');
  expect(replaced).toContain(token);
  expect(replaced).not.toContain('"127.0.0.1:3"');
  expect(await set('127.0.0.1:5')).not.toContain(token);
  expect(dropped).toEqual([undefined, undefined, '--token-file']);
});

test('doctor checks a running member, and leaves no file behind', async () => {
  const [host = '', port = ''] = (journal.endpoints[0] ?? '').split(':');
  const metrics = (
    JSON.parse((await run(['member', 'list', '--json'])).stdout) as { members: { metrics: string }[] }
  ).members[0]?.metrics;
  const [member] = readdirSync(journal.dataDir, { withFileTypes: true }).filter((item) => item.isDirectory());
  const dataDir = join(journal.dataDir, member?.name ?? '');
  const env = {
    PACT_JOURNAL_CLUSTER_ID: 'dev',
    PACT_JOURNAL_DATA_DIR: dataDir,
    PACT_JOURNAL_LISTEN_GRPC: `${host}:${port}`,
    PACT_JOURNAL_LISTEN_METRICS: metrics ?? '',
  };
  const before = readdirSync(dataDir);
  const { stdout, stderr } = await run(['doctor', '--json'], env);
  const { findings } = JSON.parse(stdout) as { findings: { check: string; message: string }[] };
  expect(findings, stderr).toContainEqual(
    expect.objectContaining({
      check: 'ports',
      message: expect.stringContaining('this member runs') as string,
    }),
  );
  expect(new Set(findings.map(({ check }) => check))).toEqual(
    new Set(['ports', 'disk', 'data directory', 'certificates', 'open files', 'members']),
  );
  expect(readdirSync(dataDir)).toEqual(before);
});

test('doctor reports a used port and a lost member with what to do, and exits with 1', async () => {
  const other = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void other.close());
  await new Promise((resolve) => other.once('listening', resolve));
  const port = String((other.address() as AddressInfo).port);
  const env = {
    PACT_JOURNAL_DATA_DIR: folder,
    PACT_JOURNAL_LISTEN_GRPC: `127.0.0.1:${port}`,
    PACT_JOURNAL_MEMBER: `1=127.0.0.1:9444,127.0.0.1:${port};2=127.0.0.1:1,127.0.0.1:2`,
  };
  const { code, stdout } = await run(['doctor'], env);
  expect(code).toBe(1);
  expect(stdout).toMatch(
    new RegExp(`problem +ports +port ${port} for gRPC is in use by .*: stop that process`, 'u'),
  );
  expect(stdout).toMatch(/problem +members +member 2 does not respond at 127\.0\.0\.1:1: start it/u);
});

test('--watch repeats the output until Ctrl-C', async () => {
  const child = startCli(['status', '--watch', '--json'], { env: journal.env });
  const exited = new Promise((resolve) => child.once('close', resolve));
  let lines = 0;
  for await (const line of createInterface({ input: child.stdout })) {
    expect(JSON.parse(line)).toHaveProperty('leader_id');
    lines += 1;
    if (lines === 2) child.kill('SIGINT');
  }
  expect(lines).toBeGreaterThanOrEqual(2);
  expect(await exited).toBe(0);
});
