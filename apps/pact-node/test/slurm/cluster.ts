/** A small model of Slurm for the situations that no recording has. Like the real programs, it refuses unknown options. */
import { SlurmHooks } from '../../src/slurm/hooks.ts';
import type { HookName, HookOptions } from '../../src/system/hook-names.ts';
import { ReplayedNode, type Printed } from './replay.ts';
import { ReservationList } from './reservation-list.ts';
import { hostsIn, INVALID, valueOf } from './words.ts';

export interface ClusterNode {
  readonly name: string;
  /** Each job takes one core. */
  cpus?: number;
  threads?: number;
  /** Of 1,000 MB. */
  usedMemory?: number;
  /** The uptime until which the controller waits for its registration. */
  silentUntil?: number;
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
  submittedAt: number;
  /** Such as `58_3`, for a task of an array. */
  task?: string;
}

type Response = Printed | (() => Printed | undefined);

export const ACCOUNT = 'pact-test';
export const OK: Printed = [0, ''];
export const OUTAGE: Printed = [1, '', 'Unable to contact slurm controller'];
const SQUEUE_START = 'squeue --all --local --noheader';
export const SQUEUE_LINE = `${SQUEUE_START} --Format=JobID:|,State:|,RestartCnt:|,UserName:|,EndTime:|,NodeList:|,Reason:|`;

const ROOM_LINE =
  'sinfo --all --noheader --Node --Format=NodeList: ,StateLong: ,CPUsState: ,Threads: ,Memory: ,AllocMem: ,Reason: ';
const SINFO_LINE =
  'sinfo --all --noheader --Node --Format=NodeList: ,StateLong: ,Partition: ,NodeAddr: ,Port: ,Reason: ';
const AS_ACCOUNT = new RegExp(
  `^sh -c .* ${ACCOUNT} PATH=.* setpriv --reuid=${ACCOUNT} --regid=2999 --init-groups `,
  'u',
);
const ON_CPU = ['RUNNING', 'COMPLETING'];
const LISTED = [...ON_CPU, 'PENDING', 'CONFIGURING', 'SUSPENDED'];

const FIELDS: Readonly<Record<string, (job: ClusterJob) => string | number>> = {
  'JobID:|': ({ id }) => id,
  'JobArrayID:|': ({ id, task }) => task ?? id,
  'State:|': ({ state }) => state,
  'RestartCnt:|': ({ restarts }) => restarts,
  'UserName:|': ({ user }) => user,
  'SubmitTime:|': ({ submittedAt }) => Math.round(submittedAt),
  'EndTime:|': ({ endsAt }) => (endsAt === Infinity ? 'NONE' : Math.round(endsAt)),
  'NodeList:|': ({ nodes }) => nodes,
  'Reason:|': ({ reason }) => reason,
};

/** Returns undefined for a word that is no filter of squeue or scancel. */
function passes(job: ClusterJob, word: string): boolean | undefined {
  const [name = '', value = ''] = word.split('=');
  if (/^\d+$/u.test(word)) return job.id === word;
  if (name === '--jobs') return value.split(',').includes(job.id);
  if (name === '--reservation') return valueOf(job.options, name) === value;
  if (name === '--user') return job.user === value;
  if (name === '--name') return valueOf(job.options, '--job-name') === value;
  if (name === '--states') return value === 'all' || value.split(',').includes(job.state);
  if (name === '--nodelist') return hostsIn(job.nodes).some((host) => value.split(',').includes(host));
  return ['--array', '--quiet', '--batch', '--signal=URG'].includes(word) ? true : undefined;
}

export class Cluster extends ReplayedNode {
  nodes: ClusterNode[];
  jobs: ClusterJob[] = [];
  config = 'MinJobAge               = 300 sec\nPreemptMode             = OFF\n';
  readonly reservations = new ReservationList(() => this.now);
  /** These partitions do not admit the test account. */
  restricted: readonly string[] = [];
  /** A job in these partitions requeues a user's job on a full node. */
  preempting: readonly string[] = [];
  /** For this long after UNDRAIN, a node counts as not responding. */
  registrationSeconds = 0;
  settings = '';
  /** Returns the reason for which a job cannot start yet. */
  obstacle: (job: ClusterJob) => string | undefined = () => undefined;
  /** Runs when a test job has got its signal. */
  epilog: (job: ClusterJob) => void = () => undefined;
  readonly #responses: (readonly [RegExp, Response])[] = [];

  constructor(nodes: readonly (string | ClusterNode)[], files: Readonly<Record<string, string>> = {}) {
    super('24.11', files);
    this.nodes = nodes.map((node) => (typeof node === 'string' ? { name: node } : { ...node }));
    this.host.clock.nowMs = () => 1_000 * this.now;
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
    return this.jobs.filter(({ options, user }) => user === ACCOUNT && options.length > 0);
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

  /** Slurm drains a node after a failed prolog or epilog. It reports nothing if the node is drained already. */
  fail(name: string, reason: string): void {
    if (!this.nodes.some((node) => node.name === name && node.state?.startsWith('drain') === true))
      this.change(name, { state: 'drained', reason });
  }

  /** By default, this is a user's job that runs without an end. */
  addJob(nodes: string, details: Partial<ClusterJob> = {}): ClusterJob {
    const id = String(101 + this.jobs.length);
    const defaults = { id, state: 'RUNNING', user: 'alice', reason: 'None', restarts: 0, isFirst: false };
    const job = { ...defaults, nodes, options: [], submittedAt: this.now, endsAt: Infinity, ...details };
    this.jobs.push(job);
    return job;
  }

  /** Adds a user's job that takes the node as soon as Slurm lets it. */
  queueJob(node: string, ...options: readonly string[]): ClusterJob {
    return this.addJob('', {
      state: 'PENDING',
      options: [`--nodelist=${node}`, '--wrap=sleep 9999', ...options],
    });
  }

  /** An observer of release 0.20 submits these. */
  addPlaceholder(node: string): ClusterJob {
    return this.addJob(node, { user: ACCOUNT, options: ['--job-name=pact-test-placeholder'] });
  }

  /** Runs only Slurm's own hook, and returns its status and its output. */
  override async hook(
    name: HookName,
    variables: NodeJS.ProcessEnv = {},
    ...args: readonly string[]
  ): Promise<string> {
    return this.runHook(name, args, { variables });
  }

  get hooks(): SlurmHooks {
    return new SlurmHooks(this.host, this.settings);
  }

  async runHook(name: HookName, args: readonly string[], options: HookOptions): Promise<string> {
    const { output, status } = await this.hooks.run(name, args, { timeoutMs: Infinity, ...options });
    return [status, output].join(' ').trim();
  }

  #jobsOn(name: string): readonly ClusterJob[] {
    return this.jobs.filter(({ nodes, state }) => ON_CPU.includes(state) && hostsIn(nodes).includes(name));
  }

  #stateOf({ cpus = 1, name, silentUntil = 0, state }: ClusterNode): string {
    const [{ length }, reservations] = [this.#jobsOn(name), this.reservations.on(name)];
    const isMaint = reservations.some(({ flags }) => flags.includes('MAINT'));
    const empty = isMaint ? 'maint' : reservations.length > 0 ? 'reserved' : 'idle';
    const word = state ?? (length === 0 ? empty : length < cpus ? 'mixed' : 'allocated');
    if (isMaint && word !== 'maint') return word.replace(/\W?$/u, '$');
    return this.now < silentUntil ? `${word.replace('reserved', 'idle')}*` : word;
  }

  /** Returns true if the job can run on the node once it has a free core. */
  #mayUse({ options, user }: Pick<ClusterJob, 'options' | 'user'>, node: ClusterNode): boolean {
    const { name, partitions = ['cpu*'], silentUntil = 0 } = node;
    const partition = valueOf(options, '--partition');
    return (
      !/^(?:drain|down)/u.test(this.#stateOf(node)) &&
      this.now >= silentUntil &&
      this.reservations.admit(name, user, valueOf(options, '--reservation')) &&
      (valueOf(options, '--nodelist') ?? name) === name &&
      partitions.some((each) =>
        partition === undefined ? each.endsWith('*') : each.replace('*', '') === partition,
      )
    );
  }

  #hasCore({ cpus = 1, name }: ClusterNode): boolean {
    return this.#jobsOn(name).length < cpus;
  }

  /** Returns the job that a job with these options would preempt. */
  #victimOf(options: readonly string[], node: ClusterNode): ClusterJob | undefined {
    return this.#hasCore(node) || !this.preempting.includes(valueOf(options, '--partition') ?? '')
      ? undefined
      : this.#jobsOn(node.name).find(({ user }) => user !== ACCOUNT);
  }

  #schedule(): void {
    for (const job of this.jobs)
      if (ON_CPU.includes(job.state) && job.endsAt <= this.now) job.state = 'COMPLETED';
    for (const job of this.jobs) {
      if (job.state !== 'PENDING' || job.options.length === 0) continue;
      const obstacle = job.options.includes('--hold') ? 'JobHeldUser' : this.obstacle(job);
      const usable = this.nodes.filter((each) => this.#mayUse(job, each));
      const node = usable.find((each) => this.#hasCore(each) || this.#victimOf(job.options, each));
      job.reason = obstacle ?? (node ? 'None' : usable.length > 0 ? 'Resources' : 'ReqNodeNotAvail');
      if (obstacle !== undefined || node === undefined) continue;
      Object.assign(this.#victimOf(job.options, node) ?? {}, { state: 'PENDING', nodes: '', restarts: 1 });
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

  #squeue(args: readonly string[]): Printed {
    const fields = (valueOf(args, '--Format') ?? '').split(',').map((name) => FIELDS[name]);
    const jobs = this.#select(args.filter((word) => !word.startsWith('--Format=')));
    if (jobs === undefined || !fields.every((field) => field !== undefined)) return INVALID;
    const ids = valueOf(args, '--jobs')?.split(',');
    if (ids?.length === 1 && this.jobs.every(({ id }) => id !== ids[0]))
      return [1, '', 'slurm_load_jobs error: Invalid job id specified'];
    // A pending task has no line of its own, but is part of its array's line.
    const lines = jobs
      .filter(({ state, task }) => task === undefined || state !== 'PENDING' || args.includes('--array'))
      .map((job) => [...fields.map((field) => field(job)), '\n'].join('|'));
    return [0, lines.join('')];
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

  #room(): Printed {
    const lines = this.nodes.flatMap((node) => {
      const { cpus = 1, name, partitions = ['cpu*'], reason = 'none', threads = 1, usedMemory = 0 } = node;
      const [used, total, state] = [threads * this.#jobsOn(name).length, threads * cpus, this.#stateOf(node)];
      const counts = /^(?:drain|down)/u.test(state)
        ? [used, 0, total - used, total]
        : [used, total - used, 0, total];
      return partitions.map(() =>
        [name, state, counts.join('/'), threads, 1_000, usedMemory, reason, '\n'].join(' '),
      );
    });
    return [0, lines.join('')];
  }

  #update(words: readonly string[]): Printed {
    const [state = '', reason] = [valueOf(words, 'State'), valueOf(words, 'Reason')];
    if (!['', 'DRAIN', 'RESUME', 'UNDRAIN'].includes(state)) return INVALID;
    const silentUntil = state === 'UNDRAIN' ? this.now + this.registrationSeconds : 0;
    for (const name of valueOf(words, 'NodeName')?.split(',') ?? [])
      this.change(name, { state: state === 'DRAIN' ? 'drained' : undefined, reason, silentUntil });
    for (const job of this.jobs)
      if (job.id === valueOf(words, 'JobId')) job.isFirst = valueOf(words, 'Priority') === '4294967293';
    return OK;
  }

  /** An array's ID, which its last task has too, stands for all its tasks. */
  #release(ids: readonly string[]): Printed {
    for (const job of this.jobs)
      if ([job.id, job.task, job.task?.split('_')[0]].some((id) => ids.includes(id ?? '')))
        job.reason = 'None';
    return OK;
  }

  #scontrol(line: string, words: readonly string[]): Printed | undefined {
    const [{ reservations }, name] = [this, valueOf(words, 'ReservationName')];
    if (line === 'scontrol --oneliner show reservation') return reservations.show();
    if (line.startsWith('scontrol create reservation '))
      return reservations.create(words.slice(3), (node) => this.#jobsOn(node).length > 0);
    if (line.startsWith('scontrol delete '))
      return reservations.delete(name, this.#select([`--reservation=${name ?? ''}`])?.length !== 0);
    if (line.startsWith('scontrol update '))
      return name === undefined ? this.#update(words) : reservations.update(words.slice(2));
    if (/^scontrol release \S+$/u.test(line)) return this.#release(words[2]?.split(',') ?? []);
    if (line === 'scontrol show config') return [0, this.config];
    return line.startsWith('scontrol show hostnames ') ? [0, hostsIn(words[3] ?? '').join('\n')] : undefined;
  }

  #asRoot(line: string, words: readonly string[]): Printed | undefined {
    if (line.startsWith(`${SQUEUE_START} `)) return this.#squeue(words.slice(4));
    if (line === ROOM_LINE) return this.#room();
    if (line.startsWith(SINFO_LINE))
      return /^(?: --nodes=\S+)?$/u.test(line.slice(SINFO_LINE.length))
        ? this.#sinfo(valueOf(words, '--nodes'))
        : INVALID;
    if (words[0] === 'scancel') return this.#scancel(words.slice(1));
    if (words[0] === 'scontrol') return this.#scontrol(line, words);
    if (line === `id -g ${ACCOUNT}`) return [0, '2999\n'];
    return /^bash -c : <"\/dev\/tcp\/\$0\/\$1" \w+-ib 6818$/u.test(line) ? OK : undefined;
  }

  #sbatch(options: readonly string[]): Printed {
    const reservation = valueOf(options, '--reservation');
    if (valueOf(options, '--wrap') === undefined) return [1, '', 'Batch script is empty!'];
    if (this.restricted.includes(valueOf(options, '--partition') ?? ''))
      return [1, '', "User's group not permitted to use this partition"];
    if (reservation !== undefined && this.reservations.find(reservation) === undefined)
      return [1, '', 'Requested reservation is invalid'];
    if (!options.includes('--test-only'))
      return [0, `${this.addJob('', { state: 'PENDING', user: ACCOUNT, options }).id};site\n`];
    const node = this.nodes.find((each) => this.#mayUse({ options, user: ACCOUNT }, each));
    if (node === undefined)
      return [1, '', 'allocation failure: Requested node configuration is not available'];
    const victim = this.#victimOf(options, node);
    return [
      0,
      '',
      `sbatch: Job 1 to start on nodes ${node.name}\n${victim ? `sbatch:   Preempts: ${victim.id}\n` : ''}`,
    ];
  }

  #srun(line: string): Printed {
    const id = /srun --jobid=(\d+) --overlap --chdir=\/ true/u.exec(line)?.[1];
    const isRunning = this.jobs.some((job) => job.id === id && job.state === 'RUNNING');
    return isRunning ? OK : [1, '', 'srun: error: Invalid job id specified'];
  }

  #asAccount([program, ...args]: readonly string[]): Printed {
    const line = [program, ...args].join(' ');
    if (args.includes('')) return INVALID;
    if (program === 'sbatch') return this.#sbatch(args);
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
