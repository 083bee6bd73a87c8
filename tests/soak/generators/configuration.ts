/** Generates changes of the configuration, and the rules for them. */
import { FILES } from '../names.ts';
import type { Dice, Feature } from './dice.ts';

const VARIABLES = '/etc/pact/variables';
const TEMPLATES = [
  '{% for n in nodes %}{{ n.name }}={{ n.address | default: "none" }} {% endfor %}',
  '{% for n in nodes %}{{ n.variables.rack | default: "none" }}/{{ n.vcluster | default: "none" }} {% endfor %}',
  '{% if groups.g %}{{ groups.g | hostlist }}{% endif %} {{ node.groups | join: "," }}',
  '{{ node.name }} {{ variables.rack | default: "none" }}',
  '{{ variables.rack }}',
];

const sysctl = (dice: Dice): string => dice.one('vm.swappiness', 'fs.file-max');
const file = (dice: Dice): string => `${FILES}/${dice.one('a', 'b')}`;

const valueChange = (dice: Dice): readonly string[] =>
  dice.chance(0.35)
    ? dice.unset()
    : dice.change(
        `${dice.one(
          `set kernel ${sysctl(dice)} ${dice.unique()}`,
          `set files ${file(dice)} --content=${dice.marker()}`,
          `set files ${file(dice)} --content=${dice.marker()}`,
        )} ${dice.scope()}`,
      );

function siteFile(dice: Dice): string {
  const values = (): object =>
    dice.one<object>(
      {},
      { kernel: { [sysctl(dice)]: dice.unique() } },
      { files: { [file(dice)]: { content: dice.marker(), secret: dice.uses('secrets', 0.3) } } },
    );
  return JSON.stringify({
    name: dice.one('north', 'south'),
    global: values(),
    vclusters: {
      [dice.vcluster()]: { ...values(), ...(dice.uses('moves', 0.3) ? { nodes: dice.nodes() } : {}) },
    },
    groups: dice.uses('groups', 0.5) ? { [dice.group()]: { ...values(), nodes: dice.nodes() } } : {},
    nodes: { [dice.node()]: values() },
  });
}

const policy = (dice: Dice, setting: string): readonly string[] => [
  `ann@${dice.member()} policy set ${dice.vcluster()} --set ${setting}`,
  ...dice.approval(),
];

export const CONFIGURATION: Readonly<Record<string, Feature>> = {
  values: {
    share: 1,
    weight: 14,
    methods: ['JournalAppendService/AppendStream', 'FileService/StoreContent'],
    draw: valueChange,
  },
  bursts: {
    share: 1,
    weight: 18,
    draw: (dice) =>
      [
        'burst',
        dice.member(),
        2 + Math.floor(320 * dice.random() ** 2),
        dice.below(1e6),
        ...['moves', 'time'].filter((name) => dice.uses(name, 0.4)),
      ].join(' '),
  },
  items: {
    share: 0.4,
    weight: 8,
    draw: (dice) => {
      const [key, value] = dice.one<readonly [string, string]>(
        ['services slurmd', dice.one('enabled', 'disabled', 'masked')],
        ['mounts /scratch', `server:/${dice.unique()} --type=nfs`],
        ['packages slurm', `1.${dice.unique()}`],
        ['users vendor', `--uid=4001 --comment=c${dice.unique()}`],
        ['files /etc/edited.conf', `--line=l${dice.unique()}`],
        [
          'files /etc/other',
          dice.one(
            '--directory',
            '--absent',
            '--link=/etc/hostname',
            `--content=${dice.marker()} --check='/bin/true %s'`,
          ),
        ],
      );
      return dice.change(`set ${key} ${value} ${dice.scope()}`);
    },
  },
  'large-files': {
    share: 0.15,
    weight: 1,
    draw: (dice) => {
      const target = `files /etc/large --vcluster=${dice.vcluster()}`;
      const access = dice.uses('secrets', 0.5) ? '--secret' : '--no-secret';
      return [
        `write large ${dice.marker()}- 1200000`,
        `ann@0 set ${target} --from=$dir/large ${access}`,
        `ann@0 unset ${target}`,
      ];
    },
  },
  sites: {
    share: 0.5,
    weight: 6,
    methods: ['ChangeService/SubmitChange'],
    draw: (dice) => [
      `write site.json ${siteFile(dice)}`,
      ...dice.change(`apply $dir/site.json --create${dice.one('', ' --prune')}`),
    ],
  },
  templates: {
    share: 0.6,
    opening: (dice) =>
      `root@0 set files ${FILES}/t --template --content='${dice.one(...TEMPLATES)}' --global`,
    weight: 14,
    draw: (dice) => {
      const [path, number] = [`${FILES}/${dice.one('t', 'u')}`, dice.unique()];
      const template = `set files ${path} --template --content='${dice.marker()} ${dice.one(...TEMPLATES)}'${dice.uses('secrets', 0.2) ? ' --secret' : ''}`;
      return dice.change(
        dice.one(
          `${template} ${dice.one('--global', dice.scope())}`,
          `set files ${VARIABLES}/rack --content=${dice.marker()} ${dice.uses('secrets', 0.2) ? '--secret' : '--no-secret'} ${dice.scope()}`,
          `set network eth0 ip=10.0.${(number >> 7) % 256}.${(number % 128) + 1}/16 --node=${dice.node()}`,
        ),
      );
    },
  },
  groups: {
    share: 0.5,
    weight: 6,
    methods: ['NodeService/SetGroup'],
    draw: (dice) =>
      dice.change(
        dice.chance(0.1)
          ? `group remove ${dice.group()}`
          : `group set ${dice.group()} ${dice.nodes()} --create${dice.one('', ` --order=${dice.below(3)}`)}`,
      ),
  },
  moves: {
    share: 0.5,
    weight: 7,
    methods: ['NodeService/AssignNodes'],
    draw: (dice) => {
      const node = dice.node();
      if (dice.chance(0.1))
        return [
          `${dice.admin()} node remove ${node}`,
          ...dice.approval(),
          ...dice.change(`node assign ${node} ${dice.vcluster()} --create`),
        ];
      return dice.change(
        dice.chance(0.7)
          ? `node assign ${dice.nodes()} ${dice.vcluster()} --create`
          : dice.one(`node assign ${node} --none`, `node reset ${node}`),
      );
    },
  },
  rollbacks: {
    share: 0.4,
    weight: 6,
    draw: (dice) =>
      dice.change(
        dice.one(
          `rollback --to=$entry${dice.below(30)} ${dice.plainScope()}`,
          `rollback --to=$entry${dice.below(30)} --only=kernel/${sysctl(dice)} ${dice.plainScope()}`,
          `rollback --change=$entry${dice.below(6)}`,
          `promote ${dice.node()} --commit --conflicts=${dice.one('keep', 'overwrite')}`,
        ),
      ),
  },
  secrets: {
    share: 0.7,
    opening: (dice) =>
      `root@0 set files ${FILES}/s --content=${dice.marker()} --secret --vcluster=${dice.vcluster()}`,
    weight: 12,
    draw: (dice) =>
      dice.change(
        `set files ${FILES}/s --content=${dice.marker()}${dice.one(' --secret', ' --secret', '', '', ' --no-secret')} ${dice.scope()}`,
      ),
  },
  approvals: {
    share: 0.5,
    opening: (dice) => `root@0 policy set ${dice.vcluster()} --set two_person_approval=true`,
    weight: 5,
    methods: ['PolicyService/UpdatePolicy', 'PolicyService/DecideApproval'],
    draw: (dice) =>
      dice.one<string | readonly string[]>(
        policy(dice, `two_person_approval=${String(dice.chance(0.6))}`),
        `${dice.one('ann', 'bob')}@${dice.member()} ${dice.one('planned policy approve', 'policy deny -m no')} $request${dice.below(9)}`,
      ),
  },
  rollouts: {
    share: 0.5,
    weight: 5,
    methods: ['RolloutService/SteerRollout', 'POST observed', 'POST slurm'],
    draw: (dice) =>
      dice.chance(0.3)
        ? policy(dice, `required_rollout=${dice.one('1,100%', '', '')}`)
        : `${dice.admin()} rollout ${dice.one('pause', 'resume', 'abort', 'abort')} $rollout${dice.below(2)}`,
  },
  emergencies: {
    share: 0.4,
    weight: 5,
    draw: (dice) =>
      `ann@${dice.member()} emergency ${dice.chance(0.4) ? `start ${dice.plainScope()}` : `end $emergency${dice.below(3)}`} -m repair`,
  },
  policies: {
    share: 0.3,
    weight: 2,
    draw: (dice) =>
      policy(
        dice,
        dice.one(
          `enforcement_mode=${dice.one('observe', 'warn', 'enforce')}`,
          `emergency_allowed=${String(dice.chance(0.7))}`,
        ),
      ),
  },
};
