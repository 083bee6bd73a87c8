/** A node skips its drain if the first two parts of its stamp stay the same. So they must change when its wave begins. */
import { decodeHeader } from '@pact-journal/boot-files/internal/protocol';
import { RULES_NEWEST } from '@pact-journal/journal-state';
import { expect, test } from 'vitest';
import type { BundleContent } from '../../src/internal/testing.ts';
import { move, send } from '../rollouts/requests.ts';
import { aSite, checks, hasJob, SYSCTL, type Site } from '../site.ts';
import { asNode, declare, http } from './http.ts';

type Header = BundleContent['header'];

const LAB = { VCluster: 'lab' };
const RACK = '/etc/pact/variables/rack';

const configurationOf = ({ stamp }: Header) => stamp.split('.', 2).join();

/** Fetches the bundle of n2 over HTTP, because Liquid templates need that. Then n2 reports what the script returns. */
async function poll(site: Site, script: typeof hasJob): Promise<Header> {
  const { text } = await http(site, asNode('n2'), 'n2/bundle');
  const { header } = decodeHeader(/format [^\0]+/u.exec(text)?.[0] ?? '');
  const progress = {
    stamp: header.stamp,
    applied: header.sequence,
    problems: [],
    level: RULES_NEWEST,
    boot: 'a1',
  };
  const wait = site.node('n2').requests.wait({ ...progress, ...script(header) }, () => undefined);
  await site.pass(2);
  wait.close();
  return header;
}

/** Drains n2, and expects that its first bundle with a check has another configuration than all earlier ones. */
async function expectNewStamp(site: Site, id: number, earlier: readonly Header[]) {
  const headers = [...earlier];
  for (let round = 0; round < 5 && headers.at(-1)?.rollout?.id !== id; round += 1)
    headers.push(await poll(site, checks('checking')));
  expect(headers.at(-1)?.rollout).toMatchObject({ id, phase: 'try', isLive: false });
  const configurations = headers.map(configurationOf);
  expect(configurations.slice(0, -1)).not.toContain(configurations.at(-1));
}

const CHANGES: Readonly<Record<string, (site: Site) => Promise<Parameters<Site['submit']>[0]>>> = {
  'a sysctl': () => Promise.resolve(SYSCTL),
  'a removal': async (site) => {
    await declare(site, LAB, SYSCTL);
    return { kernel: { 'vm.a': null } };
  },
  'the input of a template': async (site) => {
    const template = { value: await site.store('{{variables.rack}}'), spec: { template: true } } as const;
    await declare(site, LAB, { files: { '/etc/a': template, [RACK]: await site.store('1') } });
    return { files: { [RACK]: await site.store('2') } };
  },
};

async function siteWith(others: readonly string[]) {
  const site = await aSite({ nodes: others });
  await site.assign('n2');
  return site;
}

test.each(Object.entries(CHANGES))('the wave of %s changes the stamp', async (_, prepare) => {
  const site = await siteWith([]);
  const items = await prepare(site);
  const first = await poll(site, hasJob);
  const id = await site.submit(items, { drain: true });
  await expectNewStamp(site, id, [first, await poll(site, hasJob)]);
});

/** n2 has a file that lists all nodes. */
async function siteWithHosts() {
  const site = await siteWith([]);
  const value = await site.store('{% for n in nodes %}{{ n.name }} {% endfor %}');
  const spec = { drain: true, syntax: 'liquid', template: true } as const;
  await declare(site, { Node: 'n2' }, { files: { '/etc/hosts': { value, spec } } });
  return site;
}

test('a commit for another node changes the stamp through the output of a template', async () => {
  const site = await siteWithHosts();
  const first = await poll(site, hasJob);
  await site.assign('m2');
  expect(configurationOf(await poll(site, hasJob))).not.toBe(configurationOf(first));
});

test('a wave that changes only the output of a template changes the stamp', async () => {
  const site = await siteWithHosts();
  const first = await poll(site, hasJob);
  const id = site.state.entryCount;
  await send(site, move({ nodeIds: ['m2'], vclusterId: 'lab' }), { drain: true });
  await expectNewStamp(site, id, [first, await poll(site, hasJob)]);
});

test.each([
  ['had a job', false, false],
  ['had a job while the leader restarted', false, true],
  ['was off', true, false],
  ['was off while the leader restarted', true, true],
])('after the commit, the wave changes the stamp of a node that %s', async (_, wasOff, restarts) => {
  const site = await siteWith(['n1']);
  const headers = [await poll(site, hasJob)];
  if (wasOff) await site.pass(120);
  const id = await site.submit(SYSCTL, { drain: true });
  if (!wasOff) headers.push(await poll(site, hasJob), await poll(site, hasJob));
  await site.secondsUntil(id, 'complete');
  if (!wasOff) headers.push(await poll(site, hasJob));
  if (restarts) {
    await site.group.restart(1);
    await site.group.awaitLeader();
  }
  await expectNewStamp(site, id, headers);
});

test('the wave of a second rollout changes the stamp again', async () => {
  const site = await siteWith([]);
  const first = await poll(site, hasJob);
  await expectNewStamp(site, await site.submit(SYSCTL, { drain: true }), [first]);
  const passed = await poll(site, checks('passed'));
  await expectNewStamp(site, await site.submit({ kernel: { 'vm.b': '1' } }, { drain: true }), [passed]);
});
