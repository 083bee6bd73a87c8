/** Tests that a real server applies the table of roles to every call. journal-auth tests the table for all roles. */
import type { Client } from '@grpc/grpc-js';
import { Metadata, status, type ServiceDefinition } from '@grpc/grpc-js';
import { loadFileDescriptorSetFromBuffer } from '@grpc/proto-loader';
import { fileDescriptorSet, journal, toJson } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ROLES } from '@pact-journal/journal-auth/internal/roles';
import { callPath, clientOf } from '../../support/server/raw-call.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import {
  CALLS,
  entry,
  entryJson,
  mayAt,
  methods,
  shortName,
  type Who,
} from '../../../packages/journal-auth/test/role-calls.ts';
import { PLACES } from '../../../packages/journal-auth/test/role-places.ts';

/** Returns the paths of all calls in the wire contract. */
function described(): readonly string[] {
  const definition = loadFileDescriptorSetFromBuffer(Buffer.from(fileDescriptorSet()));
  return Object.values(definition).flatMap((type) =>
    'format' in type ? [] : Object.values(type as ServiceDefinition).map(({ path }) => path),
  );
}

describe('the table of rights', () => {
  it('has exactly one row per call of the wire contract', () => {
    const standard = ROLES.map(({ path }) => path).filter((path) => path.startsWith('/grpc.'));
    expect(new Set(ROLES.map(({ path }) => path))).toEqual(new Set([...described(), ...standard]));
    expect(ROLES).toHaveLength(new Set(ROLES.map(({ path }) => path)).size);
  });
});

let cluster: SecuredCluster;
let client: Client;
let asNode: Client;
const credentials = new Map<Who, Metadata>();

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  client = clientOf(cluster.only.grpc, cluster.channel());
  asNode = clientOf(cluster.only.grpc, cluster.channel(cluster.identity('node-node-1/client')));
  credentials.set('admin', await cluster.as('pact-platform-admin'));
  credentials.set('opsMl', await cluster.as('pact-ops-ml'));
  credentials.set('viewerMl', await cluster.as('pact-viewer-ml'));
  credentials.set('roleless', await cluster.as('gardener'));
  credentials.set('node1', new Metadata());
  credentials.set('anonymous', new Metadata());
  const { assignNode, updateNodeState } = journal.NodeServiceDefinition;
  const known = updateNodeState.requestSerialize({ nodeId: 'node-9', configState: 'Committed' });
  expect(await callPath(client, updateNodeState.path, known, credentials.get('admin'))).toMatchObject({
    code: 0,
  });
  for (const [nodeId, vclusterId] of [
    ['node-1', 'ml'],
    ['node-2', 'hpc'],
  ] as const) {
    const request = assignNode.requestSerialize({
      nodeId,
      vclusterId,
      author: undefined,
      message: undefined,
    });
    expect(await callPath(client, assignNode.path, request, credentials.get('admin'))).toMatchObject({
      code: 0,
    });
  }
});
afterAll(async () => {
  client.close();
  asNode.close();
  await cluster.stop();
});

/** Allowed calls that would stop the server or cannot be undone. The test only checks the table. */
const NOT_DONE = new Set([
  'RebuildReplica',
  'TransferLeadership',
  'RemoveMember',
  'ReplaceMember',
  'AddLearner',
  'PromoteMember',
  'AssignNode',
  'AssignNodes',
  'UnassignNode',
  'MoveNode',
  'DecommissionNode',
]);

describe('on a real server', () => {
  describe.each(Object.entries(CALLS))('%s', (name, [requestAt, expected]) => {
    const method = methods.find(({ path }) => shortName(path) === name);
    if (method === undefined) throw new Error(`unknown call ${name}`);
    it.each<Who>(['admin', 'opsMl', 'node1', 'anonymous'])('%s', async (who) => {
      for (const place of PLACES) {
        const message = method.requestSerialize(requestAt(place));
        const may = mayAt(who, place, expected);
        if (may && NOT_DONE.has(name.slice(name.indexOf('/') + 1))) continue;
        const timeoutMs = name.includes('Subscribe') && may ? 300 : 10_000;
        const ended = await callPath(
          who === 'node1' ? asNode : client,
          method.path,
          message,
          credentials.get(who),
          timeoutMs,
        );
        const label = `${name} by ${who} at ${place}: ${ended.details}`;
        if (who === 'anonymous') expect(ended, label).toMatchObject({ code: status.UNAUTHENTICATED });
        else if (may) {
          expect(ended.code, label).not.toBe(status.UNAUTHENTICATED);
          expect(ended.code, label).not.toBe(status.PERMISSION_DENIED);
        } else expect(ended, label).toMatchObject({ code: status.PERMISSION_DENIED });
      }
    });
  });

  it('a compute node can report, but not commit', async () => {
    const { appendEntry } = journal.ConfigServiceDefinition;
    for (const entryType of [1, 2, 6, 7, 8, 9, 13] as const) {
      const request = appendEntry.requestSerialize({ entry: entry('node-1', entryType) });
      expect(await callPath(asNode, appendEntry.path, request), String(entryType)).toMatchObject({
        code: status.PERMISSION_DENIED,
      });
    }
  });

  it('each item of an append stream is authorized separately', async () => {
    const stub = new journal.JournalAppendServiceClient(cluster.only.grpc, cluster.channel());
    const call = stub.appendStream(credentials.get('opsMl') ?? new Metadata());
    call.write({
      items: (['ml', 'hpc', 'global'] as const).map((place, correlationId) => ({
        correlationId,
        requestId: '',
        command: { $case: 'entry' as const, value: toJson(entryJson(place, 'DriftDetected')) },
      })),
    });
    call.end();
    const codes = new Map<number, number | undefined>();
    for await (const message of call as AsyncIterable<journal.AppendStreamResponse>) {
      for (const { correlationId, outcome } of message.outcomes)
        codes.set(correlationId, outcome?.$case === 'failure' ? outcome.value.code : undefined);
    }
    stub.close();
    expect(Object.fromEntries(codes)).toEqual({
      0: undefined,
      1: status.PERMISSION_DENIED,
      2: status.PERMISSION_DENIED,
    });
  });

  it('the health check responds to everyone', async () => {
    expect(await callPath(client, '/grpc.health.v1.Health/Check')).toMatchObject({ code: 0 });
  });

  it.each(['grpc.reflection.v1.ServerReflection/ServerReflectionInfo'])(
    '%s responds to every authenticated caller',
    async (path) => {
      for (const who of ['admin', 'viewerMl'] as const)
        expect(await callPath(client, `/${path}`, undefined, credentials.get(who)), who).toMatchObject({
          code: 0,
        });
      expect(await callPath(asNode, `/${path}`)).toMatchObject({ code: 0 });
      expect(await callPath(client, `/${path}`)).toMatchObject({ code: status.UNAUTHENTICATED });
      expect(await callPath(client, `/${path}`, undefined, credentials.get('roleless'))).toMatchObject({
        code: status.PERMISSION_DENIED,
      });
    },
  );

  it('a call without a row is refused for every role', async () => {
    for (const path of ['/pact.journal.ConfigService/Nothing', '/pact.journal.ClusterService/', '/', '/x']) {
      expect(await callPath(client, path, undefined, credentials.get('admin')), path).toMatchObject({
        code: status.UNIMPLEMENTED,
        reason: 'methodUnknown',
      });
    }
  });
});
