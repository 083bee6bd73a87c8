/** The correction of a change keeps the precautions that only the command line of that change had. */
import { beforeEach, expect, test } from 'vitest';
import { completeAll, journal, open, pact, startJournal } from '../intent/requests.ts';
import { apply, finish } from './site.ts';

const site = (text: string, more = '') =>
  `[vclusters.a]\nfiles."/etc/tuning" = { content = "${text}" }\n${more}`;

/** Returns the precautions of the newest rollout. */
function precautions() {
  const { reboot, rolling } = journal.state.rollouts.active.at(-1)?.plan ?? {};
  return [rolling?.drain && 'drain', reboot && 'reboot', rolling?.together && 'together']
    .filter(Boolean)
    .join();
}

beforeEach(() => startJournal());

test.each(['drain', 'reboot', 'together'])('the corrections of an open change keep --%s', async (flag) => {
  await apply(site('tpyo'), `--${flag}`);
  expect(await apply(site('typo'))).toContain(`rollout-5 had --${flag} for the same items`);
  expect(precautions()).toBe(flag);
  await pact('set files /etc/tuning --content third --node n1');
  expect(precautions()).toBe(flag);
});

test.each(['undo', 'complete'] as const)('a correction after the step %s keeps the drain', async (step) => {
  await apply(site('tpyo'), '--drain');
  await finish(step);
  await apply(site('typo'));
  expect(precautions()).toBe('drain');
});

test('a rollback keeps the drain', async () => {
  await apply(site('tpyo'), '--drain');
  await pact(`rollback --change ${await finish('complete')}`);
  expect(precautions()).toBe('drain');
});

test.each(['undo', 'complete'] as const)('after the step %s, a reboot needs a choice', async (step) => {
  await apply(site('tpyo'), '--reboot');
  await finish(step);
  expect(await apply(site('typo'), '', 's', 4)).toContain('add --reboot, or pass --no-inherit');
  await apply(site('typo'), '--reboot');
});

test('an approval keeps the drain', async () => {
  await apply(site('tpyo'), '--drain');
  await pact('policy set a --set two_person_approval=true');
  await pact(`${/policy approve \d+/u.exec(await apply(site('typo')))?.[0] ?? ''} --author bob`);
  expect([open().length, precautions()]).toEqual([1, 'drain']);
});

test('only the nodes with the corrected item reboot', async () => {
  await pact('set files /etc/tuning --content tpyo --node n1 --reboot');
  await apply('[nodes.n1]\nfiles."/etc/tuning" = { content = "typo" }\n[vclusters.a]\nkernel.vm.t = 1');
  expect(journal.state.rollouts.active.at(-1)?.plan.reboot?.nodes).toEqual(['n1']);
});

test('--no-inherit declines the drain, also for later corrections', async () => {
  await apply(site('tpyo'), '--drain');
  await apply(site('typo'), '--no-inherit');
  expect(precautions()).toBe('');
  await apply(site('third'));
  expect(precautions()).toBe('');
});

test('--now commits at once, and says so', async () => {
  await apply(site('tpyo'), '--drain');
  expect(await apply(site('typo'), '--now')).toContain('but this change takes effect at once');
});

test('without the policy, a correction is refused until it has waves', async () => {
  await pact('policy set a --set rollout=');
  await apply(site('tpyo'), '--rollout 1,100% --drain');
  expect(await apply(site('typo'), '', 's', 4)).toContain('pass --rollout 1,100%');
  await apply(site('typo'), '--rollout 1,100%');
  expect(precautions()).toBe('drain');
});

test('another item, a lock, and a change on the next day do not drain', async () => {
  await apply(site('one', 'users.dave.uid = 2000'), '--drain');
  await pact('set kernel vm.t 1 --vcluster a');
  expect(precautions()).toBe('');
  await completeAll();
  await pact('set users dave --locked --vcluster a');
  expect(precautions()).toBe('');
  await journal.pass(25 * 60);
  await pact('set files /etc/tuning --content two --vcluster a');
  expect(precautions()).toBe('');
});

test('the correction of a variable keeps the drain of the template that reads it', async () => {
  const template = (value: string) =>
    `[vclusters.a]\nvariables.ntp = "${value}"\nvariables.other = "1"\nfiles."/etc/ntp" = { content = "server {{ variables.ntp }}", template = true }`;
  await apply('[vclusters.a]\nvariables.ntp = "tpyo"\nvariables.other = "1"', '--now');
  await apply(template('tpyo'), '--drain');
  expect(await pact('set variables other 2 --vcluster a --plan')).not.toContain('had --drain');
  expect(await apply(template('typo'), '--plan', 's', 6)).toContain('had --drain');
});

test.each(['undo', 'complete'] as const)('after the step %s, a change has its canary again', async (step) => {
  await apply(site('one'), '--together');
  await finish(step);
  await apply(site('two'));
  expect(precautions()).toBe('');
});
