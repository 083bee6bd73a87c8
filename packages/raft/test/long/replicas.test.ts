import { expect, it, onTestFinished } from 'vitest';
import { connectCoordination, startCoordination, startRaft } from '../../src/index.ts';
import { freeAddresses, freePattern, LocalGroup } from '../local-group.ts';
import { Versions } from '../own-group.ts';

const PATIENT = { timeout: 120_000, interval: 200 };

function newGroup() {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  return group;
}

it('a replica joins under a leader that is no founder, and a lasting loss of redundancy is reported', async () => {
  const [group, replicas] = [newGroup(), await freePattern()];
  const start = (id: number) => group.startReplica(id, replicas);
  const [one, two, three, four] = await Promise.all([start(1), start(2), start(3), start(4)]);
  await expect
    .poll(async () => {
      await Promise.allSettled([one, two, three].map(({ member }) => member.node.transferLeadership(4)));
      return four.member.node.status().role;
    }, PATIENT)
    .toBe('leader');
  const five = await start(5);
  expect(await five.member.health()).toMatchObject({ isReady: false, toleratedFailures: 0 });
  await expect
    .poll(() => five.member.health(), PATIENT)
    .toEqual({ isReady: true, toleratedFailures: 2, problems: [] });

  await Promise.all([four.stop(), five.stop()]);
  expect(await five.member.health()).toMatchObject({ isReady: false, problems: ['stopping'] });
  for (const { member } of [one, two]) await member.catchUp();
  expect(one.member.node.status().confState.voters).toEqual([1, 2, 3]);
  await three.stop();
  const problems = [
    expect.stringContaining('no response from member 3'),
    expect.stringContaining('has no redundancy'),
  ];
  for (const { member } of [one, two])
    await expect
      .poll(() => member.health(), PATIENT)
      .toEqual({ isReady: true, toleratedFailures: 0, problems });
  await expect
    .poll(() => group.warnings.filter((text) => /member 3.*no redundancy/u.test(text)), PATIENT)
    .toHaveLength(2);
}, 300_000);

it('a hanging apply is reported to onWarning, to its callers and by health()', async () => {
  const [group, machine, reasons] = [newGroup(), new Versions(), [] as string[]];
  let resume = (): void => undefined;
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  await using member = await startRaft({
    ...{ id: 1, members: await freeAddresses(1), directory: group.directoryOf(1) },
    onWarning: (text) => void group.warnings.push(text),
    stateMachine: {
      apply: (entries) => resumed.then(() => machine.apply(entries)),
      snapshot: () => machine.snapshot(),
      restore: (sections) => machine.restore(sections),
    },
  });
  const proposed = member.propose('x', { onWait: (reason) => reasons.push(reason), timeoutMs: 200_000 });
  const hangs = /^the state machine of member 1 has not applied entry \d+/u;
  await expect.poll(() => reasons.at(-1), PATIENT).toMatch(hangs);
  expect(group.warnings.filter((text) => hangs.test(text))).toHaveLength(1);
  expect(await member.health()).toMatchObject({ isReady: false, problems: [expect.stringMatching(hangs)] });
  resume();
  await proposed;
  await expect
    .poll(() => member.health(), PATIENT)
    .toEqual({ isReady: true, toleratedFailures: 0, problems: [] });
}, 300_000);

it('a leader whose apply hangs lets another replica lead', async () => {
  const [group, replicas] = [newGroup(), await freePattern()];
  let [hanging, resume] = [0, (): void => undefined];
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  const members = await Promise.all(
    [1, 2, 3].map((id) => {
      const apply = async (entries: readonly unknown[]) => (
        id === hanging && (await resumed),
        entries.map(() => 0)
      );
      const stateMachine = Object.assign(new Versions(), { apply });
      return startRaft({
        id,
        replicas,
        stateMachine,
        directory: group.directoryOf(id),
        onWarning: () => undefined,
      });
    }),
  );
  onTestFinished(async () => void (resume(), await Promise.all(members.map((member) => member.stop()))));
  const leader = () => members.find(({ node }) => node.status().role === 'leader')?.node.id ?? 0;
  await expect.poll(() => (hanging = leader()), PATIENT).not.toBe(0);
  await members[hanging % 3]?.propose('x');
  await expect.poll(() => [0, hanging].includes(leader()), PATIENT).toBe(false);
}, 300_000);

it('await using releases a lock, and stops a client and a member', async () => {
  const [group, replicas] = [newGroup(), { ...(await freePattern()), founders: 1 }];
  const use = async () => {
    await using shared = await startCoordination({ id: 1, replicas, directory: group.directoryOf(1) });
    await using client = await connectCoordination({ replicas, sessionMs: 60_000 });
    {
      await using held = await client.lock('a').acquire();
      expect([held.isHeld, await shared.lock('a').tryAcquire()]).toEqual([true, undefined]);
    }
    await using next = await shared.lock('a').tryAcquire();
    expect(next).toBeDefined();
    return [shared, client];
  };
  for (const each of await use())
    await expect(each.map('m').set('k', 1)).rejects.toMatchObject({ code: 'stopped' });
}, 300_000);
