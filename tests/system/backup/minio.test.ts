/** Tests the backup with a real S3 server. CI uses a version that needs `Content-MD5` to delete objects. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openStore, prune, Repository, sourceOf } from '@pact-journal/journal-backup/internal/backup';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { needs } from '../../support/programs.ts';
import { S3_ENVIRONMENT } from '../../support/server/s3-server.ts';
import { freePorts } from '../../support/server/test-cluster.ts';
import { verified, WAIT } from './exporting-cluster.ts';
import { LocalCluster } from './local-cluster.ts';

const PASSWORD = 'only-for-this-test';

/** Returns the URL of an empty bucket. MinIO listens on the loopback interface, and calls no other server. */
async function startMinio(directory: string): Promise<string> {
  const address = `127.0.0.1:${String(await freePorts(1))}`;
  const data = join(directory, 'minio');
  const minio = spawn('minio', ['server', '--quiet', '--address', address, data], {
    stdio: ['ignore', 'ignore', 'inherit'],
    env: {
      PATH: process.env['PATH'],
      HOME: directory,
      MINIO_ROOT_USER: S3_ENVIRONMENT.AWS_ACCESS_KEY_ID,
      MINIO_ROOT_PASSWORD: PASSWORD,
      MINIO_BROWSER: 'off',
      MINIO_UPDATE: 'off',
      MINIO_CALLHOME_ENABLE: 'off',
    },
  });
  const exited = once(minio, 'exit');
  onTestFinished(async () => {
    minio.kill('SIGKILL');
    await exited;
    rmSync(directory, { recursive: true });
  });
  await vi.waitFor(
    async () => expect((await fetch(`http://${address}/minio/health/cluster`)).status).toBe(200),
    WAIT,
  );
  mkdirSync(join(data, 'backups'));
  Object.assign(process.env, S3_ENVIRONMENT, { AWS_SECRET_ACCESS_KEY: PASSWORD });
  return `s3://backups/site%20a?endpoint=http://${address}&path-style=true`;
}

test('a journal exports to MinIO, deletes old restore points, and is restored', async (context) => {
  needs(context, 'minio');
  const directory = mkdtempSync(join(tmpdir(), 'pact-minio-'));
  const url = await startMinio(directory);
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
  expect(store.exclusive).toBe(true);
  store.close();
});
