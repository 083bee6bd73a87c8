/** The tools for users' own tests agree with a real server. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { startJournal } from '@pact-journal/journal-client/testing';
import { aCommit, JournalFixture } from '@pact-journal/journal-state/testing';
import { loadSite } from '@pact-journal/site-config/testing';
import { expect, it, onTestFinished } from 'vitest';

const site = join(import.meta.dirname, '../../../apps/examples/slurm-site');
const command = [
  process.execPath,
  '--conditions=@pact-journal/source',
  process.env['PACT_TEST_BUNDLE'] ??
    join(import.meta.dirname, '../../../apps/journal-server/src/cli/main.ts'),
];

it('a loaded site has the files that a started journal serves', async () => {
  const [journal, loaded] = await Promise.all([startJournal({ command, site }), loadSite(site)]);
  onTestFinished(() => journal.stop());
  const download = () =>
    execFileSync('curl', ['-fs', '--http2-prior-knowledge', `http://${journal.endpoint}/boot/login1.tar`]);
  for (const path of ['etc/motd', 'etc/hosts', 'etc/slurm/slurm.conf'])
    expect(loaded.file('login1', `/${path}`)).toBe(
      execFileSync('tar', ['-xO', path], { input: download(), encoding: 'utf8' }),
    );
  await journal.stop();
  expect(download).toThrow();
});

it('a missing server or site is an error', async () => {
  await expect(startJournal({ command: ['no-such-program'] })).rejects.toThrow(
    'install @pact-journal/journal-server',
  );
  await expect(startJournal({ command, site: 'no-such-site' })).rejects.toThrow('no-such-site');
});

it.each([
  [{}, 2],
  [{ rules: 'newest' }, 1],
] as const)('a fixture with %o has %i spellings of a unit', (options, count) => {
  const fixture = new JournalFixture(options);
  for (const unit of ['sshd', 'sshd.service'])
    fixture.append(aCommit('Global', { services: { [unit]: { key: unit, value: 'enabled' } } }));
  expect(fixture.journal.effectiveConfig('Global').services.size).toBe(count);
});

it('stops a server behind a wrapper that passes no signal on', async () => {
  const journal = await startJournal({ command: ['sh', '-c', '"$@"; exit', 'sh', ...command] });
  const call = () => execFileSync('curl', ['-s', '--http2-prior-knowledge', `http://${journal.endpoint}/`]);
  expect(call).not.toThrow();
  await journal.stop();
  expect(call).toThrow();
});
