/** Tests the certificates of `pact-journal certs`, and certificates that a member refuses. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readDocument } from '@pact-journal/journal-auth/internal/tokens';
import { initCerts } from '@pact-journal/journal-auth';
import { freePlaces } from '../../../../tests/launcher/flags.ts';
import { failureLine, runHere, type CliResult } from '../../../../tests/support/server/run-cli.ts';

const home = mkdtempSync(join(tmpdir(), 'pact-certificates-'));
const folder = join(home, 'certs');

const init = (...flags: string[]): Promise<unknown> =>
  runHere(['certs', 'init', '--dir', folder, '--cluster-id', 'room', '--members', '2', ...flags]);

beforeAll(() => init('--host', 'mgmt1.example', '--node', 'n1'));
afterAll(() => rmSync(home, { recursive: true }));

const certificate = (name: string): X509Certificate => new X509Certificate(readFileSync(join(folder, name)));

test('a renewed certificate has the names and the key of the old one, and a new period', async () => {
  const before = ['member-1/server.pem', 'member-1/peer.pem', 'node-n1/client.pem'].map(certificate);
  const result = await runHere(['certs', 'renew', '--dir', folder, '--days', '500', 'member-1', 'node-n1']);
  expect(result).toMatchObject({ code: 0, stderr: '' });
  expect(result.stdout.trim().split('\n')).toHaveLength(3);
  for (const [at, name] of ['member-1/server', 'member-1/peer', 'node-n1/client'].entries()) {
    const [old, renewed] = [before[at], certificate(`${name}.pem`)];
    expect(renewed.subjectAltName).toBe(old?.subjectAltName);
    expect(renewed.checkPrivateKey(createPrivateKey(readFileSync(join(folder, `${name}.key`))))).toBe(true);
    expect(renewed.validToDate.getTime()).toBeGreaterThan(Date.now() + 499 * 86_400_000);
  }
  expect(certificate('member-2/peer.pem').validToDate.getTime()).toBeLessThan(Date.now() + 400 * 86_400_000);
  const unknown = await runHere(['certs', 'renew', '--dir', folder, 'member-7']);
  expect(failureLine(unknown)).toContain('member-7: there is no certificate with this name');
});

test('a deleted certificate is issued again for the existing key', async () => {
  const key = readFileSync(join(folder, 'member-2/server.key'), 'utf8');
  rmSync(join(folder, 'member-2/server.pem'));
  expect(await init()).toMatchObject({ code: 0 });
  expect(existsSync(join(folder, 'member-2/server.pem'))).toBe(true);
  expect(readFileSync(join(folder, 'member-2/server.key'), 'utf8')).toBe(key);
});

test('config check and serve refuse the same certificates, with the same message', async () => {
  writeFileSync(join(home, 'bad.pem'), 'garbage');
  await runHere(['certs', 'init', '--dir', join(home, 'other'), '--cluster-id', 'room', '--members', '1']);
  const peer = (from: string, id: number): readonly string[] => {
    const own = join(home, from, `member-${String(id)}`);
    return ['--peer-cert', join(own, 'peer.pem'), '--peer-key', join(own, 'peer.key')];
  };
  const ca = ['--peer-ca', join(folder, 'peer-ca.pem')];
  const all = (path: string): readonly string[] =>
    ['cert', 'key', 'ca'].flatMap((name) => [`--peer-${name}`, path]);
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [all(join(home, 'missing.pem')), /peer\.cert: .*no such file/u],
    [all(join(home, 'bad.pem')), /contains no PEM certificate/u],
    [
      [...peer('certs', 1), ...ca, '--cluster-id', 'room2'],
      /is for member 1 of cluster "room", but this is member 1 of cluster "room2"/u,
    ],
    [
      [...peer('certs', 2), ...ca, '--cluster-id', 'room'],
      /is for member 2 of cluster "room", but this is member 1 of cluster "room"/u,
    ],
    [[...peer('other', 1), ...ca, '--cluster-id', 'room'], /is not from an authority in peer\.ca/u],
  ];
  const dataDir = ['--data-dir', join(home, 'data')];
  const ports = (await freePlaces(home, 1)).flatMap(({ grpc, raft, metrics }) => [
    `--listen-grpc=${grpc}`,
    `--listen-raft=${raft}`,
    `--listen-metrics=${metrics}`,
  ]);
  for (const [flags, words] of cases) {
    const [checked, served] = [
      await runHere(['config', 'check', ...dataDir, ...flags]),
      await runHere(['serve', '--log-level', 'fatal', '--json', ...ports, ...dataDir, ...flags]),
    ];
    // `serve` leaves signal handlers, so this file is @isolated.
    expect(checked.code).toBe(4);
    expect(failureLine(checked)).toMatch(words);
    expect([served.code, failureLine(served)]).toEqual([4, failureLine(checked)]);
    expect((await runHere(['config', 'check', '--settings-only', ...dataDir, ...flags])).code).toBe(0);
  }
  expect(existsSync(join(home, 'data'))).toBe(false);
  const good = ['config', 'check', ...dataDir, ...peer('certs', 1), ...ca, '--cluster-id', 'room'];
  expect((await runHere(good)).code).toBe(0);
});

test('config check refuses a certificate that has expired or lacks the address of this member', async () => {
  const check = async (from: string, listen: string): Promise<CliResult> => {
    const [cert, key] = ['pem', 'key'].map((end) => join(home, from, `member-1/server.${end}`));
    const own = [
      '--tls-cert',
      cert ?? '',
      '--tls-key',
      key ?? '',
      '--listen-grpc',
      `${listen}:9443`,
      '--insecure',
    ];
    return runHere(['config', 'check', '--data-dir', join(home, 'data'), ...own]);
  };
  expect(await check('certs', '127.0.0.1')).toMatchObject({
    code: 0,
    stderr: 'the configuration is valid\n',
  });
  const elsewhere = await check('certs', '10.0.0.7');
  expect(elsewhere.code).toBe(4);
  expect(failureLine(elsewhere)).toContain(
    'is not for 10.0.0.7, so clients refuse this member: issue it again',
  );
  const plan = { clusterId: 'room', members: [1], hosts: [], nodes: [], days: -1 };
  await initCerts({ folder: join(home, 'old'), ...plan });
  expect(failureLine(await check('old', '127.0.0.1'))).toMatch(/has expired \(\d{4}-.*\): renew it/u);
});

test("a provider with a certificate of the site's own authority works if this authority is configured", async () => {
  const [cert, key] = ['pem', 'key'].map((end) => readFileSync(join(folder, `member-1/server.${end}`)));
  const server = createServer({ cert, key }, (_request, response) => response.end('{"issuer":"here"}'));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = `https://127.0.0.1:${String((server.address() as AddressInfo).port)}/`;
  await expect(readDocument(address, '')).rejects.toThrow(
    /cannot read .*: (unable to verify|self-signed).*.*set auth\.issuer_ca/u,
  );
  expect(await readDocument(address, join(folder, 'server-ca.pem'))).toEqual({ issuer: 'here' });
  await new Promise((resolve) => server.close(resolve));
  await expect(readDocument(address, '')).rejects.toThrow(/cannot read .*: connect ECONNREFUSED/u);
});
