import { expect, test } from 'vitest';
import { failureLine, runHere } from './run-cli.ts';

test.each([['serve'], ['backup', 'list'], ['help', 'wal'], ['verify', '/var/lib/pact/journal']])(
  '%s names the package that has it',
  async (...args) => {
    const result = await runHere(args);
    expect(result.code).toBe(2);
    expect(failureLine(result)).toMatch(
      /needs the server: install @pact-journal\/journal-server .* npm uninstall --global /u,
    );
  },
);

test.each([['--help'], ['completion', 'bash']])('%s lists only the commands that work', async (...args) => {
  const { stdout } = await runHere(args);
  expect(stdout).toMatch(/\brollback\b/u);
  expect(stdout).not.toMatch(/\bdoctor\b/u);
});
