/** The life of a backup in a bucket of a real S3 server. */
import { join } from 'node:path';
import { openStore, prune, Repository, sourceOf } from '@pact-journal/journal-backup/internal/backup';
import { expect } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { verified } from './exporting-cluster.ts';
import { LocalCluster } from './local-cluster.ts';

/** Checks the empty store, and then exports, prunes, verifies and restores. Returns true if it has conditional writes. */
export async function exportAndRestore(url: string, directory: string): Promise<boolean> {
  const checked = await runHere(['config', 'check', '--data-dir', directory, '--backup-url', url]);
  expect(checked).toMatchObject({ code: 0, stderr: 'the configuration is valid\n' });

  const cluster = await LocalCluster.start(1, url, { 'backup-interval': '10ms' });
  for (let round = 0; round < 3; round += 1) {
    await cluster.commit(2);
    await cluster.exported();
    await cluster.journal.createBackup();
  }
  await cluster.commit(1);
  await cluster.stop();

  const store = await openStore(url);
  const deleted = await prune(new Repository(store), { keepCount: 1, keepAgeMs: 0 }, Date.now());
  expect(Math.min(deleted.snapshots, deleted.logObjects)).toBeGreaterThan(0);
  expect(await new Repository(store).snapshots()).toHaveLength(1);
  expect(await verified(url)).toMatchObject({ findings: [], gaps: 0, state: { entryCount: 7 } });
  const restored = await runHere(['restore', '--from', url, '--data-dir', join(directory, 'new'), '--json']);
  expect(JSON.parse(restored.stdout)).toMatchObject({ restored: true, entries: 7 });

  // This object has two parts.
  const large = Buffer.alloc(8 * 2 ** 20 + 17, 'pact');
  await store.write('large', sourceOf(large));
  expect(large.equals(await store.get('large', large.length))).toBe(true);
  await expect(store.create('large', Buffer.from('other'))).rejects.toMatchObject({ code: 'exists' });
  store.close();
  return store.exclusive;
}
