/** The planner and the executor on a model of a node, without root and without a member. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { plantedSource, PLANTS, type PlantedBug } from '../../../../../tests/undo/plants.ts';
import { converge } from '../../../src/apply/converge.ts';
import type { Bundle } from '../../../src/bundle/bundle.ts';
import { bundleOf, drawChanges, file, type Change } from '../../engine/changes.ts';
import { Machine } from '../../engine/machine.ts';

const FIRST_SEED = Number(process.env['ENGINE_SEED'] ?? 0);
const SEEDS = [0, 1, 2, 3].map((offset) => FIRST_SEED + offset);

beforeAll(() => {
  process.umask(0o022);
  for (const stream of [process.stdout, process.stderr]) vi.spyOn(stream, 'write').mockReturnValue(true);
});

/** Returns false if the run has ended before the kill. */
async function play(engine: typeof converge, seed: number, killed: 'change' | 'undo', steps: number) {
  const [machine, [earlier, later]] = [new Machine(), drawChanges(seed)];
  const where = `seed ${seed}, with a kill after ${steps} steps of the ${killed}`;
  const run = (bundle: Bundle, limit?: number) =>
    machine.run((host) => engine(host, bundle, { task: 'follow' }), limit);
  const finish = async (bundle: Bundle, effects: Change['effects'] = {}) => {
    expect((await run(bundle))?.differences, where).toEqual([]);
    const facts = machine.facts();
    for (const [name, value] of Object.entries(effects)) expect(facts[name], `${name}: ${where}`).toBe(value);
    return facts;
  };
  try {
    const image = machine.facts();
    const start = await finish(bundleOf(1, earlier.items), earlier.effects);
    const [change, undo] = [bundleOf(2, later.items), bundleOf(3, earlier.items)];
    if (killed === 'undo') await finish(change, later.effects);
    const isKilled = (await run(killed === 'undo' ? undo : change, steps)) === undefined;
    // The undo can arrive before or after the next run.
    if (killed === 'change' && (seed + steps) % 3 === 0) await finish(change, later.effects);
    expect(await finish(undo), where).toEqual(start);
    if (!isKilled) {
      machine.takeLoads();
      expect([await finish(undo), machine.takeLoads()], `a second run: ${where}`).toEqual([start, []]);
    }
    expect(await finish(bundleOf(4)), where).toEqual(image);
    if (!isKilled) expect(machine.kept(), where).toEqual([]);
    return isKilled;
  } finally {
    machine.remove();
  }
}

/** Returns the number of kills. */
async function killAtEachStep(engine: typeof converge, seed: number) {
  let kills = 0;
  for (const killed of ['change', 'undo'] as const)
    for (let steps = 0; await play(engine, seed, killed, steps); steps += 1) kills += 1;
  return kills;
}

/** Something else changes a declared file: first a person, and then the command of another item. */
async function disturb(engine: typeof converge) {
  const [machine, declared] = [new Machine(), file('/srv/compiled', 'as declared')];
  onTestFinished(() => machine.remove());
  const run = async (task: 'look' | 'follow' | 'correct', bundle = bundleOf(1, [declared])) => {
    const outcome = await machine.run((host) => engine(host, bundle, { task }));
    return [machine.facts()['/srv/compiled'], outcome?.differences.map(({ origin }) => origin?.since)];
  };
  await run('follow');
  machine.write('/srv/compiled', 'by a person');
  expect(await run('look')).toEqual(['640 by a person', [undefined]]);
  expect(await run('follow')).toEqual(['640 by a person', [undefined]]);
  expect(await run('correct')).toEqual(['640 as declared', []]);
  const commands = { type: 'commands', path: '/srv/source', commands: { run: ['compile'] } } as const;
  expect(await run('follow', bundleOf(2, [declared, file('/srv/source', 'new'), commands]))).toEqual([
    '640 new',
    [2],
  ]);
}

async function planted(bug: PlantedBug): Promise<typeof converge> {
  const folder = mkdtempSync(join(tmpdir(), 'pact-planted-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await build({
    entryPoints: [join(import.meta.dirname, '../../../src/apply/converge.ts')],
    outfile: join(folder, 'engine.mjs'),
    bundle: true,
    format: 'esm',
    platform: 'node',
    conditions: ['@pact-journal/source'],
    plugins: [
      {
        name: 'plant',
        setup: (builder) =>
          builder.onLoad({ filter: new RegExp(`/pact-node/${bug.file}$`) }, () => ({
            contents: plantedSource(bug),
            loader: 'ts',
          })),
      },
    ],
  });
  return (await import(join(folder, 'engine.mjs'))).converge as typeof converge;
}

it.each(SEEDS)('an undo restores the start after a kill at each step: seed %i', async (seed) => {
  expect(await killAtEachStep(converge, seed)).toBeGreaterThan(20);
});

it('corrects a manual change only on request, and blames a change for its side effects', () =>
  disturb(converge));

it.each(Object.entries(PLANTS))('finds the planted bug %s', async (_, bug) => {
  const engine = await planted(bug);
  const tryAll = async () => {
    for (const seed of SEEDS) await play(engine, seed, 'change', Infinity);
    for (const seed of SEEDS) await killAtEachStep(engine, seed);
  };
  await expect(tryAll()).rejects.toThrow(/seed \d+, with a kill/u);
});

it('a command waits for its unit, also through a boot, and not after the unit has gone', async () => {
  const machine = new Machine();
  onTestFinished(() => machine.remove());
  const commands = { run: ['compile'], wait_for: ['idle.service'] };
  const items = [file('/srv/source', 'new'), { type: 'commands', path: '/srv/source', commands }] as const;
  const run = async (bundle: Bundle, isBooting = false) => {
    const outcome = await machine.run((host) => converge({ ...host, isBooting }, bundle, { task: 'follow' }));
    return [
      machine.facts()['/srv/compiled'],
      ...(outcome?.differences.map(({ reason }) => reason.detail) ?? []),
    ];
  };
  expect(await run(bundleOf(1, items), true)).toEqual([undefined]);
  expect(await run(bundleOf(1, items))).toEqual([
    undefined,
    'the command waits for idle.service, which does not run',
  ]);
  expect(
    await run(bundleOf(2, [...items, { type: 'unit', unit: 'idle.service', state: 'enabled' }])),
  ).toEqual(['644 new']);
  expect(await run(bundleOf(3))).toEqual(['644 new']);
});
