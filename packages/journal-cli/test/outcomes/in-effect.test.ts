/** The answer of `status` to "is my site in effect?". */
import { beforeEach, describe, expect, test } from 'vitest';
import { client, journal, newest, pact, startJournal } from '../intent/requests.ts';
import { answer, apply, finish } from './site.ts';

const KEYS = '/etc/ssh/authorized_keys/root';
const NODES = 'complete = true\n[vclusters.a]\nnodes = "n[1-2]"\nkernel.vm.s = 1\n';
const site = (keys: string) =>
  `${NODES}[global]\nfiles."${KEYS}" = { content = "${keys}", secret = false }\n`;
const [FIRST, SECOND] = [site('ada\\nleaver'), site('ada')];

beforeEach(async () => {
  await startJournal();
  await apply(FIRST, '--now');
});

test('follows a good revision, and names the nodes that are off', async () => {
  expect(await pact('status')).toContain(
    'site s: the newest revision (change 5, committed) is in effect on 2 of 2 nodes',
  );
  await apply(SECOND);
  expect(await answer()).toBe('0/2, n[1-2] waiting');
  await pact('rollout pause');
  expect(await answer()).toBe('0/2, n[1-2] waiting, alert: paused');
  await pact('rollout resume');
  await finish('complete');
  await journal.setRunning(['n1']);
  expect(await answer()).toBe('1/2, n2 off');
  const before = newest();
  await apply(SECOND);
  expect(newest()).toBe(before);
});

describe('a reverted revision', () => {
  const REVERTED = '0/2, n[1-2] reverted, alert: reverted';
  beforeEach(async () => {
    await apply(SECOND);
    await finish('undo');
  });

  test('names the access that it has not removed, for as long as it takes', async () => {
    await journal.pass(100 * 24 * 60);
    expect(await answer()).toBe(REVERTED);
    expect(await pact('status')).toMatch(
      /change 7 is not in effect: reverted.*acknowledge 7.*not removed: a line of \/etc\/ssh/su,
    );
  });

  test('is settled by another attempt', async () => {
    await apply(SECOND);
    await finish('complete');
    expect(await answer()).toBe('2/2');
  });

  test('leaves only its removal of access open after a return to the previous revision', async () => {
    await apply(FIRST, '--plan');
    expect(await answer()).toBe(REVERTED);
    expect(await apply(FIRST)).toContain('records this revision');
    expect(await answer()).toBe('2/2, alert: reverted');
    await pact('rollout acknowledge 7');
    expect(await answer()).toBe('2/2');
    expect(await apply(FIRST)).not.toContain('records this revision');
  });

  test('loses only its alert if it is acknowledged', async () => {
    for (const other of ['5', '8', '99']) await pact(`rollout acknowledge ${other}`, 4);
    await pact('rollout acknowledge 7 -m later');
    expect(await answer()).toBe('0/2, n[1-2] reverted');
    expect(await pact('show 7')).toContain('acknowledges change 7: later');
  });

  test("is not settled by another tenant's use of its name", async () => {
    await apply('[vclusters.b]\nkernel.vm.b = 1', '--role pact-ops-b --now', 's', 4);
    expect(await answer()).toBe(REVERTED);
  });
});

test('a revision that has counted on an older one is incomplete after its undo', async () => {
  await apply(SECOND);
  await apply(`${SECOND}kernel.vm.t = 1`);
  await finish('undo');
  await finish('complete');
  expect(await answer()).toBe('0/2, n[1-2] reverted, alert: reverted');
});

test('a revision that replaces its predecessor leaves nothing behind', async () => {
  await apply(SECOND);
  await apply(site('bob'));
  await finish('complete');
  expect(await answer()).toBe('2/2');
});

test.each([
  ['set kernel vm.s 2 --node n1', '1/2, n1 overridden'],
  ['set kernel vm.s 1 --node n1', '2/2'],
  ['set kernel vm.s 2 --global', '2/2'],
  ['set kernel vm.other 2 --node n1', '2/2'],
  ['set kernel vm.s 2 --vcluster a', '0/2, n[1-2] overridden'],
  ['unset kernel vm.s --vcluster a', '0/2, n[1-2] overridden'],
  ['rollback --node n2 --to 4', '1/2, n2 reverted'],
  ['rollback --change 5', '0/2, n[1-2] reverted'],
])('after "%s", it is %s', async (line, expected) => {
  await pact(`${line} --now`);
  expect(await answer()).toBe(expected);
});

test('a temporary value overrides the site until it ends', async () => {
  await pact('set kernel vm.s 2 --vcluster a --ttl 1h --now');
  await apply(`on_conflict = "refuse"\n${SECOND}`, '--now');
  expect(await answer()).toBe('0/2, n[1-2] overridden');
  await journal.pass(61);
  expect(await answer()).toBe('2/2');
});

test('an older copy defeats the removal of a file, but a later declaration is no longer its business', async () => {
  await pact(`set files ${KEYS} --content vendor --node n1 --now`);
  await apply(NODES, '--now');
  await pact(`set files ${KEYS} --content new --node n2 --now`);
  expect(await answer()).toBe('1/2, n1 overridden');
});

test('a command that replaces a waiting value overrides the site, until the site adopts it', async () => {
  await apply(`${FIRST}kernel.vm.t = 1`);
  await pact('set kernel vm.t 2 --global --now');
  expect(await answer()).toBe('0/2, n[1-2] overridden');
  await apply(`${FIRST}kernel.vm.t = 2`, '--now');
  expect(await answer()).toBe('2/2');
});

test('a revision waits for its approval, and is reported when that expires', async () => {
  await pact('policy set a --set two_person_approval=true');
  await apply(SECOND);
  expect(await pact('status')).toMatch(/2 waiting \(n\[1-2\]\): for approval 8, since /u);
  await journal.pass(8 * 24 * 60);
  expect(await answer()).toBe('0/2, n[1-2] reverted, alert: reverted');
});

test('the reverted lock of a command is reported until the account is locked', async () => {
  await pact('set users dave --uid 2000 --global --now');
  await pact('set users dave --locked --global');
  await finish('undo');
  await pact('set users dave --shell /bin/zsh --global --now');
  expect(await answer()).toBe('2/2, alert: reverted');
  await pact('set users dave --locked --global --now');
  expect(await answer()).toBe('2/2');
});

test('a command that a person aborts is no trouble, and a reverted one is forgotten after 30 days', async () => {
  await pact('set kernel vm.a 2 --vcluster a');
  await pact('rollout abort');
  await pact('set kernel vm.b 2 --vcluster a');
  await finish('undo');
  expect(await answer()).toBe('2/2, alert: reverted');
  await journal.pass(31 * 24 * 60);
  expect((await client.changes.rollouts.overview()).changes).toEqual([]);
});

test('a request that the site has withdrawn is no trouble', async () => {
  await pact('policy set a --set two_person_approval=true');
  await apply(`${FIRST}kernel.vm.t = 1`);
  expect(await apply(FIRST)).toContain('policy deny 8');
  expect(await answer()).toBe('2/2');
  await journal.pass(8 * 24 * 60);
  expect(await answer()).toBe('2/2');
});

test('an apply without --prune does not settle a reverted removal of access', async () => {
  const rest = NODES.replace('complete = true\n', '');
  await apply(rest, '--prune');
  await finish('undo');
  for (const text of [rest, `${rest}kernel.vm.t = 1`]) await apply(text, '--now');
  expect(await answer()).toBe('0/2, n[1-2] reverted, alert: reverted');
  await apply(rest, '--prune --now --repeat 7');
  expect(await answer()).toBe('2/2');
});

test('the rollback of a value that the site has adopted reverts the site', async () => {
  await pact('set kernel vm.s 2 --vcluster a --now');
  await apply(FIRST.replace('complete = true\n', '').replace('vm.s = 1', 'vm.s = 2'));
  expect(await answer()).toBe('2/2');
  await pact('rollback --change 7 --now');
  expect(await answer()).toBe('0/2, n[1-2] reverted');
});

test.each([
  ['vm.s', '1/2, n1 overridden'],
  ['vm.other', '2/2'],
])("with another command's rollout of %s on a canary, it is %s", async (key, expected) => {
  await pact(`set kernel ${key} 2 --vcluster a`);
  await journal.step(7, 'wave', ['n1']);
  expect(await answer()).toBe(expected);
});

test("a command that commits the site's waiting value overrides nothing", async () => {
  await apply(`${FIRST}kernel.vm.t = 1`);
  await pact('set kernel vm.t 1 --global --now');
  expect(await answer()).toBe('2/2');
});
