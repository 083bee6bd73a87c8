/** Two nodes share /srv. One of them is killed, and does not have to come back. */
import { beforeAll, expect, it, vi } from 'vitest';
import { converge } from '../../../src/apply/converge.ts';
import { bundleOf, file, type Change } from '../../engine/changes.ts';
import { Machine } from '../../engine/machine.ts';

const CHANGES: Readonly<Record<string, Change['items']>> = {
  'new folder': [file('/srv/deep/file', 'new')],
  edit: [{ ...file('/srv/edited', 'b=2\n'), type: 'edit', rules: { edit: 'lines', replaces: ['^b='] } }],
  purge: [{ type: 'purge', path: '/srv/rules' }],
};

beforeAll(() => {
  process.umask(0o022);
  for (const stream of [process.stdout, process.stderr]) vi.spyOn(stream, 'write').mockReturnValue(true);
});

/** Returns false if the run has ended before the kill. */
async function play(items: Change['items'], killed: 'change' | 'undo', steps: number): Promise<boolean> {
  const [machine, where] = [new Machine(), `with a kill after ${steps} steps of the ${killed}`];
  const run = (node: string, sequence: number, limit?: number) =>
    machine.run((host) => {
      const { header, ...bundle } = bundleOf(sequence, sequence === 1 ? items : []);
      const own = { ...host, state: `${host.state}/${node}`, run: `${host.run}/${node}` };
      const options = { task: 'follow', askJournal: async () => false } as const;
      return converge(own, { ...bundle, header: { ...header, node } }, options);
    }, limit);
  const finish = async (node: string, sequence: number) =>
    expect((await run(node, sequence))?.differences, where).toEqual([]);
  try {
    machine.share('/srv', ['a', 'b']);
    const image = machine.facts();
    const isChangeKilled = (await run('a', 1, killed === 'change' ? steps : Infinity)) === undefined;
    await finish('b', 1);
    const isKilled = killed === 'undo' ? (await run('a', 2, steps)) === undefined : isChangeKilled;
    await finish('b', 2);
    expect(machine.facts(), where).toEqual(image);
    return isKilled;
  } finally {
    machine.remove();
  }
}

it.each(Object.entries(CHANGES))(
  'the other node undoes all, and leaves nothing behind: %s',
  async (_, items) => {
    for (const killed of ['change', 'undo'] as const) {
      let steps = 0;
      while (await play(items, killed, steps)) steps += 1;
      expect(steps).toBeGreaterThan(10);
    }
  },
);
