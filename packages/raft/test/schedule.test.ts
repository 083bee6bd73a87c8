import { afterEach, expect, it, vi } from 'vitest';
import { schedule } from '../src/coordination/schedule.ts';

afterEach(() => void vi.useRealTimers());

const ZURICH = 'Europe/Zurich';

// All times are in UTC. Zurich changes its clock at 01:00 on March 28 and October 31.
it.each([
  ['30 2 * * *', ZURICH, '03-27T12:00', ['03-28T01:00', '03-29T00:30']],
  ['0,30 2,3 * * *', ZURICH, '03-28T00:00', ['03-28T01:00', '03-28T01:30', '03-29T00:00']],
  ['0 30 2 28 3 *', ZURICH, '01-01T00:00', ['03-28T01:00']],
  ['30 3 * * *', ZURICH, '03-27T12:00', ['03-28T01:30']],
  ['*/30 2 * * *', ZURICH, '03-27T12:00', ['03-29T00:00']],
  ['30 * * * *', ZURICH, '03-28T00:00', ['03-28T00:30', '03-28T01:30']],
  ['30 2 * * *', ZURICH, '10-30T12:00', ['10-31T00:30', '11-01T01:30']],
  ['30 2 * * *', ZURICH, '10-31T01:10', ['11-01T01:30']],
  ['0 3 * * *', ZURICH, '10-30T12:00', ['10-31T02:00']],
  ['*/5 * * * *', ZURICH, '10-31T00:58', ['10-31T01:00', '10-31T01:05']],
  ['*/30 2 * * *', ZURICH, '10-31T00:10', ['10-31T00:30', '10-31T01:00', '10-31T01:30', '11-01T01:00']],
  ['@hourly', ZURICH, '10-30T23:30', ['10-31T00:00', '10-31T01:00', '10-31T02:00']],
  ['30 1 * * *', 'America/New_York', '11-07T00:00', ['11-07T05:30', '11-08T06:30']],
  ['@daily', 'America/Havana', '03-13T12:00', ['03-14T05:00', '03-15T04:00']],
  ['15 2 * * *', 'Australia/Lord_Howe', '10-02T00:00', ['10-02T15:30', '10-03T15:15']],
  ['0 0 15 * 1', 'UTC', '01-01T00:00', ['02-15T00:00', '03-15T00:00']],
])('runs %s in %s after %s at the times that it announces', async (expression, timezone, now, times) => {
  const toDate = (time: string): Date => new Date(`2027-${time}Z`);
  const expected = times.map(toDate);
  vi.useFakeTimers({ now: toDate(now) });
  const runs: Date[] = [];
  const task = schedule(expression, ({ date }) => runs.push(date), { timezone });
  expect(task.getNextRuns(times.length)).toEqual(expected);
  expect(task.getNextRun()).toEqual(expected[0]);
  expect(task.msToNext()).toBe(Number(expected[0]) - Date.now());
  expect(expected.filter((date) => task.match(date))).toEqual(expected);
  await vi.advanceTimersByTimeAsync(Number(expected.at(-1)) - Date.now());
  await task.destroy();
  expect(runs).toEqual(expected);
});

it('does not match the repetition of a fixed time', async () => {
  const task = schedule('30 2 * * *', vi.fn(), { timezone: ZURICH });
  expect(task.match(new Date('2027-10-31T01:30Z'))).toBe(false);
  await task.destroy();
});

it('rejects an unknown time zone and an invalid expression', () => {
  expect(() => schedule('* * * * *', vi.fn(), { timezone: 'Mars/Olympus' })).toThrow('Mars/Olympus');
  expect(() => schedule('61 * * * *', vi.fn())).toThrow('61');
});
