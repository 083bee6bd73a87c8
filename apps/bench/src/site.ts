/**
 * `pnpm bench site [--nodes 10000] [--times 10]`: plans and applies a site whose nodes have their own addresses, with a hosts
 * template, on three members. Then does the same for `times` as many nodes in a new cluster. Also counts elections.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CLI, startJournal } from './commit/journal.ts';
import { readOptions } from './options.ts';
import { print, round, thousands, type BenchReport } from './report.ts';

const HOSTS = '{% for n in nodes %}{{ n.address }} {{ n.name }}\n{% endfor %}';

interface SiteFigures {
  readonly nodes: number;
  readonly plan_s: number;
  readonly apply_s: number;
  /** The plan of the same site afterwards, which is empty. */
  readonly plan_again_s: number;
  readonly entries: number;
  readonly elections: number;
  /** The items that `apply` reported as missing from the archives. */
  readonly warnings: number;
}

export async function run(args: readonly string[]): Promise<BenchReport> {
  const { nodes, times } = readOptions(args, { nodes: 10_000, times: 10 });
  const small = await measure(nodes);
  if (times <= 1) return { ours: { small }, peer: null, ratios: {} };
  const large = await measure(nodes * times);
  const growth = (large.plan_s + large.apply_s) / (small.plan_s + small.apply_s);
  print(`${String(times)} times as many nodes take ${String(round(growth))} times as long`);
  return { ours: { small, large }, peer: null, ratios: { nodes_to_time: round(times / growth) } };
}

function siteOf(count: number): string {
  const name = (number: number): string => String(number).padStart(6, '0');
  const own = Array.from({ length: count }, (_, at) => {
    const address = [10, 1 + Math.floor(at / 62_500), Math.floor(at / 250) % 250, 1 + (at % 250)].join('.');
    return `[nodes.n${name(at + 1)}.network]\neth0 = "ip=${address}/8"\n`;
  });
  const hosts = `[global.files."/etc/hosts"]\ntemplate = true\ncontent = ${JSON.stringify(HOSTS)}\n`;
  const members = `[vclusters.compute]\nnodes = "n[${name(1)}-${name(count)}]"\nnetwork.eth0 = "mtu=9000 gateway=10.0.0.1"\n`;
  return [hosts, members, ...own].join('');
}

async function measure(nodes: number): Promise<SiteFigures> {
  const folder = mkdtempSync(join(tmpdir(), 'pact-bench-site-'));
  writeFileSync(join(folder, 'site.toml'), siteOf(nodes));
  const cluster = await startJournal(3);
  const command = async (
    ...args: readonly string[]
  ): Promise<{ readonly seconds: number; readonly stdout: string; readonly stderr: string }> => {
    const startedMs = performance.now();
    const output = await promisify(execFile)(
      process.execPath,
      [...CLI, '--endpoint', cluster.leader, ...args],
      { maxBuffer: 2 ** 28 },
    ).catch((error: { readonly code: number; readonly stdout: string; readonly stderr: string }) => {
      // A plan with changes exits with 6.
      if (error.code === 6) return error;
      throw new Error(error.stderr);
    });
    return {
      seconds: round((performance.now() - startedMs) / 1000),
      stdout: output.stdout,
      stderr: output.stderr,
    };
  };
  const status = async (): Promise<{ readonly term: number; readonly entries: number }> =>
    JSON.parse((await command('status', '--json')).stdout) as { term: number; entries: number };
  try {
    const before = await status();
    const [plan, apply, again] = [
      await command('apply', folder, '--plan'),
      await command('apply', folder),
      await command('apply', folder, '--plan'),
    ];
    if (again.stdout !== 'nothing to change\n') throw new Error('the plan is not empty after apply');
    const after = await status();
    const figures = {
      nodes,
      plan_s: plan.seconds,
      apply_s: apply.seconds,
      plan_again_s: again.seconds,
      entries: after.entries,
      elections: after.term - before.term,
      warnings: apply.stderr.split('warning:').length - 1,
    };
    print(
      `${thousands(nodes)} nodes: plan ${String(plan.seconds)} s, apply ${String(apply.seconds)} s, empty plan ${String(again.seconds)} s; entries: ${String(figures.entries)}, elections: ${String(figures.elections)}, warnings: ${String(figures.warnings)}`,
    );
    return figures;
  } finally {
    await cluster.stop();
    rmSync(folder, { recursive: true });
  }
}
