import { expect, it } from 'vitest';
import { Cluster } from '../cluster.ts';

const ELECTION_MS = 1_000;

/** Lets a member return that needs a snapshot, and loses the message with this number. Returns its type, and the simulated time. */
async function catchUpWithout(lostNumber: number) {
  const cluster = await Cluster.start({ options: { logRetentionEntries: 2 } });
  const { clock, network } = cluster;
  const leader = await cluster.leader();
  const away = cluster.follower(leader);
  await cluster.converge();
  network.isolate(away.id);
  await clock.advance(3 * ELECTION_MS);
  await clock.resolve(Promise.all(Array.from({ length: 20 }, () => leader.propose('x'))));
  await clock.resolve(leader.snapshot());
  await clock.resolve(leader.propose('y'));
  await clock.advance(ELECTION_MS);
  let [count, lost]: [number, string | undefined] = [0, undefined];
  network.setFilter(({ from, to, type }) => {
    if (![from, to].includes(away.id) || (count += 1) !== lostNumber) return true;
    lost = type;
    return false;
  });
  network.heal();
  const startMs = clock.now();
  await cluster.converge(leader);
  return { lost, ms: clock.now() - startMs };
}

it('no single lost message of a catch-up costs more than two election timeouts', async () => {
  const types = new Set<string>();
  for (let number = 1; ; number += 1) {
    const { lost, ms } = await catchUpWithout(number);
    if (lost === undefined) break;
    types.add(lost);
    expect(ms, `message ${number}, a ${String(lost)}`).toBeLessThan(2 * ELECTION_MS);
  }
  expect([...types]).toEqual(expect.arrayContaining(['MsgSnap', 'MsgAppResp', 'MsgApp']));
});
