import { describe, expect, it } from 'vitest';
import { judgeJobs, type Evidence } from '../campaign/job-record.ts';
import { workingNodesIn } from '../campaign/nodes.ts';

/** Returns a line of Slurm's record. cpu001 gets the change at second 10. */
const line = (
  id: number,
  state: string,
  node: string,
  second: number,
  exit = '0:0',
  user = 'hpcuser',
): string =>
  `JobId=${id} UserId=${user}(2000) Name=queue JobState=${state} StartTime=2027-01-05T12:00:${second} NodeList=${node} Account= DerivedExitCode=0:0 ExitCode=${exit} `;

function fatesOf(lines: readonly string[], more: Partial<Evidence> = {}): Record<string, string> {
  const jobs = judgeJobs({
    record: lines.join('\n'),
    log: '',
    queued: new Map(),
    held: new Set(),
    cancelled: new Set(),
    canaries: new Map([['cpu001', Date.parse('2027-01-05T12:00:10.400Z')]]),
    ...more,
  });
  return Object.fromEntries(jobs.map(({ id, fate }) => [id, fate]));
}

describe("the campaign's record of users' jobs", () => {
  it('excuses only a job that already ran on the canary', () => {
    const lines = [
      line(1, 'FAILED', 'cpu001', 10, '0:9'),
      line(2, 'FAILED', 'cpu001', 11, '2:0'),
      line(3, 'NODE_FAIL', 'cpu002', 10),
    ];
    expect(fatesOf(lines)).toEqual({ 1: 'excused', 2: 'failed', 3: 'failed' });
  });

  it("blames no change for a user's own exit code or command, and ignores test jobs", () => {
    const lines = [
      line(1, 'FAILED', 'cpu002', 20, '42:0'),
      line(2, 'CANCELLED', 'cpu002', 20),
      line(3, 'CANCELLED', 'cpu002', 20),
      line(4, 'PENDING', 'cpu002', 20),
      line(5, 'FAILED', 'cpu002', 20, '1:0', 'pact-test'),
    ];
    const cancelled = new Set(['2']);
    expect(fatesOf(lines, { cancelled })).toEqual({
      1: 'completed',
      2: 'completed',
      3: 'failed',
      4: 'requeued',
    });
  });

  it('counts a held job even if it has completed after its release', () => {
    const lines = [line(1, 'PENDING', 'cpu001', 20), line(1, 'COMPLETED', 'cpu002', 40)];
    const more = { held: new Set(['1', '2']), queued: new Map([['2', 'alice']]) };
    expect(fatesOf(lines, more)).toEqual({ 1: 'held', 2: 'held' });
  });

  it('accepts preemption only by another user, also on the canary', () => {
    const lines = [line(8, 'PREEMPTED', 'cpu001', 10), line(9, 'PREEMPTED', 'cpu001', 10)];
    const log = `preempted JobId=7_1(8) has been requeued to reclaim resources for JobId=17
preempted JobId=7_2(9) has been requeued to reclaim resources for JobId=18`;
    const queued = new Map(Object.entries({ 17: 'olga', 18: 'pact-test' }));
    expect(fatesOf(lines, { log, queued })).toEqual({ 8: 'requeued', 9: 'preempted' });
  });

  it('reads host lists with short and full names', () => {
    expect(workingNodesIn('cpu[001,003-004].cluster.example.org,login1')).toEqual(['cpu001', 'cpu003']);
    expect(workingNodesIn('cpu002')).toEqual(['cpu002']);
  });
});
