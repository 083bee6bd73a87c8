/** Before version 246, systemd can drop any message of `systemd-notify` without an error. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ServiceManager } from '../../src/server/lifecycle/service-manager.ts';

const LOSES_EACH_NEW_MESSAGE = `#!/bin/sh
cd "$(dirname "$0")"
if grep -qsxF "$*" lost; then echo "$*" >>heard; else echo "$*" >>lost; fi
`;

test('every state reaches a systemd that loses messages', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pact-notify-'));
  writeFileSync(join(directory, 'systemd-notify'), LOSES_EACH_NEW_MESSAGE, { mode: 0o755 });
  vi.stubEnv('PATH', `${directory}:${String(process.env['PATH'])}`);
  vi.stubEnv('NOTIFY_SOCKET', join(directory, 'socket'));
  onTestFinished(() => rmSync(directory, { recursive: true, maxRetries: 3 }));
  const hears = (message: RegExp): Promise<void> =>
    expect.poll(() => readFileSync(join(directory, 'heard'), 'utf8'), { timeout: 60_000 }).toMatch(message);
  const manager = new ServiceManager(
    { ...process.env, WATCHDOG_USEC: '60000000' },
    pino({ level: 'silent' }),
  );

  manager.waiting('the disk is full');
  await hears(/^STATUS=waiting: the disk is full EXTEND_TIMEOUT_USEC=\d+$/mu);
  manager.ready('serving');
  await hears(/^READY=1 STATUS=serving WATCHDOG=1$/mu);
  manager.stopping();
  manager.ready('too late');
  await hears(/^STOPPING=1 STATUS=stopping.* WATCHDOG=1$/mu);
});
