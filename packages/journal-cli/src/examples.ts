/** Examples for the help of each command. A test parses them, so they always fit the options. */
import type { Command } from 'commander';
import { KIND_WORDS, typedKind } from './kind-words.ts';

/** Command lines without `pact-journal`, by the name of the command. */
export const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  serve: ['serve --config /etc/pact/journal.toml'],
  'dev-node': ['dev-node cpu001'],
  dev: ['dev', 'dev --demo', 'dev --nodes 3 --data-dir /tmp/pact'],
  'config check': ['config check --config /etc/pact/journal.toml'],
  'config reference': ['config reference'],
  'certs bundle': [
    'certs bundle 10.0.0.1 10.0.0.2 10.0.0.3 --cluster-id room --admin ada',
    'certs bundle 4=10.0.0.4 --join 10.0.0.1 --join 10.0.0.2',
  ],
  'certs install': ['certs install member-1.bundle', 'certs install member-1.bundle --replace --no-start'],
  'certs issue': ['certs issue bob --role pact-ops-ml --days 90'],
  'certs revoke': ['certs revoke bob -m "laptop stolen"'],
  'certs init': ['certs init --members 3 --host mgmt1 --host mgmt2 --host mgmt3 --node n[0001-0100]'],
  'certs renew': ['certs renew', 'certs renew member-1 --days 90'],

  'context list': ['context list'],
  'context set': ['context set production --endpoint mgmt1:9443 --endpoint mgmt2:9443 --ca ca.pem'],
  'context use': ['context use production'],
  'context remove': ['context remove production'],
  login: ['login --endpoint mgmt1:9443 --ca ca.pem', 'login --device'],
  logout: ['logout'],
  whoami: ['whoami'],
  tunnel: ['tunnel --endpoint mgmt1:9443 --ca ca.pem'],

  capture: ['capture > capture.json', 'capture --include kernel,services --root /srv/images/gpu'],
  commit: [
    'commit --vcluster ml-training -f capture.json -m "baseline"',
    'commit --node n[001-512] -f change.yaml --ttl 2h',
    'commit --global -f change.toml --dry-run',
  ],
  apply: [
    'apply site.toml --plan',
    'apply site.toml -m "new GPU nodes"',
    'apply site.toml --rollout 1,10%,100% --max-failed 4% --wait',
  ],
  init: ['init', 'init my-cluster'],
  check: ['check site', 'check site --strict'],
  convert: ['convert chrony.conf.j2', 'convert roles/slurm/templates site/files/slurm'],
  edit: ['edit --vcluster ml-training', 'edit users --global'],
  set: [
    'set kernel vm.swappiness 10 --vcluster ml-training -m "less swapping"',
    'set files /etc/motd --from motd.txt --node n0001',
  ],
  unset: ['unset kernel vm.swappiness --node n0001'],
  promote: ['promote n0001 --dry-run', 'promote n0001 --commit -m "tested on n0001"'],
  rollback: [
    'rollback --to 41 --vcluster ml-training --dry-run',
    'rollback --change 42',
    'rollback --to 41 --node n0001 --only kernel/vm.swappiness',
  ],
  'rollout status': ['rollout status', 'rollout status rollout-131 --wait'],
  'rollout pause': ['rollout pause rollout-131'],
  'rollout resume': ['rollout resume rollout-131'],
  'rollout abort': ['rollout abort rollout-131 -m "jobs are slower"'],
  'rollout acknowledge': ['rollout acknowledge 140 -m "we keep the old driver"'],
  'policy get': ['policy get ml-training'],
  'policy set': ['policy set ml-training --set two_person_approval=true'],
  'policy evaluate': ['policy evaluate commit --vcluster ml-training'],
  'policy approvals': ['policy approvals ml-training'],
  'policy approve': ['policy approve 57 -m "reviewed"'],
  'policy deny': ['policy deny 57 -m "wrong cluster"', 'policy deny --by ann -m "runaway script"'],
  'emergency start': ['emergency start --node n0001 -m "replacing a disk"'],
  'emergency end': ['emergency end --node n0001'],
  'emergency list': ['emergency list --stale'],

  log: [
    'log --vcluster ml-training --since 7d',
    'log --author alice --kind kernel -n 20',
    'log --grep sudo --patch',
    'log --follow',
  ],
  show: ['show 42 --full'],
  diff: ['diff 10 42 --vcluster ml-training', 'diff --node n0001 --with-node n0002'],
  get: ['get kernel vm.swappiness --node n0001'],
  'vcluster list': ['vcluster list'],
  history: ['history kernel vm.swappiness --node n0001'],
  timeline: ['timeline --node n0001 --since 1d', 'timeline --type ExecLog --grep reboot'],
  blame: ['blame --node n0001 --kind kernel'],
  export: [
    'export --vcluster ml-training > ml-training.toml',
    'export --node n0001 --effective --format fstab',
  ],
  'file get': ['file get /etc/motd --node n0001'],
  watch: ['watch --node n0001'],

  boot: ['boot n0001', 'boot n0001 --vcluster ml-training --out /tmp/n0001'],
  storm: ['storm --vcluster ml-training --nodes 10000 --concurrency 500'],
  'node list': ['node list --vcluster ml-training', 'node list --state Drifted'],
  'node status': ['node status', 'node status @rack7', 'node status --since 20m --watch'],
  'node show': ['node show n0001'],
  'node set-state': ['node set-state n[001-016] Committed'],
  'updates list': ['updates list --security', 'updates list --vcluster ml-training'],
  'updates show': ['updates show libssl3'],
  'updates adopt': [
    'updates adopt --security --plan',
    'updates adopt slurmd=23.02.6-1 --vcluster ml-training',
  ],
  'updates reboot': ['updates reboot --plan', 'updates reboot --vcluster ml-training --wait'],
  'node facts': ['node facts @rack7', 'node facts --differing'],
  'node commit': ['node commit n0001 -f change.txt'],
  'node adopt': ['node adopt @ml-training --plan'],
  'node unknown': ['node unknown', 'node unknown 10.0.1.[4-6] --register n[0004-0006]'],
  'node import': ['node import nodes.conf --plan'],
  'node remove': ['node remove n0099 -m "scrapped"'],
  'node register': ['node register n0001 --mac 52:54:00:12:34:56'],
  'node decommission': ['node decommission n0099'],
  'node reset': ['node reset n0001 -m "new machine"'],
  'node assign': ['node assign n[001-512] ml-training', 'node assign n0001 --none'],
  'group set': ['group set rack7 n[193-224]'],
  'group show': ['group show gpu'],
  'group list': ['group list'],
  'group remove': ['group remove rack7'],
  'overlay show': ['overlay show ml-training'],
  'overlay list': ['overlay list'],
  'overlay rebuild': ['overlay rebuild ml-training'],
  'overlay verify': ['overlay verify ml-training'],
  'op record': ['op record --type exec --node n0001 --detail "dmesg" --exit-code 0'],
  'op list': ['op list -n 20'],

  status: ['status', 'status --endpoint mgmt1:9443,mgmt2:9443 --json'],
  doctor: ['doctor', 'doctor --config /etc/pact/journal.toml --json'],
  'member list': ['member list'],
  'member add-learner': ['member add-learner 4 --raft mgmt4:9444 --grpc mgmt4:9443 --promote-when-caught-up'],
  'member promote': ['member promote 4 --wait 10m'],
  'member remove': ['member remove 2'],
  'member replace': ['member replace 2 4 --wait 10m'],
  'member rebuild': ['member rebuild 2'],
  'member transfer': ['member transfer 3'],
  snapshot: ['snapshot'],
  'secret encrypt': ['secret encrypt pact-1.key'],
  'secret add-key': ['secret add-key pact-1.key'],
  'secret erase': [
    'secret erase sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08 -m leaked',
    'secret erase --lost-key 3f9a0c41d27be865',
  ],
  'secret exposed': ['secret exposed'],
  'secret status': ['secret status'],
  'loki resend': ['loki resend --from 4711'],
  'backup audit': ['backup audit file:///mnt/backup/journal --node n1 --since 2026-03-01'],
  'backup create': ['backup create'],
  'backup start': ['backup start'],
  'backup status': ['backup status'],
  'backup list': ['backup list file:///srv/backup/pact'],
  'backup verify': ['backup verify s3://backups/pact'],
  'backup prune': ['backup prune s3://backups/pact --keep-age 30d --dry-run'],
  restore: [
    'restore --from s3://backups/pact --to-time 2026-12-31T08:00:00Z --data-dir /var/lib/pact/journal',
  ],
  'start-over': ['start-over --config /etc/pact/journal.toml'],
  'reset-time': ['reset-time'],
  import: ['import /var/lib/pact/old-journal --dry-run'],
  verify: ['verify', 'verify /var/lib/pact/journal'],
  'wal inspect': ['wal inspect /var/lib/pact/journal'],
  'wal verify': ['wal verify /var/lib/pact/journal'],
  'wal repair': ['wal repair /var/lib/pact/journal --peer 2=mgmt2:9444 --dry-run'],
  completion: ['completion bash > ~/.local/share/bash-completion/completions/pact-journal'],
};

/** Adds the examples to the help of a command and of its subcommands. */
export function addExamples(command: Command, parents: readonly string[] = []): void {
  const path = [...parents, command.name()];
  for (const child of command.commands) addExamples(child, path);
  command.addHelpText('after', () => {
    const lines = examplesOf(command, path).map((example) => `  pact-journal ${example}\n`);
    return lines.length === 0 ? '' : `\nExamples:\n${lines.join('')}`;
  });
}

function exampleOfKind(command: string, kind: keyof typeof KIND_WORDS): string {
  const [, , key, value] = KIND_WORDS[kind];
  return [
    command,
    kind,
    ...(command === 'edit' ? [] : [key]),
    ...(command === 'set' ? [value] : []),
    '--vcluster ml-training',
  ].join(' ');
}

/** Returns the examples of a command. For a group of commands, returns the first one of each. */
function examplesOf(command: Command, path: readonly string[]): readonly string[] {
  const name = path.join(' ');
  const kind = typedKind(command);
  if (kind !== undefined) return [exampleOfKind(name, kind)];
  if (command.commands.length === 0) return EXAMPLES[name] ?? [];
  return command.commands.flatMap((child) => EXAMPLES[`${name} ${child.name()}`]?.slice(0, 1) ?? []);
}
