/**
 * `startup`: compares an installed `pact-journal status` with an empty Node process, in turns.
 * Options: `--rounds N` (30). `--program FILE` measures another installed command, such as `bin/pact-journal` of a release.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { startJournal } from './commit/journal.ts';
import { readOptions } from './options.ts';
import { median, print, round, type BenchReport } from './report.ts';

const BUILT = join(import.meta.dirname, '../../../packages/journal-cli/dist/bin.js');
/** Node cannot read the CPU time of a child process, so bash measures it. */
const TIMED = 'TIMEFORMAT="%3R %3U %3S"; { time "$@" >/dev/null 2>&3; } 3>&2 2>&1';

export async function run(args: readonly string[]): Promise<BenchReport> {
  const { rounds, program } = readOptions(args, { rounds: 30, program: BUILT });
  const journal = await startJournal(1);
  const cache = mkdtempSync(join(tmpdir(), 'pact-bench-cache-'));
  const env = { PATH: `${dirname(process.execPath)}:/usr/bin:/bin`, PACT_ENDPOINT: journal.leader };
  const cases = [
    ['empty Node', ['node', '/dev/null'], env],
    ['status', [program, 'status'], { ...env, XDG_CACHE_HOME: cache }],
    ['status without a cache', [program, 'status'], env],
  ] as const;
  const samples = cases.map(() => ({ wall: [] as number[], CPU: [] as number[] }));
  try {
    for (let at = 0; at < rounds; at += 1)
      cases.forEach(([, command, env], which) => {
        const times = execFileSync('bash', ['--norc', '-c', TIMED, 'bash', ...command], {
          env,
          encoding: 'utf8',
        });
        const [wall = 0, user = 0, system = 0] = times.split(' ').map((text) => 1_000 * Number(text));
        samples[which]?.wall.push(wall);
        samples[which]?.CPU.push(user + system);
      });
  } finally {
    await journal.stop();
    rmSync(cache, { recursive: true });
  }
  const ours: Record<string, number> = {};
  for (const kind of ['CPU', 'wall'] as const)
    cases.forEach(([name], which) => {
      const [ms = 0, emptyMs = 0] = [which, 0].map((at) => median(samples[at]?.[kind] ?? []));
      ours[`${name}, ${kind} ms`] = ms;
      print(`${`${name}, ${kind} time`.padEnd(34)} ${round(ms)} ms, ${round(ms / emptyMs)} x empty Node`);
    });
  return { ours, peer: null, ratios: {} };
}
