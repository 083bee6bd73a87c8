/**
 * Gives each suite its own cgroup. It counts the CPU time of killed containers too, and keeps the systemd of one suite
 * away from the processes of another. With cgroup v1, it also gives each suite a fair share of the CPU: Linux can otherwise
 * schedule each container as a group, and a niceness has no effect between such groups.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { basename, join } from 'node:path';
import { capture } from '../../scripts/lib/workspace.mjs';
import { cpuSeconds } from '../../scripts/testing/cpu-time.ts';
import type { Lane } from './lanes.ts';
import { inRun } from './run-directory.ts';

/** A suite with containers has the most processes. The share of the background is enough that no download times out. */
const CPU_SHARES: Readonly<Record<Lane, number>> = {
  setup: 1024,
  members: 1024,
  containers: 1536,
  background: 160,
};
const BACKGROUND_NICENESS = 8;

/** Returns the cgroup of this run in each hierarchy that matters. Call it before this process has moved. */
function groupsOfRun(): string[] {
  const lines = readFileSync('/proc/self/cgroup', 'utf8').matchAll(
    /^\d+:(|name=systemd|cpu|cpu,cpuacct):(.*)$/gmu,
  );
  return [...lines]
    .flatMap(([, controllers = '', path = '']) => {
      const mounts = controllers === '' ? ['', 'unified'] : [controllers.replace('name=', '')];
      return mounts.map((mount) => join('/sys/fs/cgroup', mount, path));
    })
    .filter(
      (parent) => existsSync(join(parent, 'cgroup.procs')) && capture('test', ['-w', parent]).code === 0,
    )
    .map((parent) => join(parent, basename(inRun())));
}

/** Moves this process into the suite's cgroup. Returns a function that reads the suite's CPU seconds. */
export function confine(suite: string, lane: Lane): () => number {
  const groups = groupsOfRun().map((run) => join(run, suite));
  if (lane === 'background') setPriority(Math.max(getPriority(), BACKGROUND_NICENESS));
  for (const group of groups) {
    mkdirSync(group, { recursive: true });
    writeFileSync(join(group, 'cgroup.procs'), String(process.pid));
    const shares = join(group, 'cpu.shares');
    if (existsSync(shares)) writeFileSync(shares, String(CPU_SHARES[lane]));
  }
  return () => {
    const statistics = groups.map((group) => join(group, 'cpu.stat')).filter((file) => existsSync(file));
    const usage = /^usage_usec (\d+)/mu.exec(statistics.map((file) => readFileSync(file, 'utf8')).join(''));
    return usage === null ? cpuSeconds() : Number(usage[1]) / 1e6;
  };
}

/** Removes the empty cgroups of this run. */
export function removeCgroups(): void {
  for (const group of groupsOfRun()) capture('find', [group, '-type', 'd', '-delete']);
}
