/**
 * `pnpm bench changes [--nodes 10000] [--rounds 3] [--skip-curl]`: nodes wait for one complete member like `pact-node watch`, each with its
 * own certificate, address and connection. Measures when the last one learns of a commit, and when it has its new bundle.
 * The real curl measures the bytes of a check, which takes 90 s. The benchmark needs Go, and as many open files as nodes.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readOptions } from '../options.ts';
import { requireGo, startGenerator } from '../power-cut/generator.ts';
import { startMembers, type Members } from '../power-cut/members.ts';
import { familyMemoryMib } from '../power-cut/process-tree.ts';
import { nodeName, nodeRange } from '../power-cut/site.ts';
import { median, print, round, thousands, type BenchReport } from '../report.ts';
import { makeCertificates } from '../secured/server.ts';
import { bytesPerCheck } from './curl.ts';

const LIMIT_S = 5;
const CHECK_BYTES_MAX = 2_000;
export const CONNECTING_AT_ONCE = 50;

export function siteOf(count: number): string {
  return `[vclusters.compute]
nodes = "${nodeRange(count)}"
kernel.vm.swappiness = 1
services.slurmd = "enabled"
network.eth0 = "ip=dhcp mtu=9000"
files."/etc/motd" = { content = "This is {{ node.name }}.", template = true }
files."/etc/nodes" = { content = "{{ nodes | hostlist }}", template = true }
`;
}

export async function run(args: readonly string[]): Promise<BenchReport> {
  const options = readOptions(args, { nodes: 10_000, rounds: 3, 'skip-curl': false });
  const { nodes: count, rounds } = options;
  await requireGo();
  const folder = mkdtempSync(join(tmpdir(), 'pact-bench-changes-'));
  const certs = join(folder, 'certs');
  const curlNode = nodeName(count + 1);
  await makeCertificates(certs, ['--members=1', `--node=${curlNode}`]);
  const generator = await startGenerator(folder, certs, count);
  const members = await startMembers(folder, certs, 1);
  try {
    writeFileSync(join(folder, 'site.toml'), siteOf(count + 1));
    await members.command('apply', join(folder, 'site.toml'));
    const bytes = options['skip-curl'] ? null : await bytesPerCheck(members.leaderPort, certs, curlNode);
    const load = { ports: members.ports, nodes: count, concurrency: CONNECTING_AT_ONCE };

    const measure = async (
      command: (round: number) => readonly string[],
    ): Promise<Record<string, number>> => {
      const [learned, fetched]: [number[], number[]] = [[], []];
      for (let at = 0; at < rounds; at += 1) {
        const { learnedMs, fetchedMs } = await generator.wait(load, () => members.command(...command(at)));
        // The entry has the time of its commit, so the start of the command does not count.
        const committedMs = await newestEntryMs(members);
        learned.push((learnedMs - committedMs) / 1_000);
        fetched.push((fetchedMs - committedMs) / 1_000);
      }
      return { learned_s: round(median(learned)), fetched_s: round(median(fetched)) };
    };
    const commit = await measure((at) => [
      'set',
      'kernel',
      'vm.swappiness',
      String(10 + at),
      '--vcluster=compute',
    ]);
    const template = await measure((at) => ['node', 'assign', `new${String(at)}`, 'compute', '--create']);
    const memory_mib = Math.round(await familyMemoryMib(members.pids[0] ?? 0));
    print(`${thousands(count)} nodes wait, and the member uses ${String(memory_mib)} MiB`);
    for (const [what, { learned_s, fetched_s }] of Object.entries({
      'a commit': commit,
      'a new node in a template': template,
    }))
      print(
        `${what}: the last node knows after ${String(learned_s)} s, and has its bundle after ${String(fetched_s)} s`,
      );
    if (bytes !== null) print(`a check without a change transfers ${String(bytes)} bytes`);
    const ratios = {
      limit_to_learned: round(LIMIT_S / (commit['learned_s'] ?? Infinity)),
      ...(bytes === null ? {} : { limit_to_bytes: round(CHECK_BYTES_MAX / bytes) }),
    };
    return {
      ours: { nodes: count, commit, template, bytes_per_check: bytes, memory_mib },
      peer: null,
      ratios,
    };
  } finally {
    await generator.stop();
    await members.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function newestEntryMs(members: Members): Promise<number> {
  const stdout = await members.command('log', '--limit=1', '--json');
  return Date.parse((JSON.parse(stdout) as { readonly timestamp: string }).timestamp);
}
