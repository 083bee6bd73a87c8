import { expect, it, onTestFinished } from 'vitest';
import { createStateMachine, startRaft } from '../src/index.ts';
import { freeAddresses, LocalGroup } from './local-group.ts';

const PATIENT = { timeout: 60_000 };

function newGroup(): LocalGroup {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  return group;
}

it('health() lists a refused connection and two voters for as long as they last', async () => {
  const [warnings, group, members] = [[] as string[], newGroup(), await freeAddresses(2)];
  const start = (id: number, name: string, directory: number) =>
    startRaft({
      id,
      members,
      group: name,
      directory: group.directoryOf(directory),
      stateMachine: createStateMachine({ state: {}, apply: () => 0 }),
      onWarning: (text) => void (id === 1 && warnings.push(text)),
    });
  await using one = await start(1, 'right', 1);
  const problems = async () => (await one.health()).problems;
  const refusal = () => warnings.find((text) => text.startsWith('no connection to member 2'));
  await using stranger = await start(2, 'wrong', 3);
  await expect.poll(refusal, PATIENT).toBeDefined();
  expect(await problems()).toContain(refusal());
  await stranger.stop();
  await using two = await start(2, 'right', 2);
  await expect.poll(problems, PATIENT).toEqual([expect.stringContaining('two voting members')]);
  await two.leave();
  await expect.poll(problems, PATIENT).toEqual([]);
}, 300_000);

it('the node of a coordination checks a string like its bytes', async () => {
  const group = newGroup();
  group.members = await freeAddresses(1);
  const { node } = (await group.start(1)).member;
  await new Promise((resolve) => node.whileLeading(resolve));
  for (const command of ['no command', Buffer.from('no command')])
    await expect(node.propose(command)).rejects.toMatchObject({ code: 'invalidArgument' });
});
