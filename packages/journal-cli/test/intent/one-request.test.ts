/** The rules of `SubmitChange`. The tests take the leader's steps of each rollout. */
import { journalOfWave } from '@pact-journal/journal-state/internal/rollouts';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { beforeEach, describe, expect, test } from 'vitest';
import {
  client,
  committed,
  completeAll,
  entryOf,
  journal,
  newest,
  open,
  pact,
  startJournal,
} from './requests.ts';

beforeEach(() => startJournal());

describe('a program', () => {
  test('gets the rollout of the policy, and the same outcome from a dry run', async () => {
    const request = { entry: entryOf('2') };
    expect(await client.submit(request, { dryRun: true })).toMatchObject({ outcome: 'rollout' });
    expect(open()).toEqual([]);
    expect(await client.submit(request)).toMatchObject({ outcome: 'rollout', sequence: 5 });
    expect(await client.submit(request)).toMatchObject({ outcome: 'contained', sequence: 5 });
    await expect(client.append(entryOf('3'))).rejects.toMatchObject({ validationCode: 'rolloutActive' });
  });

  test('gets the first result of a request ID, although the conditions have changed', async () => {
    await client.submit({ entry: entryOf('2') });
    const send = (value: string) => client.submit({ entry: entryOf(value) }, { requestId: 'once' });
    const { index: _, ...first } = await send('3');
    expect(first).toMatchObject({
      outcome: 'rollout',
      replaces: [{ rollout: 'rollout-5', extent: 'whole' }],
    });
    expect(await send('3')).toMatchObject(first);
    await pact('rollout abort');
    await journal.setRunning([]);
    expect(await send('3')).toMatchObject(first);
    expect(committed()).toBe('1');
    await expect(send('4')).rejects.toMatchObject({ validationCode: 'requestIdReused' });
  });

  test('cannot send other entries, contradict itself, or skip a required rollout', async () => {
    const entry = entryOf('2');
    await expect(client.submit({ entry: { ...entry, entry_type: 'EmergencyStart' } })).rejects.toThrow(
      'must be Commit',
    );
    await expect(client.submit({ entry }, { delivery: { now: true, drain: true } })).rejects.toThrow(
      'excludes',
    );
    await pact('policy set a --set required_rollout=1,100%');
    for (const dryRun of [true, false])
      await expect(client.submit({ entry }, { delivery: { now: true }, dryRun })).rejects.toThrow(
        'requires a rollout',
      );
  });
});

describe('an approval', () => {
  beforeEach(async () => void (await pact('policy set a --set two_person_approval=true')));

  describe.each([true, false])('follows the nodes at its own time (running: %s)', (isRunning) => {
    test.each([
      ['set kernel vm.a 2 --vcluster a', '2', '2'],
      ['set kernel vm.a 2 --vcluster a --ttl 1h', '2', '1'],
      ['rollback --to 1', '0', '0'],
      ['rollback --change 3', '0', '0'],
      ['node assign n1 b', '9', '9'],
    ])('%s', async (line, value, later) => {
      if (isRunning) await journal.setRunning([]);
      expect(await pact(`${line} --healthy-for 7s`)).not.toContain('at once');
      await journal.setRunning(isRunning ? ['n1'] : []);
      expect(await pact(`policy approve ${newest()} --author bob`)).toMatch(
        isRunning ? /will be a rollout.*healthy for 7 s.*started rollout-7/su : /takes effect at once/u,
      );
      expect(committed()).toBe(isRunning ? '1' : value);
      await completeAll();
      expect(committed()).toBe(value);
      await journal.pass(61);
      expect(committed()).toBe(later);
    });
  });

  test('shows what it replaces, keeps --now, and can be retried', async () => {
    await pact('set kernel vm.a 2 --vcluster a --author ann');
    const approve = () =>
      client.decideApproval('6', 'approved', anIdentity({ principal: 'bob' }), undefined, {
        requestId: 'once',
      });
    const first = await approve();
    await pact('set kernel vm.a 3 --vcluster a --now');
    expect(await pact('show 8')).toMatch(
      /passed --now.*replaces kernel vm.a \(vcluster a\) of rollout-7 by ann/su,
    );
    expect(open()).toEqual([7]);
    expect(await pact('policy approve 8 --author bob')).toContain('of rollout-7 by ann');
    expect(await approve()).toEqual(first);
    expect([committed(), open()]).toEqual(['3', []]);
  });

  test('keeps the options until the second approver of a program', async () => {
    await client.submit(
      { entry: { ...entryOf('2'), author: anIdentity({ principal_type: 'Service' }) } },
      { delivery: { drain: true } },
    );
    await pact('policy approve 6 --author ann');
    expect(await pact('policy approve 7 --author bob')).toMatch(/because of --drain.*started/su);
  });

  test('is refused if the change now needs a reboot', async () => {
    await journal.setRunning([]);
    await pact('set network eth0 ip=10.0.0.1/24 --node n1');
    await journal.setRunning(['n1']);
    expect(await pact('policy approve 6 --author bob', 4)).toMatch(/send it again.*--reboot/u);
  });

  test('counts toward the quota of its author', async () => {
    const entry = entryOf('2');
    await Promise.all(Array.from({ length: 1_000 }, () => client.append(entry)));
    await expect(client.submit({ entry })).rejects.toMatchObject({ validationCode: 'quotaExceeded' });
  });

  test('of a released method still commits', async () => {
    await client.append(entryOf('2'));
    await pact('policy approve 6 --author bob');
    expect(committed()).toBe('2');
  });
});

describe('--now', () => {
  test.each([
    ['set kernel vm.a 2 --vcluster a', 'set kernel vm.a 2 --vcluster a'],
    ['set kernel vm.a 2 --vcluster a', 'rollback --to 1'],
    ['set kernel vm.a 2 --vcluster a', 'rollback --change 3'],
    ['set kernel vm.a 2 --vcluster a', 'promote n2 --commit'],
    ['set kernel vm.b 2 --vcluster a', 'unset kernel vm.b --vcluster a'],
    ['set kernel vm.b 2 --group g', 'unset kernel vm.b --group g'],
    ['set kernel vm.a 2 --node n2', 'node reset n2'],
    ['set kernel vm.a 2 --node n2', 'node remove n2'],
    ['node assign n1 b', 'node assign n1 --none'],
    ['node assign n1 b', 'node assign n1 a'],
    ['group set g n[1-2]', 'group set g n2'],
  ])('replaces "%s" with "%s"', async (older, newer) => {
    await client.setGroup('g', ['n2']);
    await client.commit({ node: 'n2' }, { kernel: { 'vm.a': '5' } });
    await pact(`${older} --rollout 1 --author ann`);
    const words = 'of rollout-7 by ann; that rollout ends';
    if (!newer.includes('remove')) expect(await pact(`${newer} --now --plan`)).toContain(words);
    expect(await pact(`${newer} --now`)).toContain(words);
    expect(open()).toEqual([]);
  });

  test('names a committed rollout for which a node still waits', async () => {
    await pact('set kernel vm.a 2 --vcluster a --drain --author ann');
    for (const step of ['enlist', 'invite'] as const) await journal.step(5, step, ['n1', 'n2']);
    for (const step of ['wave', 'pass'] as const) await journal.step(5, step, ['n1']);
    await completeAll();
    expect(JSON.parse(await pact('set kernel vm.a 3 --vcluster a --now --json'))).toMatchObject({
      replaces: [
        { rollout: 'rollout-5', author: 'ann', extent: 'committed', items: ['kernel vm.a (vcluster a)'] },
      ],
    });
  });
});

async function commitWithoutN2(line: string) {
  await pact(line);
  const id = Number(newest());
  for (const step of ['enlist', 'invite'] as const) await journal.step(id, step, ['n2']);
  await journal.step(id, 'complete');
}

describe('one field of a file', () => {
  const set = (flags: string) => `set files /etc/new ${flags} --vcluster a`;

  test.each([
    ['--content 2 --mode 0644', '--mode 0600'],
    ['--content 1 --mode 0600', '--content 2'],
  ])('that is new with %s keeps the others after %s', async (first, second) => {
    for (const flags of [first, second]) await pact(set(flags));
    await completeAll();
    expect(await pact('file get /etc/new --node n1')).toMatch(/^2/u);
    expect(journal.state.effectiveItem({ Node: 'n1' }, 'files', '/etc/new')?.spec).toEqual({ mode: 0o600 });
  });

  test("keeps a node's newer content through the commit of a new file", async () => {
    await pact(set('--content 1'));
    await pact('set files /etc/new --content 2 --node n1 --now');
    await completeAll();
    expect(await pact('file get /etc/new --node n1')).toMatch(/^2/u);
  });

  test('drains a node that still waits for the content', async () => {
    await pact(set('--content 1 --now'));
    await commitWithoutN2(set('--content 2 --drain'));
    await pact(set('--mode 0600'));
    const { rollouts } = journal.state;
    const drained = rollouts.active.flatMap((each) =>
      ['n1', 'n2'].filter((id) => rollouts.disturbs(each, id, rollouts.changeFor(each, id), false)),
    );
    expect(drained).toEqual(['n2']);
  });
});

describe('access', () => {
  beforeEach(async () => {
    await pact('set users dave --uid 2000 --groups wheel --global --now');
    await pact('set files /etc/sudoers.d/ops --content dave --global --now');
  });

  test.each([
    ['set users dave --locked', 'the login of dave'],
    ['set users dave --groups users', 'dave in group wheel'],
    ['unset files /etc/sudoers.d/ops', 'a line of /etc/sudoers.d/ops'],
  ])('that "%s" removes is reported, and so is its return', async (line, access) => {
    expect(await pact(`${line} --global`)).toContain(`removes access (${access})`);
    for (const command of ['abort', 'status'])
      expect(await pact(`rollout ${command}`)).toContain(`gives access back: ${access}`);
    await pact(`${line} --global`);
    const lock = String(journal.state.entryCount);
    expect(await pact(`${line} --global --now`)).not.toContain('access');
    expect(await pact('rollout status')).not.toContain('access');
    for (const way of ['--to 6 --plan', `--change ${lock} --now`])
      expect(await pact(`rollback ${way}`)).toContain(`gives access back: ${access}`);
  });

  test('is not removed with --now alone if the policy requires a rollout', async () => {
    await pact('policy set a --set required_rollout=1,100%');
    expect(await pact('set users dave --locked --global')).toContain('lift the policy required_rollout');
  });

  test('can stay on a node in a strict wave, and the command says so', async () => {
    await pact('policy set a --set rollout=');
    await pact('set kernel vm.a 2 --vcluster a --rollout 1');
    await journal.step(Number(newest()), 'wave', ['n1']);
    expect(await pact('set users dave --locked --node n2 --now')).not.toContain('strict');
    expect(await pact('set users dave --locked --global --now')).toContain('in the strict rollout-');
  });

  const LOCK = 'set users dave --locked --global';
  const daveOn = (Node: string) => {
    const hash = journalOfWave(journal.state, Node).effectiveItem(
      { Node },
      'files',
      '/etc/pact/users/dave',
    )?.value;
    return JSON.parse(Buffer.from(journal.state.fileContent(hash ?? '') ?? []).toString()) as object;
  };

  test('stays removed in a copy if the lock is repeated with --now', async () => {
    for (const line of [LOCK, 'set users dave --shell /bin/sh --vcluster a --now', `${LOCK} --now`])
      await pact(line);
    await completeAll();
    expect(daveOn('n1')).toMatchObject({ locked: true, shell: '/bin/sh' });
  });

  test('is removed on a node that waits to drain for the removal of its copy', async () => {
    await pact('set users dave --shell /bin/sh --vcluster a --now');
    await commitWithoutN2('unset users dave --vcluster a --drain');
    await pact(`${LOCK} --now`);
    expect(daveOn('n2')).toMatchObject({ locked: true });
  });

  test.each([
    ['n[1-2]', [`${LOCK} --now`, 'set users dave --no-locked --vcluster a'], LOCK],
    [
      'n2',
      ['group set g n1 --now', 'set users dave --shell /bin/sh --group g --now', 'group set g n[1-2]'],
      LOCK,
    ],
    ['n1', ['node assign n1 b'], 'set users dave --locked --vcluster a'],
  ])('that an open rollout keeps on %s is reported', async (nodes, lines, lock) => {
    for (const line of lines) await pact(line);
    expect(await pact(`${lock} --now`)).toContain(
      `overrides this commit on ${nodes}, and allows the login of dave`,
    );
  });

  test('that a temporary copy keeps is reported', async () => {
    await pact(LOCK);
    expect(await pact('set users dave --shell /bin/sh --node n1 --ttl 1h --now')).toContain(
      'can keep access that rollout-7',
    );
  });

  test('returns if a waiting lock is replaced, but not with another field', async () => {
    await pact('set users dave --locked --global');
    expect(await pact('set users dave --shell /bin/zsh --global --now')).not.toMatch(/access|replaces/u);
    expect(await pact(`show ${newest()}`)).toMatch(/continues on top of.*locked/su);
    expect(await pact('set users dave --no-locked --global --now')).toContain(
      'gives access back: the login of dave',
    );
  });
});
