/** Commits the layers of a change, and ends them in one of the five ways. */
import { KINDS, merged, type Declaration } from './declaration.ts';
import { STANDING, type Change, type Layer } from './generate.ts';
import { UNHEALTHY } from './image.ts';
import { areGood, editsOf, until, type Trial } from './trial.ts';

/** The virtual cluster with the standing configuration. */
export const HOME = 'home';
const TTL_SECONDS = 900;

const declarationOf = (layers: readonly Layer[]): Declaration => merged(editsOf(layers));

/** Returns the numbers of the entries. Some commits arrive while the node still works on the one before. */
async function stack(trial: Trial, layers: readonly Layer[], flags: readonly string[]): Promise<number[]> {
  const entries = [];
  for (const [at, layer] of layers.entries()) {
    trial.arm();
    entries.push(await trial.commit(declarationOf([layer]), flags));
    if (at === layers.length - 1 || trial.change.random() < 0.8)
      await trial.checkApplied(layers.slice(0, at + 1));
  }
  return entries;
}

/** One command ends one kind, so the node can see a service without its files, or the reverse. */
async function unset(trial: Trial, layers: readonly Layer[]): Promise<void> {
  const { random } = trial.change;
  for (const kind of random() < 0.5 ? KINDS : [...KINDS].reverse()) {
    const keys = Object.keys(declarationOf(layers)[kind] ?? {});
    if (keys.length === 0) continue;
    if (random() < 0.5) await trial.settled(false);
    trial.arm();
    await trial.command(['unset', kind, ...keys, `--node=${trial.node.name}`]);
  }
}

export const PLAYS: Readonly<Record<Change['ending'], (trial: Trial) => Promise<void>>> = {
  async unset(trial) {
    await stack(trial, trial.change.layers, [`--node=${trial.node.name}`]);
    await unset(trial, trial.change.layers);
  },

  async rollback(trial) {
    const { layers, random } = trial.change;
    const entries = await stack(trial, layers, [`--vcluster=${HOME}`]);
    for (const [at, entry] of [...entries.entries()].reverse()) {
      if (at > 0 && random() < 0.5) continue;
      trial.arm();
      await trial.command(['rollback', `--vcluster=${HOME}`, `--to=${entry - 1}`]);
      if (at > 0) await trial.checkApplied(layers.slice(0, at));
    }
  },

  async ttl(trial) {
    const { change, member, node } = trial;
    // Each commit has a file of its own, which shows when the journal has ended it.
    const mark = (at: number): string => `/srv/ttl-${at}`;
    const layers = change.layers.map((layer, at) =>
      new Map(layer).set('mark', { files: { [mark(at)]: { absent: true } } }),
    );
    await stack(trial, layers, [`--node=${node.name}`, `--ttl=${TTL_SECONDS}s`]);
    trial.arm();
    trial.note('the TTL ends');
    member.skip(TTL_SECONDS + 60);
    for (const at of layers.keys())
      await until('the end of the TTL', async () => !(await member.hasFile(node.name, mark(at))));
  },

  async move(trial) {
    const { layers, number, random } = trial.change;
    const base = random() < 0.3 ? {} : STANDING;
    for (const at of layers.keys()) {
      const [vcluster, stacked] = [`away-${number}-${at}`, layers.slice(0, at + 1)];
      await trial.commit(merged([base, declarationOf(stacked)]), [`--vcluster=${vcluster}`, '--create']);
      await trial.command(['policy', 'set', vcluster, '--set=manage_packages=true']);
      trial.arm();
      await trial.command(['node', 'assign', trial.node.name, vcluster]);
      await trial.checkApplied(stacked, base);
    }
    trial.arm();
    await trial.command(['node', 'assign', trial.node.name, HOME]);
  },

  /** The last layer is the rollout. The health hook fails it, unless it must fail by itself. */
  async rollout(trial) {
    const { change, member, node } = trial;
    const [below, top] = [change.layers.slice(0, -1), change.layers.slice(-1)];
    await stack(trial, below, [`--node=${node.name}`]);
    trial.arm();
    // A rollout that changes nothing has no wave.
    const declaration = merged([declarationOf(top), { files: { '/srv/wave': { content: 'wave\n' } } }]);
    const entry = await trial.commit(declaration, [
      `--node=${node.name}`,
      '--rollout=1',
      '--healthy-for=1h',
      '--silent-after=10m',
    ]);
    if (areGood(change.layers)) {
      await until(
        'the wave',
        async () => (await member.hasFile(node.name, '/srv/wave')) || member.isUndone(entry),
      );
      await trial.settled(true);
      if (await member.isUndone(entry))
        throw new Error(`a good change is undone:\n${await member.command(['rollout', 'status'])}`);
      await trial.checkApplied(change.layers);
      trial.arm();
    }
    if (!areGood(below) || !editsOf(top).some(({ quality }) => quality === 'bad')) {
      trial.note('the health hook fails');
      await node.run(`touch ${UNHEALTHY}`);
    }
    await until('the failure of the rollout', async () => {
      // A wave that needs a reboot waits for the administrator. It can also fail just before the abort.
      if (!areGood(top) && (await member.progress()).problem.endsWith('needs reboot'))
        await trial.command(['rollout', 'abort']).catch((error: unknown) => trial.note(String(error)));
      return member.isUndone(entry);
    });
    await node.run(`rm -f ${UNHEALTHY}`);
    await trial.awaitConfirmation(below.length === 0);
    if (below.length > 0) await trial.checkApplied(below);
    await unset(trial, below);
  },
};
