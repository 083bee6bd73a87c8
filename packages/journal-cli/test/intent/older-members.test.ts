/** Without `SubmitChange`, the client chooses among the released methods. */
import { beforeEach, expect, test } from 'vitest';
import { committed, completeAll, journal, pact, startJournal } from './requests.ts';

beforeEach(() => startJournal(false));

test.each([
  ['set kernel vm.a 2 --vcluster a', '2'],
  ['rollback --to 1', '0'],
  ['rollback --change 3', '0'],
  ['node assign n1 b', '9'],
  ['group set g n1', '7'],
])('"%s" follows the policy, and an overlap is refused', async (line, value) => {
  await pact('set kernel vm.a 7 --group g --create');
  expect(await pact(`${line} --plan`)).toContain('will be a rollout');
  expect(await pact(line)).toContain('started rollout-6');
  expect(await pact(`${line} --now`, 4)).toContain('overlaps rollout-6');
  await completeAll();
  expect(committed()).toBe(value);
});

test('a rollback without an effect is committed, and packages need --now', async () => {
  expect(await pact('rollback --to 3')).toContain('is restored');
  await pact('set packages htop 1 --vcluster a --now');
  expect(await pact('policy set a --set manage_packages=true', 4)).toContain('pass --now');
});

test('options need waves without the policy', async () => {
  await pact('policy set a --set rollout=');
  expect(await pact('set kernel vm.a 2 --vcluster a --reboot', 2)).toContain('--reboot needs waves');
  await pact('set kernel vm.a 2 --vcluster a --reboot --rollout 1');
  expect(journal.state.rollouts.active).toMatchObject([{ plan: { reboot: { max_down: 1 } } }]);
});
