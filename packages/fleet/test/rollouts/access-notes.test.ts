/** The warnings about a change that removes access late, or gives it back. */
import { aCommit, aDelta } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import type { DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { ADMIN, hasJob, SYSCTL } from '../site.ts';
import {
  change,
  entry,
  LAB,
  move,
  NO_POLICY,
  NOW,
  OPERATOR,
  rollback,
  send,
  slowSite,
  undo,
} from './requests.ts';

const LOCKED = { locked: true };
const LOGIN = 'the login of dave';
const OF_SITE = { policyRef: 'site:main' };

/** The account dave is global. */
async function withAccount(options?: Parameters<typeof slowSite>[0]) {
  const site = await slowSite(options);
  const account = async (fields: object) => ({
    files: { '/etc/pact/users/dave': await site.store(JSON.stringify({ ...fields, uid: 2000 })) },
  });
  const set = async (
    fields: object,
    delivery: DeliveryOptions = {},
    scope: Parameters<typeof aCommit>[0] = 'Global',
    over = {},
    user = ADMIN,
  ) => send(site, entry(aCommit(scope, await account(fields), over)), delivery, {}, user);
  const apply = async (fields: object, delivery: DeliveryOptions = {}) =>
    send(
      site,
      change({ values: [{ scope: 'Global', state_delta: aDelta(await account(fields)) }] }, OF_SITE),
      delivery,
    );
  const { sequence: created = -1 } = await set({}, NOW);
  return { apply, created, set, site };
}

describe('a lock', () => {
  const late = `this change removes access (${LOGIN}), but each node keeps it until its wave. If that is urgent, `;

  test('in a rollout names the faster way, and needs no note with --now', async () => {
    const { set } = await withAccount();
    expect((await set(LOCKED)).notes).toEqual([`${late}run the command with --now`]);
    expect((await set(LOCKED)).notes).toEqual([`${late}run the command with --now`]);
    expect((await set(LOCKED, NOW)).notes).toEqual([]);
  });

  test('does not inherit the drain of the rollout that it replaces', async () => {
    const { set, site } = await withAccount();
    await set({ shell: '/bin/sh' }, { drain: true });
    await set(LOCKED);
    expect(site.state.rollouts.active.map(({ plan }) => plan.rolling?.drain)).toEqual([undefined]);
  });

  test('with a TTL is accepted although it drops a waiting change of another field', async () => {
    const { set, site } = await withAccount();
    const intent = (field: string) => ({ base: site.state.entryCount - 1, fields: [field] });
    await set({ shell: '/bin/sh' }, {}, 'Global', { intent: intent('shell') });
    expect(await set(LOCKED, NOW, 'Global', { intent: intent('locked'), ttl_seconds: 900 })).toMatchObject({
      outcome: 'commit',
    });
  });

  test('with --now is not held up by a strict rollout that it ends', async () => {
    const { set, site } = await withAccount(NO_POLICY);
    const { sequence = -1 } = await set({ shell: '/bin/sh' }, { waves: '1,100%' });
    await site.secondsUntil(sequence, 'wave n1');
    expect((await set(LOCKED, NOW)).notes).toEqual([]);
  });

  test('from a site names the command set', async () => {
    const { apply } = await withAccount();
    expect((await apply(LOCKED)).notes).toEqual([`${late}use "set" with --now`]);
  });

  test('names the policy that forbids --now', async () => {
    const { set, site } = await withAccount();
    await site.setPolicy({ required_rollout: '1,100%' });
    expect((await set(LOCKED)).notes).toEqual([
      `${late}lift the policy required_rollout, and then run the command with --now`,
    ]);
  });

  test('with --now names a strict rollout that holds up one of its nodes', async () => {
    const { set, site } = await withAccount(NO_POLICY);
    site.node('n1').follow(hasJob);
    const id = await site.submit(SYSCTL, { waves: '1,100%' });
    await site.secondsUntil(id, 'wave n1');
    expect((await set(LOCKED, NOW, { Node: 'n2' })).notes).toEqual([]);
    expect((await set(LOCKED, NOW)).notes).toEqual([
      expect.stringContaining(`in the strict rollout-${id} applies no commits`),
    ]);
  });

  test('with --now is not held up by a rolling plan', async () => {
    const { set, site } = await withAccount();
    await site.secondsUntil(await site.submit(), 'wave n1');
    expect((await set(LOCKED, NOW)).notes).toEqual([]);
  });

  test('with --now names the nodes on which an open rollout overrides it', async () => {
    const { set, site } = await withAccount();
    await send(site, move({ vclusterId: 'other' }), { waves: '100%' });
    expect((await set(LOCKED, NOW, LAB)).notes).toEqual([
      expect.stringContaining(`an open rollout overrides this commit on n1, and allows ${LOGIN}`),
    ]);
  });
});

describe('access that returns is reported', () => {
  const returned = `this change gives access back: ${LOGIN}`;

  test('for a change that replaces a waiting lock, but not for one that keeps it', async () => {
    const { set } = await withAccount();
    await set(LOCKED);
    expect((await set({ ...LOCKED, shell: '/bin/sh' })).notes).not.toContain(returned);
    expect((await set({ shell: '/bin/zsh' }, NOW)).notes).toEqual([returned]);
  });

  test('for a rollback', async () => {
    const { created, set, site } = await withAccount();
    await set(LOCKED, NOW, LAB);
    expect((await send(site, rollback(created), NOW)).notes).toEqual([returned]);
  });

  test.each([{}, NOW])('for an undo with the options %j', async (options) => {
    const { set, site } = await withAccount();
    const { sequence = -1 } = await set(LOCKED, NOW);
    expect((await send(site, await undo(site, sequence), options)).notes).toEqual([returned]);
  });

  test('for a site, but not for a command that names the account', async () => {
    const { apply, set } = await withAccount();
    await set(LOCKED, NOW);
    expect((await set({}, NOW)).notes).toEqual([]);
    await set(LOCKED, NOW);
    expect((await apply({}, NOW)).notes).toEqual([returned]);
  });
});

describe('a temporary copy of an account', () => {
  const TTL = { ttl_seconds: 900 };
  const SHELL = { shell: '/bin/sh' };

  test('warns that it hides a waiting lock, unless it is locked too', async () => {
    const { set } = await withAccount();
    const { sequence } = await set(LOCKED);
    expect((await set(SHELL, NOW, { Node: 'n1' }, TTL)).notes).toEqual([
      `until its TTL ends, this change can keep access that rollout-${sequence} removes: ${LOGIN}`,
    ]);
    expect((await set(LOCKED, NOW, { Node: 'n2' }, TTL)).notes).toEqual([]);
  });

  test('is the only temporary change that gets this warning', async () => {
    const { set, site } = await withAccount();
    await set(LOCKED);
    const files = { '/etc/motd': await site.store('hello') };
    expect((await send(site, entry(aCommit({ Node: 'n1' }, { files }, TTL)), NOW)).notes).toEqual([]);
  });

  test('reveals nothing about a rollout that its author cannot read', async () => {
    const { set, site } = await withAccount();
    await site.assign('m1', 'ml');
    await set(LOCKED, { waves: '100%' }, { VCluster: 'ml' });
    expect((await set(SHELL, NOW, { Node: 'n1' }, TTL, OPERATOR)).notes).toEqual([]);
  });
});
