/** What a command that waits for a change learns about each node. */
import { reasonIn } from '@pact-journal/boot-files/internal/protocol';
import { journal } from '@pact-journal/journal-proto';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { declare, declareSecret, OPERATOR, twoClusters } from '../delivery/http.ts';
import { ADMIN, hasJob, SYSCTL, type Site } from '../site.ts';

const { APPLIED, APPLYING, NOT_CONNECTED, PROBLEM } = journal.NodeProgress;
const LAB = { VCluster: 'lab' };

async function progressOf({ group }: Site, sequences: number[], user = ADMIN) {
  const request = { sequences, onlyThisMember: false };
  const { groups } = await group.run(
    group.leader.call(user, journal.NodeServiceDefinition.getProgress, request),
  );
  return Object.fromEntries(groups.flatMap(({ nodeIds, ...rest }) => nodeIds.map((name) => [name, rest])));
}

const reportProblem = (site: Site, since: number, name: string, booted?: number) =>
  site
    .node('n1')
    .follow(() => ({ booted, problems: [{ since, name, reason: reasonIn('a: failed: the key is 1234') }] }));

test.each<[Parameters<typeof declare>[1], typeof ADMIN, string[]]>([
  [{ Node: 'n2' }, ADMIN, ['n2']],
  [LAB, ADMIN, ['n1', 'n2']],
  ['Global', ADMIN, ['m1', 'n1', 'n2']],
  ['Global', OPERATOR, ['n1', 'n2']],
])(
  'the progress of a commit for %j has only the nodes that it reaches and the caller may read',
  async (scope, user, names) => {
    const site = await twoClusters();
    const progress = await progressOf(site, [await declare(site, scope, SYSCTL)], user);
    expect(Object.keys(progress).sort()).toEqual(names);
    expect(new Set(Object.values(progress).map((each) => each.progress))).toEqual(new Set([APPLIED]));
  },
);

test('a node that has fetched the change has not applied it yet', async () => {
  const site = await twoClusters();
  site.node('n1').switchOff();
  const sequence = await declare(site, LAB, SYSCTL);
  site.node('n1').requests.fetch();
  expect((await progressOf(site, [sequence]))['n1']?.progress).toBe(APPLYING);
});

test('a node without contact counts as off after two minutes, and a revoked one does not count', async () => {
  const site = await twoClusters();
  await site.assign('n3');
  const sequence = await declare(site, LAB, SYSCTL);
  const early = (await progressOf(site, [sequence]))['n3'];
  expect([early?.progress, early?.isOff]).toEqual([NOT_CONNECTED, undefined]);
  await site.pass(121);
  expect((await progressOf(site, [sequence]))['n3']?.isOff).toBe(true);
  await site.commit({ type: 'RevokeNode', author: anIdentity(), node_id: 'n3' });
  expect(await progressOf(site, [sequence])).not.toHaveProperty('n3');
});

test.each([
  ['a new problem', 0, 'mounts /a', false, PROBLEM],
  ['an older problem of the same item', -1, 'kernel vm.a', false, PROBLEM],
  ['an older problem of another item', -1, 'mounts /a', false, APPLIED],
  ['a problem of another item since its boot', 0, 'mounts /a', true, APPLIED],
])('whether the change is in effect on a node with %s', async (_, offset, name, hasBooted, expected) => {
  const site = await twoClusters();
  const sequence = await declare(site, LAB, SYSCTL);
  reportProblem(site, sequence + offset, name, hasBooted ? sequence : undefined);
  await site.pass(1);
  expect((await progressOf(site, [sequence]))['n1']?.progress).toBe(expected);
});

test('only an administrator reads the output of a node with secrets', async () => {
  const site = await twoClusters();
  await declareSecret(site);
  const sequence = await declare(site, LAB, SYSCTL);
  reportProblem(site, sequence, 'kernel vm.a');
  await site.pass(1);
  expect((await progressOf(site, [sequence]))['n1']?.problem).toContain('1234');
  expect((await progressOf(site, [sequence], OPERATOR))['n1']?.problem).not.toContain('1234');
});

test('a node that waits for its job lacks the commit of a rollout', async () => {
  const site = await twoClusters();
  site.node('n2').follow(hasJob);
  const id = await site.submit(SYSCTL, { drain: true });
  await site.secondsUntil(id, 'complete');
  await site.pass(2);
  const { ended_by = -1 } = await site.status(id);
  expect(await progressOf(site, [ended_by])).toMatchObject({
    n1: { progress: APPLIED },
    n2: { progress: PROBLEM },
  });
});

test('an older pact-node is named if it ignores an item', async () => {
  const site = await twoClusters();
  site.node('n2').follow(() => ({ level: undefined }));
  const progress = await progressOf(site, [await declare(site, LAB, { gpu: { '0': 'healthy' } })]);
  expect([progress['n1']?.problem, progress['n2']?.problem]).toEqual(['', 'gpu 0: needs a newer pact-node']);
});

test.each([
  [[999], 'there is no entry 999'],
  [Array.from({ length: 10_001 }, () => 0), 'at most 10000'],
])('an unknown entry and too many entries are refused: %#', async (sequences, reason) => {
  await expect(progressOf(await twoClusters(), sequences)).rejects.toThrow(reason);
});
