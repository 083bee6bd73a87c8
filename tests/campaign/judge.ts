/** Uses a node as people do, over SSH from outside. */
import { execFile } from 'node:child_process';
import { createPrivateKey } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { capture } from '../../scripts/lib/workspace.mjs';

const KEY = 'judge.key';
const SSH = [
  ...['BatchMode=yes', 'StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'LogLevel=error'],
  ...['KexAlgorithms=curve25519-sha256', 'IdentitiesOnly=yes', 'IdentityAgent=none', `IdentityFile=${KEY}`],
].map((option) => `-o${option}`);
const ATTEMPT_MS = 20_000;
const PAUSE_MS = 2_000;
/** The session of the first visit ends while the node checks the change. */
const VISIT =
  'sbatch -o /dev/null --wrap "sleep 1"; timeout 5 rsync --daemon --no-detach --config=/dev/null --port=9000';
const VISIT_EVERY_MS = 7_000;

/** A user, a command, and the last line that it must print. */
const TASKS = [
  ['root', 'id -u', '0'],
  ['ada', 'sudo -n id -u', '0'],
  ['alice', 'srun --quiet id -un', 'alice'],
] as const;

/** Writes a key that opens only the containers, and returns its public part. It is always the same, so that a seed is too. */
export function writeKey(): string {
  // The order of the curve P-256 is far above this scalar.
  const der = Buffer.from(`30310201010420${'01'.repeat(32)}a00a06082a8648ce3d030107`, 'hex');
  const key = createPrivateKey({ key: der, format: 'der', type: 'sec1' });
  writeFileSync(KEY, key.export({ format: 'pem', type: 'pkcs8' }), { mode: 0o600 });
  return capture('ssh-keygen', ['-y', '-f', KEY], { cwd: '.' }).stdout.trim();
}

function ssh(user: string, address: string, script: string): Promise<readonly [string, string]> {
  const args = ['-n', '-F/dev/null', ...SSH, `${user}@${address}`, script];
  return new Promise((resolve) => {
    execFile('ssh', args, { timeout: ATTEMPT_MS }, (error, stdout, stderr) =>
      resolve([stdout.trim(), error?.killed === true ? 'it hangs' : stderr.trim()]),
    );
  });
}

/** Returns what a user cannot do, or undefined if the judge is content. Each task gets several attempts. */
export async function complaintAbout(address: string, patienceMs: number): Promise<string | undefined> {
  for (const [user, script, expected] of TASKS) {
    const deadline = performance.now() + patienceMs;
    for (let attempt = 1; ; attempt += 1) {
      const [stdout, stderr] = await ssh(user, address, script);
      if (stdout.split('\n').at(-1) === expected) break;
      if (attempt > 1 && performance.now() > deadline)
        return `${user} cannot run "${script}": ${(stderr || stdout).replaceAll(/\s+/gu, ' ').slice(0, 200)}`;
      await sleep(PAUSE_MS * attempt);
    }
  }
  return undefined;
}

/** Runs `work` while a user logs in and out, submits jobs, and runs a program that listens on a port. */
export async function withUsers<T>(address: string, work: () => Promise<T>): Promise<T> {
  const visit = (): void => void ssh('alice', address, VISIT);
  const visits = setInterval(visit, VISIT_EVERY_MS);
  visit();
  await sleep(1_000);
  return work().finally(() => clearInterval(visits));
}
