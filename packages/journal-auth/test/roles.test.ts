/** Tests the rights of every role for every call. */
import { journal, policy } from '@pact-journal/journal-proto';
import { JournalState } from '@pact-journal/journal-state';
import { anEnvelope } from '@pact-journal/journal-state/testing';
import { describe, expect, it } from 'vitest';
import { authorize, rowOf } from '../src/authorizer.ts';
import type { Caller } from '../src/caller.ts';
import { AuthError } from '../src/errors.ts';
import { CALLS, mayAt, methods, OTHERWISE, shortName, type Who } from './role-calls.ts';
import { PLACES } from './role-places.ts';

const user = (role: string): Caller => ({
  kind: 'user',
  principal: 'ada',
  principalType: 'Human',
  roles: [role],
  expiresAtMs: Infinity,
});

const CALLERS: readonly (readonly [Who, Caller])[] = [
  ['admin', user('pact-platform-admin')],
  ['opsMl', user('pact-ops-ml')],
  ['viewerMl', user('pact-viewer-ml')],
  ['ai', user('pact-service-ai')],
  ['agent', user('pact-service-agent')],
  ['roleless', user('gardener')],
  ['node1', { kind: 'node', nodeId: 'node-1', expiresAtMs: Infinity }],
  ['anonymous', { kind: 'stranger', address: '127.0.0.1', expiresAtMs: Infinity }],
];

const state = new JournalState();
state.apply(anEnvelope({ type: 'UpdateNodeState', node_id: 'node-9', state: 'Committed' }));
state.apply(anEnvelope({ type: 'AssignNode', node_id: 'node-1', vcluster_id: 'ml' }));
state.apply(anEnvelope({ type: 'AssignNode', node_id: 'node-2', vcluster_id: 'hpc' }));

it('every call has expected rights', () => {
  expect(new Set([...Object.keys(CALLS), ...OTHERWISE])).toEqual(
    new Set(methods.map(({ path }) => shortName(path))),
  );
});

describe.each(Object.entries(CALLS))('%s', (name, [requestAt, expected]) => {
  const method = methods.find(({ path }) => shortName(path) === name);
  const row = method && rowOf(method.path);
  if (method === undefined || row === undefined) throw new Error(`unknown call ${name}`);

  it.each(CALLERS)('%s', (who, caller) => {
    for (const place of PLACES) {
      const request: unknown = method.requestDeserialize(method.requestSerialize(requestAt(place)));
      const call = (): unknown => authorize(caller, row, request, state);
      if (mayAt(who, place, expected)) expect(call, place).not.toThrow();
      else expect(call, place).toThrow(AuthError);
    }
  });
});

describe('rights that depend on the journal', () => {
  const at = { ml: 'ml', hpc: 'hpc' } as const;
  const view = {
    entry: (sequence: number) =>
      sequence > 1 ? undefined : { scope: { VCluster: sequence === 0 ? at.ml : at.hpc } },
    assignment: () => undefined,
  } as unknown as Parameters<typeof authorize>[3];
  const viewer = {
    kind: 'user',
    principal: 'v',
    principalType: 'Human',
    roles: ['pact-viewer-ml', 'pact-ops-ml'],
    expiresAtMs: Infinity,
  } as const;

  it.each([
    [journal.ConfigServiceDefinition.getEntry.path, (sequence: number) => ({ sequence })],
    [journal.JournalQueryServiceDefinition.getJournalEntry.path, (sequence: number) => ({ sequence })],
    [
      policy.PolicyServiceDefinition.decideApproval.path,
      (sequence: number) => ({ approvalId: String(sequence) }),
    ],
  ])('%s depends on the scope of the entry', (path, request) => {
    const row = rowOf(path);
    if (row === undefined) throw new Error('a row');
    expect(() => authorize(viewer, row, request(0), view)).not.toThrow();
    expect(() => authorize(viewer, row, request(1), view)).toThrow(
      /is not allowed to (read|approve changes of) virtual cluster "hpc"/,
    );
    expect(() => authorize(viewer, row, request(2), view)).not.toThrow();
  });
});
