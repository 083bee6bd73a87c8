/** Draws changes for the model of a node. */
import { pick, seeded } from '../../../../tests/chaos/random.ts';
import { bundleOf, file, type Declared } from '../bundles.ts';
import { UNIT } from './machine.ts';

export { bundleOf, file };

export interface Change {
  readonly items: readonly Declared[];
  /** The facts of the machine afterward. Undefined for one that is gone. */
  readonly effects: Readonly<Record<string, string | undefined>>;
}

const unit = (name: string, state: string) => ({ type: 'unit', unit: `${name}.service`, state }) as const;
const change = (effects: Change['effects'], ...items: Declared[]): Change => ({ items, effects });

/** The changes of different topics do not disturb each other. */
const TOPICS: readonly (readonly Change[])[] = [
  [
    change({ '/srv/file': '640 new' }, file('/srv/file', 'new')),
    change({ '/srv/file': '-> other' }, { type: 'link', path: '/srv/file', target: 'other' }),
    change({ '/srv/file': undefined }, { type: 'absent', path: '/srv/file' }),
    change({ '/srv/link': '640 new' }, file('/srv/link', 'new')),
  ],
  [
    change({ '/opt/deep/file': '640 new' }, file('/opt/deep/file', 'new')),
    change(
      { '/srv/rules': '700 folder' },
      { type: 'directory', path: '/srv/rules', mode: 0o700, owner: '0:0' },
    ),
    change(
      { '/srv/rules/file': undefined },
      { type: 'purge', path: '/srv/rules' },
      file('/srv/rules/own', 'new'),
    ),
  ],
  [
    change(
      { '/srv/edited': '640 a=1\nb=2\n' },
      { ...file('/srv/edited', 'b=2\n'), type: 'edit', rules: { edit: 'lines', replaces: ['^b='] } },
    ),
    change({ '/srv/edited': '640 whole' }, file('/srv/edited', 'whole')),
  ],
  [
    change(
      { 'base.service': 'a', 'user.service': 'default' },
      file('/etc/base.conf', 'a', 'restart/base.service'),
    ),
    change({ 'base.service': 'b' }, file('/etc/base.conf', 'b', 'reload/base.service')),
    change({ 'base.service': undefined, 'user.service': undefined }, unit('base', 'disabled')),
  ],
  [
    change({ 'solo.service': undefined }, unit('solo', 'masked')),
    change({ 'idle.service': 'default' }, unit('idle', 'enabled')),
    change(
      { 'rule of wall.service': 'present' },
      file('/etc/systemd/system/wall.service', `ExecStop=flush\n${UNIT}`, 'system/units'),
      unit('wall', 'enabled'),
    ),
  ],
  [
    change(
      { '/proc/sys/vm/swappiness': '644 10\n' },
      { type: 'sysctl', pattern: 'vm/swappiness', value: '10' },
    ),
    change({ '/srv/compiled': '644 new' }, file('/srv/source', 'new'), {
      type: 'commands',
      path: '/srv/source',
      commands: { run: ['compile'] },
    }),
    change(
      { '/proc/self/mounts': '644 tmpfs /scratch tmpfs rw 0 0\n' },
      file('/etc/systemd/system/scratch.mount', 'Where=/scratch\n', 'system/units'),
      {
        type: 'mount',
        where: '/scratch',
        printedWhere: '/scratch',
        unit: 'scratch.mount',
        typePattern: 'tmpfs',
        source: 'tmpfs',
        isReadOnly: false,
        files: '1',
      },
    ),
  ],
];

const joined = (changes: readonly Change[]): Change => ({
  items: changes.flatMap(({ items }) => items),
  effects: Object.assign({}, ...changes.map(({ effects }) => effects)),
});

/** Returns an earlier configuration and a later one. In every four seeds, the later ones have each change of each topic. */
export function drawChanges(seed: number): readonly [Change, Change] {
  const [random, turns] = [seeded(String(seed)), seeded(String(Math.floor(seed / 4)))];
  return [
    joined(TOPICS.flatMap((topic) => (random() < 0.3 ? pick(random, topic) : []))),
    joined(TOPICS.flatMap((topic) => topic[(seed + Math.floor(4 * turns())) % 4] ?? [])),
  ];
}
