import { cpSync, mkdtempSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { LocalCluster } from '../../system/backup/local-cluster.ts';

test('verify finds damage in each file of each snapshot, and names those that can be deleted', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'pact-spare-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const sound = join(folder, 'sound');
  const cluster = await LocalCluster.start(1, '', { 'data-dir': sound });
  for (const count of [2, 3]) {
    await cluster.commit(count);
    expect((await runHere(['snapshot', '--endpoint', cluster.address(1)])).code).toBe(0);
  }
  await cluster.stop();
  expect((await runHere(['verify', sound])).code).toBe(0);
  const files = readdirSync(join(sound, 'raft/snapshots'), { recursive: true, encoding: 'utf8' });
  let repaired = 0;
  for (const [at, file] of files.filter((name) => name.includes('.json')).entries()) {
    const copy = join(folder, String(at));
    cpSync(join(sound, 'raft'), join(copy, 'raft'), { recursive: true });
    truncateSync(join(copy, 'raft/snapshots', file), 9);
    const { code, stdout } = await runHere(['verify', copy, '--json']);
    expect(code, file).toBe(5);
    const spare = [...stdout.matchAll(/and delete ([^"]+)"/gu)];
    if (spare.length === 0) continue;
    for (const [, path = ''] of spare) rmSync(path);
    expect(JSON.parse((await runHere(['verify', copy, '--json'])).stdout)).toMatchObject({
      ok: true,
      entries: 5,
    });
    repaired += 1;
  }
  expect(repaired).toBeGreaterThan(2);
});
