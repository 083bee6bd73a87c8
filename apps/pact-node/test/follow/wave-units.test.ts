/** A failed unit is reported with the end of its log. */
import { expect, test } from 'vitest';
import { checkUnits } from '../../src/follow/wave-units.ts';

const CAUSE = 'error: Parsing error at unrecognized key: SlurmdTimeot';
const FAILED = 'Failed to start slurmd.service - Slurm node daemon.';

/** Returns the lines of the report, if journalctl has this result. */
async function reportWith(log: { status: number; stdout: string; output: string }) {
  const facts = 'Id=slurmd.service\nActiveState=failed\nSubState=failed\nNRestarts=0\n';
  const run = (program: string) =>
    Promise.resolve(program === 'journalctl' ? log : { status: 0, stdout: facts, output: facts });
  const units = { started: ['slurmd.service'], named: [] };
  const check = await checkUnits({ programs: { run } } as never, units, {});
  return check?.text.split('\n').slice(0, -1);
}

test("the processes of running jobs do not hide the cause of slurmd's failure", async () => {
  const leftovers = Array.from(
    { length: 100 },
    (_, pid) => `slurmd.service: Unit process ${String(pid)} (sleep) remains running after unit stopped.`,
  );
  const stdout = `${[CAUSE, ...leftovers, FAILED].join('\n')}\n`;
  const report = await reportWith({ status: 0, stdout, output: stdout.slice(-4_096) });
  expect(report).toEqual(['slurmd.service does not run', CAUSE, FAILED]);
});

test('the report says why the log is missing', async () => {
  const report = await reportWith({ status: 1, stdout: '', output: 'Failed to open journal\n' });
  expect(report).toEqual(['slurmd.service does not run', 'Failed to open journal']);
});
