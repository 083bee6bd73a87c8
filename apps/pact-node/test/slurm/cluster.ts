/** A small model of Slurm for the situations that no recording has. Like the real programs, it refuses unknown options. */
import { SlurmHooks } from '../../src/slurm/hooks.ts';
import type { HookName } from '../../src/system/hook-names.ts';
import { ReplayedNode, type Printed } from './replay.ts';

export interface ClusterNode {
  readonly name: string;
  cpus?: number;
  /** As in sinfo. By default, it follows from the jobs. */
  state?: string | undefined;
  reason?: string | undefined;
  /** The default partition ends with `*`. */
  partitions?: readonly string[];
}

export interface ClusterJob {
  id: string;
  state: string;
  user: string;
  nodes: string;
  reason: string;
  restarts: number;
  /** The options of sbatch. */
  options: readonly string[];
  /** The uptime at which it completes. */
  endsAt: number;
  isFirst: boolean;
}

type Response = Printed | (() => Printed | undefined);

export const ACCOUNT = 'pact-test';
export const OK: Printed = [0, ''];
export const OUTAGE: Printed = [1, '', 'Unable to contact slurm controller'];
export const SQUEUE_LINE =
  'squeue --all --local --noheader --Format=JobID:|,State:|,RestartCnt:|,UserName:|,EndTime:|,NodeList:|,Reason:|';

const SINFO_LINE =
  'sinfo --all --noheader --Node --Format=NodeList: ,StateLong: ,Partition: ,NodeAddr: ,Port: ,Reason: ';
const AS_ACCOUNT = new RegExp(
  `^sh -c .* ${ACCOUNT} PATH=.* setpriv --reuid=${ACCOUNT} --regid=2999 --init-groups `,
  'u',
);
const INVALID: Printed = [1, '', 'invalid option'];
const ON_CPU = ['RUNNING', 'COMPLETING'];
const LISTED = [...ON_CPU, 'PENDING', 'CONFIGURING', 'SUSPENDED'];

const valueOf = (words: readonly string[], name: string): string | undefined =>
  words.findLast((word) => word.startsWith(`${name}=`))?.slice(name.length + 1);

/** Expands one range, as in `n[1-3]`. */
function hostsIn(list: string): readonly string[] {
  const [, prefix, ranges] = /^(\w+)\[(.*)\]$/u.exec(list) ?? [];
  if (prefix === undefined || ranges === undefined) return list.split(',');
  return ranges.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => `${prefix}${String(first + at)}`);
  });
}

/** Returns undefined for a word that is no filter of squeue or scancel. */
function passes(job: ClusterJob, word: string): boolean | undefined {
  const [name = '', value = ''] = word.split('=');
  if (/^\d+$/u.test(word)) return job.id === word;
  if (name === '--jobs') return job.id === value;
  if (name === '--user') return job.user === value;
  if (name === '--name') return valueOf(job.options, '--job-name') === value;
  if (name === '--states') return value === 'all' || value.split(',').includes(job.state);
  if (name === '--nodelist') return hostsIn(job.nodes).some((host) => value.split(',').includes(host));
  return ['--quiet', '--batch', '--signal=URG'].includes(word) ? true : undefined;
}

export class Cluster extends ReplayedNode {
  nodes: ClusterNode[];
  jobs: ClusterJob[] = [];
  config = 'MinJobAge               = 300 sec\nPreemptMode             = OFF\n';
  timeLimit = 'infinite';
  settings = '';
  /** Returns the reason for which a job cannot start yet. */
  obstacle: (job: ClusterJob) => string | undefined = () => undefined;
  /** Runs when a test job has got its signal. */
  epilog: (job: ClusterJob) => void = () => undefined;
  readonly #responses: (readonly [RegExp, Response])[] = [];

  constructor(nodes: readonly (string | ClusterNode)[], files: Readonly<Record<string, string>> = {}) {
    super('24.11', files);
    this.nodes = nodes.map((node) => (typeof node === 'string' ? { name: node } : { ...node }));
    this.respond = (line) => {
      this.#schedule();
      for (const [pattern, response] of this.#responses) {
        if (!pattern.test(line)) continue;
        const printed = typeof response === 'function' ? response() : response;
        if (printed !== undefined) return printed;
      }
      const words = this.runs.at(-1)?.words ?? [];
      return AS_ACCOUNT.test(line)
        ? this.#asAccount(words.slice(words.indexOf('--init-groups') + 1))
        : this.#asRoot(line, words);
    };
  }

  get now(): number {
    return this.host.clock.uptime();
  }

  /** The jobs that the test account has submitted. */
  get submitted(): readonly ClusterJob[] {
    return this.jobs.filter(({ options }) => options.length > 0);
  }

  /** `NAME STATE NODE` for each of those that is still in the queue. */
  get leftovers(): readonly string[] {
    return this.submitted
      .filter(({ state }) => LISTED.includes(state))
      .map(({ nodes, options, state }) => [valueOf(options, '--job-name'), state, nodes].join(' ').trim());
  }

  /** The changes of nodes. */
  get nodeUpdates(): readonly string[] {
    return this.updates.filter((line) => line.startsWith('NodeName='));
  }

  /** Overrides the model for these command lines. The latest one wins. */
  on(pattern: RegExp, response: Response): this {
    this.#responses.unshift([pattern, response]);
    return this;
  }

  change(name: string, changed: Partial<ClusterNode>): void {
    for (const node of this.nodes) if (node.name === name) Object.assign(node, changed);
  }

  /** By default, this is a user's job that runs without an end. */
  addJob(nodes: string, details: Partial<ClusterJob> = {}): ClusterJob {
    const id = String(101 + this.jobs.length);
    const defaults = { id, state: 'RUNNING', user: 'alice', reason: 'None', restarts: 0, isFirst: false };
    const job = { ...defaults, nodes, options: [], endsAt: Infinity, ...details };
    this.jobs.push(job);
    return job;
  }

  addPlaceholder(node: string): ClusterJob {
    return this.addJob(node, { user: ACCOUNT, options: ['--job-name=pact-test-placeholder'] });
  }

  /** Runs only Slurm's own hook, and returns its status and its output. */
  override async hook(
    name: HookName,
    variables: NodeJS.ProcessEnv = {},
    ...args: readonly string[]
  ): Promise<string> {
    const hooks = new SlurmHooks(this.host, this.settings);
    const { output, status } = await hooks.run(name, args, { variables, timeoutMs: Infinity });
    return [status, output].join(' ').trim();
  }

  #jobsOn(name: string): readonly ClusterJob[] {
    return this.jobs.filter(({ nodes, state }) => ON_CPU.includes(state) && hostsIn(nodes).includes(name));
  }

  #stateOf({ cpus = 1, name, state }: ClusterNode): string {
    const { length } = this.#jobsOn(name);
    return state ?? (length === 0 ? 'idle' : length < cpus ? 'mixed' : 'allocated');
  }

  #mayRun({ options }: ClusterJob, node: ClusterNode): boolean {
    const { cpus = 1, name, partitions = ['cpu*'] } = node;
    const partition = valueOf(options, '--partition');
    return (
      !/^(?:drain|down)/u.test(this.#stateOf(node)) &&
      this.#jobsOn(name).length < cpus &&
      (valueOf(options, '--nodelist') ?? name) === name &&
      !hostsIn(valueOf(options, '--exclude') ?? '').includes(name) &&
      partitions.some((each) =>
        partition === undefined ? each.endsWith('*') : each.replace('*', '') === partition,
      )
    );
  }

  #schedule(): void {
    for (const job of this.jobs)
      if (ON_CPU.includes(job.state) && job.endsAt <= this.now) job.state = 'COMPLETED';
    for (const job of this.jobs) {
      if (job.state !== 'PENDING' || job.options.length === 0) continue;
      const obstacle = job.options.includes('--hold') ? 'JobHeldUser' : this.obstacle(job);
      const node = this.nodes.find((each) => this.#mayRun(job, each));
      job.reason = obstacle ?? (node === undefined ? 'Resources' : 'None');
      if (obstacle !== undefined || node === undefined) continue;
      const script = valueOf(job.options, '--wrap') ?? '';
      const seconds = script.startsWith('trap ') ? Infinity : Number(/^sleep (\d+)$/u.exec(script)?.[1] ?? 1);
      Object.assign(job, { state: 'RUNNING', nodes: node.name, endsAt: this.now + seconds });
    }
  }

  #select(filters: readonly string[]): readonly ClusterJob[] | undefined {
    if (this.jobs.some((job) => filters.some((word) => passes(job, word) === undefined))) return undefined;
    const hasStates = valueOf(filters, '--states') !== undefined;
    const ids = filters.filter((word) => /^\d+$/u.test(word));
    return this.jobs.filter(
      (job) =>
        (hasStates || LISTED.includes(job.state)) &&
        (ids.length === 0 || ids.includes(job.id)) &&
        filters.every((word) => ids.includes(word) || passes(job, word)),
    );
  }

  #squeue(filters: readonly string[]): Printed {
    const lines = this.#select(filters)?.map(({ endsAt, id, nodes, reason, restarts, state, user }) =>
      [
        id,
        state,
        restarts,
        user,
        endsAt === Infinity ? 'NONE' : Math.round(endsAt),
        nodes,
        reason,
        '\n',
      ].join('|'),
    );
    return lines === undefined ? INVALID : [0, lines.join('')];
  }

  #scancel(filters: readonly string[]): Printed {
    const jobs = this.#select(filters);
    for (const job of jobs ?? []) {
      const isSignal = filters.includes('--batch') && filters.includes('--signal=URG');
      job.state = isSignal ? 'COMPLETED' : 'CANCELLED';
      if (isSignal) this.epilog(job);
    }
    return jobs === undefined ? INVALID : OK;
  }

  #sinfo(only: string | undefined): Printed {
    const lines = this.nodes
      .filter(({ name }) => (only ?? name) === name)
      .flatMap((node) => {
        const { name, partitions = ['cpu*'], reason = 'none' } = node;
        return partitions.map(
          (each) => `${name} ${this.#stateOf(node)} ${each} ${name}-ib 6818 ${reason} \n`,
        );
      });
    return [0, lines.join('')];
  }

  #update(words: readonly string[]): Printed {
    const [state, reason] = [valueOf(words, 'State'), valueOf(words, 'Reason')];
    for (const name of valueOf(words, 'NodeName')?.split(',') ?? [])
      this.change(name, { state: state === 'DRAIN' ? 'drained' : undefined, reason });
    for (const job of this.jobs)
      if (job.id === valueOf(words, 'JobId')) job.isFirst = valueOf(words, 'Priority') === '4294967293';
    return OK;
  }

  #asRoot(line: string, words: readonly string[]): Printed | undefined {
    if (line.startsWith(SQUEUE_LINE)) return this.#squeue(words.slice(5));
    if (line.startsWith(SINFO_LINE))
      return /^(?: --nodes=\S+)?$/u.test(line.slice(SINFO_LINE.length))
        ? this.#sinfo(valueOf(words, '--nodes'))
        : INVALID;
    if (/^sinfo --noheader --partition=\w+ --format=%l$/u.test(line)) return [0, `${this.timeLimit}\n`];
    if (words[0] === 'scancel') return this.#scancel(words.slice(1));
    if (line.startsWith('scontrol update ')) return this.#update(words);
    if (line === 'scontrol show config') return [0, this.config];
    if (line.startsWith('scontrol show hostnames ')) return [0, hostsIn(words[3] ?? '').join('\n')];
    if (line === `id -g ${ACCOUNT}`) return [0, '2999\n'];
    return /^bash -c : <"\/dev\/tcp\/\$0\/\$1" \w+-ib 6818$/u.test(line) ? OK : undefined;
  }

  #srun(line: string): Printed {
    const id = /srun --jobid=(\d+) --overlap --chdir=\/ true/u.exec(line)?.[1];
    const isRunning = this.jobs.some((job) => job.id === id && job.state === 'RUNNING');
    return isRunning ? OK : [1, '', 'srun: error: Invalid job id specified'];
  }

  #asAccount([program, ...args]: readonly string[]): Printed {
    const line = [program, ...args].join(' ');
    if (args.includes('')) return INVALID;
    if (program === 'sbatch')
      return [0, `${this.addJob('', { state: 'PENDING', user: ACCOUNT, options: args }).id};site\n`];
    if (program === 'scancel') return this.#scancel(args);
    if (program === 'srun') return this.#srun(line);
    if (!line.includes(' -i /etc/ssh/pact-test.key ')) return [255, '', 'Permission denied (publickey).'];
    if (/^sh -c .*scp .* sh -i .* \S+:\/etc\/passwd$/u.test(line)) return OK;
    if (program !== 'ssh') return INVALID;
    if (!line.includes('pact-test:login=')) return this.#srun(line);
    const sbatch = line.includes('pact-test:sbatch=') ? 'pact-test:sbatch=ok\r\n' : '';
    return [0, `pact-test:login=${ACCOUNT}\r\npact-test:tmp=ok\r\npact-test:home=ok\r\n${sbatch}`];
  }
}
