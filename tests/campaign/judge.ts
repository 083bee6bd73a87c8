/** Uses a cluster as people do, over SSH from outside. */
import { execFile } from 'node:child_process';
import { createPrivateKey } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { capture } from '../../scripts/lib/workspace.mjs';
import { NODES, REPAIR_NODE, USED_NODES, WORKING_NODES, type NodeName } from './nodes.ts';

const KEY = 'judge.key';
/** These algorithms make a login cheaper than the default ones. */
const SSH_CONFIG = `BatchMode yes
StrictHostKeyChecking no
UserKnownHostsFile /dev/null
LogLevel error
KexAlgorithms ecdh-sha2-nistp256
HostKeyAlgorithms ^ecdsa-sha2-nistp256
IdentitiesOnly yes
IdentityAgent none
IdentityFile ${KEY}
`;
const ATTEMPT_MS = 20_000;
const PAUSE_MS = 1_000;
const VISIT_EVERY_MS = 25_000;

/** The name of the jobs that last a day. */
export const LONG_JOB = 'running';

const LONG_JOBS = `for node in ${WORKING_NODES.join(' ')}; do
    squeue -h -n ${LONG_JOB} -t R -w $node | grep -q . || sbatch -Q --no-requeue -J ${LONG_JOB} -w $node -o /dev/null --wrap 'exec sleep 86400'
  done
  until [ $(squeue -h -n ${LONG_JOB} -t R | wc -l) = ${WORKING_NODES.length} ]; do sleep 0.7; done`;
const WAITING_JOB = 'sbatch -Q --begin=now+1day -J waiting -o /dev/null --wrap true';
/** A batch job starts a step on all working nodes. A job leaves the queue only after its epilog. */
const NEW_JOBS = `in_service() { ! sinfo -h -p cpu -n ${WORKING_NODES.join()} -o '%T %E' | grep -E 'drain|down|inval|fail' >&2 || exit; }
  in_service; out=$(mktemp -p .) && sbatch -Q -N ${WORKING_NODES.length} -J $out -o $out --wrap 'srun id -un' && srun -Q -J $out true || exit
  while sleep 0.7; squeue -h -n $out | grep -q .; do in_service; done
  in_service; cat $out; rm $out`;
const VISIT = "sbatch -Q -J visit -t 5 -o /dev/null --wrap 'sleep 1'";
/** A long job ends if its node drains for a rollout, which would otherwise wait for a day. This prints the IDs. */
const END_DRAINED = `for node in $(sinfo -h -N -p cpu -t drain -o '%N %E' | sed -n 's/ pact-rollout.*//p'); do
    for id in $(squeue -h -n ${LONG_JOB} -t R -w $node -o %A); do echo cancels $id; scancel $id; done
  done`;
/** This session ends while the node checks the change. */
const LISTEN = 'timeout 5 rsync --daemon --no-detach --config=/dev/null --port=9000';

interface Task {
  readonly title: string;
  /** ssh or scp, with its arguments. */
  readonly words: readonly string[];
  readonly typed?: string;
  readonly expected: RegExp;
}

const remote = (login: string, title: string, script: string, expected: RegExp): Task => ({
  title: `${login} cannot ${title}`,
  words: ['ssh', login, script],
  expected,
});

/** Returns what people do on a node. alice gets onto a compute node only because of her job. */
function tasksOn(node: NodeName): readonly Task[] {
  if (node === REPAIR_NODE) return [];
  const administration = [
    remote(`root@${node}`, 'log in', 'id -u', /^0$/mu),
    remote(`ada@${node}`, 'use sudo', 'sudo -n id -u', /^0$/mu),
  ];
  if (node === 'ctl1') return administration;
  const login = `alice@${node}`;
  const typed = 'false\nrm "$(mktemp)" "$(mktemp -p ~)" && echo "I am $(id -un)"; exit\n';
  return [
    ...administration,
    {
      title: `${login} cannot work in a terminal`,
      words: ['ssh', '-tt', login],
      typed,
      expected: /I am alice/u,
    },
    {
      title: `${login} cannot copy a file`,
      words: ['scp', 'site/site.toml', `${login}:copy`],
      expected: /^$/u,
    },
  ];
}

const JOB_TASKS = [
  remote(
    'alice@login1',
    'run new jobs',
    NEW_JOBS,
    new RegExp(`^alice(?:\nalice){${WORKING_NODES.length - 1}}$`, 'mu'),
  ),
  remote(
    'alice@login1',
    'find her earlier jobs',
    `squeue -h -n ${LONG_JOB},waiting -S j -o %T`,
    new RegExp(`^(?:RUNNING\n){${WORKING_NODES.length}}PENDING$`, 'mu'),
  ),
  ...WORKING_NODES.map((node) =>
    remote(`alice@${node}`, 'find the process of her earlier job', "pgrep -xf 'sleep 86400'", /^\d+$/mu),
  ),
];

/** Writes a key that opens only the containers, and returns its public part. It is always the same, so that a seed is too. */
export function writeKey(): string {
  // The order of the curve P-256 is far above this scalar.
  const der = Buffer.from(`30310201010420${'01'.repeat(32)}a00a06082a8648ce3d030107`, 'hex');
  const key = createPrivateKey({ key: der, format: 'der', type: 'sec1' });
  writeFileSync(KEY, key.export({ format: 'pem', type: 'pkcs8' }), { mode: 0o600 });
  return capture('ssh-keygen', ['-y', '-f', KEY], { cwd: '.' }).stdout.trim();
}

export class Judge {
  readonly #config: string;
  readonly #cancelled = new Set<string>();
  #hasLongJob = false;
  #keepsLongJobs = false;
  #visit: Promise<void> = Promise.resolve();

  /** Writes the file `config` for ssh. */
  constructor(config: string, addressOf: (node: NodeName) => string) {
    this.#config = config;
    writeFileSync(
      config,
      SSH_CONFIG + NODES.map((node) => `Host ${node}\nHostName ${addressOf(node)}\n`).join(''),
    );
  }

  /** Replaces all jobs with a running one per working node and a waiting one, which must survive from now on. Returns a complaint if that fails. */
  submitJobs(patienceMs: number): Promise<string | undefined> {
    this.#hasLongJob = true;
    const script = `set -e; scancel -u alice; ${WAITING_JOB}; ${LONG_JOBS}`;
    return this.#insist(remote('alice@login1', 'submit jobs', script, /^/u), patienceMs);
  }

  /** Returns what a user cannot do with jobs or on these nodes, or undefined if the judge is content. */
  async complaint(patienceMs: number, nodes: readonly NodeName[] = USED_NODES): Promise<string | undefined> {
    const successor = remote(
      'alice@login1',
      'start a job after the end of an earlier one',
      `set -e; scancel -t PD -n ${LONG_JOB}; ${LONG_JOBS}`,
      /^/u,
    );
    const tasks = [...(this.#hasLongJob ? [] : [successor]), ...nodes.flatMap(tasksOn), ...JOB_TASKS];
    this.#hasLongJob = true;
    for (const task of tasks) {
      const complaint = await this.#insist(task, patienceMs);
      if (complaint !== undefined) return complaint;
    }
    return undefined;
  }

  /** Empties the nodes, as users do before a maintenance. */
  async endLongJobs(): Promise<void> {
    const script = `scancel -n ${LONG_JOB}; while squeue -h -n ${LONG_JOB} | grep -q .; do sleep 0.7; done`;
    await this.#run(['ssh', 'alice@login1', script]);
    this.excuseLongJobs();
  }

  /** Lets the next complaint replace the long jobs that have ended. */
  excuseLongJobs(): void {
    this.#hasLongJob = false;
  }

  /** Runs `work` while the long jobs stay even on nodes that drain. */
  async keepingLongJobs<T>(work: () => Promise<T>): Promise<T> {
    this.#keepsLongJobs = true;
    await this.#visit;
    return work().finally(() => (this.#keepsLongJobs = false));
  }

  /** Returns the IDs of the jobs that the user has cancelled in `withUsers`. */
  async cancelledJobs(): Promise<ReadonlySet<string>> {
    await this.#visit;
    return this.#cancelled;
  }

  /** Runs `work` while a user logs in and out, submits jobs, and runs a program that listens on a port. */
  async withUsers<T>(work: () => Promise<T>): Promise<T> {
    const visit = async (): Promise<void> => {
      const script = this.#keepsLongJobs ? VISIT : `${END_DRAINED}; ${VISIT}`;
      const { stdout } = await this.#run(['ssh', 'alice@login1', script]);
      for (const id of stdout.match(/(?<=cancels )\d+/gu) ?? []) {
        this.#cancelled.add(id);
        this.excuseLongJobs();
      }
    };
    this.#cancelled.clear();
    void this.#run(['ssh', 'alice@cpu001', LISTEN]);
    this.#visit = visit();
    const visits = setInterval(() => {
      this.#visit = visit();
    }, VISIT_EVERY_MS);
    try {
      return await work();
    } finally {
      clearInterval(visits);
      await this.#visit;
      await this.#run(['ssh', 'alice@login1', 'scancel -n visit']);
    }
  }

  /** A task gets at least two attempts. */
  async #insist({ title, words, typed, expected }: Task, patienceMs: number): Promise<string | undefined> {
    const deadline = performance.now() + patienceMs;
    for (let attempt = 1; ; attempt += 1) {
      const { stdout, error } = await this.#run(words, typed);
      if (error === undefined && expected.test(stdout)) return undefined;
      if (attempt > 1 && performance.now() > deadline)
        return `${title}: ${stripVTControlCharacters(`${stdout} ${error ?? ''}`)
          .replaceAll(/\s+/gu, ' ')
          .trim()
          .slice(-200)}`;
      await sleep(PAUSE_MS * attempt);
    }
  }

  #run([program = '', ...args]: readonly string[], typed = ''): Promise<{ stdout: string; error?: string }> {
    return new Promise((resolve) => {
      const child = execFile(
        program,
        ['-F', this.#config, ...args],
        { timeout: ATTEMPT_MS },
        (error, stdout, stderr) =>
          resolve({
            stdout: stdout.trim(),
            ...(error && { error: error.killed === true ? 'it hangs' : stderr }),
          }),
      );
      // A refused login reads no input, and its exit status reports that.
      child.stdin?.on('error', () => undefined).end(typed);
    });
  }
}
