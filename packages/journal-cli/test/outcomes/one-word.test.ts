/** People read one word for a revert, while JSON keeps the released words. */
import { beforeEach, describe, expect, test } from 'vitest';
import { pact, startJournal } from '../intent/requests.ts';
import { apply, finish } from './site.ts';

const OTHER_WORDS = /undo|aborted(?! by |\)|$)/imu;

beforeEach(async () => {
  await startJournal();
  await apply('[vclusters.a]\nnodes = "n[1-2]"\nkernel.vm.a = 2');
});

describe.each([
  ['the journal', 'reverted', () => finish('undo')],
  ['a person', 'aborted', () => pact('rollout abort')],
])('a rollout that %s has ended', (_, stateInJson, end) => {
  test('is reverted in --wait, show, status and log', async () => {
    await end();
    const outputs = [
      [await pact('rollout status --wait', 1), /rollout-5: reverted by entry.*rollout-5 was reverted/su],
      [await pact('show rollout-5'), /was reverted by entry.*change 5 is reverted.*rollout-5 reverted: /su],
      [
        await pact('status'),
        /\(change 5, reverted\).*2 reverted .*change 5 is reverted.*in effect: reverted at/su,
      ],
      [await pact('log --changes -n 1'), /^ +5 .* reverted +vcluster a/u],
      [await pact('log --grep reverted'), /rollout-5 reverted: /u],
    ] as const;
    for (const [output, expected] of outputs) {
      expect(output).toMatch(expected);
      expect(output).not.toMatch(OTHER_WORDS);
    }
  });

  test('keeps its released words in JSON', async () => {
    await end();
    expect(JSON.parse(await pact('rollout status --json'))).toMatchObject({ state: 'undone' });
    expect(JSON.parse(await pact('log --changes -n 1 --json'))).toMatchObject({ state: stateInJson });
    expect(await pact('log -n 1 --json')).toContain('"message":"rollout-5 undone: ');
  });
});

test('rollback --change says revert in its refusals and in its entry', async () => {
  const refusal = await pact('rollback --change 5', 4);
  expect(refusal).toContain('revert it with "pact-journal rollout abort rollout-5"');
  expect(refusal).not.toMatch(OTHER_WORDS);
  await finish('undo');
  expect(await pact('rollback --change 5', 4)).toContain('has already reverted');
  await pact('rollback --change 3 --now');
  for (const command of ['log -n 1', 'history kernel vm.a --vcluster a', 'timeline n1'])
    expect(await pact(command)).toContain('reverts 3');
  expect(await pact('log -n 1 --json')).toContain('"message":"undoes 3"');
});

test('an abort says revert for the queued rollback that it releases', async () => {
  await pact('rollback --change 3 --queue');
  expect(await pact('rollout abort rollout-5')).toMatch(/releases the queued rollout-\d+: .*: reverts 3/u);
});

test("the journal's own entries keep the columns of log aligned", async () => {
  await finish('undo');
  const lines = (await pact('log --steps')).split('\n').filter((line) => line.includes('rollout-5'));
  expect(lines.some((line) => line.includes('system:journal'))).toBe(true);
  expect(lines.some((line) => !line.includes('system:journal'))).toBe(true);
  expect(new Set(lines.map((line) => line.search(/(?:starts )?rollout-5/u))).size).toBe(1);
});

test("an author's message keeps its words", async () => {
  await pact('set kernel vm.b 1 --vcluster a --now -m undone');
  expect(await pact('log -n 1')).toContain('undone');
});
