/** Refuses deep JSON, and keeps working with a deep variable that the journal already has. */
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { journal as wire } from '@pact-journal/journal-proto';
import { aCommit, anIdentity, vcluster } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { call, stubs } from '../../support/server/calls.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

const TOO_DEEP = 'has more than 256 levels';
const lists = (levels: number): string => `${'['.repeat(levels)}1${']'.repeat(levels)}\n`;
const scratch = mkdtempSync(join(tmpdir(), 'pact-nesting-'));
const backup = `file://${scratch}/backup`;

let cluster: TestCluster;
let journal: JournalClient;

const grpc = (): string => cluster.node(1).place.grpc;
const cli = (...args: string[]): ReturnType<typeof runHere> => runHere([...args, '--endpoint', grpc()]);

async function succeeds(...args: string[]): Promise<string> {
  const { code, stderr, stdout } = await cli(...args);
  expect(code, `${args.join(' ')}: ${stderr}`).toBe(0);
  return stdout;
}

const declare = (name: string, value: string): Promise<unknown> =>
  journal.append(
    aCommit(vcluster('cpu'), {
      files: { [`/etc/pact/variables/${name}`]: { value, spec: { syntax: 'json' } } },
    }),
  );
const store = (text: string): Promise<string> => journal.storeContent(Buffer.from(text), anIdentity());

beforeAll(async () => {
  mkdirSync(join(scratch, 'backup'));
  cluster = await TestCluster.start({ flags: ['--backup-url', backup] });
  journal = new JournalClient({ endpoints: [grpc()] });
  await journal.assignNodes(['n1', 'n2'], 'cpu', { author: anIdentity() });
});

afterAll(async () => {
  journal.close();
  await cluster.stop();
  rmSync(scratch, { recursive: true });
});

test('the command and the server refuse a deep variable, and the server a deep request', async () => {
  writeFileSync(join(scratch, 'deep.json'), lists(6_000));
  const from = ['--syntax', 'json', '--from', join(scratch, 'deep.json'), '--global'];
  expect((await cli('set', 'files', '/etc/pact/variables/deep', ...from)).stderr).toContain(TOO_DEEP);
  await expect(declare('deep', await store(lists(257)))).rejects.toThrow(TOO_DEEP);
  const raw = stubs(grpc());
  const entry = Buffer.from(`{"scope":{"Node":${lists(6_000)}}}`);
  await expect(
    call(raw.query, raw.query.previewEntry.bind(raw.query), wire.PreviewEntryRequest.create({ entry })),
  ).rejects.toThrow(TOO_DEEP);
  raw.close();
  const records = await fetch(`http://${grpc()}/boot/n1/records`, { method: 'POST', body: lists(6_000) });
  expect([records.status, await records.text()]).toEqual([400, expect.stringContaining(TOO_DEEP)]);
});

test('variables up to the limit can be exported and applied again', async () => {
  for (const levels of [252, 253, 256]) await declare(`v${String(levels)}`, await store(lists(levels)));
  await succeeds('export', join(scratch, 'limit'));
  const { entries } = await journal.status();
  await succeeds('apply', join(scratch, 'limit'), '-m', 'again');
  expect((await journal.status()).entries).toBe(entries);
});

test('a journal with a deeper variable plans, boots, restarts, is backed up and exported', async () => {
  // The server cannot check a content that arrives after its entry.
  const deep = lists(20_000);
  await declare('old', `sha256:${createHash('sha256').update(deep).digest('hex')}`);
  await store(deep);
  const template = [
    'set',
    'files',
    '/etc/size',
    '--template',
    '--content',
    'size={{ variables.old | size }}',
    '--vcluster',
    'cpu',
  ];
  await succeeds(...template, '--plan');
  await succeeds(...template);
  await succeeds('snapshot');
  await cluster.stopAll('SIGKILL');
  await cluster.startAll();
  expect(await (await fetch(`http://${grpc()}/boot/n1.tar`)).text()).toContain('size=1');
  await succeeds('backup', 'create');
  await succeeds('export', join(scratch, 'old'));
  expect(readFileSync(join(scratch, 'old/files/vclusters/cpu/etc/pact/variables/old'), 'utf8')).toBe(deep);
  expect((await runHere(['check', join(scratch, 'old')])).stderr).toMatch(
    /variables old: the JSON has more than 256/u,
  );
  await succeeds('unset', 'files', '/etc/size', '/etc/pact/variables/old', '--vcluster', 'cpu');
});
