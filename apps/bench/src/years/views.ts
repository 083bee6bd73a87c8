/** `pnpm bench years --entries`: runs `status` and `log --changes` on logs of several lengths, in turns. */
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../../../../packages/journal-cli/src/index.ts';
import { CLI } from '../commit/journal.ts';
import { inChild } from '../journal-load/child.ts';
import { median, print, round, thousands, type BenchReport } from '../report.ts';
import { startMember, type RunningMember } from './member.ts';
import { writeRolloutHistory } from './rollout-history.ts';
import { nodeName } from './site.ts';

const CALLS_PER_ROUND = 20;
const PATIENCE = { attemptTimeoutMs: 120_000, deadlineMs: 120_000 };
const STATUS = {
  line: 'status',
  expected: /site hpc: .* of 100 nodes\n +1 overridden .* is paused since/su,
  commits: false,
};
const CASES = {
  status: STATUS,
  changes: {
    line: 'log --changes -n 20',
    expected: /^(?:.* (?:committed|paused|reverted) .*\n){20}$/u,
    commits: false,
  },
  status_after_commit: { ...STATUS, commits: true },
};

/** Unlike `cpuSeconds`, it is exact enough for one call, but omits the threads that have ended. */
export const threadsCpuMs = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`).reduce(
    (sum, id) => sum + parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8')) / 1e6,
    0,
  );

interface Sample {
  readonly ms: number;
  readonly cpuMs: number;
}

async function call(
  { client, endpoint, pid }: RunningMember,
  { commits, expected, line }: typeof STATUS,
): Promise<Sample> {
  if (commits) await client.commit({ node: nodeName(0) }, { kernel: { 'kernel.panic': String(Date.now()) } });
  let output = '';
  const sink = { write: (text: string | Uint8Array): boolean => Boolean((output += String(text))) };
  const [cpuMs, startedMs] = [threadsCpuMs(pid), performance.now()];
  const code = await runCommand(
    line.split(' '),
    { stdin: process.stdin, stdout: sink, stderr: sink },
    { PACT_ENDPOINT: endpoint },
  );
  const sample = { ms: performance.now() - startedMs, cpuMs: threadsCpuMs(pid) - cpuMs };
  if (code !== 0 || !expected.test(output) || output.includes('could not be checked'))
    throw new Error(`"${line}" has an unexpected result:\n${output}`);
  return sample;
}

/** Returns a data directory with its index. */
async function prepare(folder: string, entries: number): Promise<string> {
  const [dataDir, draft] = [join(folder, `${entries}-entries`), join(folder, 'draft')];
  if (existsSync(dataDir)) return dataDir;
  rmSync(draft, { recursive: true, force: true });
  await inChild(join(import.meta.dirname, 'rollout-history.ts'), writeRolloutHistory, entries, draft);
  const member = await startMember(CLI, draft);
  await leads(member)
    .then(() => member.indexed())
    .finally(() => member.stop());
  renameSync(draft, dataDir);
  print(`${thousands(entries)} entries are written`);
  return dataDir;
}

/** Resolves when the member leads, because only a leader lists rollouts. */
const leads = ({ client }: RunningMember): Promise<unknown> => client.changes.rollouts.list({}, PATIENCE);

export async function compareViews(
  folder: string,
  sizes: readonly number[],
  rounds: number,
): Promise<BenchReport> {
  const [prepared, members]: [string[], RunningMember[]] = [[], []];
  const [ours, ratios]: [Record<string, readonly number[]>, Record<string, number>] = [
    { entries: sizes },
    {},
  ];
  const report = (name: string, values: readonly number[]): void => {
    const growth = (values.at(-1) ?? 0) / (values[0] ?? 0);
    [ours[name], ratios[name]] = [values.map((each) => round(each)), round(1 / growth)];
    print(`${name.padEnd(34)} ${ours[name].join(', ')}: ${round(growth)} times as long`);
  };
  for (const entries of sizes) prepared.push(await prepare(folder, entries));
  // The commits of this run must not reach the kept logs.
  const copies = mkdtempSync(join(folder, 'copies-'));
  try {
    const firstCpuMs: number[] = [];
    for (const dataDir of rounds === 0 ? [] : prepared) {
      const copy = join(copies, String(members.length));
      cpSync(dataDir, copy, { recursive: true });
      const member = await startMember(CLI, copy);
      members.push(member);
      await leads(member);
      const cpuMs = threadsCpuMs(member.pid);
      await member.client.changes.rollouts.overview(PATIENCE);
      firstCpuMs.push(threadsCpuMs(member.pid) - cpuMs);
    }
    if (rounds > 0) report('first_overview_cpu_ms', firstCpuMs);
    for (const [name, each] of rounds === 0 ? [] : Object.entries(CASES)) {
      const samples = members.map((): Sample[] => []);
      for (let left = rounds * CALLS_PER_ROUND; left > 0; left -= 1)
        for (const [at, member] of members.entries()) samples[at]?.push(await call(member, each));
      report(
        `${name}_ms`,
        samples.map((all) => median(all.map(({ ms }) => ms))),
      );
      report(
        `${name}_cpu_ms`,
        samples.map((all) => median(all.map(({ cpuMs }) => cpuMs))),
      );
      report(
        `${name}_mean_cpu_ms`,
        samples.map((all) => all.reduce((sum, { cpuMs }) => sum + cpuMs, 0) / all.length),
      );
    }
    return { ours, peer: null, ratios };
  } finally {
    for (const member of members) await member.stop();
    rmSync(copies, { recursive: true, force: true });
  }
}
