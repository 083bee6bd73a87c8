import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Coordination } from '../../src/index.ts';
import { freeAddresses, LocalGroup } from '../local-group.ts';

function newGroup() {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  return group;
}

async function numbersOf(shared: Coordination) {
  const map = shared.map('m');
  await map.set('newest', 1);
  return [(await map.entry('newest')).version, await shared.lock('l').run(({ token }) => token)];
}

it('a new group starts from the backup of a running one, and repeats no token or version', async () => {
  const first = newGroup();
  const [one, two] = await first.startThree();
  const file = `${first.directoryOf(1)}.backup`;
  const large = 'é\n'.repeat(200_000);
  await Promise.all([one.map('m').set('large', large), one.map('other').set('k', [null])]);
  await two.member.backup(file);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  const used = await numbersOf(one);
  for (const ids of [[1, 2, 3], [1]]) {
    const group = newGroup();
    group.members = await freeAddresses(ids.length);
    const members = await Promise.all(ids.map((id) => group.start(id, { restoreFrom: file })));
    expect(group.warnings).toEqual([]);
    for (const shared of members) {
      expect(await shared.map('m').get('large')).toBe(large);
      expect([shared.map('m').keys(), shared.map('other').peek('k').value]).toEqual([['large'], [null]]);
    }
    const numbers = await numbersOf(members.at(-1) as Coordination);
    expect(Math.min(...numbers)).toBeGreaterThan(Math.max(...used));
    used.push(...numbers);
    await members[0]?.stop();
    const again = await group.start(1, { restoreFrom: file });
    expect(await again.map('m').get('newest')).toBe(1);
    expect(group.warnings.join('\n')).toContain('member 1 ignores the option restoreFrom');
  }
});

it('a member that restores a backup by mistake stays out of the running group, and says what to do', async () => {
  const group = newGroup();
  const [one, , three] = await group.startThree();
  const file = `${group.directoryOf(1)}.backup`;
  await one.member.backup(file);
  await one.map('m').set('k', 'later');
  await three.stop();
  rmSync(group.directoryOf(3), { recursive: true });
  const restored = await group.start(3, { restoreFrom: file });
  const waiting = new AbortController();
  const onWait = (reason: string) =>
    reason.includes('without the option restoreFrom') && waiting.abort('told');
  await expect(restored.map('m').get('k', { signal: waiting.signal, onWait })).rejects.toBe('told');
  expect(await one.map('m').get('k')).toBe('later');
});

it('refuses each damaged or shortened backup, and a file that cannot be written', async () => {
  const group = newGroup();
  group.members = await freeAddresses(1);
  const shared = await group.start(1);
  const file = `${group.directoryOf(1)}.backup`;
  await shared.map('m').set('k', 'v');
  await shared.member.backup(file);
  await expect(shared.member.backup(join(file, 'below'))).rejects.toMatchObject({ code: 'storageFailed' });
  await shared.stop();
  rmSync(group.directoryOf(1), { recursive: true });
  const whole = readFileSync(file);
  for (let at = 0; at < whole.length; at += 19)
    for (const bytes of [whole.subarray(0, at), whole.with(at, (whole[at] ?? 0) ^ 1)]) {
      writeFileSync(file, bytes);
      await expect(group.start(1, { restoreFrom: file })).rejects.toMatchObject({ code: 'invalidArgument' });
    }
  writeFileSync(file, whole);
  expect(await (await group.start(1, { restoreFrom: file })).map('m').get('k')).toBe('v');
});
