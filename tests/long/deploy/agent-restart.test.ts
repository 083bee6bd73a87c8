/** Runs the check after the start of `pact-agent` from docs/operations/switching-from-rust.md, with the log lines that the agent writes. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const page = readFileSync(
  new URL('../../../docs/operations/switching-from-rust.md', import.meta.url),
  'utf8',
);
const [, check = ''] = /^ExecStartPost=\+\/bin\/sh -c '(.+)'$/mu.exec(page) ?? [];

const COMPLETE = 'INFO pact_agent::boot: Boot sequence complete — node ready elapsed_ms=48';

test.each([
  ['accepts an agent with its configuration', 0, 'Boot config received from journal'],
  ['fails if the boot was interrupted', 1, 'Failed to stream boot config — starting with defaults'],
  ['fails if the agent found no member', 1, 'Boot phase 7: no journal connection — starting with defaults'],
])('%s', (_name, code, line) => {
  const directory = mkdtempSync(join(tmpdir(), 'pact-agent-log-'));
  // The log is empty at first. The check must ask for this start of the agent only.
  const journalctl = `#!/bin/sh
[ "$2" = _SYSTEMD_INVOCATION_ID=4f1c ] || exit 2
if [ -e ${directory}/asked ]; then cat ${directory}/log; fi
touch ${directory}/asked
`;
  writeFileSync(join(directory, 'journalctl'), journalctl);
  execFileSync('chmod', ['+x', join(directory, 'journalctl')]);
  writeFileSync(join(directory, 'log'), `${line}\n${COMPLETE}\n`);
  const env = { PATH: `${directory}:${process.env['PATH'] ?? ''}`, INVOCATION_ID: '4f1c' };
  // systemd replaces `$$` by `$`.
  const { status } = spawnSync('/bin/sh', ['-c', check.replaceAll('$$', '$')], { env, timeout: 30_000 });
  rmSync(directory, { recursive: true });
  expect(status).toBe(code);
});
