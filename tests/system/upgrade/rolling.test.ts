/** Upgrades three secured members of a real release, one at a time. */
import { join } from 'node:path';
import type { JournalClient } from '@pact-journal/journal-client';
import type { NewConfigEntry } from '@pact-journal/journal-state';
import { aCommit, anEntry, anIdentity, aPolicy } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test } from 'vitest';
import { faketimeLibrary, needs } from '../../support/programs.ts';
import { freePorts } from '../../support/server/test-cluster.ts';
import { MEMBERS, MixedCluster, PATIENCE, untilReady } from './support/mixed-cluster.ts';
import { loadRelease, present, type Program } from './support/programs.ts';
import { Traffic } from './support/traffic.ts';

const release = await loadRelease();
/** Members that were away need a snapshot to catch up. */
const SHORT_LOG = ['--snapshot-interval-entries', '100', '--retained-entries', '50'];
const AFTER_THE_TTL = { LD_PRELOAD: faketimeLibrary, FAKETIME: '+20m', FAKETIME_DONT_FAKE_MONOTONIC: '1' };

const drift = (spool: string): NewConfigEntry =>
  anEntry({ entry_type: 'DriftDetected', scope: { Node: 'n1' }, policy_ref: spool });

/** Lets the release store a record in a spool whose journal is down. */
async function fillSpool(directory: string, name: string): Promise<void> {
  const client = new release.client.JournalClient({ endpoints: [`127.0.0.1:${String(await freePorts(1))}`] });
  const spool = await release.client.openSpool({ directory: join(directory, name), client });
  await spool.append(drift(name));
  await spool.close();
  client.close();
}

async function drainSpool(program: Program, directory: string, client: JournalClient): Promise<void> {
  const spool = await program.client.openSpool({ directory, client });
  await spool.drain();
  expect(spool.status()).toMatchObject({ waiting: 0, forwarded: 1, rejected: 0 });
  await spool.close();
}

async function valueOf(client: JournalClient, VCluster: string): Promise<unknown> {
  for await (const { value } of client.effectiveConfig({ VCluster })) return value;
  return undefined;
}

const LEADERS = [
  { leader: 'the release', upgradedLeads: false },
  { leader: 'the present version', upgradedLeads: true },
];

test.for(LEADERS)(
  'commits and boots continue, and what has begun ends, while $leader leads',
  async ({ upgradedLeads }, context) => {
    needs(context, 'faketime');
    const mixed = await MixedCluster.start(release, SHORT_LOG);
    onTestFinished(() => mixed.stop());
    const old = mixed.client(release);
    await old.append(aCommit({ VCluster: 'debug' }, { kernel: { a: 'lasting' } }));
    await old.append(aCommit({ VCluster: 'debug' }, { kernel: { a: 'temporary' } }, { ttl_seconds: 900 }));
    await old.setPolicy('guarded', aPolicy('guarded', { two_person_approval: true }), anIdentity(), 'audit');
    const asked = await old.append(aCommit({ VCluster: 'guarded' }, { kernel: { a: 'approved' } }));
    const job = aCommit({ VCluster: 'jobs' }, { kernel: { a: '1' } });
    const { sequence } = await old.append(job, { requestId: 'job-1' });
    for (const name of ['old-spool', 'new-spool']) await fillSpool(mixed.directory, name);

    const traffic = new Traffic(mixed, [release, present]);
    onTestFinished(() => traffic.stop());
    const order = await mixed.leaderLast();
    const [first = 0] = order;
    for (const id of order) {
      await traffic.goesOn();
      await mixed.restart(id, present);
      if (upgradedLeads) await mixed.lead(first);
      for (const member of MEMBERS) await traffic.expectCurrent(member);
      if (id !== first) continue;
      expect((await mixed.status()).feature_level).toBe(release.level);
      await drainSpool(release, join(mixed.directory, 'old-spool'), mixed.client(release, first));
      // A member of the release catches up with entries and snapshots of a mixed cluster.
      await traffic.goesOn();
      await mixed.restart(order[1] ?? 0, release);
    }
    await expect.poll(async () => (await mixed.status()).feature_level, PATIENCE).toBe(present.level);
    await traffic.goesOn();
    await traffic.expectWhole();

    for (const program of [release, present])
      expect(await mixed.client(program).append(job, { requestId: 'job-1' })).toMatchObject({ sequence });
    await drainSpool(present, join(mixed.directory, 'new-spool'), mixed.client(present));
    const grace = mixed.client(present, undefined, 'grace');
    await grace.decideApproval(String(asked.sequence), 'approved', anIdentity());
    await expect.poll(() => valueOf(grace, 'guarded'), PATIENCE).toBe('approved');
    await expect.poll(async () => (await mixed.status()).alarms, PATIENCE).toEqual([]);
    await mixed.done(present, ['backup', 'create']);
    await mixed.done(present, ['verify']);

    expect(await valueOf(grace, 'debug')).toBe('temporary');
    await mixed.cluster.stopAll('SIGTERM');
    for (const target of [mixed.backupUrl, ...mixed.cluster.places.map(({ dataDir }) => dataDir)])
      await mixed.done(present, ['verify', target]);
    await Promise.all(MEMBERS.map((id) => mixed.start(id, present, { env: AFTER_THE_TTL })));
    await expect.poll(() => valueOf(mixed.client(present), 'debug'), PATIENCE).toBe('lasting');
    await mixed.expectEqualDigests();
  },
);

test.for(LEADERS)(
  'an empty member of the present version joins and gets a vote while $leader leads',
  async ({ upgradedLeads }) => {
    const mixed = await MixedCluster.start(release);
    onTestFinished(() => mixed.stop());
    await mixed.client(release).append(aCommit({ VCluster: 'ml' }, { kernel: { a: '1' } }));
    if (upgradedLeads) {
      await mixed.restart(1, present);
      await mixed.lead(1);
    }
    const joined = await mixed.join(present);
    await untilReady(joined);
    await expect
      .poll(async () => (await mixed.run(present, ['member', 'promote', '4'])).code, PATIENCE)
      .toBe(0);
    // Three of four voters are needed, so the commit proves that the new one takes part.
    const [follower = 0] = await mixed.leaderLast();
    await mixed.cluster.node(follower).kill('SIGTERM');
    expect(await mixed.client(release).append(aCommit({ VCluster: 'ml' }))).toMatchObject({ sequence: 1 });
  },
);
