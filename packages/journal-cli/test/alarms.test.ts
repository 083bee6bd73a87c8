import { expect, test } from 'vitest';
import { alarmLines } from '../src/output/alarms.ts';

const alarm = (code: string, node_id: number, day: number, message: string) => ({
  code,
  node_id,
  since: `2027-01-0${day}T00:00:00.000Z`,
  message,
});

test('the same alarm on several members is one case', () => {
  expect(alarmLines([1, 2].map((id) => alarm('staleEmergency', id, 1, 'end it')))).toEqual([
    'staleEmergency on members 1, 2 since 2027-01-01 00:00:00: end it',
  ]);
});

test('each kind of alarm gets one line, with a count and the newest case', () => {
  const alarms = [1, 2].flatMap((id) => [
    ...[1, 3, 2].map((day) => alarm('undoUnconfirmed', id, day, `undo ${day}`)),
    alarm('diskLow', id, id, `disk ${id}`),
  ]);
  expect(alarmLines(alarms)).toEqual([
    'undoUnconfirmed on members 1, 2 (3 cases, see --json), the newest since 2027-01-03 00:00:00: undo 3',
    'diskLow on members 1, 2 (2 cases, see --json), the newest on member 2 since 2027-01-02 00:00:00: disk 2',
  ]);
});
