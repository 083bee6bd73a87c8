/** The steps of a rollout and the record of a site are stored as global entries, but belong to the scopes of their change. */
import type { MethodDefinition } from '@grpc/grpc-js';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { journal, scopeToWire, toJson } from '@pact-journal/journal-proto';
import { aDelta } from '@pact-journal/journal-state/testing';
import { IncomingCall } from '@pact-journal/rpc-server';
import { expect, test } from 'vitest';
import { OUTSIDER, twoClusters, VIEWER } from '../delivery/http.ts';
import { asNode } from '../requests/http.ts';
import { ADMIN, checks, type Site } from '../site.ts';
import { change, send } from './requests.ts';

const { listEntries } = journal.ConfigServiceDefinition;
const { listJournalEntries, searchEntries } = journal.JournalQueryServiceDefinition;
const { steerRollout } = journal.RolloutServiceDefinition;
const PLAN = { healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 600, waves: '100%' };
const valueIn = (VCluster: string, value: string) => ({
  scope: { VCluster },
  state_delta: aDelta({ kernel: { 'vm.a': value } }),
});

const steer = ({ group }: Site, caller: Caller, fields: Partial<journal.SteerRolloutRequest>) =>
  group.leader.call(caller, steerRollout, journal.SteerRolloutRequest.create(fields));

/** The operator of `ml` has applied a site, and aborted its rollout. */
async function abortedSite() {
  const site = await twoClusters();
  site.node('m1').follow(checks('checking'));
  const subject = change({ values: [valueIn('ml', 'hidden-value')] }, { policyRef: 'site:hidden-site' });
  const { sequence = -1 } = await send(site, subject, PLAN, {}, OUTSIDER);
  await site.pass(2);
  await steer(site, OUTSIDER, { sequence, action: 'abort', message: 'hidden-mistake' });
  return { sequence, site };
}

/** Lists the log in each way, and returns the encoded responses. */
async function logsFor({ group }: Site, caller: Caller): Promise<readonly string[]> {
  const origin = {
    address: undefined,
    share: caller,
    startedMs: 0,
    statusCode: undefined,
    onceClosed: () => undefined,
  };
  const list = async <Request, Response>(method: MethodDefinition<Request, Response>, request: Request) => {
    const call = new IncomingCall(origin, { ':path': method.path }, caller);
    return (await group.leader.host.rpc.list(method, request, call)).map(method.responseSerialize).join('');
  };
  const logs = [];
  for (const scope of [undefined, scopeToWire('Global')]) {
    const filter = journal.ListJournalEntriesRequest.create({ scope });
    logs.push(await list(listJournalEntries, filter), await list(listEntries, { scope }));
    if (caller.kind === 'user')
      logs.push(await list(searchEntries, journal.SearchEntriesRequest.create({ filter })));
  }
  return logs;
}

test('the notes about a rollout are hidden from other virtual clusters', async () => {
  const { sequence, site } = await abortedSite();
  await steer(site, OUTSIDER, { sequence, action: 'acknowledge', message: 'hidden-excuse' });
  expect((await logsFor(site, OUTSIDER))[0]).toMatch(/hidden-mistake.*hidden-excuse/su);
  for (const caller of [VIEWER, asNode('n1')])
    for (const log of await logsFor(site, caller)) expect(log).not.toContain('hidden');
});

test('the record of a site can have only scopes that its author reads, and only administrators read it', async () => {
  const { sequence, site } = await abortedSite();
  const record = (VCluster: string) =>
    steer(site, OUTSIDER, {
      sequence,
      action: 'acknowledge',
      wanted: JSON.stringify({ values: [valueIn(VCluster, 'recorded')] }),
    });
  await expect(record('lab')).rejects.toThrow('not allowed to read');
  await record('ml');
  expect((await logsFor(site, ADMIN))[0]).toContain('"wanted"');
  for (const log of await logsFor(site, OUTSIDER)) expect(log).not.toContain('"wanted"');
});

test('a rollout cannot be aborted while its first entry is on its way, because its scope is unknown', async () => {
  const site = await twoClusters();
  const sequence = site.state.entryCount;
  const start = journal.SubmitChangeRequest.create({
    subject: change({ values: [valueIn('lab', '1')] }),
    options: toJson(PLAN),
  });
  const { writer } = site.group.leader.host;
  const submit = writer.submit.bind(writer);
  // The rollout starts between the check of the abort and its proposal.
  writer.submit = async (...command) => {
    writer.submit = submit;
    await site.group.leader.call(ADMIN, journal.ChangeServiceDefinition.submitChange, start);
    return submit(...command);
  };
  await expect(steer(site, OUTSIDER, { sequence, action: 'abort' })).rejects.toThrow('does not exist');
});
