/** A class of compute nodes that is wholly off has had no test job, so the commit needs a person. */
import { expect, test } from 'vitest';
import { checks, SYSCTL } from '../site.ts';
import { slurmSite } from './slurm-site.ts';

const NODES = ['a1', 'a2', 'a3', 'b1', 'b2', 'c1'];
const reasonFor = (names: string) =>
  `the required check observer:job is unknown: all nodes are off, set aside or in an emergency in the class of ${names}`;

/** The first letter of a name is the node's model. */
async function siteWithout(off: readonly string[], headerOf = (name: string) => name, policy = {}) {
  const parts = await slurmSite({ nodes: NODES, policy });
  for (const name of NODES) await parts.slurm.name(name, headerOf(name), `cpu_model=${name[0]}`);
  for (const name of off) parts.site.node(name).switchOff();
  return parts;
}

test.each([{}, { drain: true }])(
  'pauses before the commit, and tests a node that returns: %j',
  async (how) => {
    const { site, slurm } = await siteWithout(['b1', 'b2']);
    const id = await slurm.submit('second', how);
    await site.secondsUntil(id, 'pause');
    expect(await site.status(id)).toMatchObject({ state: 'paused', reason: reasonFor('b1') });
    site.node('b2').follow();
    slurm.results['after'] = undefined;
    await site.steer(id, 'resume');
    await site.pass(60);
    expect([site.node('b2').header?.isUntested, site.steps(id).includes('complete')]).toEqual([true, false]);
    slurm.results['after'] = 'works job *\nworks step *';
    await slurm.report();
    await site.secondsUntil(id, 'complete');
  },
);

test.each([{}, { drain: true }, { reboot: true }])('commits after one resume: %j', async (how) => {
  const { site, slurm } = await siteWithout(['a3', 'b1', 'b2', 'c1']);
  const id = await ('reboot' in how ? site.submit(SYSCTL, how) : slurm.submit('second', how));
  await site.secondsUntil(id, 'pause');
  expect((await site.status(id)).reason).toBe(reasonFor('b1,c1'));
  await site.steer(id, 'resume');
  await site.secondsUntil(id, 'complete');
});

test.each([
  ['long before the resume', 300, []],
  ['just before the resume', 10, ['b2']],
])('commits if all tested nodes are powered down %s', async (_, seconds, returning) => {
  const { site, slurm } = await siteWithout(['a3', 'b1', 'b2']);
  const id = await slurm.submit('second');
  await site.secondsUntil(id, 'pause');
  for (const name of ['a1', 'a2', 'c1']) site.node(name).switchOff();
  for (const name of returning) site.node(name).follow();
  await site.pass(seconds);
  slurm.room = { b2: ['unknown room | the node is allocated'] };
  await site.steer(id, 'resume');
  await site.pass(120);
  slurm.room = {};
  await slurm.report(600);
  expect((await site.status(id)).state).toBe('complete');
});

test('reverts if nodes wake up during the pause, and fail their checks', async () => {
  const { site, slurm } = await siteWithout(['b1', 'b2']);
  const id = await slurm.submit('second');
  await site.secondsUntil(id, 'pause');
  for (const name of ['a1', 'a2']) site.node(name).switchOff();
  await site.pass(300);
  for (const name of ['a1', 'a2']) site.node(name).follow(checks('failed', 'slurmd does not start'));
  await site.secondsUntil(id, 'undo');
});

test('pauses if the only node of a class goes off as its wave begins', async () => {
  const { site, slurm } = await siteWithout([]);
  const node = site.node('c1').follow((header) => {
    if (header.rollout === undefined) return checks('passed')(header);
    queueMicrotask(() => node.switchOff());
    return {};
  });
  const id = await slurm.submit('second');
  await site.secondsUntil(id, 'pause');
  expect((await site.status(id)).reason).toBe(reasonFor('c1'));
  await site.steer(id, 'resume');
  await site.secondsUntil(id, 'complete');
});

test('keeps the proofs from before the pause for a later return', async () => {
  const { site, slurm } = await siteWithout(['b1', 'b2']);
  const tested = await slurm.submit('second');
  await site.secondsUntil(tested, 'pause');
  await site.steer(tested, 'resume');
  await site.secondsUntil(tested, 'complete');
  await slurm.submit('third', { now: true });
  slurm.results['before'] = 'unknown job * no free CPU';
  const id = await slurm.submit('second');
  await site.secondsUntil(id, 'pause');
  expect((await site.status(id)).reason).toBe(reasonFor('b1'));
});

test('pauses again if the node that has returned goes off before its test', async () => {
  const { site, slurm } = await siteWithout(['b1', 'b2']);
  const id = await slurm.submit('second', { drain: true });
  await site.secondsUntil(id, 'pause');
  site.node('b2').follow();
  slurm.results['before'] = undefined;
  await site.steer(id, 'resume');
  await site.pass(20);
  expect(slurm.reserved).toContain('b2');
  site.node('b2').switchOff();
  slurm.results['before'] = 'works job *\nworks step *';
  await slurm.report(1_500);
  expect(await site.status(id)).toMatchObject({ state: 'paused', reason: reasonFor('b1') });
});

test("does not take Slurm's reason for this pause, even if it quotes its words", async () => {
  const { site, slurm } = await siteWithout([]);
  slurm.room = { c1: [`broken room | drained: ${reasonFor('c1')}`] };
  const id = await slurm.submit('second');
  await site.secondsUntil(id, 'pause');
  for (const name of ['a1', 'a2', 'a3']) site.node(name).switchOff();
  await site.secondsUntil(id, 'undo');
});

test('waits until a single absent node counts as off, however many others have passed', async () => {
  const nodes = [...Array.from({ length: 100 }, (_, at) => `a${at}`), 'c1'];
  const { site, slurm } = await slurmSite({ nodes });
  await slurm.name('c1', 'c1', 'cpu_model=c');
  site.node('c1').switchOff();
  await site.pass(2);
  const id = await slurm.submit('second');
  await site.pass(300);
  expect(await site.status(id)).toMatchObject({ state: 'paused', reason: reasonFor('c1') });
});

test('a resume for another unknown result does not accept the class', async () => {
  const { site, slurm } = await siteWithout(['b1', 'b2', 'c1']);
  slurm.results['after'] = 'works job *\nunknown step * no route';
  const id = await slurm.submit('second');
  await site.secondsUntil(id, 'pause');
  await site.steer(id, 'resume');
  await site.pass(900);
  expect(await site.status(id)).toMatchObject({ state: 'paused', reason: reasonFor('b1,c1') });
});

test('does not pause for a class that Slurm has out of service', async () => {
  const { login, site, slurm } = await siteWithout(['c1']);
  await site.pass(900);
  const outages = [{ name: 'c1', state: 'down', reason: 'repair', since: 0, isAutomatic: false }];
  const id = await slurm.submit('second');
  for (let minute = 0; minute < 10; minute += 1) {
    await login.requests.post('slurm', JSON.stringify({ total: 6, outages, isStale: false }));
    await site.pass(60);
  }
  expect((await site.status(id)).state).toBe('complete');
});

test.each([
  ['a node without slurmd', ['c1'], (name: string) => (name === 'c1' ? '-' : name), {}],
  ['a class with a tested node', ['a3', 'b2'], undefined, {}],
  ['a site without an observer', ['c1'], undefined, { observers: undefined }],
])('does not pause for %s', async (_, off, headerOf, policy) => {
  const { site, slurm } = await siteWithout(off, headerOf, policy);
  await site.secondsUntil(await slurm.submit('second'), 'complete');
});

test('does not pause for a change that cannot break jobs', async () => {
  const { site } = await siteWithout(['b1', 'b2']);
  await site.secondsUntil(await site.submit(), 'complete');
});
