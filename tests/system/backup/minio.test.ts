/** Tests the backup with a real S3 server. CI uses a version that needs `Content-MD5` to delete objects. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { needs } from '../../support/programs.ts';
import { S3_ENVIRONMENT } from '../../support/server/s3-server.ts';
import { freePorts } from '../../support/server/test-cluster.ts';
import { WAIT } from './exporting-cluster.ts';
import { exportAndRestore } from './real-bucket.ts';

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
  return `s3://backups/site%20a?endpoint=http://${address.replace('127.0.0.1', 'localhost')}`;
}

test('a journal exports to MinIO, deletes old restore points, and is restored', async (context) => {
  needs(context, 'minio');
  const directory = mkdtempSync(join(tmpdir(), 'pact-minio-'));
  expect(await exportAndRestore(await startMinio(directory), directory)).toBe(true);
});
