/** A failed unit is reported with the end of its log. */
import { expect, test } from 'vitest';
import { checkUnits } from '../../src/follow/wave-units.ts';

const CAUSE = 'error: Parsing error at unrecognized key: SlurmdTimeot';
const FAILED = 'Failed to start slurmd.service - Slurm node daemon.';

test("the processes of running jobs do not hide the cause of slurmd's failure", async () => {
  const leftovers = Array.from(
    { length: 100 },
    (_, pid) => `slurmd.service: Unit process ${String(pid)} (sleep) remains running after unit stopped.`,
  );
  const run = (program: string) => {
    const lines =
      program === 'journalctl'
        ? [CAUSE, ...leftovers, FAILED]
        : ['Id=slurmd.service', 'ActiveState=failed', 'SubState=failed', 'NRestarts=0'];
    const stdout = `${lines.join('\n')}\n`;
    return Promise.resolve({ status: 0, stdout, output: stdout.slice(-4_096) });
  };
  const units = { started: ['slurmd.service'], named: [] };
  const check = await checkUnits({ programs: { run } } as never, units, {});
  expect(check?.text.split('\n').slice(0, 3)).toEqual(['slurmd.service does not run', CAUSE, FAILED]);
});
