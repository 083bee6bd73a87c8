import { afterEach, expect, it, vi } from 'vitest';
import { Sessions } from '../../../src/server/enrollment/sessions.ts';

afterEach(() => {
  vi.useRealTimers();
});

it('a node counts as connected for five minutes after a request to any member', async () => {
  vi.useFakeTimers();
  const ask = vi.fn(() => Promise.resolve({ nodes: [{ nodeId: 'n2', count: 0 }] }));
  const members = [1, 2].map((id) => ({ id, grpc: `10.0.0.${String(id)}:9443` }));
  const sessions = new Sessions({
    facts: () => ({ nodeId: 1, members }) as never,
    leaderClient: { ask: ask as never },
  });
  sessions.requested('n1');
  const close = sessions.open('n3');
  vi.advanceTimersByTime(289_000);
  expect(await sessions.all()).toEqual(
    new Map([
      ['n1', 0],
      ['n2', 0],
      ['n3', 1],
    ]),
  );
  expect(['n1', 'n3', 'n4'].map((nodeId) => [...sessions.own(nodeId)])).toEqual([
    [['n1', 0]],
    [['n3', 1]],
    [],
  ]);
  vi.advanceTimersByTime(2_000);
  expect(sessions.own('n1').size).toBe(0);
  close();
  expect(sessions.own('n3')).toEqual(new Map([['n3', 0]]));
  vi.advanceTimersByTime(291_000);
  expect([...(await sessions.all()).keys()]).toEqual(['n2']);
});
