/** A proof covers only the values that its test jobs have seen. */
import { describe, expect, test } from 'vitest';
import { declare } from '../delivery/http.ts';
import { LAB } from '../rollouts/requests.ts';
import { checks } from '../site.ts';
import { EPILOG, slurmSite } from './slurm-site.ts';

const PROLOG = '/etc/slurm/prolog';
const NO_CPU = 'unknown job * no free CPU\nunknown step * no free CPU';
const BUSY = ['unknown room | the node is allocated'];

describe('a return needs a new proof', () => {
  test.each([
    [PROLOG, 'paused'],
    ['/etc/motd', 'complete'],
  ])('if a commit of %s came between the test and its commit: %s', async (path, state) => {
    const { site, slurm } = await slurmSite();
    await declare(site, LAB, { files: { [path]: await site.store('old') } });
    site.node('n3').follow(checks('checking'));
    const proven = await slurm.submit('second');
    await site.secondsUntil(proven, 'wave n2');
    Object.assign(slurm.results, { before: NO_CPU, after: NO_CPU });
    await site.submit({ files: { [path]: await site.store('new') } }, { now: true });
    site.node('n3').follow(checks('passed'));
    await site.secondsUntil(proven, 'complete');
    await slurm.submit('third', { now: true });
    const id = await slurm.submit('second');
    await site.pass(300);
    expect((await site.status(id)).state).toBe(state);
  });

  test('if the values were committed during the test before a wave', async () => {
    const { site, slurm } = await slurmSite();
    const prolog = async (text: string) => ({ files: { [PROLOG]: await site.store(text) } });
    Object.assign(slurm.results, { before: undefined, after: 'broken job * Prolog error' });
    const tested = await slurm.submit('second');
    await site.pass(30);
    await site.submit(await prolog('bad'), { now: true });
    slurm.results['before'] = 'works job *\nworks step *';
    await slurm.report();
    await site.secondsUntil(tested, 'settle');
    await site.submit(await prolog('good'), { now: true });
    Object.assign(slurm.results, { before: NO_CPU, after: NO_CPU });
    const id = await site.submit(await prolog('bad'));
    await site.pass(300);
    expect((await site.status(id)).state).toBe('paused');
  });

  test('if it reboots into a kernel setting that was committed after the test', async () => {
    const { site, slurm } = await slurmSite();
    site.node('n3').follow(checks('checking'));
    const tested = await slurm.submit('second');
    await site.secondsUntil(tested, 'wave n2');
    await site.submit({ kernel: { 'vm.a': 'untested' } }, { now: true });
    site.node('n3').follow(checks('passed'));
    await site.secondsUntil(tested, 'complete');
    await site.submit({ kernel: { 'vm.a': 'later' } }, { now: true });
    Object.assign(slurm.results, { before: NO_CPU, after: NO_CPU });
    const id = await site.submit({ kernel: { 'vm.a': 'untested' } }, { reboot: true });
    await site.pass(300);
    expect((await site.status(id)).state).toBe('paused');
  });

  test('if its reboot also brings another kernel setting that no test has seen', async () => {
    const { site, slurm } = await slurmSite();
    await site.submit({ kernel: { 'vm.b': 'tested' } }, { now: true });
    await site.secondsUntil(await slurm.submit('second'), 'complete');
    await site.submit({ kernel: { 'vm.a': 'untested', 'vm.b': 'later' } }, { now: true });
    Object.assign(slurm.results, { before: NO_CPU, after: NO_CPU });
    const id = await site.submit({ kernel: { 'vm.b': 'tested' } }, { reboot: true });
    await site.pass(300);
    expect((await site.status(id)).state).toBe('paused');
  });

  test('if the rollout has lost a part after its test', async () => {
    const { site, slurm } = await slurmSite();
    site.node('n3').follow(checks('checking'));
    const files = { [EPILOG]: await site.store('second'), [PROLOG]: await site.store('needed') };
    const tested = await site.submit({ files });
    await site.secondsUntil(tested, 'wave n2');
    await site.steer(await site.submit({ files: { [PROLOG]: await site.store('other') } }), 'abort');
    site.node('n3').follow(checks('passed'));
    await site.secondsUntil(tested, 'complete');
    await slurm.submit('third', { now: true });
    Object.assign(slurm.results, { before: NO_CPU, after: NO_CPU });
    const id = await slurm.submit('second');
    await site.pass(300);
    expect((await site.status(id)).state).toBe('paused');
  });

  test.each(['broken', 'unknown'])('if the check step was %s with those values', async (result) => {
    const { site, slurm } = await slurmSite();
    await slurm.submit('breaks steps', { now: true });
    slurm.results['before'] = `works job *\n${result} step * no route`;
    await site.secondsUntil(await slurm.submit('repair'), 'complete');
    Object.assign(slurm.results, { before: NO_CPU, after: NO_CPU });
    const id = await slurm.submit('breaks steps');
    await site.pass(300);
    expect((await site.status(id)).state).toBe('paused');
  });
});

describe('the test of a revert', () => {
  test("shows Slurm's reason while its job waits", async () => {
    const { site, slurm } = await slurmSite();
    slurm.results['after'] = 'broken job * Epilog error';
    slurm.results['revert'] = 'unknown waiting * AssocGrpCpuLimit';
    const id = await slurm.submit('second');
    await site.secondsUntil(id, 'undo');
    await site.pass(1_500);
    expect(slurm.reserved).toContain('n1');
    expect((await site.status(id)).undo).toMatchObject({
      testing: true,
      findings: ['the test job waits (Slurm: AssocGrpCpuLimit)'],
    });
    slurm.results['revert'] = 'works revert * it has passed';
    await slurm.report();
    expect([slurm.reserved, (await site.status(id)).undo?.findings]).toEqual([[], ['it has passed']]);
  });

  test('also waits for a part that a correction has replaced', async () => {
    const { site, slurm } = await slurmSite();
    slurm.results['after'] = 'works job *\nunknown step * no route';
    const files = { [EPILOG]: await site.store('untested'), [PROLOG]: await site.store('new') };
    const id = await site.submit({ files });
    await site.secondsUntil(id, 'pause');
    await site.pass(60);
    slurm.room = { n1: BUSY, n2: BUSY, n3: BUSY };
    await slurm.submit('correction');
    await site.pass(60);
    await site.steer(id, 'abort');
    await site.secondsUntil(id, 'settle');
    expect(site.state.rollouts.proposalsAt({ Node: 'n1' }, site.state.entryCount - 1)).toEqual([]);
  });

  test('comes after the revert, also if a correction has replaced a paused change', async () => {
    const { site, slurm } = await slurmSite();
    slurm.results['after'] = 'works job *\nunknown step * no route';
    const id = await slurm.submit('second');
    await site.secondsUntil(id, 'pause');
    await site.pass(60);
    slurm.room = { n1: BUSY, n2: BUSY, n3: BUSY };
    await slurm.submit('third');
    await site.pass(60);
    expect((await site.status(id)).undo).toMatchObject({ confirmed: 1, findings: ['it has passed'] });
  });
});
