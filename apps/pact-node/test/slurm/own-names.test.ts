/** Which names in Slurm a machine reports for itself, and how an observer uses them. */
import { rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { slurmNamesOf } from '../../src/hooks.ts';
import { Cluster, OK } from './cluster.ts';
import { ComputeNode, NONE } from './compute-node.ts';
import { observe, orderFor, problemsIn, resultsOf } from './observing.ts';

const FULL = 'n1.example.org';
const ALIASES = 'scontrol show aliases ';

/** `hosts` has the nodes that slurm.conf gives to each host name. */
function machineWith(hosts: Readonly<Record<string, string>>): ComputeNode {
  const node = new ComputeNode()
    .on(/^getent hosts n1.example.org$/u, [0, '10.0.0.1  n1-ib n1-mgmt\n'])
    .on(/^scontrol show aliases \S+$/u, () => [0, hosts[node.runs.at(-1)?.words[3] ?? ''] ?? '']);
  node.host.kernel.hostname = () => FULL;
  return node;
}

describe('a machine', () => {
  it.each([
    [{ n1: 'a\n', [FULL]: 'b\n' }, 'a'],
    [{ n1: 'gpu1 gpu2\n' }, 'gpu1,gpu2'],
    [{ [FULL]: 'b\n', 'n1-ib': 'c\n' }, 'b'],
    [{ 'n1-mgmt': 'd\n', 'n1-ib': 'c\n', localhost: 'e\n' }, 'c'],
    [{ 'n1-mgmt': 'd\n', localhost: 'e\n' }, 'd'],
    [{ '10.0.0.1': 'f\n', localhost: 'e\n' }, 'e'],
    [{ n2: 'n2\n' }, 'n1'],
  ])('among the hosts %j reports %s', async (hosts, names) => {
    expect(await slurmNamesOf(machineWith(hosts).host)).toBe(names);
  });

  it('reports the names that its slurmd have got', async () => {
    const node = machineWith({ n1: 'a\n' }).on(/^pgrep -ax slurmd$/u, [0, '7 slurmd -N b\n8 slurmd -Nc\n']);
    expect(await slurmNamesOf(node.host)).toBe('b,c');
  });

  it('reports its names while slurmd is stopped, and `-` if it has none', async () => {
    const node = machineWith({ n1: 'a\n' }).stopSlurmd();
    expect(await slurmNamesOf(node.host)).toBe('a');
    expect(await slurmNamesOf(node.on(/is-enabled/u, NONE).host)).toBe('-');
  });

  it('never asks the controller, tries each host name once, and waits for at most 5 s', async () => {
    const node = machineWith({}).on(/^getent/u, [2, '']);
    node.host.kernel.hostname = () => 'n1';
    await slurmNamesOf(node.host);
    const lookups = node.runs.filter(({ words }) => words[0] !== 'pgrep');
    expect(lookups.map(({ options, words }) => [words.join(' '), options.timeoutMs])).toEqual([
      [`${ALIASES}n1`, 5_000],
      ['getent hosts n1', 5_000],
      [`${ALIASES}localhost`, 5_000],
    ]);
  });

  it('reports nothing if it cannot list the processes', async () => {
    expect(await slurmNamesOf(machineWith({}).on(/^pgrep/u, [2, '']).host)).toBeUndefined();
  });

  it('reports nothing if it cannot read slurm.conf', async () => {
    const node = machineWith({}).on(/aliases/u, [1, '', 'fatal: Unable to process configuration file']);
    expect(await slurmNamesOf(node.host)).toBeUndefined();
  });

  it('runs no program in a directory, or without the support for Slurm', async () => {
    const { calls, host } = machineWith({});
    expect(await slurmNamesOf({ ...host, isLive: false })).toBeUndefined();
    rmSync(`${host.root}/etc/pact/slurm`);
    expect([await slurmNamesOf(host), calls]).toEqual([undefined, []]);
  });
});

describe('an observer', () => {
  /** Returns the lines after the change. */
  async function observeAs(
    cluster: Cluster,
    names: readonly string[] | undefined,
    change = (): unknown => undefined,
  ): Promise<readonly string[]> {
    const order = orderFor([FULL], names && { slurmNames: { [FULL]: names } });
    await observe(cluster, 'before', [FULL], { order });
    change();
    return observe(cluster, 'after', [FULL], { order: { ...order, phase: 'after' } });
  }

  it.each([
    ['n1', undefined],
    ['gpu7', ['gpu7']],
  ])('blames the epilog of %s, with the reported names %j', async (name, names) => {
    const cluster = new Cluster([name, 'n2']);
    const lines = await observeAs(cluster, names, () => {
      cluster.epilog = ({ nodes }) => void (nodes === name && cluster.fail(name, 'Epilog error'));
    });
    expect(problemsIn(lines)).toEqual([
      expect.stringMatching(`^broken job ${FULL} after job \\d+: ${name} drained Epilog error$`),
      `broken scheduler ${FULL} ${name} drained Epilog error`,
    ]);
  });

  it("logs in by the journal's name, and drains by Slurm's", async () => {
    const cluster = new Cluster(['gpu7']);
    await observeAs(cluster, ['gpu7'], () => cluster.on(/--signal/u, OK));
    expect(cluster.calls.find((line) => line.includes(' ssh -tt '))).toContain(` ${FULL} `);
    expect(cluster.nodeUpdates).toEqual(['NodeName=gpu7 State=DRAIN Reason=pact-test: the test job failed']);
  });

  it("proves no compute node with another one's job", async () => {
    const cluster = new Cluster(['n1', 'n2']);
    const lines = await observeAs(cluster, ['gpu7', 'gpu8']);
    expect(problemsIn(lines)).toEqual([`unknown job ${FULL} no partition has gpu7 or gpu8`]);
    expect([resultsOf('login', lines), resultsOf('sbatch', lines)]).toEqual([[`works login ${FULL}`], []]);
    expect(cluster.submitted.flatMap(({ nodes }) => nodes || [])).toEqual([]);
  });

  it('blames a change that removes the node from Slurm', async () => {
    const cluster = new Cluster(['gpu7']);
    const lines = await observeAs(cluster, ['gpu7'], () => cluster.nodes.pop());
    expect(resultsOf('scheduler', lines)).toEqual([`broken scheduler ${FULL} no partition has ${FULL}`]);
  });

  it("notices a user's requeued job on the node", async () => {
    const cluster = new Cluster([{ name: 'gpu7', cpus: 2 }]);
    const job = cluster.addJob('gpu7');
    expect(problemsIn(await observeAs(cluster, ['gpu7'], () => (job.restarts = 1)))).toEqual([
      'unknown queue * Slurm or their users have requeued jobs: 101',
    ]);
  });
});
