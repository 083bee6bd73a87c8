/**
 * Keeps Kubernetes away from this host. A kubelet that is really root changes the host's sysctls, even in a container. So it
 * runs in a user namespace with unprivileged IDs, with its own root directory, processes and network, and no route outside.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';

/** The host's ID for root inside. It is in the range that systemd reserves for containers. */
const FIRST_ID = 0x6b38_0000;
const ID_MAP = `0 ${FIRST_ID} 65536`;

/** The second `unshare` starts after the IDs are mapped, and so has the capabilities of the new namespace. */
const AFTER_MAPPING = `echo >&3; read -r _
  exec setpriv --pdeathsig KILL unshare --net --mount --pid --uts --ipc --kill-child sh -ec "$@" 3>&-`;

const ENTER = `mount --bind "$0" "$0"; cd "$0"
  mount -t proc proc proc; mount -t sysfs sysfs sys; mount --rbind /sys/fs/cgroup sys/fs/cgroup
  for each in $(findmnt -Rrno TARGET sys/fs/cgroup); do mount -o remount,bind,ro "$each"; done
  for each in dev run var/lib; do mount -t tmpfs -o mode=755 tmpfs $each; done
  for each in full null random tty urandom zero; do touch dev/$each; mount --bind /dev/$each dev/$each; done
  pivot_root . mnt; cd /; umount --lazy /mnt; mount --make-rshared /
  # The shell stays the first process, and reaps the orphans.
  "$@"; exit`;

/** Gives `root` to the unprivileged IDs, and runs a command there. Returns true if it succeeds. No process outlives it. */
export async function runUnprivileged(root: string, command: readonly string[]): Promise<boolean> {
  execFileSync('chown', ['-hR', `${FIRST_ID}:${FIRST_ID}`, root]);
  chmodSync(root, 0o700);
  const child = spawn('unshare', ['--user', 'sh', '-ec', AFTER_MAPPING, 'sh', ENTER, root, ...command], {
    uid: FIRST_ID,
    gid: FIRST_ID,
    cwd: '/',
    env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin:/opt/conda/bin', HOME: '/test' },
    stdio: ['pipe', 'inherit', 'inherit', 'pipe'],
  });
  child.stdio[3]?.once('data', () => {
    for (const map of ['uid_map', 'gid_map']) writeFileSync(`/proc/${child.pid}/${map}`, ID_MAP);
    child.stdin?.end('\n');
  });
  await once(child, 'exit');
  return child.exitCode === 0;
}

/** Throws unless `runUnprivileged` has started this process. */
export function assertIsolated(): void {
  const advice = 'this starts a kubelet, so run it only with pnpm test:long kubernetes';
  assert.equal(readFileSync('/proc/self/uid_map', 'utf8').trim().replaceAll(/ +/gu, ' '), ID_MAP, advice);
  assert.deepEqual([process.getuid?.(), process.ppid, Object.keys(networkInterfaces())], [0, 1, []], advice);
}
