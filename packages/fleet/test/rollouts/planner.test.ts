/** How a change reaches nodes that run: at once, in a rollout, or not at all. */
import { status } from '@grpc/grpc-js';
import { VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import type { DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { aCommit, aDelta, anEmergencyStart } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { ADMIN, aSite, checks, SYSCTL } from '../site.ts';
import {
  change,
  DESCRIBE,
  entry,
  LAB,
  move,
  NO_POLICY,
  notesOf,
  NOW,
  OPERATOR,
  policies,
  rollback,
  send,
  slowSite,
  sysctl,
  undo,
  values,
  type Subject,
} from './requests.ts';

describe('under the policy rollout', () => {
  test.each<[string, Subject, DeliveryOptions, string]>([
    ['a value', sysctl('1'), {}, 'rollout'],
    ['a value with --now', sysctl('1'), { now: true }, 'commit'],
    ['a change of several scopes', change(values()), {}, 'rollout'],
    ['a move', move({ vclusterId: 'other' }), {}, 'rollout'],
    ['the removal of a node', move({ remove: true }), {}, 'commit'],
    ['a group with values', change({ groups: [{ name: 'g', nodes: ['n1'] }] }), {}, 'rollout'],
    ['a policy alone', change(policies({ emergency_allowed: false })), { waves: '100%' }, 'commit'],
    [
      'a queued policy',
      change(policies({ emergency_allowed: false })),
      { waves: '100%', queue: true },
      'rollout',
    ],
  ])('%s', async (_, subject, options, outcome) => {
    const site = await aSite();
    for (const scope of [{ VCluster: 'other' }, { Group: 'g' }])
      await send(site, change({ values: [{ scope, state_delta: aDelta(SYSCTL) }] }), { now: true });
    const planned = await send(site, subject, options, { dryRun: true });
    expect(planned).not.toHaveProperty('effect');
    expect([planned.outcome, (await send(site, subject, options)).outcome]).toEqual([outcome, outcome]);
  });

  test('a change for nodes that are all off is committed, and says so', async () => {
    const site = await aSite();
    for (const name of ['n1', 'n2', 'n3']) site.node(name).switchOff();
    await site.pass(60);
    const note = expect.stringContaining('no affected node runs pact-node now');
    expect((await send(site, sysctl('1'), {}, DESCRIBE)).effect?.delivery).toEqual({
      has_policy: true,
      note,
    });
    expect(await send(site, sysctl('1'))).toMatchObject({ outcome: 'commit', notes: [note] });
  });

  test.each([
    [100, 'rollout'],
    [130, 'commit'],
  ])(
    '%i seconds after a start, a change for a node that has not returned is a %s',
    async (seconds, outcome) => {
      const site = await aSite({ nodes: ['n1'] });
      await site.commit({
        type: 'ReportNodes',
        nodes: [{ node_id: 'n1', booted_version: 0 as never }],
        differences: null,
      });
      site.node('n1').switchOff();
      await site.group.restart(1);
      await site.pass(seconds);
      expect(await send(site, sysctl('1'))).toMatchObject({ outcome });
    },
  );

  test('a new address is refused without a reboot', async () => {
    const site = await aSite();
    const address = entry(aCommit({ Node: 'n1' }, { network: { eth0: 'ip=10.0.0.1/24' } }));
    const refusal = {
      code: status.FAILED_PRECONDITION,
      message: expect.stringContaining('needs a reboot on n1'),
    };
    await expect(send(site, address)).rejects.toMatchObject({ ...refusal, trailers: {} });
    expect(await send(site, address, { reboot: true })).toMatchObject({ outcome: 'rollout' });
  });

  test('turning on manage_packages is refused if nodes would install without a canary', async () => {
    const site = await aSite();
    await site.submit({ packages: { htop: '3' } }, { now: true });
    await expect(send(site, change(policies({ manage_packages: true })))).rejects.toThrow(
      'pass --now to accept that',
    );
    expect(await send(site, change(policies({ manage_packages: true })), { now: true })).toMatchObject({
      outcome: 'commit',
    });
  });

  test('manage_packages is refused if only one of several policies turns it on', async () => {
    const site = await aSite();
    await site.submit({ packages: { htop: '3' } }, NOW);
    const other = { vcluster_id: 'other', fields: { emergency_allowed: false } };
    const both = change({ policies: [...policies({ manage_packages: true }).policies, other] });
    await expect(send(site, both)).rejects.toThrow('pass --now to accept that');
  });

  test('manage_packages alone is committed if no package is declared, even with waves', async () => {
    const site = await aSite();
    expect(await send(site, change(policies({ manage_packages: true })), { waves: '100%' })).toMatchObject({
      outcome: 'commit',
      notes: [],
    });
  });

  test('the plan warns of what an undo cannot take back', async () => {
    const site = await aSite({ policy: { manage_packages: true } });
    const notes = notesOf(await send(site, entry(aCommit(LAB, { packages: { htop: '3' } })), {}, DESCRIBE));
    expect(notes).toContain('a revert cannot take back what package scripts have done');
    expect(notes).toContain('this will be a rollout in');
  });

  test('the plan names the canaries, the waves and the drains', async () => {
    const site = await aSite();
    const planned = await send(site, sysctl('1'), { drain: true }, DESCRIBE);
    expect(planned.effect?.delivery).toMatchObject({ has_policy: true, plan: { rolling: { drain: true } } });
    expect(notesOf(planned)).toMatch(/because of --drain.*expected as canaries.*after each wave: 1, 3/su);
    expect(notesOf(await send(site, sysctl('1'), { now: true }, DESCRIBE))).not.toContain('wave');
  });
});

describe('without that policy', () => {
  test('a change is committed with a warning, but only if nodes run', async () => {
    const site = await aSite(NO_POLICY);
    const note = expect.stringContaining('nothing will be reverted');
    expect((await send(site, sysctl('1'), {}, DESCRIBE)).effect?.delivery).toEqual({
      has_policy: false,
      note,
    });
    expect(await send(site, sysctl('1'))).toMatchObject({ outcome: 'commit', notes: [note] });
    for (const name of ['n1', 'n2', 'n3']) site.node(name).switchOff();
    await site.pass(60);
    const { effect } = await send(site, sysctl('2'), {}, DESCRIBE);
    expect(effect).toBeDefined();
    expect(effect).not.toHaveProperty('delivery');
    expect(effect).not.toHaveProperty('notes');
    expect(effect).not.toHaveProperty('replaces');
    expect(await send(site, sysctl('2'))).toMatchObject({ outcome: 'commit', notes: [] });
  });

  test('an option of a rollout needs waves, also if no node runs', async () => {
    const site = await aSite({ ...NO_POLICY, nodes: [] });
    await site.assign('n1');
    await expect(send(site, sysctl('1'), { reboot: true })).rejects.toMatchObject({
      code: status.FAILED_PRECONDITION,
      trailers: { [VALIDATION_CODE_KEY]: 'needsWaves' },
    });
    expect(await send(site, sysctl('1'), { waves: '100%' })).toMatchObject({ outcome: 'rollout' });
  });

  test('a change that brings the policy reports that no node can try it', async () => {
    const site = await aSite({ ...NO_POLICY, nodes: [] });
    await site.assign('n1');
    const { notes } = await send(site, change({ ...values(), ...policies({ rollout: '1,100%' }) }));
    expect(notes).toEqual([expect.stringContaining('no affected node runs pact-node now')]);
  });

  test('a change that brings the policy is rolled out itself', async () => {
    const site = await aSite(NO_POLICY);
    expect(await send(site, change({ ...values(), ...policies({ rollout: '1,100%' }) }))).toMatchObject({
      outcome: 'rollout',
    });
  });
});

describe('next to an open rollout', () => {
  test('a dry run without an effect also names the rollout that the change replaces', async () => {
    const site = await slowSite();
    const id = await site.submit();
    expect((await send(site, sysctl('2'), {}, { dryRun: true })).replaces).toEqual([
      {
        rollout: `rollout-${id}`,
        author: ADMIN.principal,
        extent: 'whole',
        items: [expect.stringContaining('vm.a')],
        item_count: 1,
      },
    ]);
  });

  test('the same change joins it, and a newer value replaces it unless it is queued', async () => {
    const site = await slowSite();
    const id = await site.submit(SYSCTL, { drain: true });
    expect(await send(site, sysctl('1'))).toEqual({
      outcome: 'contained',
      sequence: id,
      replaces: [],
      notes: [],
    });
    const replaces = [{ rollout: `rollout-${id}`, extent: 'whole' }];
    expect(await send(site, sysctl('2'), {}, DESCRIBE)).toMatchObject({ replaces, effect: { replaces } });
    expect(await send(site, sysctl('2'), { queue: true }, DESCRIBE)).toMatchObject({
      outcome: 'rollout',
      replaces: [],
    });
    expect(await send(site, sysctl('2'))).toMatchObject({ outcome: 'rollout', replaces });
  });

  test('a queued change waits for it, even if no node runs', async () => {
    const site = await slowSite();
    await site.steer(await site.submit(), 'pause');
    for (const name of ['n1', 'n2', 'n3']) site.node(name).switchOff();
    await site.pass(60);
    expect(await send(site, sysctl('2'), { queue: true })).toMatchObject({
      outcome: 'rollout',
      replaces: [],
    });
    expect(site.state.rollouts.active).toHaveLength(2);
  });

  test('a correction keeps the drain, and says so', async () => {
    const site = await slowSite();
    await site.submit(SYSCTL, { drain: true });
    const planned = await send(site, sysctl('2'), {}, DESCRIBE);
    expect(planned).toMatchObject({
      plan: { rolling: { drain: true } },
      notes: [expect.stringContaining('so this change has it too')],
    });
    expect(notesOf(planned)).toMatch(/after each wave.*so this change has it too/su);
  });

  test('a correction that cannot work with the kept drain names both reasons', async () => {
    const site = await slowSite();
    await site.submit(SYSCTL, { drain: true });
    await expect(send(site, sysctl('2'), { together: true })).rejects.toThrow(
      /must switch together.*; rollout-\d+ had --drain.*unless you pass --no-inherit/u,
    );
  });

  test('a correction without waves must choose between the waves and --now', async () => {
    const site = await slowSite(NO_POLICY);
    await site.submit(SYSCTL, { waves: '1,100%', reboot: true });
    await expect(send(site, sysctl('2'))).rejects.toThrow('pass --rollout 1,100% to keep that, or --now');
  });

  test('a temporary change of one field cannot drop the lock of the account', async () => {
    const site = await slowSite();
    const account = async (fields: object, over = {}) => {
      const files = { '/etc/pact/users/guest': await site.store(JSON.stringify({ ...fields, uid: 2000 })) };
      const intent = { base: site.state.entryCount - 1, fields: Object.keys(fields) };
      return entry(aCommit(LAB, { files }, { ...(intent.fields.length > 0 && { intent }), ...over }));
    };
    await send(site, await account({}), { now: true });
    const { notes } = await send(site, await account({ locked: true }), { drain: true });
    expect(notes.join()).toContain('--now');
    await expect(send(site, await account({ shell: '/bin/sh' }, { ttl_seconds: 900 }))).rejects.toThrow(
      'rollout-',
    );
  });
});

test('the plan for the removal of a node has no rollout, even with waves', async () => {
  const site = await aSite();
  const planned = await send(site, move({ remove: true }), { waves: '100%' }, DESCRIBE);
  expect(planned).toMatchObject({ outcome: 'commit', effect: { moves: [{ removed: true }] } });
  expect(planned.effect).not.toHaveProperty('delivery');
});

describe('after a rollout with a reboot has ended', () => {
  test('the author of the next change must choose', async () => {
    const site = await aSite();
    await site.steer(await site.submit(SYSCTL, { reboot: true }), 'abort');
    await expect(send(site, sysctl('2'))).rejects.toThrow('add --reboot, or pass --no-inherit');
    expect((await send(site, sysctl('2'), { no_inherit: true }, { dryRun: true })).plan).not.toHaveProperty(
      'reboot',
    );
  });

  test('a change without waves takes effect at once, with a note', async () => {
    const site = await aSite(NO_POLICY);
    await site.steer(await site.submit(SYSCTL, { waves: '1,100%', reboot: true }), 'abort');
    const { notes, outcome } = await send(site, sysctl('2'));
    expect([outcome, notes.join()]).toEqual([
      'commit',
      expect.stringMatching(/nothing will be reverted.*but this change takes effect at once/u),
    ]);
  });
});

describe('a rollback', () => {
  async function withHistory() {
    const site = await aSite();
    const first = await site.submit(SYSCTL, { now: true });
    return { first, newest: await site.submit({ kernel: { 'vm.a': '2' } }, { now: true }), site };
  }

  test.each([
    ['an administrator', ADMIN],
    ['an operator', OPERATOR],
  ])('by %s is rolled out, with a plan like a change', async (_, user) => {
    const { first, site } = await withHistory();
    expect(notesOf(await send(site, rollback(first), {}, DESCRIBE, user))).toContain('after each wave: 1, 3');
    expect(await send(site, rollback(first), {}, {}, user)).toMatchObject({ outcome: 'rollout' });
  });

  test('that restores nothing has no plan', async () => {
    const { newest, site } = await withHistory();
    await site.submit({ kernel: { 'vm.a': '3' } });
    expect(await send(site, rollback(newest), {}, DESCRIBE)).not.toHaveProperty('plan');
    await expect(send(site, rollback(newest), { waves: '100%' })).rejects.toThrow('nothing to roll out');
  });

  test('is refused if its rollout would keep a temporary value for good', async () => {
    const site = await aSite();
    const { sequence = -1 } = await send(site, entry(aCommit('Global', SYSCTL, { ttl_seconds: 900 })), NOW);
    await send(site, entry(aCommit('Global', { kernel: { 'vm.a': '2' } })), NOW);
    await expect(send(site, rollback(sequence))).rejects.toThrow('was inherited with a TTL');
  });

  test('that restores nothing is refused if it asks for a rollout', async () => {
    const { newest, site } = await withHistory();
    await expect(send(site, rollback(newest), { waves: '100%' })).rejects.toMatchObject({
      code: status.FAILED_PRECONDITION,
    });
    expect(await send(site, rollback(newest))).toMatchObject({ outcome: 'commit' });
  });
});

describe('a withdrawn global template', () => {
  const HOSTS = '/etc/hosts';
  const denied = {
    code: status.PERMISSION_DENIED,
    message: expect.stringContaining('withdrawn global template'),
  };

  async function withTemplate() {
    const site = await aSite();
    const set = async (scope: Parameters<typeof aCommit>[0], item: string | object | null) =>
      (await send(site, entry(aCommit(scope, { files: { [HOSTS]: item } })), NOW)).sequence ?? -1;
    const value = await site.store('{% for n in nodes %}{{ n.name }} {% endfor %}');
    return { first: await set('Global', { value, spec: { syntax: 'liquid', template: true } }), set, site };
  }

  test('can be restored by an administrator, but not by an operator: a rollback', async () => {
    const { first, set, site } = await withTemplate();
    await set('Global', null);
    await expect(send(site, rollback(first), {}, {}, OPERATOR)).rejects.toMatchObject(denied);
    expect(await send(site, rollback(first))).toMatchObject({ outcome: 'rollout' });
  });

  test('can be restored by an administrator, but not by an operator: an undo', async () => {
    const { first, set, site } = await withTemplate();
    await set('Global', null);
    await send(site, rollback(first), NOW);
    const subject = await undo(site, await set(LAB, await site.store('own')));
    await expect(send(site, subject, {}, {}, OPERATOR)).rejects.toMatchObject(denied);
    expect(await send(site, subject)).toMatchObject({ outcome: 'rollout' });
  });
});

test.each([
  [{}, 'commit'],
  [{ reboot: true }, 'rollout'],
  [{ drain: true }, 'rollout'],
])('if all nodes have an emergency, a change with %j becomes a %s', async (options, outcome) => {
  const site = await aSite({ nodes: ['n1'] });
  await site.commit({ type: 'AppendEntry', entry: anEmergencyStart({ Node: 'n1' }) });
  expect(await send(site, sysctl('1'), options)).toMatchObject({ outcome });
});

test('a change with a reboot is rolled out while its only node reboots for another one', async () => {
  const site = await aSite({ nodes: ['n1'] });
  site.node('n1').follow(checks('checking'));
  await site.secondsUntil(await site.submit(SYSCTL, { reboot: true }), 'wave');
  site.node('n1').switchOff();
  await site.pass(300);
  expect(await send(site, sysctl('1', 'vm.b'), { reboot: true })).toMatchObject({ outcome: 'rollout' });
});
