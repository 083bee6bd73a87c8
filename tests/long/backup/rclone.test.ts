/** Tests the backup with `rclone serve s3`, which sends the checksum of the whole object with each range. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { onTestFinished, test, vi } from 'vitest';
import { S3_ENVIRONMENT } from '../../support/server/s3-server.ts';
import { freePorts } from '../../support/server/test-cluster.ts';
import { WAIT } from '../../system/backup/exporting-cluster.ts';
import { exportAndRestore } from '../../system/backup/real-bucket.ts';

const FROM_CONDA = ['--override-channels', '--channel', 'conda-forge', 'rclone=1.73.3'];

/** Installs rclone with micromamba, and returns the URL of an empty bucket on the loopback interface. */
async function startRclone(directory: string): Promise<string> {
  const prefix = join(directory, 'conda');
  await promisify(execFile)('micromamba', ['create', '--quiet', '--yes', '--prefix', prefix, ...FROM_CONDA]);
  const port = String(await freePorts(1));
  const data = join(directory, 'buckets');
  mkdirSync(join(data, 'backups'), { recursive: true });
  const keys = `${S3_ENVIRONMENT.AWS_ACCESS_KEY_ID},${S3_ENVIRONMENT.AWS_SECRET_ACCESS_KEY}`;
  const args = ['serve', 's3', '--quiet', '--addr', `127.0.0.1:${port}`, '--auth-key', keys, data];
  const rclone = spawn(join(prefix, 'bin/rclone'), args, { stdio: 'ignore', env: { HOME: directory } });
  const exited = once(rclone, 'exit');
  onTestFinished(async () => {
    rclone.kill('SIGKILL');
    await exited;
  });
  await vi.waitFor(() => fetch(`http://127.0.0.1:${port}`), WAIT);
  Object.assign(process.env, S3_ENVIRONMENT);
  return `s3://backups/site%20a?endpoint=http://localhost:${port}`;
}

test(
  'a journal exports to rclone, deletes old restore points, and is restored',
  { timeout: 600_000 },
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'pact-rclone-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    await exportAndRestore(await startRclone(directory), directory);
  },
);
