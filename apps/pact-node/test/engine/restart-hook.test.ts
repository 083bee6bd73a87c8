/** The hook `restart` on a model of a node, where every hook fails. */
import { mkdirSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { converge } from '../../src/apply/converge.ts';
import { bundleOf, file } from './changes.ts';
import { Machine } from './machine.ts';

async function nodeWithHook(verb: string) {
  const machine = new Machine();
  onTestFinished(() => machine.remove());
  const apply = async (
    sequence: number,
    text: string,
    acceptedLosses: string[] = [],
    accepts: string[] = [],
    undoes?: number,
  ) => {
    const { header, ...rest } = bundleOf(sequence, [file('/etc/solo.conf', text, `${verb}/solo.service`)]);
    const bundle = { ...rest, header: { ...header, acceptedLosses } };
    const outcome = await machine.run((host) => converge(host, bundle, { task: 'follow', accepts, undoes }));
    return [machine.takeLoads(), outcome?.differences.map(({ reason }) => reason.detail)];
  };
  await apply(1, 'old');
  await machine.run(({ root }) => Promise.resolve(mkdirSync(`${root}/etc/pact/hooks`)));
  machine.write('/etc/pact/hooks/restart', '');
  return apply;
}

it.each(['restart', 'reload'])(
  'keeps a unit from its %s, but not from the undo of a rollout',
  async (verb) => {
    const apply = await nodeWithHook(verb);
    const refused = [
      [],
      expect.arrayContaining([`did not ${verb}, because the hook restart has ended with status 127`]),
    ];
    expect(await apply(2, 'new')).toEqual(refused);
    expect(await apply(2, 'new')).toEqual(refused);
    expect(await apply(3, 'old', [], [], 2)).toEqual([['solo.service'], []]);
  },
);

it('can refuse a rollback, which may come long after its change', async () => {
  const apply = await nodeWithHook('restart');
  expect((await apply(2, 'new', ['unit:solo.service']))[0]).toEqual(['solo.service']);
  expect((await apply(3, 'old'))[0]).toEqual([]);
});

it('yields only to an accepted loss of exactly that unit', async () => {
  const apply = await nodeWithHook('restart');
  expect((await apply(2, 'new', ['unit', 'unit:base.service']))[0]).toEqual([]);
  expect(await apply(3, 'newer', ['unit:solo.service'])).toEqual([['solo.service'], []]);
});

it('yields to a loss that is accepted on the node after the refusal', async () => {
  const apply = await nodeWithHook('restart');
  expect((await apply(2, 'new'))[0]).toEqual([]);
  expect(await apply(2, 'new', [], ['unit:solo.service'])).toEqual([['solo.service'], []]);
});
