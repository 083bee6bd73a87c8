/** Generates the other work of administrators, and the requests of nodes and readers. */
import { FILES, NODES, VCLUSTERS } from '../names.ts';
import type { Dice, Feature } from './dice.ts';

const ANN = { 1: 'ann', 2: 'Human', 3: 'pact-platform-admin' };
const call = (method: string, message: object): string => `call ann ${method} ${JSON.stringify(message)}`;
const registry = (method: string, message: object): string =>
  call(`enrollment.EnrollmentService/${method}`, message);
const ofRegistry = (...names: readonly string[]): string[] =>
  names.map((name) => `EnrollmentService/${name}`);

function read(dice: Dice): string {
  const [node, entry, path] = [
    dice.node(),
    `$entry${dice.below(8)}`,
    `${FILES}/${dice.one('s', 's', 'a', 't', 'u')}`,
  ];
  const question = dice.one(
    `file get ${path} --node=${node}`,
    `file get ${path} ${dice.plainScope()} --as-of=${entry}`,
    `show ${entry} --full`,
    `show ${entry} --json --effect`,
    `diff $entry20 $entry0 --node=${node}`,
    `history files ${path} --node=${node}`,
    `set files ${path} --content=guess --no-secret --vcluster=v --plan`,
    `unset files ${path} --node=${node} --plan`,
    `set files ${FILES}/t --template --content='{{ variables.rack }}' --no-secret --vcluster=v --plan`,
    'rollout status --all',
    dice.one(`node show ${node}`, 'node status', `timeline ${node}`, `boot ${node} --full`),
    `export $dir/exports/${dice.unique()}${dice.one('', ' --secrets')}`,
  );
  if (dice.chance(0.7)) return `${dice.one('vera', 'olga')}@${dice.member()} ${question}`;
  return dice.one(
    `fetch ${dice.one('vera', 'olga', ...NODES.filter((each) => each !== node))} /boot/${node}${dice.one('.tar', '.tar.zst', '/bundle', '/user-data')}`,
    `fetch vera /api/${dice.one('rollouts', 'fleet', 'entries', `node?node=${node}`, 'effect?sequence=$entry')}`,
    dice.one('search', `ann@0 export $dir/exports/${dice.unique()}`),
  );
}

export const OPERATIONS: Readonly<Record<string, Feature>> = {
  readers: { share: 0.7, weight: 8, draw: read },
  keys: {
    share: 0.5,
    opening: () => 'root@0 secret encrypt $dir/first.key',
    weight: 1.2,
    methods: ['SecretService/UseSecretKey'],
    draw: (dice) => `${dice.admin()} secret encrypt $dir/${dice.unique()}.key`,
  },
  erasure: {
    share: 0.4,
    weight: 2,
    methods: ['SecretService/EraseContent'],
    draw: (dice) => `${dice.admin()} secret erase $content${dice.below(1000)} --yes -m leaked`,
  },
  users: {
    share: 0.4,
    weight: 2,
    methods: ['UserService/RevokeUser'],
    draw: (dice) => {
      const user = `user${dice.below(3)} --dir=$dir/certs`;
      return [
        `root@0 certs issue ${user} --role=pact-ops-v --days=3650`,
        ...(dice.chance(0.5) ? [`${dice.admin()} certs revoke ${user} -m left`] : []),
      ];
    },
  },
  enrollment: {
    share: 0.35,
    weight: 3,
    methods: [
      ...ofRegistry('RegisterNode', 'BatchRegisterNodes', 'DecommissionNode', 'Enroll', 'RenewCert'),
      'POST enroll',
      'POST renew',
    ],
    draw: (dice) => {
      const number = dice.below(2);
      const [node, mac] = [`e${number}`, `52:54:00:00:00:0${number}`];
      const certify = (action: string): string =>
        `certify ${node} ${mac} ${action} ${dice.one('http', 'http', 'grpc')}`;
      const hardware = { 1: node, 2: { 1: mac } };
      const register = dice.one(
        `${dice.admin()} node register ${node} --mac=${mac}`,
        registry('RegisterNode', hardware),
        registry('BatchRegisterNodes', { 1: hardware }),
      );
      return [
        dice.chance(0.6) ? register : `${dice.admin()} node decommission ${node} --force`,
        certify('enroll'),
        certify('renew'),
      ];
    },
  },
  'rust-clients': {
    share: 0.35,
    weight: 8,
    methods: [
      ...ofRegistry('AssignNode', 'UnassignNode', 'MoveNode'),
      'NodeService/AssignNode',
      'NodeService/ReportNodes',
      'ConfigService/AppendEntry',
      'AuditService/RecordOperation',
    ],
    draw: (dice) => {
      const move = { 1: dice.node(), 2: dice.vcluster() };
      const scope = dice.one<object>({ 1: dice.node() }, { 2: dice.vcluster() });
      return dice.one(
        registry('AssignNode', move),
        registry('MoveNode', move),
        registry('UnassignNode', { 1: dice.node() }),
        call('journal.NodeService/AssignNode', move),
        call('journal.NodeService/ReportNodes', { 1: { 1: dice.node(), 2: 1 } }),
        call('journal.ConfigService/AppendEntry', {
          1: { 3: 1, 4: scope, 5: ANN, 7: { 5: { 1: 'vm.swappiness', 2: 1, 3: String(dice.unique()) } } },
        }),
        call('journal.AuditService/RecordOperation', {
          1: { 1: `id-${dice.unique()}`, 2: 1, 3: ANN, 4: scope, 5: 'dmesg', 7: { 1: 1_700_000_000 } },
        }),
      );
    },
  },
  reports: {
    share: 0.5,
    weight: 4,
    methods: ['POST report', 'POST updates', 'NodeService/UpdateNodeState'],
    draw: (dice) => {
      const node = dice.node();
      if (dice.chance(0.2))
        return dice.chance(0.5)
          ? dice.change(`node adopt ${node}`)
          : `${dice.admin()} node set-state ${node} ${dice.one('Committed', 'Converging')}`;
      return Array.from(
        { length: 1 + dice.below(5) },
        () => `report ${node} ${dice.member()} ${dice.one(64, 64, 64, 32)}${dice.one('', ` ${FILES}/a`)}`,
      );
    },
  },
  audit: {
    share: 0.5,
    weight: 8,
    methods: ['POST records'],
    draw: (dice) =>
      dice.chance(0.3)
        ? `records ${dice.node()} ${dice.member()} 1 40`
        : `${dice.admin()} op record --detail=command-${dice.unique()} ${dice.plainScope()}`,
  },
  'pact-node': {
    share: 0.5,
    weight: 2,
    methods: ['POST commit'],
    draw: (dice) => {
      const node = dice.one('n1', 'n3');
      return [
        `node-apply ${node}`,
        ...(dice.chance(0.25)
          ? [`node-commit ${node} ${dice.marker()} ${dice.one('secret', 'public')}`]
          : []),
      ];
    },
  },
  maintenance: {
    share: 0.5,
    weight: 3,
    methods: [
      'ClusterService/CreateSnapshot',
      'ClusterService/ResetTime',
      'ClusterService/TransferLeadership',
      'OverlayService/RebuildOverlay',
      'LokiService/ResendEntries',
    ],
    draw: (dice) =>
      `${dice.admin()} ${dice.one('snapshot', 'reset-time', `member transfer $member${dice.member()}`, `overlay rebuild ${dice.vcluster()}`, 'loki resend --from=$entry9')}`,
  },
  backups: {
    share: 0.4,
    weight: 1.5,
    methods: ['BackupService/CreateBackup'],
    draw: (dice) => dice.one('backup', 'backup', 'backup', `repair-backup ${1 + dice.below(3)}`),
  },
  restores: {
    share: 0.3,
    weight: 0.7,
    methods: ['SecretService/AddSecretKey'],
    draw: (dice) => `restore ${dice.one('newest', 'directory', '1', '1', '2')}`,
  },
  archiving: {
    share: 0.1,
    weight: 0.6,
    draw: (dice) => [
      ...VCLUSTERS.flatMap((name) => [
        `ann@0 policy set ${name} --set audit_retention_days=30`,
        ...dice.approval(),
      ]),
      `records ${dice.node()} 0 14 30000`,
      ...[0, 1, 2].map((member) => `root@${member} snapshot`),
      'pass 50000',
      // A new leader looks for old records at once.
      'stop all SIGTERM',
    ],
  },
  time: { share: 0.4, weight: 2, draw: (dice) => `pass ${dice.one(20, 45, 300, 20_000, 500_000)}` },
};
