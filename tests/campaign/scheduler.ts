/** What the users and the administrator do with Slurm during a rollout. It runs on the controller, without a login. */
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../cluster/processes.ts';
import { OWN_EXIT_CODE, type Evidence } from './job-record.ts';
import type { Machine } from './machine.ts';
import { REPAIR_NODE, REPAIR_REASON, WORKING_NODES } from './nodes.ts';
import { JOB_RECORD } from './slurm-files.ts';

const LOG = '/var/log/slurm/slurmctld.log';
const MAINTENANCE = 'maintenance';
const TICK_MS = 3_000;
/** The owner submits a job, and a user requeues a task, once in so many ticks. */
const TICKS_PER_ACTION = 7;

const as = (user: string): string => `timeout 20 setpriv --reuid=${user} --regid=${user} --init-groups`;
const SUBMIT = 'sbatch -Q -D / -o /dev/null';

/** The tasks take from `seconds` to twice as long. Every third one has a step, and every fifth one fails by itself. */
const queueOf = (
  seconds: number,
): string => `${as('hpcuser')} ${SUBMIT} -J queue -p spare -t 5 --array=1-999 --wrap '
  n=$SLURM_ARRAY_TASK_ID; [ $((n % 3)) = 0 ] && step=srun
  $step sleep $((${seconds} + n * 7 % ${seconds + 1})) || exit; exit $((n % 5 ? 0 : ${OWN_EXIT_CODE}))'`;
const AWAIT_FULL = 'until sinfo -h -p cpu -o %C | grep -q "^[0-9]*/0/"; do sleep 0.5; done';
const OWNER_JOB = `timeout 20 squeue -h -u olga | grep -q . || ${as('olga')} ${SUBMIT} -J owner -p owner -t 5 --wrap 'sleep 5'`;
const REQUEUE = `${as('hpcuser')} sh -c 'scontrol requeue $(squeue -h -n queue -t R -S -S -o %i | head -n 1)'`;
/** Without `--array`, a requeued task would disappear into the line of its array. */
const LIST_JOBS = "timeout 20 squeue -a --array -h -o '%A %u %r' | uniq";

export interface Workload {
  /** The shortest job of the queue takes this long. */
  readonly jobSeconds: number;
  /** A reservation keeps all users off all nodes. */
  readonly inMaintenance: boolean;
  readonly requeuesOften: boolean;
}

export class Scheduler {
  readonly #controller: Machine;
  readonly #held = new Set<string>();

  constructor(controller: Machine) {
    this.#controller = controller;
  }

  /** Returns the working nodes to service, and drains the one in repair. */
  async resetNodes(): Promise<void> {
    await this.#try(`timeout 20 scontrol update NodeName=${WORKING_NODES.join()} State=RESUME`);
    await this.#try(
      `timeout 20 scontrol update NodeName=${REPAIR_NODE} State=DRAIN Reason='${REPAIR_REASON}'`,
    );
  }

  /** Waits until Slurm gives this reason for so many nodes. */
  async awaitDrains(reason: string, count: number, patienceMs?: number): Promise<void> {
    const script = `[ $(sinfo -h -N -p cpu -t drain -o %E | grep -c '^${reason}') -ge ${count} ]`;
    await eventually(() => this.#controller.run(script), patienceMs);
  }

  /** Runs `work` while all CPUs are busy or reserved, and further jobs wait. Slurm's record and log start empty. */
  async withQueue<T>(
    { jobSeconds, inMaintenance, requeuesOften }: Workload,
    work: () => Promise<T>,
  ): Promise<T> {
    const reserve = `scontrol create reservation ReservationName=${MAINTENANCE} StartTime=now Duration=8:00:00 \
      Nodes=ALL Flags=maint,ignore_jobs Users=root`;
    const queue = queueOf(jobSeconds);
    await this.#controller.run(inMaintenance ? `${reserve}; ${queue}` : `${queue}; ${AWAIT_FULL}`);
    await this.#controller.run(`truncate --no-create --size=0 ${LOG} ${JOB_RECORD}`);
    this.#held.clear();
    const stop = new AbortController();
    const acting = this.#act(requeuesOften, stop.signal);
    try {
      return await work();
    } finally {
      stop.abort();
      await acting;
      // If the change has broken Slurm, the judge reports that.
      await this.#try('timeout 20 scancel -u hpcuser; timeout 20 scancel -u olga');
      if (inMaintenance) await this.#try(`timeout 20 scontrol delete ReservationName=${MAINTENANCE}`);
    }
  }

  /** Returns what Slurm has noted since the start of the queue. */
  async evidence(): Promise<Omit<Evidence, 'canaries' | 'cancelled'>> {
    // A job can end meanwhile. In this order, each job of the log is in the queue or in the record.
    const log = await this.#try(`cat ${LOG}`);
    const queued = await this.#listJobs();
    const record = await this.#try(`cat ${JOB_RECORD}`);
    return { record, log, queued, held: new Set(this.#held) };
  }

  /** Returns how the nodes and the reservations differ from their state before the rollout. */
  async leftovers(inMaintenance: boolean): Promise<readonly string[]> {
    const nodes = await this.#try("timeout 20 sinfo -h -N -p cpu -O 'NodeList: ,StateComplete: ,Reason:200'");
    const lineOf = (node: string): string =>
      new RegExp(`^${node} .*`, 'mu').exec(nodes)?.[0].trim() ?? `${node} is unknown to Slurm`;
    const reservations: readonly string[] =
      (await this.#try('timeout 20 scontrol -o show reservation')).match(/(?<=^ReservationName=)\S+/gmu) ??
      [];
    const repair = lineOf(REPAIR_NODE);
    return [
      ...WORKING_NODES.map(lineOf).filter((line) =>
        /drain|down|fail|inval|unknown|not_resp|reboot/iu.test(line),
      ),
      ...(/drain/iu.test(repair) && repair.includes(REPAIR_REASON)
        ? []
        : [`the repair has ended: ${repair}`]),
      ...reservations.filter((name) => name !== MAINTENANCE).map((name) => `the reservation ${name}`),
      ...(inMaintenance && !reservations.includes(MAINTENANCE) ? ['the maintenance has ended'] : []),
    ];
  }

  async #act(requeuesOften: boolean, signal: AbortSignal): Promise<void> {
    for (let tick = 0; !signal.aborted; tick += 1) {
      if (tick % TICKS_PER_ACTION === 1) await this.#try(OWNER_JOB);
      if (tick % TICKS_PER_ACTION === 4 || requeuesOften) await this.#try(REQUEUE);
      await this.#listJobs();
      await sleep(TICK_MS, undefined, { signal }).catch(() => undefined);
    }
  }

  /** Returns the user of each job, and notes the held jobs, because a revert can release them. */
  async #listJobs(): Promise<ReadonlyMap<string, string>> {
    const users = new Map<string, string>();
    for (const [, id = '', user = '', reason = ''] of (await this.#try(LIST_JOBS)).matchAll(
      /^(\d+) (\S+) (.*)/gmu,
    )) {
      users.set(id, user);
      if (/held|hold/iu.test(reason)) this.#held.add(id);
    }
    return users;
  }

  /** A change can break any of these commands, so a failure only leaves the output empty. */
  #try(script: string): Promise<string> {
    return this.#controller.run(`set +e; ${script}; exit 0`);
  }
}
