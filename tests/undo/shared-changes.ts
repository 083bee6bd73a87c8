/** Draws the changes of a folder that two nodes share. */
import { pick, seeded, type Random } from '../chaos/random.ts';
import type { DeclaredFile, Edit } from './declaration.ts';
import { having } from './system-topics.ts';

export const SHARED = '/sw';

/** What users have put into the folder. */
export const USERS_FILES = `mkdir -p data/deep modules tree empty
echo mine >data/results; echo deep >data/deep/results; echo old >motd; echo tool >tool; echo former >key; echo leaf >tree/leaf
printf 'a=1\\nb=1\\n' >settings; ln -s motd latest; chown -R 1:4 data tool; chmod 2750 modules`;

export const SHARED_ENDINGS = [
  'rollback',
  'one-after-the-other',
  'one-is-off',
  'both-are-off',
  'rollout',
] as const;

export interface SharedChange {
  readonly number: number;
  /** The commits, each with one edit per path. */
  readonly layers: readonly ReadonlyMap<string, Edit>[];
  readonly ending: (typeof SHARED_ENDINGS)[number];
  readonly random: Random;
}

const at = (name: string, file: DeclaredFile): Edit => ({ files: { [`${SHARED}/${name}`]: file } });

const leaf = (name: string) => (random: Random, serial: number) =>
  at(
    name,
    pick<DeclaredFile>(random, [
      { content: `${serial}\n` },
      { content: `${serial}\n`, mode: '0640', owner: 'mail:users' },
      { link: `target-${serial}` },
      { absent: true },
    ]),
  );

const PATHS: Readonly<Record<string, (random: Random, serial: number) => Edit>> = {
  ...Object.fromEntries(
    ['motd', 'latest', 'new', 'a/b/one', 'a/two', 'data/own'].map((name) => [name, leaf(name)]),
  ),
  key: (_, serial) => at('key', { content: `key ${serial}\n`, secret: true }),
  data: () => ({
    ...at('data', { directory: true, mode: '0755', purge: true }),
    effects: { [`file ${SHARED}/data/results`]: undefined },
  }),
  modules: (random) =>
    at('modules', { directory: true, mode: pick(random, ['0700', '1777']), owner: 'mail:users' }),
  made: () => at('made/deep', { directory: true, mode: '0750' }),
  tree: (_, serial) => at('tree', { link: `/opt/${serial}` }),
  tool: (random) =>
    having(`${SHARED}/tool`, { mode: pick(random, ['0700', '0755']), owner: 'mail:users' }, 'tool\n'),
  settings: (random, serial) =>
    pick(random, [
      having(`${SHARED}/settings`, { lines: [`b=${serial}`], replaces: ['^b='] }, `a=1\nb=${serial}\n`),
      having(
        `${SHARED}/settings`,
        { block: 'c\n' },
        'a=1\nb=1\n# BEGIN pact-journal\nc\n# END pact-journal\n',
      ),
      at('settings', { content: `whole ${serial}\n` }),
    ]),
};

/** Every five changes have all endings. */
export function generateShared(seed: number, number: number): SharedChange {
  const random = seeded(`${seed}/shared/${number}`);
  const layers = Array.from({ length: pick(random, [1, 2, 3]) }, (_, layer) => {
    const drawn = Object.entries(PATHS).filter(([name]) => name === 'motd' || random() < 0.5);
    return new Map(drawn.map(([name, draw]) => [name, draw(random, 10 * number + layer)]));
  });
  return { number, layers, ending: SHARED_ENDINGS[number % SHARED_ENDINGS.length] ?? 'rollback', random };
}
