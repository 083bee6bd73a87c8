/** Gives each container its own cgroup. Otherwise their systemds would manage each other's processes. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';

/** The cgroups of this process in which systemd tracks processes. A hybrid system has two such hierarchies. */
const PARENTS = readFileSync('/proc/self/cgroup', 'utf8')
  .split('\n')
  .flatMap((line) => {
    const [, controllers, path = ''] = /^\d+:(|name=systemd):(.*)$/u.exec(line) ?? [];
    if (controllers === undefined) return [];
    return (controllers === '' ? ['', 'unified'] : ['systemd']).map((name) =>
      join('/sys/fs/cgroup', name, path),
    );
  })
  .filter((group) => existsSync(join(group, 'cgroup.procs')));

/** The cgroups nest like the temporary directories, so a test's cgroup contains the cgroups of its groups. */
const pathOf = (directory: string): string => relative(tmpdir(), directory);

/** Returns arguments with which `sh` runs a command in a new cgroup. `directory` identifies this test. */
export function inNewCgroup(directory: string, name: string): string[] {
  const groups = PARENTS.map((parent) => join(parent, pathOf(directory), name));
  for (const group of groups) mkdirSync(group, { recursive: true });
  const moves = groups.map((group) => `echo 0 >${group}/cgroup.procs; `).join('');
  return ['-ec', `${moves}exec "$@"`, 'sh'];
}

/** Returns the CPU time of all processes of a container's first boot, in seconds. */
export function cpuSecondsOf(directory: string, name: string): number {
  const path = PARENTS.map((parent) => join(parent, pathOf(directory), `${name}-1`, 'cpu.stat')).find(
    existsSync,
  );
  if (path === undefined) throw new Error('this machine has no cgroup2 that counts the CPU time');
  return Number(/^usage_usec (\d+)/mu.exec(readFileSync(path, 'utf8'))?.[1]) / 1e6;
}

/** Removes all cgroups of this test. Their processes must have ended. */
export function removeCgroups(directory: string): void {
  for (const parent of PARENTS) remove(join(parent, pathOf(directory)));
}

function remove(group: string): void {
  if (!existsSync(group)) return;
  for (const entry of readdirSync(group, { withFileTypes: true }))
    if (entry.isDirectory()) remove(join(group, entry.name));
  rmdirSync(group);
}
