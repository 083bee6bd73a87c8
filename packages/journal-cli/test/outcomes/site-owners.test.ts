/** A site belongs to the role that has created it. */
import { deltaOf, RULES_NEWEST } from '@pact-journal/journal-state';
import { beforeEach, expect, test } from 'vitest';
import { client, committed, journal, newest, pact, startJournal } from '../intent/requests.ts';
import { answer, apply, finish } from './site.ts';

const site = (vcluster: string, line: string) => `complete = true\n[vclusters.${vcluster}]\n${line}\n`;
const names = async () => (await client.changes.rollouts.overview()).sites.map(({ name }) => name);

/** Commits under the name of a site as release 0.20.0 did, without the leader's check. */
function commitAs(role: string, VCluster: string, kernel: Record<string, string>): void {
  const { result } = journal.state.apply({
    time: new Date().toISOString(),
    rules: RULES_NEWEST,
    command: {
      type: 'CommitChange',
      author: { principal: 'olga', principal_type: 'Human', role },
      change: { groups: [], moves: [], values: [{ scope: { VCluster }, state_delta: deltaOf({ kernel }) }] },
      policy_ref: 'site:s',
    },
  });
  expect(result.type).toBe('EntryAppended');
}

beforeEach(() => startJournal());

test.each([
  ['pact-platform-admin', 'pact-ops-a', 'a'],
  ['pact-ops-a', 'pact-platform-admin', 'a'],
  ['pact-ops-a', 'pact-ops-b', 'b'],
  ['pact-ops-a', 'pact-regulated-a', 'a'],
  // A user with both roles is recorded with the role for the first scope of the change.
  ['pact-ops-a', 'pact-ops-a', 'b'],
])('the site of %s refuses %s with a file for %s', async (owner, other, vcluster) => {
  await apply(site('a', 'kernel.vm.s = 1'), `--now --role ${owner}`);
  const before = newest();
  for (const flags of ['--plan', '--now'])
    expect(await apply(site(vcluster, 'kernel.vm.t = 2'), `${flags} --role ${other}`, 's', 4)).toContain(
      'belongs to another role',
    );
  expect([newest(), committed('vm.s'), await answer()]).toEqual([before, '1', '2/2']);
});

test('an operator cannot drop a reverted revision by applying the present values', async () => {
  await apply(site('a', 'kernel.vm.s = 1'), '--now');
  await apply(site('a', 'kernel.vm.s = 2'));
  await finish('undo');
  await apply(site('a', 'kernel.vm.s = 1'), '--role pact-ops-a');
  expect(await answer()).toBe('0/2, n[1-2] reverted, alert: reverted');
});

test('a site that spans the virtual clusters of two roles accepts both', async () => {
  const both = (value: number) => `${site('a', 'kernel.vm.s = 1')}[vclusters.b]\nkernel.vm.t = ${value}`;
  await apply(both(1), '--now --role pact-ops-a');
  await apply(both(2), '--now --role pact-ops-b');
  expect(await answer()).toBe('2/2');
});

test("an operator's stored use of the name counts as another command", async () => {
  const refusing = (value: number) => `on_conflict = "refuse"\n${site('a', `kernel.vm.s = ${value}`)}`;
  await apply(refusing(1), '--now');
  commitAs('pact-ops-a', 'a', { 'vm.s': '5' });
  expect(await answer()).toBe('0/2, n[1-2] overridden');
  expect(await apply(refusing(2), '--now', 's', 4)).toContain('outside of this site');
});

test("a complete site does not prune another tenant's stored site of the same name", async () => {
  await apply(site('b', 'kernel.vm.t = 1'), '--now --role pact-ops-b');
  commitAs('pact-ops-a', 'a', { 'vm.s': '5' });
  await apply(site('b', 'kernel.vm.t = 2'), '--now --role pact-ops-b');
  expect(committed('vm.s')).toBe('5');
});

test.each([
  ['denied', 'policy deny', ['security']],
  ['approved', 'policy approve', []],
])('a request of another site that is %s', async (_, command, left) => {
  await apply(site('a', 'kernel.vm.s = 1'), '--now', 'security');
  await pact('policy set a --set two_person_approval=true');
  const request = /policy approve (\d+)/u.exec(await apply(site('a', 'kernel.vm.s = 2'), '--now'))?.[1];
  expect(await names()).toEqual(['s', 'security']);
  await pact(`${command} ${request ?? ''} --author bob`);
  expect(await names()).toEqual(['s', ...left]);
});
