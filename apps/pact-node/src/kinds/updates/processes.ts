/** Finds the programs and libraries that services have loaded, and decides which services can restart. */
import { groupedBy } from '../../scene.ts';
import type { Host } from '../../system/host.ts';
import { isOwnUnit } from '../../units/memory.ts';
import {
  DEPENDENTS,
  hasJob,
  isStopped,
  reachedFrom,
  showUnits,
  unitsIn,
  type UnitFacts,
} from '../../units/systemd.ts';
import { outputOf } from '../packages/manager.ts';
import { findExcluded } from './exclusions.ts';

export interface RunningService {
  readonly unit: string;
  /** As from `libraryKey`. */
  readonly files: readonly string[];
  /** False if a restart could disturb a job or a session, or break the system, or if the site has excluded it. */
  readonly canRestart: boolean;
  /** The running services that systemd restarts with it. */
  readonly dependents: readonly string[];
  /** systemd is about to start or stop it. */
  readonly isChanging: boolean;
}

/** Stands for systemd itself, which restarts with `daemon-reexec`. */
export const SERVICE_MANAGER = 'init.scope';

/** Their clients, connections, mounts, devices or guests do not survive a restart. This also applies without needrestart. */
const FRAGILE = [
  /^(?:dbus|(?:g|k|w|x|lx|no|sd|light)dm|slim\.|systemd-logind|elogind)/u,
  /^(?:network(?:ing)?\.|NetworkManager\.|ModemManager|wpa_supplicant|bluetooth|ifup@|wicked|openibd)/u,
  /^(?:bird|frr|quagga|openvpn|tinc|ipsec|\w+swan)/u,
  /^(?:gpfs|mmfs|lnet|lustre|beegfs-client|iscsi|zfs-fuse|nvidia-)/u,
  /^(?:docker|containerd|lxcfs|libvirt|virtlo|xendomains|systemd-nspawn@)/u,
  /^(?:rc-local|emergency|rescue|debug-shell|unattended-upgrades)/u,
];
/** The sessions of users, and the services of single connections. */
const OF_USERS = /^user@|^sshd?@/u;
/** NFS renames a deleted file while it is open. */
const REPLACED = String.raw`( \(deleted\)|/\.nfs[0-9a-f]+)$`;

/** Returns the same text for a path in a package and in a process. /lib can link to /usr/lib, and a manager unpacks to a temporary name. */
export const libraryKey = (path: string): string =>
  path.replace(/^\/usr(?=\/)/u, '').replace(/(?:\.dpkg-\w+|;[\da-f]{8})?(?: \(deleted\))?$/u, '');

/** Returns the matching lines of a file in /proc, by process. A hung process can block such a read, so a program with a time limit does it. */
async function search(
  { kernel, programs }: Host,
  pids: readonly string[],
  file: string,
  pattern: string,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const script = 'cd "$0" || exit 3; pattern=$1; shift; exec grep -asHE -e "$pattern" -- /dev/null $*';
  const paths = pids.map((pid) => `${pid}/${file}`);
  // The status is 2 if a process has ended meanwhile.
  const output = outputOf(
    await programs.run('sh', ['-c', script, kernel.proc, pattern, ...paths]),
    [0, 1, 2],
  );
  const rows = groupedBy([...output.matchAll(/^(\d+)\/\w+:(.*)/gmu)], ([, pid = '']) => pid);
  return new Map(Array.from(rows, ([pid, lines]) => [pid, lines.map(([, , line = '']) => line)]));
}

/** Returns the IDs of the processes of each service. */
async function processesOfServices(host: Host): Promise<ReadonlyMap<string, readonly string[]>> {
  const groups = await search(host, ['[0-9]*'], 'cgroup', '^(0:|[0-9]+:name=systemd):/.');
  const pathOf = (pid: string): string => groups.get(pid)?.[0]?.replace(/^[^/]*/u, '') ?? '';
  if (!groups.has('1')) throw new Error('cannot read the processes of the services');
  // In a container, the paths can begin with a unit of its host.
  const start = pathOf('1').lastIndexOf('/');
  const unitOf = (pid: string): string =>
    pid === '1'
      ? SERVICE_MANAGER
      : (/^(?:\/[^/]+\.slice)*\/_?([^/]+\.service)(?:\/|$)/u.exec(pathOf(pid).slice(start))?.[1] ?? '');
  return groupedBy(
    [...groups.keys()].filter((pid) => unitOf(pid) !== '' && !OF_USERS.test(unitOf(pid))),
    unitOf,
  );
}

/** slurmd and sshd leave jobs and sessions running when they stop, so only their main process belongs to the service. */
const sparesChildren = ({ KillMode }: UnitFacts): boolean => KillMode === 'process' || KillMode === 'none';

/** systemd's dynamic users and `nobody` are no people. */
const isPerson = (uid: number): boolean => uid >= 1_000 && (uid < 61_184 || uid > 65_535);

/** Returns true if stopping the unit would end a job or a login. `statuses`: the name and the user of each process. */
function hasUsers(
  unit: UnitFacts,
  pids: readonly string[],
  statuses: ReadonlyMap<string, readonly string[]>,
): boolean {
  const uidOf = (pid: string): number => Number(/^Uid:\s+(\d+)/u.exec(statuses.get(pid)?.[1] ?? '')?.[1]);
  const isSession = (pid: string): boolean =>
    /^Name:\s+(?:slurmstepd|login)$/u.test(statuses.get(pid)?.[0] ?? '');
  return (sparesChildren(unit) ? [unit.MainPID] : [unit.MainPID, ...pids]).some(
    (pid) => isSession(pid) || (isPerson(uidOf(pid)) && uidOf(pid) !== uidOf(unit.MainPID)),
  );
}

/**
 * Returns the services that have loaded such files, and the `named` ones. A task and a transient unit end by themselves, and can be
 * a user's job, so they are left out.
 */
export async function findServices(
  host: Host,
  which: 'all' | 'replaced',
  named: readonly string[] = [],
): Promise<readonly RunningService[]> {
  if (!host.hasSystemd) return [];
  const processes = await processesOfServices(host);
  const pids = [...processes.values()].flat();
  const maps = await search(
    host,
    pids,
    'maps',
    `^[^ ]+ ..x. [^/]* /(usr|opt|s?bin|lib[^/]*)/.*${which === 'all' ? '' : REPLACED}`,
  );
  const found = [...processes].filter(
    ([unit, own]) => named.includes(unit) || own.some((pid) => maps.has(pid)),
  );
  if (found.length === 0) return [];
  const dependentsOf = (unit: UnitFacts): readonly string[] => unitsIn(unit, DEPENDENTS);
  const lookup = await showUnits(
    host,
    found.map(([unit]) => unit),
    dependentsOf,
  );
  const statuses = await search(host, pids, 'status', '^(Name|Uid):');
  const countedOf = (unit: string): readonly string[] =>
    sparesChildren(lookup(unit)) && Number(lookup(unit).MainPID) > 0
      ? [lookup(unit).MainPID]
      : (processes.get(unit) ?? []);
  const restartedWith = (unit: string): readonly string[] =>
    reachedFrom(unit, lookup, dependentsOf).filter(
      (each) => each === unit || (each.endsWith('.service') && !isStopped(lookup(each))),
    );
  // needrestart excludes apt-get, which this program runs.
  const excluded = await findExcluded(
    host,
    new Map(
      found
        .flatMap(([unit]) => restartedWith(unit))
        .map((unit) => [unit, isOwnUnit(unit) ? [] : countedOf(unit)]),
    ),
  );
  const mustStay = (unit: string): boolean =>
    excluded.includes(unit) ||
    (lookup(unit).ActiveState === 'active' &&
      (FRAGILE.some((pattern) => pattern.test(unit)) ||
        OF_USERS.test(unit) ||
        unit.endsWith('.mount') ||
        lookup(unit).Transient === 'yes' ||
        hasUsers(lookup(unit), processes.get(unit) ?? [], statuses)));
  return found.flatMap(([unit]): readonly RunningService[] => {
    const facts = lookup(unit);
    const files = countedOf(unit)
      .flatMap((pid) => maps.get(pid) ?? [])
      .map((line) => libraryKey(line.slice(line.indexOf('/'))));
    if (unit === SERVICE_MANAGER)
      return [{ unit, files, canRestart: !excluded.includes(unit), dependents: [], isChanging: false }];
    const endsByItself =
      facts.Transient === 'yes' ||
      isStopped(facts) ||
      (facts.Type === 'oneshot' && facts.ActiveState !== 'active');
    if (endsByItself || (files.length === 0 && !named.includes(unit))) return [];
    const canRestart =
      facts.Type !== 'oneshot' &&
      ![facts.RefuseManualStart, facts.RefuseManualStop].includes('yes') &&
      !reachedFrom(unit, lookup, dependentsOf).some(mustStay);
    return [{ unit, files, canRestart, dependents: restartedWith(unit).slice(1), isChanging: hasJob(facts) }];
  });
}
