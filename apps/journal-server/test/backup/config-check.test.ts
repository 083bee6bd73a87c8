/** Tests that `config check` tries the backup store and Loki. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Repository, openStore } from '@pact-journal/journal-backup/internal/backup';
import { MAIN, runHere } from '../../../../tests/support/server/run-cli.ts';
import { usePlaces } from '../../../../tests/system/backup/exporting-cluster.ts';

const places = usePlaces();

async function warnings(...flags: readonly string[]): Promise<string> {
  const { code, stderr } = await runHere(['config', 'check', '--data-dir', places.directory, ...flags]);
  expect(code).toBe(0);
  return stderr
    .split('\n')
    .filter((line) => line.includes('warning'))
    .join('\n');
}

test('a directory must exist, and must not belong to another cluster', async () => {
  const place = mkdtempSync(join(places.directory, 'store-'));
  expect(await warnings('--backup-url', place)).toBe('');
  expect(await warnings('--backup-url', join(place, 'missing'))).toContain('is not a directory');
  expect(await warnings('--backup-url', join(place, 'missing'), '--settings-only')).toBe('');
  expect(readdirSync(place)).toEqual([]);
  await new Repository(await openStore(place)).claim('other', '2026-01-01T00:00:00.000Z');
  expect(await warnings('--backup-url', place)).toContain('the backup of cluster other');
});

test('a check without any setting warns that it has read no file', async () => {
  const check = ['config', 'check', '--settings-only'];
  expect((await runHere(check)).stderr).toContain('only the defaults');
  for (const result of [
    await runHere([...check, '--node-id', '2']),
    await runHere(check, { env: { PACT_JOURNAL_NODE_ID: '2' } }),
  ])
    expect(result.stderr).toBe('the configuration is valid\n');
});

test('warnings follow the table of settings', () => {
  const check = [MAIN, 'config', 'check', '--backup-url', join(places.directory, 'missing')];
  const command = [process.execPath, '--conditions=@pact-journal/source', ...check];
  const output = execFileSync('sh', ['-c', '"$@" 2>&1', 'sh', ...command], { encoding: 'utf8' });
  expect(output).toMatch(/^KEY .*\nwarning: backup\.url: [^\n]*\nthe configuration is valid\n$/msu);
});

test.each(['GET', 'PUT', 'POST'])('a bucket must allow %s', async (denied) => {
  const url = places.s3.url(denied);
  expect(await warnings('--backup-url', url)).toBe('');
  places.s3.fault = ({ method }) =>
    method === denied ? { kind: 'refuse', status: 403, code: 'AccessDenied' } : undefined;
  expect(await warnings('--backup-url', url)).toContain('access denied');
});

test.each([[[]], [['--settings-only']]])('a URL that can never work fails the check %j', async (flags) => {
  const { code, stderr } = await runHere(['config', 'check', '--backup-url', places.s3.url('50%'), ...flags]);
  expect([code, stderr]).toEqual([4, expect.stringContaining('%25')]);
  expect(stderr).not.toContain('is valid');
});

test.each(['range', 'if-none-match', 'partNumber=2', 'continuation-token', 'start-after'])(
  'a bucket must allow requests with %s',
  async (feature) => {
    places.s3.fault = ({ url = '', headers }) =>
      feature in headers || url.includes(feature)
        ? { kind: 'refuse', status: 403, code: 'AccessDenied' }
        : undefined;
    expect(await warnings('--backup-url', places.s3.url('features'))).toContain('access denied');
  },
);

test.each([
  [204, '', /^$/u],
  [422, 'error at least one valid stream is required for ingestion', /^$/u],
  [401, 'no org id', /HTTP 401: no org id/u],
  [400, 'this port needs HTTPS', /HTTP 400/u],
  [260, 'blocked', /HTTP 260/u],
])('only a Loki that accepts the sender passes: %i %s', async (status, text, expected) => {
  const loki = createServer((_request, response) => response.writeHead(status).end(text));
  await once(loki.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void loki.close());
  const { port } = loki.address() as AddressInfo;
  expect(await warnings('--loki-url', `http://127.0.0.1:${String(port)}`)).toMatch(expected);
});
