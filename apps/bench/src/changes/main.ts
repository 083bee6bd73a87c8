/**
 * `pnpm bench changes [--nodes 10000] [--rounds 3]`: nodes wait for one complete member like `pact-node watch`, each with its
 * own certificate, address and connection. Measures when the last one learns of a commit, and when it has its new bundle.
 * The real curl measures the bytes of a check. The benchmark needs as many open files as nodes.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CLI, startServer } from '../commit/journal.ts';
import { memoryMib } from '../commit/processes.ts';
import { readOptions } from '../options.ts';
import { median, print, round, thousands, type BenchReport } from '../report.ts';
import { makeCertificates } from '../secured/server.ts';
import { bytesPerCheck } from './curl.ts';
import { WaitingNode, nodeCertificates } from './nodes.ts';

const LIMIT_S = 5;
const CHECK_BYTES_MAX = 2_000;
const CONNECTING_AT_ONCE = 50;

const nameOf = (at: number): string => `n${String(at).padStart(6, '0')}`;

function siteOf(count: number): string {
  const nodes = `n[${nameOf(0).slice(1)}-${nameOf(count).slice(1)}]`;
  return `[vclusters.compute]
nodes = "${nodes}"
kernel.vm.swappiness = 1
services.slurmd = "enabled"
network.eth0 = "ip=dhcp mtu=9000"
files."/etc/motd" = { content = "This is {{ node.name }}.", template = true }
files."/etc/nodes" = { content = "{{ nodes | hostlist }}", template = true }
`;
}

export async function run(args: readonly string[]): Promise<BenchReport> {
  const { nodes: count, rounds } = readOptions(args, { nodes: 10_000, rounds: 3 });
  const folder = mkdtempSync(join(tmpdir(), 'pact-bench-changes-'));
  const certs = join(folder, 'certs');
  const { ca, cert, key } = await makeCertificates(certs);
  const tls = [`--tls-cert=${cert}`, `--tls-key=${key}`, `--tls-client-ca=${join(certs, 'client-ca.pem')}`];
  const server = await startServer(join(folder, 'data'), tls);
  const pact = (...command: readonly string[]): Promise<unknown> =>
    promisify(execFile)(process.execPath, [
      ...CLI,
      `--endpoint=unix:${folder}/data/local/socket`,
      ...command,
    ]);
  const nodes: WaitingNode[] = [];
  try {
    writeFileSync(join(folder, 'site.toml'), siteOf(count));
    await pact('apply', join(folder, 'site.toml'));
    const identityOf = nodeCertificates(certs);
    const connectNext = async (): Promise<void> => {
      while (nodes.length < count) {
        const node = new WaitingNode(server.port, nodes.length, identityOf(nameOf(nodes.length)));
        nodes.push(node);
        await node.fetch();
      }
    };
    await Promise.all(Array.from({ length: CONNECTING_AT_ONCE }, connectNext));
    const bytes = await bytesPerCheck(server.port, folder, ca, identityOf(nameOf(count)));

    const measure = async (
      command: (round: number) => readonly string[],
    ): Promise<Record<string, number>> => {
      const [learned, fetched]: [number[], number[]] = [[], []];
      for (let at = 0; at < rounds; at += 1) {
        const changes = nodes.map((node) => node.change());
        await Promise.all(nodes.map((node) => node.ping()));
        await pact(...command(at));
        const times = await Promise.all(changes);
        // The entry has the time of its commit, so the start of the command does not count.
        const committedMs = await newestEntryMs(pact);
        learned.push((Math.max(...times.map(({ learnedMs }) => learnedMs)) - committedMs) / 1_000);
        fetched.push((Math.max(...times.map(({ fetchedMs }) => fetchedMs)) - committedMs) / 1_000);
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
    const memory_mib = Math.round(memoryMib(server.pid, 'VmRSS'));
    print(`${thousands(count)} nodes wait, and the member uses ${String(memory_mib)} MiB`);
    for (const [what, { learned_s, fetched_s }] of Object.entries({
      'a commit': commit,
      'a new node in a template': template,
    }))
      print(
        `${what}: the last node knows after ${String(learned_s)} s, and has its bundle after ${String(fetched_s)} s`,
      );
    print(`a check without a change transfers ${String(bytes)} bytes`);
    const ratios = {
      limit_to_learned: round(LIMIT_S / (commit['learned_s'] ?? Infinity)),
      limit_to_bytes: round(CHECK_BYTES_MAX / bytes),
    };
    return {
      ours: { nodes: count, commit, template, bytes_per_check: bytes, memory_mib },
      peer: null,
      ratios,
    };
  } finally {
    for (const node of nodes) node.close();
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function newestEntryMs(pact: (...command: readonly string[]) => Promise<unknown>): Promise<number> {
  const { stdout } = (await pact('log', '--limit=1', '--json')) as { readonly stdout: string };
  return Date.parse((JSON.parse(stdout) as { readonly timestamp: string }).timestamp);
}
