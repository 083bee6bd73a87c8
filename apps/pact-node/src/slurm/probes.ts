/** The single checks of the hook `health`. */
import { dirname } from 'node:path';
import { exists } from '../system/files.ts';
import { failureOf } from '../system/programs.ts';
import { linesOf, SlurmError, type CommandLine, type SlurmClient } from './client.ts';
import { isComputeNode } from './machine.ts';
import { describeNodes, isInvalid, isSilent, listNodes } from './nodes.ts';

export interface SlurmProbe {
  readonly name: 'controller' | 'users' | 'submit' | 'accepted' | 'slurmd' | 'node' | 'switch' | 'task';
  /** The nodes that it concerns. */
  readonly nodes: readonly string[];
}

interface ProbeRule {
  /** It costs too much to repeat every few seconds. */
  readonly runsOnce?: true;
  /** It no longer applies after a change that disables slurmd. */
  readonly needsSlurmd?: true;
  /** Returns undefined if it succeeds. */
  problem(slurm: SlurmClient, nodes: readonly string[]): Promise<string | undefined>;
}

const AS_NOBODY: CommandLine = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'];
/** A directory server can hang. */
const BRIEFLY = { timeoutMs: 20_000 };

const hasSetting = async (slurm: SlurmClient, line: RegExp): Promise<boolean> =>
  line.test(await slurm.ask(['scontrol', 'show', 'config']));

/** With auth/slurm, srun signs a task without an allocation itself. On a configless node, it would look for the key in slurmd's cache. */
function signingKeys({ configPath, host }: SlurmClient): NodeJS.ProcessEnv {
  const folder = dirname(configPath);
  const paths = { SLURM_SACK_KEY: `${folder}/slurm.key`, SLURM_SACK_JWKS: `${folder}/slurm.jwks` };
  return Object.fromEntries(Object.entries(paths).filter(([, path]) => exists(host.root + path)));
}

const RULES: Readonly<Record<SlurmProbe['name'], ProbeRule>> = {
  controller: {
    async problem(slurm) {
      const { stdout } = await slurm.run(['scontrol', '--all', '--oneliner', 'show', 'partitions'], BRIEFLY);
      return linesOf(stdout).some(
        (line) => / TotalNodes=[1-9]/u.test(line) && !line.includes(' MaxTime=00:00:00 '),
      )
        ? undefined
        : 'the Slurm controller does not answer, or has no partition with nodes';
    },
  },
  users: {
    async problem(slurm) {
      const result = await slurm.run([...AS_NOBODY, 'scontrol', 'show', 'partitions'], BRIEFLY);
      return result.status === 0 ? undefined : `only root can use Slurm: ${failureOf(result)}`;
    },
  },
  submit: {
    runsOnce: true,
    async problem(slurm) {
      const result = await slurm.run([...AS_NOBODY, 'srun', '--chdir=/', '--test-only', 'true'], BRIEFLY);
      // The controller can refuse this user, or lack a free node.
      const isRefusal = /^allocation failure(?!.*(?:default partition|Unable to contact))/mu.test(
        result.output,
      );
      return result.status === 0 || isRefusal ? undefined : `users cannot submit jobs: ${failureOf(result)}`;
    },
  },
  accepted: {
    async problem(slurm, nodes) {
      const invalid = (await listNodes(slurm, nodes)).filter(isInvalid);
      return invalid.length === 0 ? undefined : `the Slurm controller rejects ${describeNodes(invalid)}`;
    },
  },
  slurmd: {
    needsSlurmd: true,
    problem: async (slurm) =>
      (await slurm.run(['scontrol', 'show', 'slurmd'], BRIEFLY)).status === 0
        ? undefined
        : 'slurmd does not answer',
  },
  node: {
    needsSlurmd: true,
    async problem(slurm, nodes) {
      const lost = (await listNodes(slurm, nodes)).filter((node) => isInvalid(node) || isSilent(node));
      return lost.length === 0
        ? undefined
        : `the Slurm controller rejects or cannot reach ${describeNodes(lost)}`;
    },
  },
  switch: {
    runsOnce: true,
    needsSlurmd: true,
    async problem(slurm, [node = '']) {
      if (!(await hasSetting(slurm, /^TopologyPlugin += topology\/tree/mu))) return undefined;
      // Slurm 25.05 has introduced the second form.
      for (const form of [node, `node=${node}`])
        if ((await slurm.run(['scontrol', 'show', 'topology', form])).stdout.includes('Nodes='))
          return undefined;
      return `no switch has ${node}`;
    },
  },
  task: {
    runsOnce: true,
    needsSlurmd: true,
    // A drained node runs only a task without an allocation. That would run a prolog, but no epilog.
    async problem(slurm, [node = '']) {
      if (await hasSetting(slurm, /^Prolog(?:\[0\])? += \//mu)) return undefined;
      const result = await slurm.run(['srun', '--chdir=/', '--no-allocate', `--nodelist=${node}`, 'true'], {
        ...BRIEFLY,
        variables: (await hasSetting(slurm, /^AuthType += auth\/slurm/mu)) ? signingKeys(slurm) : {},
      });
      return result.status === 0 ? undefined : `${node} cannot start a task: ${failureOf(result)}`;
    },
  },
};

export const repeats = ({ name }: SlurmProbe): boolean => RULES[name].runsOnce !== true;

/** Throws a `SlurmError` if the probe fails. */
export async function runProbe(slurm: SlurmClient, { name, nodes }: SlurmProbe): Promise<void> {
  if (RULES[name].needsSlurmd && !(await isComputeNode(slurm))) return;
  const problem = await RULES[name].problem(slurm, nodes);
  if (problem !== undefined) throw new SlurmError(problem);
}
