/** A proof covers only the values and the nodes that its test jobs have seen. */
import { describe, expect, test } from 'vitest';
import { declare } from '../delivery/http.ts';
import { LAB } from '../rollouts/requests.ts';
import { checks } from '../site.ts';
import { slurmSite } from './slurm-site.ts';

const NO_CPU = 'unknown job * no free CPU\nunknown step * no free CPU';
const BUSY = ['unknown room | the node is allocated'];

describe('a return needs a new proof', () => {
  test.each([
    ['/etc/slurm/prolog', 'paused'],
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

describe('after a commit without some nodes', () => {
  async function committedWithout(off: readonly string[], options: object) {
    const nodes = ['a1', 'a2', 'a3', 'b1', 'b2'];
    const { site, slurm } = await slurmSite({ nodes });
    for (const name of nodes) await slurm.name(name, name, `cpu_model=${name.slice(0, 1)}`);
    for (const name of off) site.node(name).switchOff();
    await site.pass(600);
    const id = await slurm.submit('second', options);
    await site.secondsUntil(id, 'complete');
    await site.pass(60);
    return { id, site, slurm };
  }

  test.each([{ drain: true }, { reboot: true }])(
    'a class that returns gets its own proof: %j',
    async (options) => {
      const { id, site, slurm } = await committedWithout(['b1', 'b2'], options);
      const earlier = site.steps(id).length;
      slurm.results['after'] = undefined;
      for (const name of ['b1', 'b2']) site.node(name).follow(checks('passed'));
      await site.pass(600);
      const waves = site
        .steps(id)
        .slice(earlier)
        .filter((step) => step.startsWith('wave'));
      expect(waves).toEqual(['wave b1']);
      expect(slurm.reserved).toContain('b1');
      slurm.results['after'] = 'works job *\nworks step *';
      await slurm.report();
      await site.secondsUntil(id, 'settle');
      expect(slurm.reserved).toEqual([]);
    },
  );

  test('the catch-up rests if the class of each late node has a proof', async () => {
    const { id, site } = await committedWithout(['b2'], { drain: true });
    expect((await site.status(id)).catch_up).toBe('resting');
  });
});

describe('the test of a revert', () => {
  test("keeps the canary reserved for as long as its job waits, and shows Slurm's reason", async () => {
    const { site, slurm } = await slurmSite();
    slurm.results['after'] = 'broken job * Epilog error';
    slurm.results['revert'] = 'unknown waiting * AssocGrpCpuLimit';
    const id = await slurm.submit('second');
    await site.secondsUntil(id, 'undo');
    await site.pass(3_600);
    expect(slurm.reserved).toContain('n1');
    expect((await site.status(id)).undo).toMatchObject({
      testing: true,
      findings: ['the test job waits (Slurm: AssocGrpCpuLimit)'],
    });
    slurm.results['revert'] = 'works revert * it has passed';
    await slurm.report();
    expect([slurm.reserved, (await site.status(id)).undo?.findings]).toEqual([[], ['it has passed']]);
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
