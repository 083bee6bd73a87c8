/** Tests the log lines about alarms, connections and refusals. */
import { pino } from 'pino';
import { afterEach, expect, test, vi } from 'vitest';
import { RefusalLog } from '@pact-journal/journal-auth/internal/access';
import { logAlarms } from '../../../src/server/alarms/alarm-log.ts';
import { Alarms } from '../../../src/server/alarms/alarms.ts';
import { logDataLoss } from '../../../src/server/raft/member-participation.ts';
import { PeerEventLog } from '../../../src/server/raft/peer-events.ts';

const lines: Record<string, unknown>[] = [];
const log = pino(
  { formatters: { level: (level) => ({ level }) } },
  { write: (line: string) => void lines.push(JSON.parse(line) as Record<string, unknown>) },
);

afterEach(() => {
  lines.length = 0;
  vi.useRealTimers();
});

test('an alarm is logged once when it starts, and once when it ends', () => {
  vi.useFakeTimers();
  const alarms = new Alarms();
  const stop = new AbortController();
  logAlarms({ alarms: () => alarms.list(), log, signal: stop.signal });
  alarms.raise('diskLow', '2 GiB are left');
  vi.advanceTimersByTime(5_000);
  alarms.raise('diskLow', '1 GiB is left');
  vi.advanceTimersByTime(5_000);
  alarms.clear('diskLow');
  vi.advanceTimersByTime(5_000);
  stop.abort();
  expect(lines).toMatchObject([
    { level: 'warn', alarm: 'diskLow', msg: '2 GiB are left' },
    { level: 'warn', alarm: 'diskLow', msg: 'alarm ended: 1 GiB is left' },
  ]);
});

test('lost data is logged once, even if the member recovers at once', () => {
  let report: (participation: { waiting: string | undefined }) => void = () => undefined;
  const on = (_event: string, listener: typeof report): void => {
    report = listener;
  };
  logDataLoss({ on, status: () => ({ participation: { waiting: 'starting' } }) } as never, log);
  for (const waiting of ['dataLost', 'dataLost', undefined]) report({ waiting });
  expect(lines).toMatchObject([{ level: 'warn' }]);
  expect(lines[0]?.['msg']).toContain('an old copy');
});

test('the loss of a member is logged once, even if it had several connections', () => {
  const peers = new PeerEventLog(new Alarms(), log);
  const connected = (lane: 'control' | 'bulk') =>
    peers.observe({ type: 'connected', peer: 2, lane, address: 'b:1' } as never);
  const disconnected = (lane: 'control' | 'bulk') =>
    peers.observe({ type: 'disconnected', peer: 2, lane, refused: false, reason: 'ended' } as never);
  connected('control');
  connected('bulk');
  for (let attempt = 0; attempt < 3; attempt += 1) {
    disconnected('control');
    disconnected('bulk');
  }
  connected('control');
  expect(lines.map(({ level, msg }) => [level, msg])).toEqual([
    ['info', 'connected to a member'],
    ['warn', 'lost the connection to a member'],
    ['info', 'connected to a member'],
  ]);
});

test('a refusal is logged with the caller and the address, and repeated ones are summarized', () => {
  vi.useFakeTimers();
  const refused = new RefusalLog(log);
  const refusal = { reason: 'tokenExpired', method: '/pact/x', address: '10.0.0.9', caller: 'ada' } as const;
  for (let second = 0; second < 90; second += 1) {
    refused.add(refusal);
    vi.advanceTimersByTime(1_000);
  }
  refused.close();
  expect(refused.counts.get('tokenExpired')).toBe(90);
  expect(lines).toMatchObject([
    { msg: 'refused a call', address: '10.0.0.9', caller: 'ada' },
    { msg: 'refused a call', address: '10.0.0.9', times: 59 },
  ]);
});
