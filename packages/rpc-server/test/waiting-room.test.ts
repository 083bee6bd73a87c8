import { expect, it } from 'vitest';
import { WaitingRoom } from '../src/workers/waiting-room.ts';

/** The first letter of an item is its address. */
function roomWith(items: string) {
  const room = new WaitingRoom<string>();
  for (const item of items.split(' ')) room.add(item.slice(0, 1), item, 0);
  return room;
}

const emptied = (room: WaitingRoom<string>, nowMs: number) =>
  Array.from({ length: room.size }, () => room.next(nowMs)).join(' ');

it('waiting addresses take turns', () => {
  const room = roomWith('a1 a2 a3 b1 c1 b2');
  room.delete('c', 'c1');
  expect([emptied(room, 2_500), room.next()]).toEqual(['a1 b1 a2 b2 a3', undefined]);
  room.add('d', 'd1');
  expect([room.size, room.next(), room.size]).toEqual([1, 'd1', 0]);
});

it('in a slow queue, the oldest and the newest address alternate, and more items gain no turn', () => {
  const room = roomWith('a1 b1 c1 d1 e1 f1 e2 e3');
  room.delete('f', 'f1');
  expect(emptied(room, 2_501)).toBe('a1 e1 b1 d1 c1 e2 e3');
});

it.each([3, 9, 31])('all clients get in, although they give up after %i s and return', (patienceSeconds) => {
  const room = new WaitingRoom<{ client: number; untilMs: number }>();
  const nextTryMs = new Map(Array.from({ length: 3_000 }, (_, client) => [client, 15 * client]));
  // The server takes 10 connections per second, and notices only then that a client has left. Half of them can be such.
  for (let nowMs = 0; nowMs < 700_000; nowMs += 100) {
    for (const [client, dueMs] of nextTryMs) {
      if (dueMs > nowMs) continue;
      const untilMs = nowMs + 1_000 * patienceSeconds;
      room.add(String(client), { client, untilMs }, nowMs);
      nextTryMs.set(client, untilMs + 1_000 + ((client * nowMs) % 29_009));
    }
    const taken = room.next(nowMs);
    if (taken !== undefined && taken.untilMs > nowMs) nextTryMs.delete(taken.client);
  }
  expect(nextTryMs.size).toBe(0);
});
