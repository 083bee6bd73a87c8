/** Turns a seed into a script. Each seed has a random subset of the features, so that rare pairs meet. */
import { GROUPS } from '../names.ts';
import { CONFIGURATION } from './configuration.ts';
import { departure } from './departures.ts';
import { Dice, type Feature } from './dice.ts';
import { OPERATIONS } from './operations.ts';

const WORK = { ...CONFIGURATION, ...OPERATIONS };

function drawFrom(dice: Dice, table: Readonly<Record<string, Feature>>): readonly string[] {
  const features = Object.entries(table).map(([name, { draw, weight }]) => ({
    draw,
    weight: weight * (dice.features.get(name) ?? 0),
  }));
  let rest = dice.random() * features.reduce((sum, { weight }) => sum + weight, 0);
  return [features.find(({ weight }) => (rest -= weight) < 0)?.draw(dice) ?? []].flat();
}

const work = (dice: Dice, most: number): readonly string[] =>
  Array.from({ length: 1 + dice.below(most) }, () => drawFrom(dice, WORK)).flat();

const FAULTS: Readonly<Record<string, Feature>> = {
  kills: {
    share: 0.4,
    weight: 1,
    draw: (dice) =>
      dice.chance(0.5)
        ? [`crash ${dice.member()} ${dice.below(dice.one(30, 300))}`, ...work(dice, 1)]
        : [
            `stop ${dice.one('0', '1', '2', 'all')} ${dice.one('SIGKILL', 'SIGKILL', 'SIGTERM')}`,
            ...work(dice, 20),
            'heal',
          ],
  },
  lag: { share: 0.15, weight: 3, draw: (dice) => [`lag ${dice.below(2)}`, ...work(dice, 30), 'heal'] },
  'full-disks': {
    share: 0.25,
    weight: 0.7,
    draw: (dice) => [`fill-disk ${dice.one('0', '1', 'all')}`, ...work(dice, 4), 'heal'],
  },
  'damaged-members': {
    share: 0.2,
    weight: 0.6,
    draw: (dice) => `damage-member ${dice.member()} ${dice.below(100)} ${dice.one('repair', 'reinstall')}`,
  },
  'damaged-backups': {
    share: 0.25,
    weight: 1.5,
    draw: (dice) => [
      `damage-backup ${dice.one('chunks', 'chunks', 'chunks', 'log', 'snapshots', 'archive')} ${dice.one('0', '1', '2', '3', '5', '8', 'all', 'all', 'all')} ${dice.one('flip', 'flip', 'delete')}`,
      ...work(dice, 3),
      dice.one('backup', 'backup', 'repair-backup'),
    ],
  },
  membership: {
    share: 0.2,
    weight: 0.8,
    methods: ['AddLearner', 'PromoteMember', 'RemoveMember', 'ReplaceMember', 'RebuildReplica'].map(
      (name) => `ClusterService/${name}`,
    ),
    draw: (dice) =>
      dice.chance(0.7)
        ? `replace ${dice.member()} ${dice.one('at-once', 'stepwise')}`
        : ['heal', `ann@0 member rebuild $member${dice.member()}`],
  },
  // It happens once, in the middle of the script.
  upgrade: { share: 0.12, weight: 0, draw: () => [] },
};

export const FEATURES: Readonly<Record<string, Feature>> = { ...WORK, ...FAULTS };

const LINES_PER_OVERLAP = 60;
const LINES_PER_DEPARTURE = 35;

/** Starts three rolling plans before the nodes connect, so that they share nodes, and sometimes a key. */
function concurrentRollouts(dice: Dice): readonly string[] {
  const start = (): readonly string[] => [
    `${dice.admin()} set kernel ${dice.one('vm.swappiness', 'vm.nr_hugepages')} ${dice.unique()} ${dice.plainScope()} ` +
      `--rollout=1,100% --healthy-for=0s ${dice.one('--queue --max-failed=0', '--max-failed=1', '--drain', '--queue --together')}`,
    ...dice.approval(),
  ];
  return [...start(), ...start(), ...start(), ...work(dice, 3), dice.follow()];
}

const acknowledgement = (dice: Dice): string =>
  `${dice.one('ann', 'ann', 'olga')}@${dice.member()} rollout acknowledge ${dice.one('$failed', '$failed', '$failed', '$entry')}${dice.below(4)} -m accepted`;

/** Returns about this many lines. The same arguments give the same script. */
export function scriptOf(seed: number, lines: number): readonly string[] {
  const dice = new Dice(seed);
  const { features } = dice;
  for (const [name, { share }] of Object.entries(FEATURES))
    if (dice.chance(share)) features.set(name, share === 1 ? 1 : dice.one(1, 1, 1, 3));
  const members = features.has('lag') || dice.chance(0.05) ? 3 : 1;
  const hasBackup = ['backups', 'restores', 'archiving', 'damaged-backups'].some((name) =>
    features.has(name),
  );
  const script = [
    `start ${members}${hasBackup ? ' backup' : ''}${dice.chance(0.4) ? ' short-log' : ''}${features.has('upgrade') ? ' last-release' : ''}`,
    'ann@0 node assign n1,n2 v --create',
    'ann@0 node assign n3,n4 w --create',
    ...(features.has('groups')
      ? GROUPS.map((name) => `ann@0 group set ${name} ${dice.nodes()} --create`)
      : []),
  ];
  for (const [name, { opening }] of Object.entries(FEATURES))
    if (opening !== undefined && dice.uses(name, 0.6)) script.push(opening(dice));
  while (script.length < lines / 3) script.push(...drawFrom(dice, FEATURES));
  if (features.has('upgrade'))
    for (let at = 0; at < members; at += 1) script.push(`upgrade ${at}`, ...work(dice, 15));
  while (script.length < lines) script.push(...drawFrom(dice, FEATURES));
  const first = Math.max(
    script.findLastIndex((line) => line.startsWith('upgrade ')) + 1,
    Math.ceil(lines / 3),
  );
  for (let left = lines; left >= LINES_PER_OVERLAP; left -= LINES_PER_OVERLAP)
    script.splice(first + dice.below(script.length - first + 1), 0, ...concurrentRollouts(dice));
  for (let left = lines; left >= LINES_PER_OVERLAP; left -= LINES_PER_OVERLAP)
    script.splice(first + dice.below(script.length - first + 1), 0, acknowledgement(dice));
  for (let left = lines; left >= LINES_PER_DEPARTURE; left -= LINES_PER_DEPARTURE) {
    const [story, sequel] = departure(dice);
    const at = first + dice.below(script.length - first + 1);
    script.splice(at + dice.below(script.length - at + 1), 0, ...sequel);
    script.splice(at, 0, ...story);
  }
  return [...script, acknowledgement(dice), 'settle'];
}
