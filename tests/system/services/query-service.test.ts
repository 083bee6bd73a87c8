/** Tests JournalQueryService with a gRPC client. */
import { status } from '@grpc/grpc-js';
import { fromJson, toJson, type BlamedItem } from '@pact-journal/journal-proto';
import type { ConfigEntry, StateDelta } from '@pact-journal/journal-state';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { all, append, call, commitOf, stubs, type Stubs } from '../../support/server/calls.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

let cluster: TestCluster;
let at: Stubs;

beforeAll(async () => {
  cluster = await TestCluster.start();
  at = stubs(cluster.places[0]?.grpc ?? '');
});

afterAll(async () => {
  at.close();
  await cluster.stop();
});

describe('JournalQueryService', () => {
  test('returns the effective value, the author and the history of a key, differences, and the effect of a rollback', async () => {
    const { query } = at;
    const scope = { scope: { $case: 'vclusterId' as const, value: 'q' } };
    const first = await append(at, commitOf('kernel.q', 'old', { VCluster: 'q' }));
    const second = await append(
      at,
      commitOf(
        'kernel.q',
        'new',
        { VCluster: 'q' },
        { author: { principal: 'bob', principal_type: 'Agent', role: 'r' } },
      ),
    );
    const effective = async (asOf: number | undefined): Promise<BlamedItem | undefined> =>
      (await all(query.getEffectiveConfig({ scope, asOf })))
        .flatMap((page) => page.items.map((item) => fromJson<BlamedItem>(item, 'item')))
        .find((item) => item.key === 'kernel.q');
    expect(await effective(undefined)).toMatchObject({
      kind: 'kernel',
      value: 'new',
      set_by: second,
      set_author: { principal: 'bob', principal_type: 'Agent' },
    });
    expect(await effective(first)).toMatchObject({ value: 'old', set_by: first });
    const diff = await call(query, query.diff.bind(query), {
      leftScope: scope,
      leftAsOf: first,
      rightScope: scope,
      rightAsOf: undefined,
    });
    expect(fromJson<StateDelta>(diff.delta, 'delta').kernel).toMatchObject([
      { key: 'kernel.q', value: 'new', previous: 'old' },
    ]);
    const history = (
      await all(query.getHistory({ kind: 'kernel', key: 'kernel.q', scope, limit: undefined }))
    ).flatMap((page) => page.entries.map((entry) => fromJson<ConfigEntry>(entry, 'entry')));
    expect(history.map((entry) => [entry.sequence, entry.state_delta?.kernel[0]?.value])).toEqual([
      [first, 'old'],
      [second, 'new'],
    ]);
    const rollback = toJson({
      ...commitOf('x', 'x', { VCluster: 'q' }),
      entry_type: 'Rollback',
      state_delta: null,
      parent: first as never,
    });
    const preview = await call(query, query.previewEntry.bind(query), { entry: rollback, replace: false });
    expect(preview).toMatchObject({
      refusal: '',
      affectedVclusters: 1,
    });
    expect(fromJson<StateDelta>(preview.delta, 'delta')).toMatchObject({
      kernel: [{ key: 'kernel.q', value: 'old' }],
    });
    const refused = toJson(commitOf('x', 'x', 'Global', { parent: 99_999 as never }));
    expect(
      (await call(query, query.previewEntry.bind(query), { entry: refused, replace: false })).refusal,
    ).toMatch(/parent/);
  });

  test('groups several nodes with the same change, and shows a caller only the nodes that it can read', async () => {
    const { config, query } = at;
    await append(at, commitOf('kernel.r', 'old', { Node: 'r2' }));
    const entry = commitOf('kernel.r', 'new', { Nodes: ['r1', 'r2', 'r3'] });
    const preview = await call(query, query.previewEntry.bind(query), {
      entry: toJson(entry),
      replace: false,
    });
    expect(preview).toMatchObject({ refusal: '', affectedNodes: 3 });
    expect(
      preview.nodes.map(({ nodeIds, delta }) => [nodeIds, fromJson<StateDelta>(delta, 'delta').kernel]),
    ).toMatchObject([
      [['r1', 'r3'], [{ action: 'Add', value: 'new' }]],
      [['r2'], [{ action: 'Modify', previous: 'old', value: 'new' }]],
    ]);
    const sequence = await append(at, entry);
    const listed = await all(
      config.listEntries({
        scope: { scope: { $case: 'nodeId', value: 'r2' } },
        fromSequence: sequence,
        toSequence: undefined,
        limit: undefined,
      }),
    );
    expect(listed.map(({ scope }) => scope)).toEqual([{ scope: { $case: 'nodeId', value: 'r2' } }]);
    const scope = { scope: { $case: 'nodes' as const, value: { nodeIds: ['r1', 'r2'] } } };
    await expect(all(query.getEffectiveConfig({ scope, asOf: undefined }))).rejects.toMatchObject({
      code: status.INVALID_ARGUMENT,
      message: expect.stringContaining(
        'scope.nodes: must be left out: this request takes one scope',
      ) as string,
    });
  });

  test('a sequence that does not exist is NOT_FOUND', async () => {
    const scope = { scope: { $case: 'global' as const, value: true } };
    await expect(all(at.query.getEffectiveConfig({ scope, asOf: 99_999 }))).rejects.toMatchObject({
      code: status.NOT_FOUND,
    });
  });

  test('current emergencies are listed', async () => {
    const start = await append(at, {
      ...commitOf('x', 'x', { Node: 'hot' }),
      entry_type: 'EmergencyStart',
      state_delta: null,
      emergency_reason: 'smoke',
    });
    const { query, nodes } = at;
    const { emergencies } = await call(query, query.listEmergencies.bind(query), { staleOnly: false });
    expect(emergencies.map((emergency) => fromJson(emergency, 'emergency'))).toMatchObject([
      { sequence: start, reason: 'smoke', stale: false },
    ]);
    expect((await call(nodes, nodes.getNode.bind(nodes), { nodeId: 'hot' })).node?.configState).toBe(
      'Emergency',
    );
    expect((await call(query, query.listEmergencies.bind(query), { staleOnly: true })).emergencies).toEqual(
      [],
    );
  });
});
