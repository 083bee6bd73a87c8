/** Which wishes the planner gives up if the manager refuses them, or plans more than the declarations allow. */
import { expect, it } from 'vitest';
import { PlanError, type PackageWishes } from '../../src/kinds/packages/manager.ts';
import { oneByOne, PackagePlanner } from '../../src/kinds/packages/planner.ts';

const mapOf = (words: string): PackageWishes =>
  new Map(Array.from(words.matchAll(/(\S+)=(\S+)/gu), ([, name = '', version = '']) => [name, version]));
const conflict = (...problems: string[]) => new PlanError(`E: ${problems.join('; ')}`, problems);
const RULES = { former: new Map<string, string>() };

/** `answer` returns the further changes of a plan, or its error. */
function plannerWith(
  installed: string,
  answer: (wishes: PackageWishes, kept: readonly string[]) => string | Error,
  declared = '',
) {
  const asked: string[] = [];
  const packages = installed.split(' ').flatMap((name) => {
    const each = { name, versions: ['1'], isWhole: true };
    return [name, name.replace('.x86_64', '')].map((key) => [key, each] as const);
  });
  const planner = new PackagePlanner(mapOf(declared), new Map(packages), (wishes, kept) => {
    asked.push([...wishes.keys(), ...kept.map((name) => `[${name}]`)].join(' '));
    const more = answer(wishes, kept);
    if (more instanceof Error) return Promise.reject(more);
    const changes = [...wishes, ...mapOf(more)].filter(([name]) => name !== 'virtual');
    return Promise.resolve({ changes: new Map(changes), run: () => Promise.resolve('') });
  });
  const refusals = () => Object.fromEntries(Array.from(planner.refusals, ([name, { text }]) => [name, text]));
  return { planner, asked, refusals };
}

it.each(['nothing provides x for lib-2.10-15.el9.x86_64', 'lib : Depends: x', 'cannot install lib.x86_64.'])(
  'leaves out only the wish that the manager names: %s',
  async (problem) => {
    const { planner, asked, refusals } = plannerWith('lib.x86_64 lib-devel r', (wishes) =>
      wishes.has('lib') ? conflict(problem, '?', 'also lib') : wishes.has('r') ? conflict('r', '!') : '',
    );
    const groups = oneByOne(mapOf('lib=2 lib-devel=2 r=2'));
    expect(await planner.add(groups, RULES)).toEqual([groups[0], groups[2]]);
    expect(refusals()).toEqual({ lib: `${problem} also lib`, r: 'r' });
    expect(asked).toEqual(['lib lib-devel r', 'lib-devel r [lib.x86_64]', 'lib-devel [lib.x86_64] [r]']);
  },
);

it('gives a single wish the whole error, and forgets it after a later success', async () => {
  let error: Error | string = conflict('a needs x', 'broken packages');
  const { planner, refusals } = plannerWith('a x', () => error);
  await planner.add([mapOf('a=2')], RULES);
  expect([refusals(), planner.refusals.get('a')?.obstacles]).toEqual([
    { a: 'E: a needs x; broken packages' },
    ['x'],
  ]);
  error = '';
  expect([await planner.add([mapOf('a=2')], RULES), refusals()]).toEqual([[], {}]);
});

it('refuses both wishes of one conflict, and a name that only a virtual package has', async () => {
  const { planner, refusals } = plannerWith('x y z', (wishes) =>
    wishes.has('x') ? conflict('x breaks y') : '',
  );
  await planner.add(oneByOne(mapOf('x=2 y=2 z=2 virtual=*')), RULES);
  expect(refusals()).toEqual({
    x: 'x breaks y',
    y: 'x breaks y',
    virtual: 'no repository has a package with the name virtual',
  });
  expect([...planner.changes.keys()]).toEqual(['z']);
});

it.each([
  ['old.i686=-', 'old=-', undefined],
  ['old.x86_64=-', 'old.x86_64=- gone=-', undefined],
  ['old.x86_64=-', 'old=2', 'that would remove other packages: old'],
  ['old:i386=-', 'old=-', 'that would remove other packages: old:i386'],
  ['pact-node=-', 'pact-node=-', 'that would remove other packages: pact-node'],
  ['x=2 y=2', '', 'that would change the declared package x to the version 2, and y to the version 2'],
])('the further changes %s, if it may make %s', async (more, former, refusal) => {
  const { planner, asked, refusals } = plannerWith('a old.x86_64 pact-node x y', () => more, 'x=1 y=1');
  await planner.add([mapOf('a=2')], { former: mapOf(former) });
  expect([refusals()['a'], asked]).toEqual([refusal, ['a']]);
});

it.each(['a needs another plugin', 'a needs a new package'])(
  'keeps a package that the plan would remove, to learn which wish is the cause: %s',
  async (problem) => {
    const { planner, asked } = plannerWith('a b plugin', (wishes, kept) => {
      if (!wishes.has('a')) return '';
      return kept.includes('plugin') ? conflict(problem) : 'plugin=-';
    });
    await planner.add(oneByOne(mapOf('a=2 b=2')), RULES);
    expect([...planner.refusals]).toEqual([
      [
        'a',
        { text: 'that would remove other packages: plugin', obstacles: ['plugin'], displaced: ['plugin'] },
      ],
    ]);
    expect(asked).toEqual(['a b', 'a b [plugin]', 'b [plugin] [a]']);
  },
);

it.each([
  ['ignores what it must keep', 'plugin=-', ['a b', 'a b [plugin]']],
  ['adds a package whose removal is declared', 'telnet=1', ['a b']],
  ['gives a wish another version', 'b=3', ['a b']],
])('refuses all wishes if the manager %s', async (_, more, plans) => {
  const { planner, asked } = plannerWith('a b plugin', () => more, 'telnet=- b=2');
  expect(await planner.add(oneByOne(mapOf('a=2 b=2')), RULES)).toHaveLength(2);
  expect(asked).toEqual(plans);
});

it('keeps only the earlier refusals that are fixed, and passes their reason on', async () => {
  const { planner, asked, refusals } = plannerWith('a b lost other', (wishes) =>
    wishes.has('b') ? conflict('b is broken') : wishes.has('a') ? conflict('a needs lost') : '',
  );
  for (const name of ['lost', 'other']) planner.refusals.set(name, { text: `no ${name}`, obstacles: [name] });
  await planner.add(oneByOne(mapOf('a=2 b=2')), { ...RULES, fixed: ['lost'] });
  expect(refusals()).toMatchObject({ a: 'no lost', b: 'b is broken' });
  expect(asked).toEqual(['a b [lost]', 'a [lost] [b]']);
});

it.each([
  'nothing provides gone needed by other-1-1.noarch from slurm',
  'cannot install both other-1-1.x86_64 from slurm and other-2-1.x86_64 from @System',
  'not installable providers: other-1-1.x86_64[slurm]',
  'No match for argument: other-1-1.*',
])('does not blame the package slurm for: %s', async (problem) => {
  const { planner, refusals } = plannerWith('other slurm', (wishes) =>
    wishes.has('other') ? conflict(problem) : '',
  );
  await planner.add(oneByOne(mapOf('other=1-1 slurm=1-1')), RULES);
  expect([refusals(), [...planner.changes.keys()]]).toEqual([{ other: problem }, ['slurm']]);
});
