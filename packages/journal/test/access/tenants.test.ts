/** Each name and value of the other virtual cluster contains `vault`, so a response must not contain that word. */
import type { MethodDefinition } from '@grpc/grpc-js';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { journal, policy, scopeToWire, stream, toJson } from '@pact-journal/journal-proto';
import { entrySeq } from '@pact-journal/journal-state';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import {
  aDelta,
  anEmergencyStart,
  anIdentity,
  anOperation,
  aPolicy,
  aRollback,
  nodes,
} from '@pact-journal/journal-state/testing';
import type { ResponseStream, ServerStreamMethod } from '@pact-journal/rpc-server';
import { describe, expect, it, onTestFinished } from 'vitest';
import { bootFeature } from '../../src/boots/boot-feature.ts';
import {
  aCall,
  ADMIN,
  aNode,
  aSite,
  aUser,
  DENIED,
  LAB,
  OPERATOR,
  requestOf,
  VAULT,
  VIEWER,
  type Site,
} from './site.ts';

const query = journal.JournalQueryServiceDefinition;
const configs = journal.ConfigServiceDefinition;
const changes = journal.ChangeServiceDefinition;
const author = anIdentity();
const KEY = { kind: 'kernel', key: 'vm.a' };
const sysctl = (value: string) => ({ kernel: { 'vm.a': value } });
const valueIn = (scope: unknown, value: string) => ({ scope, state_delta: aDelta(sysctl(value)) });
const filterOf = (fields: Partial<journal.ListJournalEntriesRequest>) =>
  journal.ListJournalEntriesRequest.create(fields);

/** Binds a request to its method, so that a table can have several methods. */
const asking =
  <Request, Response>(method: MethodDefinition<Request, Response>, fields: Partial<NoInfer<Request>> = {}) =>
  (site: Site, caller: Caller) =>
    site.read(caller, method, fields);

async function busySite() {
  const site = await aSite();
  await site.run({ type: 'SetGroup', author, name: 'near', node_ids: ['lab1'] });
  await site.run({ type: 'SetGroup', author, name: 'far', node_ids: ['vault1'] });
  await site.commit('Global', sysctl('global'));
  await site.change({
    values: [valueIn(LAB, 'lab-part'), valueIn(VAULT, 'vault-part')],
    groups: [{ name: 'both', nodes: ['lab1', 'vault1'] }],
    moves: [{ from: null, nodes: ['vault2'], to: 'vault' }],
    policies: [{ vcluster_id: 'vault', fields: { regulated: true } }],
  });
  await site.change({ values: [valueIn({ Group: 'near' }, 'lab-group')] });
  await site.change({ values: [valueIn({ Group: 'far' }, 'vault-group')] });
  await site.change({ values: [valueIn(nodes('lab1', 'vault1'), 'listed')] });
  await site.commit(nodes('lab1', 'vault1'), sysctl('shared'));
  await site.change({
    values: [valueIn({ Node: 'lab1' }, 'lab-node'), valueIn({ Node: 'lab2' }, 'neighbor-part')],
  });
  await site.commit({ Node: 'lab2' }, sysctl('neighbor'));
  for (const name of ['lab', 'vault']) {
    const [VCluster, Node] = [name, `${name}1`];
    await site.commit({ VCluster }, sysctl(`${name}-value`), { message: `tune ${name}` });
    await site.commit({ Node }, { ...sysctl(`${name}-own`), files: { '/f': await site.store(`${name}\n`) } });
    await site.run({ type: 'RecordOperation', operation: anOperation(name, { scope: { Node } }) });
    await site.append(anEmergencyStart({ Node }));
    const protecting = aPolicy(name, { two_person_approval: true });
    await site.run({ type: 'SetPolicy', author, vcluster_id: name, policy: protecting });
    await site.commit({ VCluster }, sysctl(`${name}-request`));
  }
  return site;
}

const OPEN_TO_NODES = {
  ListEntries: asking(configs.listEntries),
  'ListEntries with a limit': asking(configs.listEntries, { limit: 12 }),
  ListJournalEntries: asking(query.listJournalEntries),
  'ListJournalEntries with a limit': asking(query.listJournalEntries, { limit: 12 }),
  'ListJournalEntries with the writes': asking(query.listJournalEntries, { withWritten: true }),
  ListDeclarations: asking(query.listDeclarations),
  GetHistory: asking(query.getHistory, KEY),
};

const LISTINGS = {
  ...OPEN_TO_NODES,
  SearchEntries: asking(query.searchEntries),
  'SearchEntries with a text': asking(query.searchEntries, { text: 'vm.a' }),
  'SearchEntries with the writes': asking(query.searchEntries, { filter: filterOf({ withWritten: true }) }),
  'SearchEntries for changes': asking(query.searchEntries, { onlyChanges: true }),
  ListEmergencies: asking(query.listEmergencies),
  ListVirtualClusters: asking(query.listVirtualClusters),
  SearchOperations: asking(query.searchOperations),
  ListOperations: asking(journal.AuditServiceDefinition.listOperations),
  ListNodes: asking(journal.NodeServiceDefinition.listNodes),
  ListOverlays: asking(journal.OverlayServiceDefinition.listOverlays),
  ListGroupValues: asking(changes.listGroupValues),
  ListPendingApprovals: asking(policy.PolicyServiceDefinition.listPendingApprovals),
};

describe('a listing without a scope', () => {
  it("has only the viewer's virtual cluster", async () => {
    const site = await busySite();
    for (const [name, ask] of Object.entries(LISTINGS)) {
      expect.soft(await ask(site, ADMIN), name).toContain('vault');
      const shown = await ask(site, VIEWER);
      expect.soft(shown, name).toContain('lab');
      expect.soft(shown, name).not.toContain('vault');
    }
  });

  it('has no other node for a compute node', async () => {
    const site = await busySite();
    for (const [name, ask] of Object.entries(OPEN_TO_NODES)) {
      const shown = await ask(site, aNode('lab1'));
      expect.soft(shown, name).toContain('lab');
      expect.soft(shown, name).not.toMatch(/vault|neighbor/u);
    }
  });

  it('has no unassigned node for a role that covers each virtual cluster', async () => {
    const site = await aSite();
    await site.commit({ Node: 'spare' }, sysctl('1'));
    for (const ask of [LISTINGS.ListNodes, LISTINGS.ListDeclarations, LISTINGS.ListJournalEntries]) {
      expect(await ask(site, ADMIN)).toContain('spare');
      expect(await ask(site, aUser('bot', 'pact-service-ai'))).not.toContain('spare');
    }
  });

  it('counts only the nodes that the caller can read', async () => {
    const site = await aSite();
    const counted = asking(configs.getNodeState, { nodeId: 'local' });
    expect(await counted(site, ADMIN)).toMatch(/3 \w+$/u);
    expect(await counted(site, VIEWER)).toMatch(/2 \w+$/u);
  });
});

it('a listing of one scope has nothing of another virtual cluster', async () => {
  const site = await busySite();
  for (const scope of (['Global', LAB, { Node: 'lab2' }] as const).map(scopeToWire))
    for (const [at, ask] of [
      asking(configs.listEntries, { scope }),
      asking(query.listJournalEntries, { scope }),
      asking(query.listJournalEntries, { scope, limit: 9, withWritten: true }),
      asking(query.searchEntries, { filter: filterOf({ scope }), inherited: true }),
      asking(query.getHistory, { ...KEY, scope }),
      asking(query.getValueHistory, { ...KEY, scope }),
    ].entries()) {
      const shown = await ask(site, VIEWER);
      expect.soft(shown, JSON.stringify([at, scope])).toContain('vm.a');
      expect.soft(shown, JSON.stringify([at, scope])).not.toContain('vault');
    }
});

it('no single entry, effect or inverse shows another virtual cluster', async () => {
  const site = await busySite();
  for (const method of [
    configs.getEntry,
    query.getJournalEntry,
    changes.describeEffect,
    changes.getInverse,
  ]) {
    let shown = '';
    for (let sequence = 0; sequence < site.state.entryCount; sequence += 1)
      shown += await site.read(VIEWER, method as typeof configs.getEntry, { sequence });
    expect.soft(shown, method.path).toContain(DENIED);
    expect.soft(shown, method.path).toContain('lab');
    expect.soft(shown, method.path).not.toContain('vault');
  }
});

it.each([
  ['a viewer', VIEWER, { vclusterId: 'lab' }, /vault/u],
  // The subscriber of a node gets the members of each group, but not their values.
  ['a compute node', aNode('lab1'), { nodeId: 'lab1' }, /vault-|neighbor/u],
])('the subscription of %s has only its own values', async (_, caller, interest, foreign) => {
  const site = await busySite();
  await site.commit('Global', { kernel: { 'vm.last': '1' } });
  const { bootServer, methods } = bootFeature(site.member);
  onTestFinished(() => bootServer.close());
  const { subscribeConfigUpdates: subscribe } = stream.BootConfigServiceDefinition;
  let updates = '';
  const response = {
    write: (frames: readonly Buffer[]) => (updates += frames.join('')) !== '',
    sendHeaders: () => undefined,
    onceClosed: () => undefined,
    end: () => undefined,
    abort: () => undefined,
  } as unknown as ResponseStream;
  const request = subscribe.requestSerialize(requestOf(subscribe, interest));
  const method = methods[subscribe.path] as ServerStreamMethod<Caller>;
  await method.open(request, aCall(caller, subscribe.path), response);
  await expect.poll(() => updates, { interval: 5 }).toContain('vm.last');
  expect(updates).toContain('lab-value');
  expect(updates).not.toMatch(foreign);
});

it('the effect of a template lists only the nodes that the caller can read', async () => {
  const site = await aSite();
  const value = await site.store('{% for each in nodes %}{{ each.name }} {% endfor %}');
  const sequence = await site.commit('Global', {
    files: { '/etc/hosts': { value, spec: { template: true, syntax: 'liquid' } } },
  });
  expect(await site.read(ADMIN, changes.describeEffect, { sequence })).toContain('lab2 vault1');
  expect(await site.read(VIEWER, changes.describeEffect, { sequence })).toMatch(/^(?!.*vault).*lab1 lab2/su);
});

it('the message of a group does not name its nodes in other virtual clusters', async () => {
  const site = await aSite();
  const change = parseChange({ groups: [{ name: 'both', nodes: ['lab1', 'vault1'] }] });
  await site.run({ type: 'CommitChange', author, change, message: 'group both: lab1,vault1: new rack' });
  expect(await LISTINGS.ListJournalEntries(site, VIEWER)).toMatch(/^(?!.*vault).*group both: new rack/su);
});

it('a search does not confirm a guess about another virtual cluster', async () => {
  const site = await busySite();
  const search = asking(query.searchEntries, { text: 'vault-part' });
  expect(await search(site, ADMIN)).toContain('vault-part');
  expect(await search(site, VIEWER)).toBe('');
});

it('the effect of a global change shows a compute node only itself', async () => {
  const site = await aSite();
  const effect = asking(changes.describeEffect, { sequence: await site.commit('Global', sysctl('1')) });
  expect(await effect(site, VIEWER)).toMatch(/lab2|lab\[1-2\]/u);
  expect(await effect(site, aNode('lab1'))).toContain('lab1');
  expect(await effect(site, aNode('lab1'))).not.toMatch(/lab2|lab\[|vault/u);
});

it('the record of a command on several nodes is in the audit log of their virtual clusters only', async () => {
  const site = await aSite();
  await site.move('vault2', 'vault');
  for (const [detail, list] of Object.entries({ shared: 'lab1,vault1', foreign: 'vault[1-2]' })) {
    const operation = anOperation(detail, { detail, scope: { Node: `list:${list}` } });
    await site.run({ type: 'RecordOperation', operation });
  }
  for (const ask of [LISTINGS.SearchOperations, LISTINGS.ListOperations]) {
    expect(await ask(site, VIEWER)).toContain('shared');
    expect(await ask(site, VIEWER)).not.toContain('foreign');
  }
});

describe('a node that has moved from another virtual cluster', () => {
  const scope = scopeToWire({ Node: 'vault1' });

  async function afterMove() {
    const site = await aSite();
    const before = await site.commit(VAULT, sysctl('former'));
    await site.commit(LAB, sysctl('present'));
    return { before, moved: await site.move('vault1', 'lab'), site };
  }

  it('shows its earlier values only to readers of both', async () => {
    const { moved, site } = await afterMove();
    for (const [at, ask] of [
      asking(query.getValueHistory, { ...KEY, scope }),
      asking(query.searchEntries, { filter: filterOf({ scope }), inherited: true }),
      asking(changes.describeEffect, { sequence: moved }),
    ].entries()) {
      const both = aUser('bea', 'pact-viewer-lab', 'pact-viewer-vault');
      expect.soft(await ask(site, both), String(at)).toContain('former');
      expect.soft(await ask(site, VIEWER), String(at)).not.toMatch(/former|DENIED/u);
    }
  });

  it('does not show them in the effect of a request to roll it back', async () => {
    const { before, site } = await afterMove();
    const protecting = aPolicy('lab', { two_person_approval: true });
    await site.run({ type: 'SetPolicy', author, vcluster_id: 'lab', policy: protecting });
    const sequence = await site.append(aRollback({ Node: 'vault1' }, before));
    expect(await site.read(ADMIN, changes.describeEffect, { sequence })).toContain('former');
    expect(await site.read(VIEWER, changes.describeEffect, { sequence })).not.toContain('former');
  });
});

it('a request to move a node shows its values only to its readers and to those who can approve it', async () => {
  const site = await aSite();
  await site.commit({ Node: 'vault1' }, sysctl('private'));
  const protecting = aPolicy('lab', { two_person_approval: true });
  await site.run({ type: 'SetPolicy', author, vcluster_id: 'lab', policy: protecting });
  const entry = asking(query.getJournalEntry, { sequence: await site.move('vault1', 'lab') });
  expect(await entry(site, OPERATOR)).toContain('private');
  expect(await entry(site, aUser('val', 'pact-viewer-vault'))).toContain('private');
  expect(await entry(site, aUser('lea', 'pact-viewer-lab'))).not.toMatch(/private|DENIED/u);
  await site.run({ type: 'DecideApproval', ...decisionOn(site), decision: 'rejected' });
  expect(await entry(site, OPERATOR)).not.toContain('private');
});

const decisionOn = ({ state }: Site) => ({ pending: entrySeq(state.entryCount - 1), approver: author });

it('an operator can neither use the name of a foreign site nor read what it holds', async () => {
  const site = await aSite();
  const submit = (caller: Caller, scope: typeof LAB, name: string) =>
    site.read(caller, changes.submitChange, {
      subject: {
        $case: 'change',
        value: {
          author: undefined,
          change: toJson({ values: [valueIn(scope, name)] }),
          policyRef: `site:${name}`,
        },
      },
    });
  await submit(aUser('val', 'pact-ops-vault'), VAULT, 'theirs');
  expect(await submit(OPERATOR, LAB, 'theirs')).toBe(DENIED);
  expect(await submit(OPERATOR, LAB, 'ours')).not.toBe(DENIED);
  await site.commit(VAULT, sysctl('override'));
  const holdings = asking(changes.listSiteGroups, { site: 'site:theirs', holdings: true });
  expect(await holdings(site, ADMIN)).toContain('vault');
  expect(await holdings(site, VIEWER)).toBe('');
});
