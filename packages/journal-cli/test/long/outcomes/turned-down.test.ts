/** A value that the journal or a person has turned down returns only in a rollout, or if someone asks for it. */
import { beforeEach, describe, expect, test } from 'vitest';
import { committed, completeAll, journal, newest, open, pact, startJournal } from '../../intent/requests.ts';
import { answer, apply, finish } from '../../outcomes/site.ts';

const site = (epilog: string, carol = '', more = '') =>
  `complete = true\n[vclusters.a]\nfiles."/etc/epilog" = { content = "${epilog}" }\nusers.carol = { uid = 2001${carol} }\n${more}\n`;
const GOOD = 'true';
const BAD = 'true\\nno-such-program';
const LOCKED = ', locked = true';

const epilog = () => pact('file get /etc/epilog --node n1');
const carol = () => pact('get users carol --node n1');

const rollBack = (flags = '') => completeAll().then(() => pact(`rollback --change 6 ${flags}`));

beforeEach(async () => {
  await startJournal();
  await apply(site(GOOD), '--now');
});

describe.each([
  ['reverted', () => finish('undo')],
  ['reverted', () => pact('rollout abort')],
  ['replaced', () => pact('set files /etc/epilog --content false --vcluster a --now')],
  ['rolled back', () => rollBack('--now')],
  [
    'rolled back',
    () => rollBack('--now').then(() => pact('set files /etc/epilog --content : --vcluster a --now')),
  ],
])('an epilog that was %s', (state, end) => {
  beforeEach(async () => {
    await apply(site(BAD));
    await end();
  });

  test('stays out of a lock with --now, each time', async () => {
    const output = await apply(site(BAD, LOCKED), '--now');
    expect(output).toContain(
      `--now leaves out files /etc/epilog (vcluster a) of change 6, which was ${state}`,
    );
    expect(await carol()).toContain('locked');
    await apply(site(BAD, LOCKED, 'kernel.vm.t = 1'), '--now');
    expect(await epilog()).not.toContain('no-such-program');
    expect(await answer()).toMatch(/^0\/2/u);
  });

  test('stays out if the file has further edits', async () => {
    await apply(site(`# note\\n${BAD}`, LOCKED), '--now');
    expect(await epilog()).not.toContain('no-such-program');
  });

  test('is committed only with --repeat', async () => {
    expect(await apply(site(BAD), '--now', 's', 4)).toContain('--repeat 6');
    await journal.setRunning([]);
    expect(await apply(site(BAD), '', 's', 4)).toContain('without a rollout');
    await apply(site(BAD), '--now --repeat 6');
    expect(await epilog()).toContain('no-such-program');
  });

  test('can be tried again in a rollout, and is no longer turned down once it has passed', async () => {
    expect(await apply(site(BAD))).toContain('of change 6');
    await completeAll();
    await apply(site(`${BAD}\\nmore`), '--now');
    expect(await epilog()).toContain('more');
  });

  test('can be corrected with --now', async () => {
    await apply(site('true\\nexit 0'), '--now');
    expect(await epilog()).toContain('exit 0');
  });
});

test.each([
  ['a new value', 'kernel.vm.t = 1'],
  ['a group', '[groups.g]\nnodes = "n1"\nkernel.vm.t = 1'],
  ['a move', '[vclusters.b]\nnodes = "n1"\nkernel.vm.t = 1'],
  ['a policy', 'kernel.vm.t = 1\npolicy.max_down = "2"'],
])('%s of a reverted change stays out', async (_, more) => {
  await apply(site(GOOD, '', more));
  await finish('undo');
  await apply(site(GOOD, LOCKED, more), '--now');
  const { state } = journal;
  expect([
    committed('vm.t'),
    state.assignment('n1'),
    [...state.groups()],
    state.policy('a').max_down,
  ]).toEqual([undefined, 'a', [], undefined]);
  expect(await carol()).toContain('locked');
});

test('--repeat names one change, or all', async () => {
  await apply(site(BAD));
  await finish('undo');
  await apply(site(BAD), '--now --repeat 5', 's', 4);
  await apply(site(BAD), '--now --repeat all');
  expect(await epilog()).toContain('no-such-program');
});

test('a denied value stays out of the next request', async () => {
  await pact('policy set a --set two_person_approval=true');
  await apply(site(BAD));
  await pact(`policy deny ${newest()} --author bob`);
  const command = /policy approve \d+/u.exec(await apply(site(BAD, LOCKED), '--now'))?.[0] ?? '';
  await pact(`${command} --author bob`);
  expect([open(), await epilog()]).toEqual([[], expect.not.stringContaining('no-such-program')]);
});

test.each([
  ['was reverted with the epilog', site(BAD, LOCKED), site(BAD, LOCKED, 'kernel.vm.t = 1')],
  [
    'shares its item with a reverted field',
    site(GOOD, ', shell = "/bin/zsh"'),
    site(GOOD, `, shell = "/bin/zsh"${LOCKED}`, 'kernel.vm.t = 1'),
  ],
])('apply fails if it leaves out a lock that %s', async (_, reverted, urgent) => {
  await apply(reverted);
  await finish('undo');
  expect(await apply(urgent, '--now', 's', 1)).toContain('this access was not removed');
  expect(committed('vm.t')).toBe('1');
});

test.each(['', 'on_conflict = "refuse"\n'])(
  'a lock leaves a rollback under way alone: %s',
  async (setting) => {
    await apply(site(BAD));
    await rollBack();
    const before = open();
    await apply(setting + site(BAD, LOCKED), '--now');
    expect([open(), await carol()]).toEqual([before, expect.stringContaining('locked')]);
  },
);

test('a corrected comment does not bring the rest of an edit back', async () => {
  await apply(site(`# clen up\\n${BAD}`));
  await finish('undo');
  await apply(site(`# clean up\\n${BAD}`, LOCKED), '--now');
  expect(await epilog()).not.toContain('no-such-program');
});

test('a reverted file stays out if it moves to another scope, and the nodes keep the old one', async () => {
  await apply(site(BAD));
  await finish('undo');
  const moved = `complete = true\n[vclusters.a]\nusers.carol = { uid = 2001${LOCKED} }\n[nodes."n[1-2]".files]\n"/etc/epilog" = { content = "${BAD}" }`;
  await apply(moved, '--now');
  expect((await epilog()).trim()).toBe(GOOD);
});

test('a lock that was rolled back is new after the site has dropped it', async () => {
  await apply(site(GOOD, LOCKED), '--now');
  await rollBack('--now');
  await apply(site(GOOD, LOCKED), '--now', 's', 4);
  await apply(site(GOOD));
  await apply(site(GOOD, LOCKED), '--now');
  expect(await carol()).toContain('locked');
});
