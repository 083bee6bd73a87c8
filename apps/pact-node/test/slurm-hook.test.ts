/** The example site's `health` hook, with its paths moved into a temporary directory and with mocks for Slurm. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const SCRIPT = join(import.meta.dirname, '../../examples/slurm-site/files/slurm-hook.sh');

it('passes a change that repairs Slurm, and says what it has not checked', () => {
  const folder = mkdtempSync(join(tmpdir(), 'pact-slurm-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const install = (name: string, script: string): void =>
    writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const health = (phase: string): string =>
    execFileSync(join(folder, 'health'), {
      env: { PATH: `${folder}:/usr/bin:/bin`, PACT_PHASE: phase },
      encoding: 'utf8',
      stdio: 'pipe',
    });
  install('health', readFileSync(SCRIPT, 'utf8').replaceAll(/\/etc\/pact\/hooks|\/run(?=\/)/gu, folder));
  install('timeout', 'shift 3; exec "$@"');
  install('setpriv', 'shift 3; exec "$@"');
  install('uname', 'echo cpu1');
  for (const name of ['systemctl', 'getent', 'sinfo']) install(name, 'exit 0');
  for (const name of ['pgrep', 'scontrol', 'srun']) install(name, 'exit 1');
  health('before');

  install('scontrol', 'echo NodeName=cpu1 NodeHostName=cpu1 TotalNodes=1');
  install('srun', 'exit 0');
  for (const phase of ['check', 'watch'])
    expect(health(phase)).toBe(
      'slurm:node,controller,users,submit is not checked: before the change: the Slurm controller does not answer, or has no partition with nodes\n',
    );
  health('before');
  expect(health('check')).toBe('');
});
