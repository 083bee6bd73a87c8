import { expect, it, onTestFinished } from 'vitest';
import { freeAddresses, LocalGroup } from './local-group.ts';

it('a member that a program removes stays out, also under the next leader, until it starts again', async () => {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  group.members = await freeAddresses(4);
  const all = await Promise.all([1, 2, 3, 4].map((id) => group.start(id, { nodeOptions: {} })));
  await Promise.all(all.map((shared) => shared.map('m').get('k')));
  const leader = all.find(({ member }) => member.node.status().role === 'leader');
  const [removed, other] = all.filter((shared) => shared !== leader);
  if (!leader || !removed || !other) throw new Error('the group has no leader');
  const { id } = removed.member.node;
  await expect(other.member.node.remove(id)).rejects.toMatchObject({ code: 'notLeader' });
  await leader.member.node.remove(id);
  await leader.member.node.transferLeadership(other.member.node.id, 30_000);
  await expect
    .poll(() => group.warnings.join('\n'), { timeout: 60_000 })
    .toMatch(new RegExp(`member ${id} cannot join the group: .* a program has removed this member`));
  const voters = () => other.member.node.status().confState.voters;
  expect(voters()).not.toContain(id);
  await removed.stop({ drainTimeoutMs: 0 });
  await group.start(id);
  await expect.poll(voters, { timeout: 60_000 }).toContain(id);
});
