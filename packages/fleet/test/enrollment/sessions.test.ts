import type { journal } from '@pact-journal/journal-proto';
import { expect, it, vi } from 'vitest';
import { NODES_PER_PAGE, Sessions } from '../../src/enrollment/sessions.ts';
import { SimulatedTimers } from '../../src/testing/simulated-timers.ts';

it('a node counts as connected for five minutes after a request to any member', async () => {
  const timers = new SimulatedTimers();
  const ask = vi.fn(() => Promise.resolve({ nodes: [{ nodeId: 'n2', count: 0 }] }));
  const members = [1, 2].map((id) => ({ id, grpc: `10.0.0.${String(id)}:9443` }));
  const sessions = new Sessions({
    facts: () => ({ nodeId: 1, members }) as never,
    askMember: ask as never,
    timers,
  });
  const own = (nodeId: string): Map<string, number> =>
    new Map(sessions.list({ nodeId }).nodes.map((node) => [node.nodeId, node.count]));
  sessions.requested('n1');
  const close = sessions.open('n3');
  await timers.advance(289_000);
  expect(await sessions.all()).toEqual(
    new Map([
      ['n1', 0],
      ['n2', 0],
      ['n3', 1],
    ]),
  );
  expect(['n1', 'n3', 'n4'].map((nodeId) => [...own(nodeId)])).toEqual([[['n1', 0]], [['n3', 1]], []]);
  await timers.advance(2_000);
  expect(own('n1').size).toBe(0);
  close();
  expect(own('n3')).toEqual(new Map([['n3', 0]]));
  await timers.advance(291_000);
  expect([...(await sessions.all()).keys()]).toEqual(['n2']);
});

it('many nodes arrive in pages', async () => {
  const members = [1, 2].map((id) => ({ id, grpc: `10.0.0.${String(id)}:9443` }));
  const sizes: number[] = [];
  const ask = (
    _member: unknown,
    _method: unknown,
    request: journal.ListSessionsRequest,
  ): Promise<unknown> => {
    const answer = other.list(request);
    sizes.push(answer.nodes.length);
    return Promise.resolve(answer);
  };
  const member = (nodeId: number): Sessions =>
    new Sessions({
      facts: () => ({ nodeId, members }) as never,
      askMember: ask as never,
      timers: new SimulatedTimers(),
    });
  const other = member(2);
  const count = 2 * NODES_PER_PAGE + 1;
  for (let at = 0; at < count; at += 1) other.requested(`n${String(at)}`);
  expect((await member(1).all()).size).toBe(count);
  expect(sizes).toEqual([NODES_PER_PAGE, NODES_PER_PAGE, 1]);
});
