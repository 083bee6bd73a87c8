/**
 * `pnpm bench idle`: the memory and the CPU time of three empty members and of three empty etcd servers, without any client.
 * `--seconds 30`: the time until the memory is read. The second half of it counts for the CPU time.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startEtcd } from './commit/etcd.ts';
import { readOptions } from './options.ts';
import { startMembers } from './power-cut/members.ts';
import { familyMemoryMib, treeCpuMs } from './power-cut/process-tree.ts';
import { median, print, round, type BenchReport } from './report.ts';
import { requireDebianPackages } from './requirements.ts';
import { startIssuer } from './secured/issuer.ts';
import { makeCertificates } from './secured/server.ts';

type IdleFigures = Readonly<Record<'memory_mib' | 'core_percent', number>>;

/** Returns the median memory and the mean CPU load of the servers, each with its workers. */
async function measure(name: string, pids: readonly number[], seconds: number): Promise<IdleFigures> {
  const halfMs = seconds * 500;
  await sleep(halfMs);
  const cpuMs = treeCpuMs(pids);
  await sleep(halfMs);
  const core_percent = round((100 * (treeCpuMs(pids) - cpuMs)) / halfMs / pids.length, 2);
  const memory_mib = round(median(await Promise.all(pids.map(familyMemoryMib))));
  print(`${name.padEnd(8)} ${memory_mib} MiB and ${core_percent} % of a core per server`);
  return { memory_mib, core_percent };
}

export async function run(args: readonly string[]): Promise<BenchReport> {
  const { seconds } = readOptions(args, { seconds: 30 });
  requireDebianPackages({ etcd: 'etcd-server' });
  const folder = mkdtempSync(join(tmpdir(), 'pact-bench-idle-'));
  const running: { stop(): Promise<void> }[] = [];
  try {
    const certs = join(folder, 'certs');
    await makeCertificates(certs, ['--members=3']);
    const issuer = await startIssuer();
    running.unshift(issuer);
    const members = await startMembers(folder, certs, 3, [`--auth-issuer=${issuer.url}`]);
    running.unshift(members);
    const etcd = await startEtcd();
    running.unshift(etcd);
    const [ours, peer] = await Promise.all([
      measure('journal', members.pids, seconds),
      measure('etcd', etcd.pids, seconds),
    ]);
    return { ours, peer, ratios: { memory: round(peer.memory_mib / ours.memory_mib) } };
  } finally {
    for (const part of running) await part.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
