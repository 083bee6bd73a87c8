/** Kernel parameters from /proc/sys (proc(5), sysctl(8)). */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { DeltaItem } from '@pact-journal/journal-state';
import { ifReadable, readText } from '../read.ts';
import { added, sortedByKey, type CaptureSource } from '../types.ts';
import { COMES_AND_GOES, comesAndGoes } from './interfaces.ts';

/** Counters, identifiers and statistics. They change by themselves, so they are not configuration. */
const VOLATILE: readonly RegExp[] = [
  /^fs\.(?:dentry-state|inode-state|inode-nr|file-nr|aio-nr)$/u,
  /^fs\.quota\./u,
  /^kernel\.(?:ns_last_pid|pty\.nr|tainted|perf_event_max_sample_rate|hung_task_detect_count)$/u,
  /^kernel\.random\.(?:uuid|boot_id|entropy_avail)$/u,
  /^net\.(?:netfilter\.)?nf_conntrack_count$/u,
  /^sunrpc\.transports$/u,
];

/** Keys and seeds. They help attackers. */
const SECRET: readonly RegExp[] = [
  /(?:^|\.)stable_secret$/u,
  /(?:^|\.)tcp_fastopen_key$/u,
  /(?:^|\.)netdev_rss_key$/u,
];

/** Directories of /proc/sys that are separate file systems or automount points. */
const FOREIGN: ReadonlySet<string> = new Set(['fs/binfmt_misc']);

/** Reading these changes something. */
const ACTIONS: ReadonlySet<string> = new Set(['vm.stat_refresh']);

/**
 * Returns all readable, permanent and harmless parameters. Names are written as in sysctl(8): dots separate the parts,
 * and a slash stands for a dot in a part.
 */
export function captureSysctls(source: CaptureSource): readonly DeltaItem[] {
  const top = join(source.root, 'proc/sys');
  const items: DeltaItem[] = [];
  walk(top, [], (path, parts) => {
    const key = parts.map((part) => part.replaceAll('.', '/')).join('.');
    if (ACTIONS.has(key)) return;
    const reason = reasonToLeaveOut(key);
    if (reason !== undefined) return void source.leftOut.add('kernel', reason);
    const value = readText(path)?.replace(/\n$/u, '').replaceAll('\0', '');
    if (value === undefined) source.leftOut.add('kernel', 'unreadable');
    else items.push(added(key, value));
  });
  return sortedByKey(items);
}

/** Returns undefined for a parameter that is permanent and harmless. */
export function reasonToLeaveOut(key: string): string | undefined {
  if (VOLATILE.some((pattern) => pattern.test(key))) return 'volatile';
  if (SECRET.some((pattern) => pattern.test(key))) return 'secret';
  // net.ipv4.conf.INTERFACE.forwarding and the like.
  const [first, , , name = ''] = key.split('.');
  return first === 'net' && comesAndGoes(name) ? COMES_AND_GOES : undefined;
}

function walk(
  folder: string,
  parts: readonly string[],
  visit: (path: string, parts: readonly string[]) => void,
): void {
  for (const entry of ifReadable(() => readdirSync(folder, { withFileTypes: true })) ?? []) {
    const path = join(folder, entry.name);
    const below = [...parts, entry.name];
    if (entry.isDirectory()) {
      if (!FOREIGN.has(below.join('/'))) walk(path, below, visit);
    } else if (entry.isFile() && isReadable(path)) {
      visit(path, below);
    }
  }
}

/** Write-only parameters such as `net.ipv4.route.flush` are triggers. Root could open them, so check the mode. */
function isReadable(path: string): boolean {
  return ifReadable(() => (lstatSync(path).mode & 0o444) !== 0) ?? false;
}
