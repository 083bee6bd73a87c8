/** The CPU time of the vital signs. It needs a node with systemd and sshd, so the cluster test measures it. */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { print, round, type BenchReport } from '../report.ts';
import { mayInstall, RequirementError } from '../requirements.ts';

const ADDED_S_MAX = 0.5;
const RESULT = /^(.+): ([\d.]+) s of CPU without the signs, and ([\d.]+) s with them$/gmu;

export function measureSigns(): BenchReport {
  const { status, stdout: output } = spawnSync(
    'npm',
    ['run', '--silent', 'test:long', '--', 'cluster', '--signs-cost'],
    {
      cwd: resolve(import.meta.dirname, '../../../..'),
      env: mayInstall() ? process.env : { ...process.env, PACT_TEST_NO_INSTALL: '1' },
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  if (status !== 0) throw new RequirementError('the cluster test has failed: see its output above');
  const [ours, ratios]: [Record<string, number>, Record<string, number>] = [{}, {}];
  for (const [line, work = '', without, withSigns] of output.matchAll(RESULT)) {
    const [key, addedS] = [work.replaceAll(' ', '_'), Number(withSigns) - Number(without)];
    print(line);
    ours[`signs_add_to_${key}`] = round(addedS);
    ratios[`limit_to_${key}`] = round(ADDED_S_MAX / Math.max(addedS, 0.01));
  }
  return { ours, peer: {}, ratios };
}
