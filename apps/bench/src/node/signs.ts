/** The CPU time of the vital signs. It needs a node with systemd and sshd, so the cluster test measures it. */
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { print, round, type BenchReport } from '../report.ts';

const ADDED_S_MAX = 0.5;
const RESULT = /^(.+): ([\d.]+) s of CPU without the signs, and ([\d.]+) s with them$/gmu;

export function measureSigns(): BenchReport {
  const output = execFileSync('npm', ['run', '--silent', 'test:cluster', '--', '--signs-cost'], {
    cwd: resolve(import.meta.dirname, '../../../..'),
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [ours, ratios]: [Record<string, number>, Record<string, number>] = [{}, {}];
  for (const [line, work = '', without, withSigns] of output.matchAll(RESULT)) {
    const [key, addedS] = [work.replaceAll(' ', '_'), Number(withSigns) - Number(without)];
    print(line);
    ours[`signs_add_to_${key}`] = round(addedS);
    ratios[`limit_to_${key}`] = round(ADDED_S_MAX / Math.max(addedS, 0.01));
  }
  return { ours, peer: {}, ratios };
}
