import { cpSync, rmSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import type { Coordination } from '../../src/index.ts';
import { LocalGroup } from '../local-group.ts';

/** Returns the numbers that a program can keep outside the group. */
async function numbersOf(shared: Coordination): Promise<Record<string, number>> {
  const token = await shared.lock('a').run((lock) => lock.token);
  await shared.map('m').set('k', 1);
  const { version } = await shared.map('m').entry('k');
  return { token, version, index: await shared.member.catchUp(), term: shared.member.node.status().term };
}

it('tokens, versions, indexes and terms rise after each accepted loss, also from the same old copy', async () => {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  let all = await group.startThree();
  const client = await group.connect({ sessionMs: 20_000 });
  await client.lock('held').run(() => all[2].map('m').set('kept', 1));
  await all[2].stop();
  cpSync(group.directoryOf(3), group.directoryOf(0), { recursive: true });
  for (let loss = 1; loss <= 2; loss += 1) {
    const held = await client.lock(`held ${loss}`).acquire();
    for (let turn = 0; turn < 10; turn += 1) await numbersOf(all[0]);
    const before = await numbersOf(all[0]);
    await Promise.all(all.map((each) => each.stop()));
    for (const id of [1, 2, 3]) rmSync(group.directoryOf(id), { recursive: true });
    cpSync(group.directoryOf(0), group.directoryOf(3), { recursive: true });
    all = await Promise.all([group.start(1), group.start(2), group.start(3)]);
    all[2].member.node.acceptDataLoss();
    for (const [name, value] of Object.entries(await numbersOf(all[0])))
      expect(value, name).toBeGreaterThan(before[name] ?? Infinity);
    expect([await client.map('m').get('kept'), held.isHeld]).toEqual([1, false]);
    await expect.poll(() => held.signal.aborted).toBe(true);
  }
  const last = await all[0].map('m').entry('k');
  await all[2].stop();
  expect(await (await group.start(3)).map('m').entry('k')).toEqual(last);
}, 300_000);
