/** How many nodes stop accepting jobs, and in which order they get their places. */
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { aSite, checks, SYSCTL, type Site } from '../site.ts';
import { DESCRIBE, entry, LAB, notesOf, send } from './requests.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];

function giveJob(site: Site, name: string, seconds: number) {
  const endsAt = Math.round(site.timers.wallMs() / 1000) + seconds;
  site.node(name).follow(({ turn }) => ({ turn: turn && { entry: turn.entry, state: 'busy', endsAt } }));
}

const draining = (site: Site) => NODES.filter((name) => site.node(name).header?.turn?.task === 'drain');

/** n1 is the canary, and the others have jobs with these time limits. */
async function afterCanary(limits: readonly number[], policy = {}) {
  const site = await aSite({ nodes: NODES, policy });
  for (const [at, seconds] of limits.entries()) giveJob(site, `n${at + 2}`, seconds);
  const id = await site.submit(SYSCTL, { reboot: true, max_down: '1' });
  await site.secondsUntil(id, 'pass');
  await site.pass(2);
  return { id, site };
}

test('nodes with long jobs all drain, and of those with short jobs only as many as get a place', async () => {
  const { site } = await afterCanary([300, 86_400, 400, 86_400]);
  expect(draining(site)).toEqual(['n2', 'n3', 'n5']);
});

test('a quick change invites no node that would then wait for a place to reboot for another one', async () => {
  const { site } = await afterCanary([300, 86_400, 400, 86_400]);
  const id = await site.submit({ kernel: { 'vm.b': '1' } }, { drain: true, max_down: '1' });
  await site.secondsUntil(id, 'pass');
  await site.pass(2);
  expect(draining(site)).toEqual(['n2', 'n3', 'n5']);
});

test('max_draining holds until the last node, also for the commit', async () => {
  const { id, site } = await afterCanary([86_400, 86_400, 86_400, 86_400], { max_draining: '1' });
  for (const name of NODES.slice(1)) {
    expect([draining(site), (await site.status(id)).state]).toEqual([
      [name],
      name === 'n5' ? 'complete' : 'running',
    ]);
    site.node(name).follow(checks('passed'));
    await site.pass(5);
  }
  expect(site.steps(id).at(-1)).toBe('settle');
});

test('drained nodes get their places in the order in which their jobs have ended', async () => {
  const { id, site } = await afterCanary([86_400, 86_400, 86_400, 86_400]);
  for (const name of ['n3', 'n5', 'n2', 'n4']) {
    site.node(name).follow(checks(name === 'n3' ? 'checking' : 'passed'));
    await site.pass(10);
  }
  site.node('n3').follow(checks('passed'));
  await site.secondsUntil(id, 'complete');
  expect(site.steps(id).filter((step) => step.startsWith('wave'))).toEqual(
    ['n1', 'n3', 'n5', 'n2', 'n4'].map((name) => `wave ${name}`),
  );
});

test('an overdue job on a node that has passed does not stop the drains of the others', async () => {
  const site = await aSite({ nodes: ['n1', 'n2', 'n3', 'n4'] });
  for (const name of ['n2', 'n3', 'n4']) giveJob(site, name, 3 * 86_400);
  site.node('n1').follow(checks('checking'));
  const id = await site.submit(SYSCTL, { drain: true, max_down: '1' });
  await site.secondsUntil(id, 'wave n1');
  await site.steer(id, 'pause');
  site.node('n1').follow(checks('passed'));
  await site.secondsUntil(id, 'pass');
  giveJob(site, 'n1', -60);
  const other = await send(site, entry(aCommit({ Node: 'n1' }, { kernel: { 'vm.b': '1' } })), {
    drain: true,
  });
  await site.secondsUntil(other.sequence ?? -1, 'invite');
  await site.steer(id, 'resume');
  await site.pass(1_800);
  expect(site.steps(id)).toContain('invite n2 n3 n4');
});

test('the plan counts the nodes that the commit invites', async () => {
  const nodes = Array.from({ length: 70 }, (_, at) => `n${100 + at}`);
  const site = await aSite({ nodes });
  for (const name of nodes.slice(35)) giveJob(site, name, 86_400);
  const options = { drain: true, max_down: '1' };
  const plan = notesOf(await send(site, entry(aCommit(LAB, SYSCTL)), options, DESCRIBE));
  await site.secondsUntil(await site.submit(SYSCTL, options), 'complete');
  await site.pass(5);
  expect(nodes.filter((name) => site.node(name).header?.turn?.task === 'drain')).toHaveLength(35);
  expect(plan).toContain('at most 35 of them at a time');
});
