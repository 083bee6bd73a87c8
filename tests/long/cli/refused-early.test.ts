/** Commands refuse a harmful or impossible change before they send it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startJournal } from '../../system/cli/journal-process.ts';
import { runHere } from '../../../packages/journal-cli/test/run-cli.ts';

function siteWith(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'pact-refused-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'site.toml'), text);
  return folder;
}

test('a secret that equals a public value names the other items, and needs --force if a node would lose a file', async () => {
  const journal = await startJournal();
  onTestFinished(() => journal.stop());
  const run = (line: string) => runHere(line.split(' '), { env: journal.env });
  for (const line of [
    'node assign a1 a --create',
    'node assign b1 b --create',
    'group set g b1',
    'set variables admins --content eve --vcluster a',
    'set variables unused --content joe --vcluster a',
    'set files /etc/admins --content {{variables.admins}} --template --vcluster a',
  ])
    expect((await run(line)).code, line).toBe(0);
  const set = 'set variables dbuser --secret --content';
  const site = siteWith('[vclusters.b]\nvariables.dbuser = { content = "eve\\n", secret = true }');
  for (const line of [
    `${set} eve --vcluster b`,
    `${set} eve --node b1 --plan`,
    `${set} eve --group g`,
    `apply ${site}`,
  ]) {
    const { code, stderr } = await run(line);
    expect(stderr, line).toMatch(
      /variables admins of vcluster a \(on a1\); a1 would lose files \/etc\/admins.*--force/u,
    );
    expect(code).toBe(4);
  }
  expect((await run('file get /etc/admins --node a1')).stdout).toContain('eve');
  const harmless = await run(`${set} joe --vcluster b --plan`);
  expect(harmless.stderr).toContain('variables unused of vcluster a (on a1)');
  expect(harmless.code).toBe(0);
  expect((await run(`${set} eve --vcluster b --force`)).code).toBe(0);
});

const many = (length: number, text: (at: number) => string): string =>
  Array.from({ length }, (_, at) => text(at)).join('\n');

test.each([
  [
    'larger than 3.5 MiB',
    () => `[vclusters.a]\npolicy.exec_whitelist = [${many(5_000, (at) => `"${'x'.repeat(900)}${at}",`)}]`,
  ],
  ['at most 10000', () => many(10_001, (at) => `vclusters.v${at}.policy.regulated = true`)],
])('check rejects policies that no journal can store: %s', async (reason, text) => {
  const { code, stderr } = await runHere(['check', siteWith(text())]);
  expect(stderr).toContain(reason);
  expect(code).toBe(2);
});
