/** What a node learns about a change in its wave, and what stays of its earlier reports. */
import { MemoryNode } from '@pact-journal/fleet/internal/testing';
import { expect, it } from 'vitest';
import { sharedJournal } from './shared-journal.ts';

const { journal, pact } = await sharedJournal();
const node = new MemoryNode('n1', () => journal.member);
await pact('node assign n[1-2] ml --create');
await pact('set kernel vm.swappiness 1 --vcluster ml');
await pact('set files /etc/systemd/system/munge.service --content [Unit] --vcluster ml');
await pact('group set gpu n2');
await pact('set mounts /a tmpfs --type tmpfs --group gpu');
await journal.setRunning(['n1']);

/** Gives the change to n1, and aborts it. Returns the header of the node's bundle in between. */
async function headerInWave(line: string) {
  const id = Number(/rollout-(\d+)/u.exec(await pact(`${line} --rollout 1`))?.[1]);
  await journal.step(id, 'wave', ['n1']);
  const { header } = node.fetch();
  await pact(`rollout abort rollout-${id}`);
  return header;
}

it.each([
  ['unset kernel vm.swappiness --vcluster ml', ['kernel vm.swappiness']],
  ['set kernel vm.dirty_ratio 5 --node n1', ['kernel vm.dirty_ratio']],
  [
    'set services munge masked --node n1',
    ['files /etc/systemd/system/munge.service', 'services munge.service'],
  ],
  ['set network bond0 interfaces=eno1,eno2 --node n1', ['network bond0', 'network eno1', 'network eno2']],
  ['group set gpu n[1-2]', ['mounts /a']],
  ['set packages nhc 1 --node n1', ['packages nhc']],
])('a node in a wave gets the names of the items that "%s" changes', async (line, names) => {
  expect([...((await headerInWave(line)).rollout?.names ?? [])]).toEqual(names);
});

it('commits, rollbacks and waves keep the first report of a drift', async () => {
  const report = (...differences: string[]) =>
    journal.post('n1', 'report', [`version ${journal.state.entryCount - 1}`, ...differences].join('\n'));
  const drifts = () => pact('log --node n1 --type DriftDetected --json');
  await report('files /etc/motd');
  const first = await drifts();
  expect(first).toContain('/etc/motd');

  await headerInWave('set files /etc/conf --content bad --vcluster ml');
  await report('files /etc/motd');
  const change = /committed (\d+)/u.exec(await pact('set files /etc/x --content 1 --node n1'))?.[1] ?? '';
  await report('files /etc/motd');
  await pact(`rollback --change ${change}`);
  await report('files /etc/motd');
  expect(await drifts()).toBe(first);
  expect(await pact('node show n1')).toContain('drifted since');
  await report();
  expect(await pact('node show n1')).not.toContain('drifted since');
});

it('an older pact-node cannot install adopted updates, and the plan says so', async () => {
  await pact('node assign z1 z --create');
  const older = new MemoryNode('z1', () => journal.member);
  const { sequence: applied, stamp } = older.fetch().header;
  older.wait({ stamp, applied, problems: [] }, () => undefined);
  const { code, stderr } = await journal.run(
    'set files /etc/pact/updates --content adoptions --vcluster z --rollout 1 --plan',
  );
  expect(code).toBe(4);
  expect(stderr).toContain('z1: needs a newer pact-node to take part in a rollout');
});
