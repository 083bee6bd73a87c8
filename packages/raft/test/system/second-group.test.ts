import { rmSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { freeAddresses, LocalGroup } from '../local-group.ts';
import { ownGroup, Versions } from '../own-group.ts';

const PATIENT = { timeout: 60_000 };

it('an emptied founder gives up its locks when the older group returns, and keeps its data', async () => {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  group.members = await freeAddresses(3);
  const warnings = () => group.warnings.join('\n');
  const alone = { members: { 1: group.members[1] ?? '' } };
  const founder = await group.start(1, alone);
  await founder.map('m').set('k', 'older');
  const all = [founder, await group.start(2), await group.start(3)];
  await expect
    .poll(() => all.map(({ member }) => member.node.status().confState.voters.length), PATIENT)
    .toEqual([3, 3, 3]);
  expect(warnings()).toContain('member 1 could found a second group');
  expect(warnings()).not.toContain('lost data');
  await Promise.all(all.map((each) => each.stop()));
  rmSync(group.directoryOf(1), { recursive: true });

  const second = await group.start(1, alone);
  await second.map('m').set('k', 'second');
  const held = await second.lock('l').acquire();
  const [older] = [await group.start(2), await group.start(3)];
  await expect.poll(warnings, PATIENT).toContain('this member has stopped serving');
  expect(held.isHeld).toBe(false);
  await expect
    .poll(() => warnings().match(/member 1 has the data of another group/gu)?.length, PATIENT)
    .toBe(2);
  expect(await older.map('m').get('k')).toBe('older');

  await second.stop({ drainTimeoutMs: 0 });
  const restarted = await group.start(1, alone);
  expect(restarted.member.node.status().participation.waiting).toBe('duplicate');
  await expect(restarted.member.propose('x', { timeoutMs: 100 })).rejects.toThrow('has stopped serving');
  const restoreFrom = `${group.directoryOf(1)}.backup`;
  await restarted.member.backup(restoreFrom);
  const rescued = await group.start(1, {
    members: await freeAddresses(1),
    directory: group.directoryOf(9),
    restoreFrom,
  });
  expect(await rescued.map('m').get('k')).toBe('second');
});

it('a founder also stops if it was reinstalled with a version that refuses the older group', async () => {
  const { start, reinstallAlone, warnings } = await ownGroup();
  const all = await Promise.all([1, 2, 3].map((id) => start(id, new Versions())));
  await Promise.all(all.map((member) => member.propose('x')));
  await Promise.all(all.map((member) => member.stop()));
  const second = await reinstallAlone(1, new Versions(1));
  await expect.poll(() => second.machineVersion, PATIENT).toBe(1);
  for (const id of [2, 3]) await start(id, new Versions());
  await expect.poll(warnings, PATIENT).toContain('this member has stopped serving');
});
