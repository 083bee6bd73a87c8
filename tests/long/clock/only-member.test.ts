/** Tests an only member with a backup and Loki that starts once with a clock that is 30 days ahead. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { faketimeLibrary, needs } from '../../support/programs.ts';
import { LokiReceiver } from '../../support/server/loki-receiver.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

test.for([
  ['is repaired by reset-time', true],
  ['that has begun with that clock is repaired too', false],
] as const)('an only member %s', { timeout: 600_000 }, async ([, hasRightEntry], context) => {
  needs(context, 'faketime');
  const directory = await mkdtemp(join(tmpdir(), 'pact-clock-'));
  const shift = join(directory, 'shift');
  const store = join(directory, 'backup');
  await mkdir(store);
  const loki = await LokiReceiver.start();
  const cluster = await TestCluster.prepare({
    nodes: 1,
    flags: ['--backup-url', store, '--loki-url', loki.url],
    env: () => ({
      LD_PRELOAD: faketimeLibrary,
      FAKETIME_TIMESTAMP_FILE: shift,
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
    }),
  });
  context.onTestFinished(async () => {
    await cluster.stop();
    await loki.close();
    await rm(directory, { recursive: true, force: true });
  });
  const restart = async (by: string): Promise<void> => {
    await cluster.stopAll('SIGTERM');
    await writeFile(shift, by);
    await cluster.startAll([], 90_000);
  };
  const run = (command: string) =>
    runHere([...command.split(' '), '--json'], { env: { PACT_ENDPOINT: cluster.places[0]?.grpc ?? '' } });
  const done = async (command: string): Promise<string> => {
    const { code, stdout, stderr } = await run(command);
    expect(code, `${command}: ${stderr}`).toBe(0);
    return stdout;
  };
  const entries = async () =>
    (await done('log'))
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { timestamp: string; message: string });
  const alarms = async () =>
    (JSON.parse(await done('status')) as { alarms: { code: string }[] }).alarms.map(({ code }) => code);
  const SOON = { timeout: 60_000 };

  if (hasRightEntry) {
    await restart('+0');
    await done('set kernel vm.first 1 --global');
  }
  await restart('+30d');
  await done('set kernel vm.wrong 1 --global');
  await restart('+0');
  await expect.poll(alarms, SOON).toContain('journalAhead');
  await done('reset-time');
  await expect
    .poll(async () => (await entries()).at(-1)?.message, SOON)
    .toContain("set the journal's time back");
  await expect.poll(alarms, SOON).toEqual([]);

  await done('set kernel vm.guest 1 --global --ttl 15m');
  const good = await entries();
  expect(Math.abs(Date.parse(good.at(-1)?.timestamp ?? '') - Date.now())).toBeLessThan(120_000);
  const time = new Date().toISOString();
  await done('set kernel vm.bad 1 --global');
  // An entry from the future gets the time of Loki, so a restart before its confirmation can store it twice.
  await expect.poll(() => new Set(loki.sequences()).size, SOON).toBe(good.length + 1);

  await restart('+20m');
  await expect.poll(async () => (await run('get kernel vm.guest --global')).code, SOON).not.toBe(0);
  await cluster.stopAll('SIGTERM');
  const restored = await done(
    `restore --from ${store} --data-dir ${join(directory, 'restored')} --to-time ${time}`,
  );
  expect(JSON.parse(restored)).toMatchObject({ entries: good.length, discarded_entries: 2 });
  await done(`backup verify ${store}`);
});
