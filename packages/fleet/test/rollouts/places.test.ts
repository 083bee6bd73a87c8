/** Which nodes count toward `max_down` while a change is reverted or replaced. */
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { aSite, checks, hasJob, SYSCTL } from '../site.ts';
import { entry, send } from './requests.ts';

const DRAIN = { drain: true, max_down: '1' };

test('a node that is being checked keeps its place after an undo, until it has resumed', async () => {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  site.node('n2').follow(hasJob);
  site.node('n1').follow(checks('checking'));
  const first = await site.submit(SYSCTL, DRAIN);
  await site.secondsUntil(first, 'wave');
  const second = await site.submit({ kernel: { 'vm.b': '1' } }, DRAIN);
  // Its report stays the same while it reverts.
  site.node('n1').follow(() => ({ check: { rollout: first, state: 'checking', output: '' } }));
  await site.steer(first, 'abort');
  site.node('n2').follow(checks('passed'));
  await site.pass(30);
  expect(site.steps(second)).not.toContain('wave n2');
  site.node('n1').follow(checks('passed'));
  await site.secondsUntil(second, 'complete');
  expect(site.steps(first).at(-1)).toBe('settle');
});

test('a node that is set aside has no place, even if a part of its change was replaced during its check', async () => {
  const site = await aSite({ nodes: ['n1', 'n2', 'n3', 'n4'] });
  site.node('n2').follow(checks('checking'));
  for (const name of ['n3', 'n4']) site.node(name).follow(hasJob);
  const id = await site.submit({ kernel: { 'vm.a': '1', 'vm.c': '1' } }, DRAIN);
  await site.secondsUntil(id, 'wave n2');
  await site.submit({ kernel: { 'vm.c': '2' } }, DRAIN);
  await site.pass(5);
  site.node('n2').follow((header) => checks(header.rollout?.id === id ? 'failed' : 'passed')(header));
  await site.secondsUntil(id, 'aside n2');
  for (const name of ['n3', 'n4']) site.node(name).follow(checks('passed'));
  expect(await site.secondsUntil(id, 'complete', 600)).toBeLessThan(60);
});

test('a new leader takes an aborted kernel from a node that is down after --silent-after', async () => {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  site.node('n1').follow(checks('checking'));
  const id = await site.submit(SYSCTL, { reboot: true, max_down: '1' });
  await site.secondsUntil(id, 'wave n1');
  for (const name of ['n1', 'n2']) site.node(name).switchOff();
  await site.group.restart(1);
  await site.group.awaitLeader();
  site.node('n2').follow();
  await site.steer(id, 'abort');
  const seconds = await site.secondsUntil(id, 'revert', 3600);
  expect(seconds).toBeLessThan(120);
});

test('the reverts of a kernel and of the one that has replaced it share their places', async () => {
  const reboot = { reboot: true, max_down: '1' };
  const site = await aSite({ nodes: ['n1', 'n2', 'n3', 'n4'] });
  for (const name of ['n2', 'n3', 'n4']) site.node(name).follow(hasJob);
  const older = await site.submit(SYSCTL, reboot);
  await site.secondsUntil(older, 'pass n1');
  site.node('n1').follow(hasJob);
  const newer = await site.submit({ kernel: { 'vm.a': '2' } }, reboot);
  site.node('n2').follow(checks('passed'));
  await site.secondsUntil(newer, 'pass n2');
  site.node('n2').follow(hasJob);
  await site.steer(newer, 'abort');
  await site.pass(5);
  for (const name of ['n1', 'n2']) site.node(name).follow(checks('passed'));
  await site.pass(60);
  const steps = [...site.steps(older), ...site.steps(newer)];
  expect(steps.filter((step) => step.startsWith('revert'))).toHaveLength(1);
});

test('so do the reverts of three kernels that have replaced each other', async () => {
  const nodes = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'];
  const site = await aSite({ nodes });
  for (const name of nodes) site.node(name).follow(hasJob);
  const ids: number[] = [];
  for (const name of nodes.slice(0, 3)) {
    const id = await site.submit({ kernel: { 'vm.a': name.slice(1) } }, { reboot: true, max_down: '1' });
    site.node(name).follow(checks('passed'));
    await site.secondsUntil(id, `pass ${name}`);
    site.node(name).follow(hasJob);
    ids.push(id);
  }
  await site.steer(ids[2] ?? -1, 'abort');
  await site.pass(5);
  const output = 'is drained, and waits for its reboot';
  for (const name of nodes.slice(0, 3))
    site
      .node(name)
      .follow((header) =>
        header.reboot
          ? { check: { rollout: header.reboot.id, state: 'checking', output } }
          : checks('passed')(header),
      );
  await site.pass(60);
  const steps = ids.flatMap((id) => site.steps(id));
  expect(steps.filter((step) => step.startsWith('reboot'))).toEqual(['reboot n1']);
});

test('a node that never reports its revert holds up a live change only for --silent-after', async () => {
  const site = await aSite();
  for (const name of ['n2', 'n3']) site.node(name).follow(hasJob);
  const first = await site.submit(SYSCTL, DRAIN);
  await site.secondsUntil(first, 'pass n1');
  // The revert stays open, because n1 has the change and a new job.
  site.node('n1').follow(hasJob);
  site.node('n2').follow(checks('checking'));
  await site.secondsUntil(first, 'wave n2');
  site.node('n2').follow(() => ({ check: { rollout: first, state: 'checking', output: '' } }));
  await site.steer(first, 'abort');
  await site.secondsUntil(first, 'revert n2');
  const live = await send(site, entry(aCommit({ Node: 'n2' }, { kernel: { 'vm.b': '1' } })));
  const seconds = await site.secondsUntil(live.sequence ?? -1, 'wave n2', 600);
  expect(seconds).toBeGreaterThan(60);
  expect(seconds).toBeLessThan(120);
});
