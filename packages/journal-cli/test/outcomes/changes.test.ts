/** A change has one identity, from its request to its outcome. */
import { stripVTControlCharacters } from 'node:util';
import type { ChangeSummary } from '@pact-journal/journal-state/internal/effect';
import { beforeEach, expect, test } from 'vitest';
import { committed, journal, newest, pact, startJournal } from '../intent/requests.ts';
import { apply, finish } from './site.ts';

const SET = 'set kernel vm.a 2 --vcluster a --author ada -m tune';

beforeEach(() => startJournal());

const changes = async (flags = '--from 5') =>
  (await pact(`log --changes --json ${flags}`))
    .split('\n')
    .flatMap((line) => (line ? (JSON.parse(line) as ChangeSummary) : []));
const states = async (flags?: string) =>
  (await changes(flags)).map(({ id, state }) => `${id} ${state}`).join(', ');

test('a request keeps its ID through approval, rollout, commit and rollback', async () => {
  await pact('policy set a --set two_person_approval=true');
  const after = async (action: Promise<unknown>) => action.then(() => states('--from 6'));
  expect(await after(pact(SET))).toBe('6 requested');
  expect(await pact('log --changes -n 1')).toMatch(
    /^ +6 .* requested +vcluster a +ada +tune +\(waits for approval 6 since /u,
  );
  expect(await after(pact('policy approve 6 --author bob'))).toBe('6 running');
  expect(await after(pact('rollout pause'))).toBe('6 paused');
  await pact('rollout resume');
  expect(await after(finish('complete'))).toBe('6 committed');
  for (const name of ['6', 'rollout-7', '10', '12'])
    expect(await pact(`show ${name}`)).toMatch(
      /change 6 is committed: as entry 12\n.*requests.*approved by bob.*paused.*resumed.*wave 1.*passed.*completes/su,
    );
  await pact('rollback --change 6 --now --author ada');
  expect(await after(pact('policy approve 13 --author bob'))).toBe('6 rolled-back, 13 committed');
  expect(committed()).toBe('1');
});

test('show counts the items of each entry as log does', async () => {
  await pact(SET);
  await finish('complete');
  const row = /^ +5 .*$/mu;
  expect(await pact('log')).toMatch(/^ +5 .* ~1 /mu);
  expect(row.exec(await pact('show 5'))?.[0]).toBe(row.exec(await pact('log'))?.[0]);
});

test.each([
  ['5 reverted', () => finish('undo')],
  ['5 aborted', () => pact('rollout abort')],
  ['5 replaced, 6 committed', () => pact('set kernel vm.a 3 --vcluster a --now')],
  ['5 running, 6 queued', () => pact('set kernel vm.a 3 --vcluster a --queue')],
  ['5 ended', () => journal.pass(61)],
  ['5 ended', () => finish('complete').then(() => journal.pass(61))],
])('a temporary rollout becomes %s', async (expected, action) => {
  await pact(`${SET} --ttl 1h`);
  await action();
  expect(await states()).toBe(expected);
});

test.each([
  ['denied', () => pact('policy deny 6 --author bob -m no')],
  ['expired', () => journal.pass(8 * 24 * 60)],
])('a request is %s', async (state, action) => {
  await pact('policy set a --set two_person_approval=true');
  await pact(SET);
  await action();
  expect(await changes('--from 6')).toMatchObject([{ id: 6, state, ended_by: 7 }]);
});

test('a rollback in waves is a change too, and marks the one that it takes back', async () => {
  await pact('rollback --change 3');
  await finish('complete');
  expect(await states('--from 3')).toBe('3 rolled-back, 4 committed, 5 committed');
});

test('a change is committed again after the revert of its rollback', async () => {
  await pact('rollback --change 3 --now');
  expect(await states('--from 3')).toBe('3 rolled-back, 4 committed, 5 committed');
  await pact('rollback --change 5 --now');
  expect(await states('--from 3')).toBe('3 committed, 4 committed, 5 rolled-back, 6 committed');
  await pact('rollback --change 6 --now');
  expect(await states('--from 3')).toBe(
    '3 rolled-back, 4 committed, 5 committed, 6 rolled-back, 7 committed',
  );
});

test('the policies of a site belong to its change, and an emergency to none', async () => {
  await apply('[vclusters.a]\nnodes = "n[1-2]"\nkernel.vm.b = 1\npolicy.max_down = "2"', '--now');
  await pact('emergency start --node n1 -m test');
  expect(await changes()).toMatchObject([{ id: 6, site: 's' }]);
});

test('filters and limits count changes, and not their entries', async () => {
  await pact(SET);
  await finish('complete');
  expect(await states('-n 2')).toBe('4 committed, 5 committed');
  for (const flags of ['--author ada', '--grep tune', '--vcluster a -n 1'])
    expect(await states(flags)).toBe('5 committed');
  expect(await states('--vcluster b')).toBe('2 committed');
});

test('a terminal folds the steps and says so, while pipes and JSON keep them', async () => {
  const listed = async (flags: string, isTerminal: boolean) => {
    const { stderr, stdout } = await journal.run(`log --from 5 ${flags}`, isTerminal);
    return [stripVTControlCharacters(stdout).match(/^ +\d+ {2}20|^\{/gmu)?.length, stderr.includes('folded')];
  };
  await pact(SET);
  expect(await listed('', true)).toEqual([1, true]);
  await finish('complete');
  for (const flags of ['', '--to 6']) expect(await listed(flags, true)).toEqual([1, true]);
  for (const flags of ['--steps', '--json']) expect(await listed(flags, true)).toEqual([4, false]);
  expect(await listed('', false)).toEqual([4, false]);
  expect(await pact(`diff 7 ${newest()} --node n1`)).toContain('compare from 5');
});
