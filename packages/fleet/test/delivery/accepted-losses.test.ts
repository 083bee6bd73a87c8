/** `--accept-loss` covers only its own change, and only the nodes that this change reaches. */
import { withAcceptedLosses } from '@pact-journal/journal-state/internal/signs';
import { aCommit, anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { ADMIN, aSite, checks, SYSCTL } from '../site.ts';

const LOSS = 'port:22';
const message = withAcceptedLosses('close the port', [LOSS]);

test('a commit accepts a loss until the node has applied it', async () => {
  const site = await aSite({ nodes: ['n1'] });
  const node = site.node('n1');
  await site.submit(SYSCTL, { now: true }, ADMIN, message);
  await site.pass(1);
  expect(node.header?.acceptedLosses).toEqual([LOSS]);
  await site.submit({ kernel: { 'vm.b': '1' } }, { now: true });
  await site.pass(1);
  expect(node.header?.acceptedLosses).toBeUndefined();
});

test.each<[Parameters<typeof aCommit>[0], string[]]>([
  [{ Node: 'n1' }, ['n1']],
  [{ VCluster: 'lab' }, ['n1', 'n2']],
  ['Global', ['n1', 'n2', 'm1']],
])('a commit for %j accepts the loss on %j', async (scope, expected) => {
  const site = await aSite({ nodes: [] });
  const nodes = [await site.assign('n1'), await site.assign('n2'), await site.assign('m1', 'ml')];
  for (const node of nodes) node.follow().switchOff();
  await site.commit({ type: 'AppendEntry', entry: aCommit(scope, SYSCTL, { message }) });
  const accepting = nodes.filter((node) => node.follow().header?.acceptedLosses !== undefined);
  expect(accepting.map(({ requests }) => requests.name)).toEqual(expected);
});

test('a rollout accepts the loss only while the node is checked', async () => {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  const canary = site.node('n1').follow(checks('checking'));
  site.node('n2').follow(checks('checking'));
  const id = await site.submit(SYSCTL, {}, ADMIN, message);
  await site.secondsUntil(id, 'wave n1');
  await site.pass(1);
  expect(canary.header?.acceptedLosses).toEqual([LOSS]);
  canary.follow(checks('passed'));
  await site.secondsUntil(id, 'wave n2');
  expect(canary.follow().header).toMatchObject({ rollout: { phase: 'watch' }, acceptedLosses: undefined });
});

test('a revert accepts no loss, although its message quotes the failure of a node', async () => {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  const canary = site.node('n1').follow(checks('checking'));
  const id = await site.submit();
  await site.secondsUntil(id, 'wave n1');
  await site.pass(1);
  canary.switchOff();
  const rollout = { step: 'undo', id, reason: message } as const;
  await site.commit({ type: 'StepRollout', author: anIdentity(), rollout });
  expect(canary.follow().header?.acceptedLosses).toBeUndefined();
});
