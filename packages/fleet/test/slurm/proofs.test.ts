/** A change that can break jobs is tested on a canary that is reserved from before the change until its result. */
import { aCommit, anEmergencyStart } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { asNode, declare, http } from '../delivery/http.ts';
import { DESCRIBE, entry, LAB, notesOf, send } from '../rollouts/requests.ts';
import { checks, hasJob, SYSCTL } from '../site.ts';
import { EPILOG, FREE, slurmSite } from './slurm-site.ts';

const BUSY = ['unknown room | the node is allocated'];
const DOWN = ['broken room | the node is down'];
const wavesOf = (steps: readonly string[]) => steps.filter((step) => step.startsWith('wave'));

describe('the reservation', () => {
  test('covers all candidates, and then the first canary with room and one peer, until the canary has passed', async () => {
    const { site, slurm } = await slurmSite({ nodes: ['n1', 'n2', 'n3', 'n4'] });
    slurm.room = { n1: BUSY, n2: BUSY, n3: BUSY, n4: BUSY };
    slurm.results['after'] = undefined;
    const id = await slurm.submit('second');
    await site.pass(60);
    expect([slurm.reserved, (await site.status(id)).reason]).toEqual([
      ['n1', 'n2', 'n3', 'n4'],
      'a test job of the observer (Slurm: the node is allocated)',
    ]);
    slurm.room = { n1: ['works cpu', ...BUSY], n2: BUSY, n4: BUSY };
    await slurm.report(600);
    expect([slurm.reserved, wavesOf(site.steps(id))]).toEqual([['n1', 'n3'], ['wave n3']]);
    expect(site.node('n3').header?.isUntested).toBe(true);
    slurm.results['after'] = 'works job *\nworks step *';
    site.node('n1').follow(checks('checking'));
    await slurm.report();
    expect([slurm.reserved, site.node('n3').header?.isUntested]).toEqual([[], undefined]);
    expect(wavesOf(site.steps(id))).toEqual(['wave n3', 'wave n1 n2 n4']);
  });

  test('takes peers only once the canary has room', async () => {
    const { site, slurm } = await slurmSite();
    slurm.room = { n1: BUSY, n2: BUSY, n3: BUSY };
    const change = aCommit({ Node: 'n2' }, { files: { [EPILOG]: await site.store('second') } });
    await send(site, entry(change));
    await site.pass(3_600);
    expect(slurm.reserved).toEqual(['n2']);
    slurm.room['n2'] = FREE;
    await slurm.report();
    expect([slurm.reserved, slurm.order?.phase]).toEqual([['n1', 'n2', 'n3'], 'reserve']);
  });

  test('has no peer if the step between nodes is turned off, and stays within max_draining', async () => {
    const { site, slurm } = await slurmSite({
      policy: { max_draining: '2', ignored_signs: ['observer:step'] },
    });
    slurm.room = { n1: BUSY, n2: BUSY, n3: BUSY };
    slurm.results['before'] = undefined;
    await slurm.submit('second');
    await site.pass(5);
    expect(slurm.reserved).toHaveLength(2);
    slurm.room = {};
    await slurm.report();
    expect(slurm.reserved).toEqual(['n1']);
  });

  test.each(['pause', 'abort'])('ends with rollout %s before the canary has the change', async (action) => {
    const { site, slurm } = await slurmSite();
    slurm.results['before'] = undefined;
    const id = await slurm.submit('second');
    await site.pass(5);
    await site.steer(id, action);
    await site.pass(5);
    expect([slurm.reserved, slurm.order]).toEqual([[], undefined]);
  });

  test('is confirmed only to its observer, and only while a rollout needs it', async () => {
    const { login, site, slurm } = await slurmSite();
    slurm.results['after'] = undefined;
    const id = await slurm.submit('second');
    await site.pass(5);
    const ask = async (name: string) =>
      (await http(site, asNode(name), 'self/reserved', { body: `${id} ${login.header?.stamp}\n` })).text;
    expect([await ask('login'), await ask('n1')]).toEqual(['open\n', 'closed\n']);
    slurm.results['after'] = 'works job *\nworks step *';
    await slurm.report();
    expect(await ask('login')).toBe('closed\n');
  });

  test('gathers one canary per kind of hardware after the first one, and tests them together', async () => {
    const nodes = ['a1', 'a2', 'b1', 'b2', 'c1', 'c2', 'd1', 'd2'];
    const { site, slurm } = await slurmSite({ nodes });
    for (const name of nodes) {
      await slurm.name(name, name, `cpu_model=${name[0]}`);
      slurm.room[name] = name.startsWith('a') ? FREE : BUSY;
    }
    const id = await slurm.submit('second');
    await site.pass(60);
    slurm.room['b2'] = FREE;
    await slurm.report(600);
    expect([slurm.reserved, wavesOf(site.steps(id))]).toEqual([
      ['b2', 'c1', 'c2', 'd1', 'd2'],
      ['wave a1', 'wave a2'],
    ]);
    Object.assign(slurm.room, { c1: FREE, d2: FREE });
    await slurm.report();
    expect(wavesOf(site.steps(id)).slice(2)).toEqual(['wave b2 c1 d2', 'wave b1 c2 d1']);
  });

  test('outlasts a new leader', async () => {
    const { login, site, slurm } = await slurmSite();
    slurm.results['after'] = undefined;
    const id = await slurm.submit('second');
    await site.pass(5);
    await site.group.restart(1);
    await site.group.awaitLeader();
    for (const name of ['n1', 'n2', 'n3']) site.node(name).follow();
    login.follow();
    await site.pass(60);
    expect(slurm.reserved).toEqual(['n1', 'n2']);
    slurm.results['after'] = 'works job *\nworks step *';
    await slurm.report();
    expect((await site.status(id)).state).toBe('complete');
  });
});

describe('a proof without evidence', () => {
  test.each([
    ['no candidate can get room', { n1: DOWN, n2: DOWN, n3: DOWN }, 'works job *', 'the node is down'],
    ['the test job cannot start', {}, 'unknown job * PartitionDown', 'PartitionDown'],
  ])('pauses before any node has the change if %s', async (_, room, before, reason) => {
    const { site, slurm } = await slurmSite();
    Object.assign(slurm, { room, results: { before, after: 'unknown job * still' } });
    const id = await slurm.submit('second');
    await site.pass(600);
    expect(await site.status(id)).toMatchObject({
      state: 'paused',
      wave: 0,
      reason: `the required check observer:job is unknown: ${reason}`,
    });
    expect(slurm.reserved).toEqual([]);
    await site.steer(id, 'resume');
    await site.pass(600);
    expect(await site.status(id)).toMatchObject({ state: 'paused', wave: 1 });
  });

  test("shows Slurm's reason while the test job waits, and takes it for no result", async () => {
    const { site, slurm } = await slurmSite();
    slurm.results['before'] = 'unknown waiting * QOSGrpCpuLimit';
    const id = await slurm.submit('second');
    await site.pass(7_200);
    expect(await site.status(id)).toMatchObject({
      state: 'running',
      wave: 0,
      reason: 'a test job of the observer (Slurm: QOSGrpCpuLimit)',
    });
  });

  test('pauses with only the canary reserved, until a person accepts that', async () => {
    const { site, slurm } = await slurmSite();
    slurm.results['after'] = 'works job *\nunknown step * no route';
    const id = await slurm.submit('second');
    await site.pass(600);
    expect([(await site.status(id)).state, slurm.reserved]).toEqual(['paused', ['n1']]);
    await site.steer(id, 'resume');
    await site.secondsUntil(id, 'complete');
    expect([slurm.reserved, site.node('n1').header?.isUntested]).toEqual([[], undefined]);
  });

  test('tells what becomes of the canary if the observer dies', async () => {
    const { login, site, slurm } = await slurmSite();
    slurm.results['after'] = undefined;
    const id = await slurm.submit('second');
    await site.pass(5);
    login.switchOff();
    await site.pass(200);
    const { nodes, state } = await site.status(id);
    expect([state, site.node('n1').header?.isUntested]).toEqual(['paused', true]);
    expect(nodes[0]?.output).toMatch(
      /login is not connected, so its reservation ends .* the node drains itself/u,
    );
  });

  test('a canary that was set aside proves nothing, and stays untested until another node has passed', async () => {
    const { site, slurm } = await slurmSite();
    site.node('n1').follow(checks('failed', 'the hook idle has ended with status 1'));
    const id = await slurm.submit('second');
    slurm.results['after'] = undefined;
    await site.secondsUntil(id, 'aside');
    site.node('n1').follow(checks('passed'));
    await site.pass(300);
    expect([site.node('n1').header?.isUntested, wavesOf(site.steps(id))]).toEqual([
      true,
      ['wave n1', 'wave n2'],
    ]);
    slurm.results['after'] = 'works job *\nworks step *';
    await slurm.report();
    expect([(await site.status(id)).state, site.node('n1').header?.isUntested]).toEqual([
      'complete',
      undefined,
    ]);
  });
});

describe('a proof', () => {
  test('keeps a canary reserved that an emergency has set aside with the change', async () => {
    const { site, slurm } = await slurmSite();
    slurm.results['after'] = undefined;
    site.node('n1').follow(checks('checking'));
    const id = await slurm.submit('second');
    await site.secondsUntil(id, 'wave');
    await site.commit({ type: 'AppendEntry', entry: anEmergencyStart({ Node: 'n1' }) });
    await site.secondsUntil(id, 'aside');
    await site.pass(60);
    expect(site.node('n1').header).toMatchObject({ isUntested: true, mode: 'emergency' });
    expect(slurm.reserved).toEqual(['n1', 'n2', 'n3']);
    await site.steer(id, 'abort');
    await site.pass(300);
    expect(slurm.reserved).toContain('n1');
    await site.secondsUntil(id, 'settle');
    await site.pass(1);
    expect(slurm.reserved).toEqual([]);
  });

  test('of a node without slurmd does not pause while that node is briefly away', async () => {
    const { site, slurm } = await slurmSite();
    slurm.room = { n1: BUSY };
    const change = aCommit({ Node: 'n1' }, { files: { [EPILOG]: await site.store('second') } });
    const { sequence: id = -1 } = await send(site, entry(change));
    await site.pass(5);
    site.node('n1').switchOff();
    await site.pass(5);
    slurm.room = { n1: ['works host', 'broken room | the node runs no slurmd'] };
    await slurm.report();
    site.node('n1').follow();
    await site.secondsUntil(id, 'complete');
    expect(site.steps(id)).not.toContain('pause');
  });
});

describe('after a failure', () => {
  async function failed() {
    const { login, site, slurm } = await slurmSite();
    Object.assign(slurm.results, { after: 'broken job * Epilog error', revert: undefined });
    const id = await slurm.submit('second');
    await site.secondsUntil(id, 'undo');
    await site.pass(5);
    return { id, login, site, slurm };
  }

  test('the canary stays reserved until the observer has repeated the test, and has looked at the jobs', async () => {
    const { id, site, slurm } = await failed();
    expect(slurm.reserved).toEqual(['n1', 'n2']);
    expect(slurm.order).toMatchObject({
      phase: 'revert',
      nodes: ['n1'],
      working: [['job', 'step']],
      changed: { nodes: 'n1' },
    });
    expect((await site.status(id)).undo).toMatchObject({ confirmed: 1, testing: true });
    slurm.results['revert'] =
      'works revert * it has passed\nbroken held-jobs * 2 were released\nworks failed-jobs *';
    await slurm.report();
    const { nodes, undo } = await site.status(id);
    expect(undo).toEqual({
      confirmed: 1,
      total: 1,
      others: [],
      findings: ['it has passed', '2 were released'],
    });
    expect([nodes[0]?.state, slurm.reserved]).toEqual(['failed', []]);
    await site.secondsUntil(id, 'settle');
  });

  test('an abort that comes too late does not skip that test', async () => {
    const { id, site, slurm } = await failed();
    await expect(site.steer(id, 'abort')).rejects.toThrow('is already being reverted');
    expect(slurm.reserved).toEqual(['n1', 'n2']);
  });

  test('the test waits until the canary has reverted', async () => {
    const { site, slurm } = await slurmSite();
    slurm.results['revert'] = undefined;
    const id = await slurm.submit('second');
    site.node('n1').follow(checks('checking'));
    await site.secondsUntil(id, 'wave');
    await site.pass(1);
    site.node('n1').follow(() => ({ check: { rollout: id, state: 'checking', output: '' } }));
    await site.steer(id, 'abort');
    await site.pass(600);
    expect([slurm.order, slurm.reserved]).toEqual([undefined, ['n1', 'n2']]);
    site.node('n1').follow(checks('passed'));
    await site.pass(2);
    expect(slurm.order?.phase).toBe('revert');
  });

  test('the test waits for the reboot of the revert, also if the canary has reported the failure itself', async () => {
    const { site, slurm } = await slurmSite();
    Object.assign(slurm.results, { after: undefined, revert: undefined });
    const canary = site.node('n1').follow(checks('checking'));
    const id = await site.submit(SYSCTL, { reboot: true });
    await site.secondsUntil(id, 'wave n1');
    await site.pass(1);
    canary.follow(() => ({ boot: 'b2', check: { rollout: id, state: 'failed', output: 'no mount' } }));
    await site.secondsUntil(id, 'undo');
    await site.pass(60);
    expect([slurm.order, slurm.reserved]).toEqual([undefined, ['n1', 'n2']]);
    canary.follow(({ reboot }) => ({
      boot: 'c3',
      check: reboot && { rollout: reboot.id, state: 'passed', output: '' },
    }));
    await site.pass(2);
    expect(slurm.order?.phase).toBe('revert');
  });

  test('the test begins after a long revert, also on a canary that has had warnings', async () => {
    const { site, slurm } = await slurmSite();
    Object.assign(slurm.results, { after: undefined, revert: undefined });
    const canary = site.node('n1').follow(checks('passed', 'logins are not checked: no sshd'));
    const id = await slurm.submit('second');
    await site.pass(10);
    canary.switchOff();
    await site.steer(id, 'abort');
    const sign = {
      stamp: `old${canary.requests.fetch().header.stamp}`,
      applied: undefined,
      problems: [],
      boot: 'a1',
    };
    for (let count = 0; count < 10; count += 1) {
      canary.requests.wait(sign, () => undefined);
      await site.pass(8);
    }
    expect(slurm.order).toBeUndefined();
    canary.follow();
    await site.pass(2);
    expect(slurm.order?.phase).toBe('revert');
  });

  test('the status says that nothing is checked if the observer dies', async () => {
    const { id, login, site } = await failed();
    login.switchOff();
    await site.secondsUntil(id, 'settle');
    expect((await site.status(id)).undo?.findings).toEqual([
      expect.stringMatching(/^the revert of n1 is not tested, because login is not connected/u),
      expect.stringMatching(/^users' jobs are not checked/u),
    ]);
  });

  test('the jobs are also looked at if a later wave has failed', async () => {
    const { site, slurm } = await slurmSite();
    slurm.results['revert'] = undefined;
    for (const name of ['n2', 'n3']) site.node(name).follow(checks('failed', 'slurmd.service does not run'));
    const id = await slurm.submit('second');
    await site.secondsUntil(id, 'undo');
    await site.pass(5);
    expect([slurm.order, slurm.reserved]).toMatchObject([
      { phase: 'revert', changed: { nodes: 'n[1-3]' } },
      [],
    ]);
  });
});

describe('next to a drain', () => {
  test('no other rollout takes the canary or its peer during the test', async () => {
    const { site, slurm } = await slurmSite();
    for (const name of ['n2', 'n3']) site.node(name).follow(hasJob);
    const drain = await site.submit(SYSCTL, { drain: true });
    await site.secondsUntil(drain, 'pass');
    slurm.room = { n1: BUSY };
    slurm.results['before'] = undefined;
    const id = await slurm.submit('second');
    await site.pass(5);
    for (const name of ['n2', 'n3']) site.node(name).follow(checks('passed'));
    await site.pass(300);
    expect([slurm.reserved, wavesOf(site.steps(drain))]).toEqual([['n2', 'n3'], ['wave n1']]);
    slurm.results['before'] = 'works job *\nworks step *';
    await slurm.report(300);
    expect([(await site.status(id)).state, (await site.status(drain)).state]).toEqual([
      'complete',
      'complete',
    ]);
  });

  test('a reboot needs a proof on a node without jobs', async () => {
    const { site, slurm } = await slurmSite();
    slurm.room = { n1: ['works cpu', 'works room'] };
    slurm.results['after'] = undefined;
    const id = await site.submit(SYSCTL, { reboot: true, max_down: '3' });
    await site.pass(600);
    expect([wavesOf(site.steps(id)), slurm.reserved]).toEqual([['wave n2'], ['n1', 'n2']]);
  });
});

describe('the plan', () => {
  const planOf = async ({ site }: Awaited<ReturnType<typeof slurmSite>>, text: string, options = {}) =>
    notesOf(
      await send(
        site,
        entry(aCommit(LAB, { files: { [EPILOG]: await site.store(text) } })),
        options,
        DESCRIBE,
      ),
    );

  test.each([
    ['a reserved node', {}, /only after a test job on a reserved node; at most 64 nodes of a kind stop/u],
    [
      'no observer',
      { policy: { observers: undefined } },
      /names no observer: users' jobs are not protected/u,
    ],
    ['an old observer', { level: 16 }, /observer is not checked: login needs a newer pact-node/u],
  ])('tells about %s', async (_, options, words) => {
    expect(await planOf(await slurmSite(options), 'second')).toMatch(words);
  });

  test.each([
    [{}, 'at most 3 of them at a time stop accepting jobs; the policy max_draining limits that'],
    [{ max_draining: '50%' }, 'at most 2 of them at a time stop accepting jobs\n'],
  ])('tells how many nodes stop accepting jobs with the policy %j', async (policy, words) => {
    expect(await planOf(await slurmSite({ policy }), 'second', { drain: true })).toContain(words);
  });

  test('needs no new proof for the values that a proof has begun or ended with', async () => {
    const parts = await slurmSite();
    const { site, slurm } = parts;
    await site.secondsUntil(await slurm.submit('second'), 'complete');
    await slurm.submit('untested', { now: true });
    await slurm.submit('bad', { now: true });
    const isProven = async (text: string) =>
      (await planOf(parts, text)).includes('have proven these values before');
    expect([await isProven('first'), await isProven('second'), await isProven('untested')]).toEqual([
      true,
      true,
      false,
    ]);
    await declare(site, LAB, { files: { '/etc/slurm/prolog': await site.store('new') } });
    expect(await isProven('second')).toBe(false);
  });

  test('needs a new proof for values that were undone, or committed without evidence', async () => {
    const parts = await slurmSite();
    const { site, slurm } = parts;
    slurm.results['after'] = 'broken job * Epilog error';
    await site.secondsUntil(await slurm.submit('undone'), 'settle');
    slurm.results['after'] = 'unknown job * no CPU';
    const id = await slurm.submit('accepted');
    await site.secondsUntil(id, 'pause');
    await site.steer(id, 'resume');
    await site.secondsUntil(id, 'complete');
    await slurm.submit('other', { now: true });
    for (const text of ['undone', 'accepted'])
      expect(await planOf(parts, text)).toContain('only after a test job');
  });
});

test('an outdated observer gets no order, and the rollout pauses for its test job', async () => {
  const { site, slurm } = await slurmSite({ level: 16 });
  const id = await slurm.submit('second');
  await site.pass(5);
  expect([slurm.order, slurm.reserved, wavesOf(site.steps(id))]).toEqual([undefined, [], []]);
  expect(await site.status(id)).toMatchObject({
    state: 'paused',
    reason: 'the required check observer:job is unknown: login needs a newer pact-node',
  });
});

test('a site without an observer commits a reboot without a pause', async () => {
  const { site } = await slurmSite({ policy: { observers: undefined } });
  const id = await site.submit(SYSCTL, { reboot: true });
  await site.secondsUntil(id, 'complete');
  expect(site.steps(id)).not.toContain('pause');
});
