/** The server must not take over the handshakes of workers that are only busy. */
import { Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { settingsOf } from '../src/rpc-server.ts';
import { WorkerPool } from '../src/workers/pool.ts';

const started = vi.hoisted(() => ({ relay: (): void => undefined }));

vi.mock('node:perf_hooks', () => ({
  performance: { now: () => Date.now(), eventLoopUtilization: () => ({ utilization: 0 }) },
}));
vi.mock('../src/workers/worker.ts', () => ({
  Worker: class {
    readonly isReady = true;
    readonly room = 0;
    readonly connections = new Map();
    constructor(_: unknown, __: unknown, listener: { onCall: () => void }) {
      started.relay = listener.onCall;
    }
  },
}));

it('helps a worker that takes no connections only while it relays no calls', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const listener = { onCall: vi.fn(), onFlood: vi.fn(), onHandshakeFailure: vi.fn() };
  const options = { maxWorkers: 1, maxWaiting: 100, waveSize: 0, onFailure: expect.unreachable };
  const pool = new WorkerPool(options, settingsOf({ methods: {} }), listener);
  const arrival = {
    isFull: () => false,
    isHalfFull: () => false,
    releases: () => false,
    admit: () => true,
    serve: vi.fn(),
  };
  for (let at = 0; at < 10; at += 1) pool.offer(new Socket(), arrival);

  for (let at = 0; at < 100; at += 1) {
    started.relay();
    vi.advanceTimersByTime(50);
  }
  expect(listener.onCall).toHaveBeenCalledTimes(100);
  expect(arrival.serve).not.toHaveBeenCalled();

  vi.advanceTimersByTime(2_000);
  expect(arrival.serve).toHaveBeenCalledTimes(10);
});
