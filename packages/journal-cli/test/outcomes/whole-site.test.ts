/** `status` compares all that the newest revision of a site wants, also if another command has written it. */
import { PLATFORM_ADMIN, RULES_NEWEST } from '@pact-journal/journal-state';
import { beforeEach, expect, test } from 'vitest';
import { client, completeAll, entryOf, journal, newest, pact, startJournal } from '../intent/requests.ts';
import { answer, apply, finish } from './site.ts';

const AUTHOR = { principal: 'ada', principal_type: 'Human', role: PLATFORM_ADMIN } as const;
const site = (more = '', value = 1) => `[vclusters.a]\nkernel.vm.keep = 1\nkernel.vm.s = ${value}\n${more}\n`;
const OVERRIDDEN = '0/2, n[1-2] overridden';

beforeEach(async () => {
  await startJournal();
  await apply(site(), '--now');
});

test('ordinary edits and repeated runs need no record', async () => {
  const more = `policy.max_failed = 3\nusers.eve = { uid = 2009 }\nnetwork.eth0 = "mtu=9000"
[groups.g]\nnodes = "n1"\nfiles."/etc/motd" = { content = "hi" }\n[nodes."n[1-2]"]\nnetwork.eth0 = "ip=10.0.0.[1-2]/24"`;
  for (const text of [site(more), site(more, 2), site()]) {
    for (const flags of ['--now', '']) await apply(`complete = true\n${text}`, flags);
    expect(await answer()).toBe('2/2');
  }
  expect(await pact('log')).not.toContain('records what');
});

test.each([
  ['kernel.vm.a = 1', 'set kernel vm.a 2 --vcluster a --now', OVERRIDDEN],
  ['kernel.vm.a = 1', 'set kernel vm.a 2 --node n1 --now', '1/2, n1 overridden'],
  ['nodes = "n[1-2]"', 'node assign n1 b --now', '1/2, n1 overridden'],
  ['policy.rollout = "1,100%"', 'policy set a --set rollout=100%', OVERRIDDEN],
])('a site that adopts %s notices "%s"', async (line, command, expected) => {
  await apply(site(line));
  expect(await answer()).toBe('2/2');
  await pact(command);
  expect(await answer()).toBe(expected);
});

test.each([
  ['complete', '2/2'],
  ['undo', '0/2, n[1-2] reverted, alert: reverted'],
] as const)("a value in another command's rollout follows its step %s", async (step, expected) => {
  await pact('set kernel vm.new 1 --vcluster a');
  expect(await apply(site('kernel.vm.new = 1'))).toContain('already in');
  expect(await answer()).toBe('0/2, n[1-2] waiting');
  await finish(step);
  expect(await answer()).toBe(expected);
});

test.each([site('', 2), site('kernel.vm.old = 1')])(
  'a late approval overrides the newer revision: %#',
  async (older) => {
    await pact('policy set a --set two_person_approval=true');
    const requests = [await apply(older), await apply(site('kernel.vm.t = 1'))];
    for (const expected of ['2/2', OVERRIDDEN]) {
      await pact(`${/policy approve \d+/u.exec(requests.pop() ?? '')?.[0] ?? ''} --author bob`);
      await completeAll();
      expect(await answer()).toBe(expected);
    }
  },
);

test('a second site overrides the first, until that is retired', async () => {
  await apply('[vclusters.a]\nkernel.vm.s = 2', '--now', 't');
  expect(await answer()).toBe(`${OVERRIDDEN}, 2/2`);
  await apply('');
  expect(await answer()).toBe('2/2');
});

test.each([
  ['[groups.g]\nnodes = "n[1-2]"', '[groups.g]\nnodes = "n1"'],
  ['', '[vclusters.b]\nnodes = "n2"'],
])('the rollback of a group or a move reverts its nodes: %#', async (before, after) => {
  for (const more of [before, after]) await apply(site(more), '--now');
  await pact(`rollback --change ${newest()} --now`);
  expect(await answer()).toBe('1/2, n2 reverted');
});

test('an item that the site has dropped is free', async () => {
  await apply('[vclusters.a]\nkernel.vm.keep = 1');
  await pact('set kernel vm.s 2 --vcluster a --now');
  expect(await answer()).toBe('2/2');
});

test('a renamed site leaves no alert behind', async () => {
  await apply(site('', 2));
  await finish('undo');
  await apply(site('', 3), '--now', 't');
  expect(await answer()).toBe('2/2');
});

test('a site that does not fit into a record is not reported as in effect', async () => {
  const send = (text: string) => client.changes.rollouts.confirmSite(5, AUTHOR, text);
  for (const text of ['{', '[]']) await expect(send(text)).rejects.toThrow('wanted');
  expect([await send(''), await send('')]).toEqual([6, undefined]);
  expect(await answer()).toBe('0/2, n[1-2] unchecked');
  await apply(site());
  expect(await answer()).toBe('2/2');
});

test('a site whose entries are too old to read is unchecked until its next apply', async () => {
  const time = new Date().toISOString();
  for (let value = 0; value < 10_001; value += 1)
    journal.state.apply({
      time,
      rules: RULES_NEWEST,
      command: { type: 'AppendEntry', entry: entryOf(String(value)) },
    });
  expect(await answer()).toBe('0/2, n[1-2] unchecked');
  await apply(site());
  expect(await answer()).toBe('2/2');
});
