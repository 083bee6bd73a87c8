/** The credentials decide who is the author of a change, and who counts as its second person. */
import { credentials, status } from '@grpc/grpc-js';
import { localRoot, type Caller } from '@pact-journal/journal-auth/internal/access';
import { encodeCaller, ON_BEHALF_KEY } from '@pact-journal/journal-auth/internal/wire';
import {
  identityToWire,
  journal,
  newEntryToWire,
  newOperationToWire,
  policy,
  policyToWire,
  scopeToWire,
  toJson,
} from '@pact-journal/journal-proto';
import type { NewConfigEntry } from '@pact-journal/journal-state';
import {
  aCommit,
  aDelta,
  anEntry,
  anIdentity,
  anOperation,
  aPolicy,
} from '@pact-journal/journal-state/testing';
import type { DuplexStream } from '@pact-journal/rpc-server';
import { describe, expect, it } from 'vitest';
import { FORWARDED_KEY, LeaderClient } from '../../src/rpc/leader-client.ts';
import {
  aCall,
  ADMIN,
  aNode,
  aSite,
  aUser,
  DENIED,
  LAB,
  OPERATOR,
  VAULT,
  VIEWER,
  type Site,
} from './site.ts';

const { appendEntry } = journal.ConfigServiceDefinition;
const { appendStream } = journal.JournalAppendServiceDefinition;
const { submitChange } = journal.ChangeServiceDefinition;
const { listOperations, recordOperation } = journal.AuditServiceDefinition;
const { decideApproval, evaluate, updatePolicy } = policy.PolicyServiceDefinition;
const SYSCTL = { kernel: { 'vm.a': '1' } };
const BOB = anIdentity({ principal: 'bob' });
const author = identityToWire(BOB);
const LAB1 = { Node: 'lab1' };
const NODE = aNode('lab1');

const lastEntry = ({ state }: Site) => state.entry(state.entryCount - 1);
const lastOperation = async (site: Site) => (await site.call(ADMIN, listOperations))[0]?.operations.at(-1);
const entryItem = (entry: NewConfigEntry) => ({ $case: 'entry', value: toJson(entry) }) as const;
const operationOn = (Node: string) => newOperationToWire(anOperation(Node, { scope: { Node }, author: BOB }));
const operationItem = (Node: string) => ({ $case: 'operation', value: operationOn(Node) }) as const;

/** Returns a function that sends one item on the same stream, and resolves with `appended` or the status code. */
function openStream(site: Site, caller: Caller) {
  const method = site.methods[appendStream.path];
  if (method?.type !== 'duplex') expect.unreachable('the method is a duplex stream');
  let onOutcome: (outcome: unknown) => void;
  const write = (bytes: Buffer) => {
    const outcome = appendStream.responseDeserialize(bytes).outcomes[0]?.outcome;
    onOutcome(outcome?.$case === 'failure' ? outcome.value.code : outcome?.$case);
    return true;
  };
  const session = method.open(aCall(caller, appendStream.path), { write } as unknown as DuplexStream);
  return (command: journal.AppendItem['command']) =>
    new Promise((resolve) => {
      onOutcome = resolve;
      session.onMessage(
        appendStream.requestSerialize({ items: [{ correlationId: 1, requestId: '', command }] }),
      );
    });
}

describe('the author that a user claims is ignored', () => {
  const entry = aCommit(LAB, SYSCTL, { author: BOB });
  const change = toJson({ values: [{ scope: VAULT, state_delta: aDelta(SYSCTL) }] });

  it('in each kind of change', async () => {
    const site = await aSite();
    const nodes = journal.NodeServiceDefinition;
    for (const [name, write] of Object.entries({
      entry: () => site.call(ADMIN, appendEntry, { entry: newEntryToWire(entry) }),
      stream: () => openStream(site, ADMIN)(entryItem({ ...entry, scope: LAB1 })),
      submission: () => site.call(ADMIN, submitChange, { subject: entryItem({ ...entry, scope: 'Global' }) }),
      change: () =>
        site.call(ADMIN, submitChange, { subject: { $case: 'change', value: { author, change } } }),
      move: () => site.call(ADMIN, nodes.assignNode, { author, nodeId: 'lab2', vclusterId: 'vault' }),
      moves: () =>
        site.call(ADMIN, nodes.assignNodes, { author, nodeIds: ['lab2', 'vault1'], vclusterId: 'lab' }),
      group: () => site.call(ADMIN, nodes.setGroup, { author, name: 'g', nodeIds: ['lab1'] }),
      policy: () =>
        site.call(ADMIN, updatePolicy, { author, vclusterId: 'lab', policy: policyToWire(aPolicy('lab')) }),
    })) {
      const sequence = site.state.entryCount;
      await write();
      expect(site.state.entry(sequence)?.author.principal, name).toBe('root');
    }
  });

  it('in the audit log', async () => {
    const site = await aSite();
    await site.call(OPERATOR, recordOperation, { operation: operationOn('lab1') });
    expect((await lastOperation(site))?.author?.principal).toBe('olga');
    await openStream(site, OPERATOR)(operationItem('lab2'));
    expect((await lastOperation(site))?.author?.principal).toBe('olga');
  });

  it('in a question about a permission', async () => {
    const question = { author, scope: scopeToWire(LAB), action: 'commit' };
    const site = await aSite();
    expect(await site.call(VIEWER, evaluate, question)).toMatchObject([{ authorized: false }]);
    expect(await site.call(OPERATOR, evaluate, question)).toMatchObject([{ authorized: true }]);
  });
});

it('a compute node names a person only in a record of what was done there, and stays its reporter', async () => {
  const site = await aSite();
  const send = openStream(site, NODE);
  for (const write of [
    (entry: NewConfigEntry) => site.call(NODE, appendEntry, { entry: newEntryToWire(entry) }),
    (entry: NewConfigEntry) => send(entryItem(entry)),
  ]) {
    await write(anEntry({ entry_type: 'ExecLog', scope: LAB1, author: BOB }));
    expect(lastEntry(site)?.author).toMatchObject({ principal: 'bob', reported_by: 'lab1' });
    await write(anEntry({ entry_type: 'CapabilityChange', scope: LAB1, author: BOB }));
    expect(lastEntry(site)?.author.principal).toBe('node:lab1');
  }
});

it('a refused record of a user is in the audit log, and the call still fails', async () => {
  const site = await aSite();
  const entry = newEntryToWire(anEntry({ entry_type: 'ExecLog', scope: LAB1, policy_ref: 'reboot' }));
  expect(await site.read(VIEWER, appendEntry, { entry })).toBe(DENIED);
  expect(lastEntry(site)?.entry_type).not.toBe('ExecLog');
  expect(await lastOperation(site)).toMatchObject({ detail: 'refused record: reboot' });
});

it('each item of an append stream needs the permission that its caller has at that time', async () => {
  const site = await aSite();
  const send = openStream(site, OPERATOR);
  const outcomes = async (Node: string) => [
    await send(entryItem(aCommit({ Node }, SYSCTL))),
    await send({ ...entryItem(aCommit({ Node }, { kernel: { 'vm.a': '2' } })), $case: 'replacement' }),
    await send(operationItem(Node)),
  ];
  expect(await outcomes('lab1')).toEqual(['appended', 'appended', 'appended']);
  await site.move('lab2', 'vault');
  expect(await outcomes('lab2')).toEqual(Array(3).fill(status.PERMISSION_DENIED));
  const ofNode = openStream(site, NODE);
  expect(await ofNode(entryItem(aCommit(LAB1, SYSCTL)))).toBe(status.PERMISSION_DENIED);
});

describe('a request for approval', () => {
  const PROTECTING = aPolicy('lab', { two_person_approval: true });

  async function requestedBy(requester: Caller) {
    const site = await aSite();
    await site.run({ type: 'SetPolicy', author: BOB, vcluster_id: 'lab', policy: PROTECTING });
    await site.call(requester, appendEntry, { entry: newEntryToWire(aCommit(LAB, SYSCTL)) });
    const approvalId = String(site.state.entryCount - 1);
    /** Returns true if the change is in effect afterwards. */
    const approve = async (approver: Caller) => {
      await site.read(approver, decideApproval, { approvalId, decision: 'approved', approver: author });
      return site.state.effectiveItem(LAB1, 'kernel', 'vm.a') !== undefined;
    };
    return { approve, site };
  }

  it('takes effect only with another person who has a token and a role for its scope', async () => {
    const { approve, site } = await requestedBy(OPERATOR);
    const { entryCount } = site.state;
    for (const approver of [
      OPERATOR,
      aUser('val', 'pact-ops-vault'),
      aUser('lea', 'pact-viewer-lab'),
      aUser('cert:eve', 'pact-platform-admin'),
      localRoot(1),
      { ...ADMIN, principalType: 'Service' } as const,
    ])
      expect(await approve(approver), approver.principal).toBe(false);
    expect(site.state.entryCount).toBe(entryCount);
    expect(await approve(aUser('otto', 'pact-ops-lab'))).toBe(true);
  });

  it('of a certificate needs two people with tokens', async () => {
    const { approve } = await requestedBy(aUser('cert:eve', 'pact-ops-lab'));
    expect(await approve(OPERATOR)).toBe(false);
  });

  it('cannot be approved after the revocation of its author', async () => {
    const { approve, site } = await requestedBy(aUser('cert:eve', 'pact-ops-lab'));
    await site.run({ type: 'RevokeUser', author: BOB, name: 'eve' });
    const { entryCount } = site.state;
    await approve(OPERATOR);
    expect(site.state.entryCount).toBe(entryCount);
  });

  it('cannot be required without an OpenID provider, because no person could approve', async () => {
    const site = await aSite({ hasProvider: false });
    const change = toJson({ policies: [{ vcluster_id: 'lab', fields: { two_person_approval: true } }] });
    await expect(
      site.call(ADMIN, submitChange, { subject: { $case: 'change', value: { author: undefined, change } } }),
    ).rejects.toThrow('OpenID provider');
    await expect(
      site.call(ADMIN, updatePolicy, { vclusterId: 'lab', policy: policyToWire(PROTECTING) }),
    ).rejects.toThrow('OpenID provider');
  });
});

it.each([
  [
    'names the caller to a leader that trusts it, and keeps the token',
    true,
    ON_BEHALF_KEY,
    encodeCaller(OPERATOR),
  ],
  ['passes only the token to any other leader', false, 'authorization', 'Bearer a'],
])('a follower %s', (_, trusted, key, value) => {
  const client = new LeaderClient({
    nodeId: 2,
    maxMessageSize: 1024,
    readdress: (member) => member,
    channel: () => ({ credentials: credentials.createInsecure(), options: {}, trusted }),
    shortage: () => undefined,
  });
  const reason = { leaderId: 1, leader: { id: 1, address: '1', attributes: { grpc: '127.0.0.1:1' } } };
  const call = aCall(OPERATOR, appendEntry.path, { authorization: 'Bearer a', [ON_BEHALF_KEY]: 'forged' });
  // The client connects only for its first call.
  const { metadata } = client.towards(reason as never, { call, caller: OPERATOR });
  client.close();
  expect(metadata.getMap()).toEqual({ [key]: value, [FORWARDED_KEY]: '2' });
});
