/** One machine that is both controller and compute node, with Slurm support and a real member. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../cluster/processes.ts';
import { ADMIN, Member } from '../undo/member.ts';
import { TestNode } from '../undo/node.ts';
import { root } from '../../scripts/lib/workspace.mjs';

export const CONFIG = '/etc/slurm/slurm.conf';
export const PARTITION = 'PartitionName=long Nodes=n1';
export const ACCOUNTING = `AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageHost=n1
AccountingStorageEnforce=associations,limits,qos
PriorityType=priority/multifactor\n`;

const example = (path: string): string => readFileSync(join(root, 'apps/examples/slurm-site', path), 'utf8');
const CONFIG_FIELDS = /slurm\.liquid", template = true, (.*) \}$/mu.exec(example('site.toml'))?.[1];
const JOBS = 'squeue -h -S i -o "%A %P %T"; pgrep -xf "sleep 1d"';

export const file = (path: string, content: string, fields = 'restart = "slurmctld"'): string =>
  `files."${path}" = { content = ${JSON.stringify(content)}, ${fields} }\n`;
export const support = (settings = ''): string => file('/etc/pact/slurm', settings, 'mode = "0644"');

const settingsFor = (auth: string): string => `ClusterName=test
SlurmctldHost=n1
SlurmUser=slurm
AuthType=auth/${auth}
CredType=cred/${auth}
StateSaveLocation=/var/spool/slurmctld
SlurmdSpoolDir=/var/spool/slurmd
SlurmctldLogFile=/var/log/slurm/slurmctld.log
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
TopologyPlugin=topology/tree
MessageTimeout=5
ReturnToService=2
NodeName=n1
NodeName=n2
PartitionName=short Nodes=ALL Default=YES
${PARTITION}
`;

export class SlurmSite {
  readonly auth: 'munge' | 'slurm';
  readonly #member = new Member(1);
  readonly #node: TestNode;
  readonly #second: TestNode;
  #jobs = '';

  constructor(directory: string, auth: SlurmSite['auth']) {
    this.#node = new TestNode(1, directory);
    this.#second = new TestNode(2, directory);
    this.auth = auth;
  }

  /** Starts an empty journal and a clean node, whose partition `long` has a running and a held job. */
  async start(): Promise<void> {
    const [member, node] = [this.#member, this.#node];
    await Promise.all([member.start(), node.boot(), this.#second.powerOff()]);
    // A new journal needs a moment to reach its feature level.
    await eventually(() => this.#commit(support() + this.config(), []));
    await this.#join(node, 'slurmctld slurmd');
    await this.submit();
  }

  /** Starts the compute node n2, until the next `start`. */
  async addNode(): Promise<TestNode> {
    await this.#second.boot();
    await this.#second.run('hostname n2; echo n2 >/etc/hostname');
    await this.#join(this.#second, 'slurmd');
    return this.#second;
  }

  /** Returns an empty string unless n2 runs. */
  secondLog(): Promise<string> {
    return this.#second.run('journalctl --quiet --lines=30').catch(() => '');
  }

  async #join(node: TestNode, daemons: string): Promise<void> {
    const member = this.#member;
    await member.command(['node', 'assign', node.name, 'site', '--create']);
    await member.command(['node', 'register', node.name, `--mac=${node.mac}`]);
    await node.follow(member.address, readFileSync(ADMIN.PACT_CA, 'utf8'));
    await node.run(`plugin=disabled; case $(slurmd -V) in *' 22.'*) plugin=cgroup/v1; esac
      echo CgroupPlugin=$plugin >/etc/slurm/cgroup.conf
      echo SwitchName=leaf Nodes=n1 >/etc/slurm/topology.conf
      systemctl --quiet enable --now ${this.auth === 'munge' ? 'munge' : ''} ${daemons}`);
  }

  async submit(): Promise<void> {
    for (const flag of ['', '--hold'])
      await eventually(() => this.run(`sbatch -D /tmp -p long ${flag} --wrap 'sleep 1d'`), 60_000);
    await eventually(async () => assert.match((this.#jobs = await this.run(JOBS)), /RUNNING/u), 60_000);
  }

  async run(script: string): Promise<string> {
    return (await this.#node.run(script)).trim();
  }

  /** Also finds Slurm below /opt. */
  slurm(script: string): Promise<string> {
    return this.run(`PATH=$PATH:/opt/slurm/bin; ${script}`);
  }

  /** Returns the declaration of slurm.conf after one replacement. */
  config(from: string | RegExp = '', to = ''): string {
    return file(
      CONFIG,
      settingsFor(this.auth).replace(from, to),
      CONFIG_FIELDS ?? assert.fail('the example has no slurm.conf'),
    );
  }

  apply(toml: string, ...flags: readonly string[]): Promise<string> {
    return this.#commit(toml, ['--now', '--wait', ...flags]);
  }

  rollOut(toml: string, ...flags: readonly string[]): Promise<string> {
    return this.#commit(toml, ['--rollout=100%', '--max-failed=0', '--wait', ...flags]);
  }

  /** Starts a rollout for n2 alone, and does not wait for it. */
  startOnSecond(toml: string, ...flags: readonly string[]): Promise<string> {
    return this.#commit(toml, ['--rollout=100%', '--max-failed=0', ...flags], '--node=n2');
  }

  /** Cancels all jobs, and starts slurmdbd. The next slurm.conf must contain `ACCOUNTING`. */
  async startDatabase(): Promise<void> {
    const settings = `AuthType=auth/${this.auth} DbdHost=n1 SlurmUser=slurm StorageType=accounting_storage/mysql StorageHost=127.0.0.1 StorageUser=slurm StoragePass=test`;
    await this.run(`scancel --me; systemctl start mariadb
      mariadb -e "grant all on *.* to slurm@'127.0.0.1' identified by 'test'"
      printf '%s\\n' ${settings} | install -o slurm -m 600 /dev/stdin /etc/slurm/slurmdbd.conf
      systemctl start slurmdbd`);
    await eventually(() => this.run('ss -Hltn | grep :6819 && [ -z "$(squeue -h)" ]'));
    // slurmdbd assigns a new ID to the cluster.
    await this.run('rm /var/spool/slurmctld/clustername');
  }

  async assertKept(): Promise<void> {
    assert.equal(await eventually(() => this.run(JOBS), 30_000), this.#jobs);
  }

  async assertPasses(toml: string, ...flags: readonly string[]): Promise<void> {
    const show = 'systemctl show --property=InvocationID slurmctld';
    const before = await this.run(show);
    await this.apply(toml, ...flags);
    assert.notEqual(await this.run(show), before);
    await this.assertKept();
  }

  async assertRefused(toml: string, reason: RegExp): Promise<void> {
    await assert.rejects(this.apply(toml), reason);
    await this.assertKept();
  }

  pact(...args: readonly string[]): Promise<string> {
    return this.#member.command(args);
  }

  #commit(toml: string, flags: readonly string[], scope = '--vcluster=site'): Promise<string> {
    return this.#member.command(['commit', '-f', '-', '--format=toml', scope, ...flags], toml);
  }
}
