import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../commit/processes.ts';
import type { WorkerTasks } from './worker.ts';

/** A process of `worker.ts`. It runs one task at a time. */
export class SharingProcess {
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;
  readonly #ready: Promise<unknown>;

  constructor(options: object) {
    const execArgv = [...process.execArgv, '--expose-gc'];
    this.#child = fork(join(import.meta.dirname, 'worker.ts'), [JSON.stringify(options)], { execArgv });
    this.#exited = once(this.#child, 'exit');
    this.#ready = once(this.#child, 'message');
  }

  async run<Name extends keyof WorkerTasks>(
    name: Name,
    ...args: Parameters<WorkerTasks[Name]>
  ): Promise<Awaited<ReturnType<WorkerTasks[Name]>>> {
    await Promise.race([this.#ready, this.#exited]);
    this.#child.send([name, ...args]);
    const [answer] = (await Promise.race([once(this.#child, 'message'), this.#exited.then(() => [])])) as [
      { result: Awaited<ReturnType<WorkerTasks[Name]>> }?,
    ];
    if (answer === undefined) throw new Error(`a process ended during the task ${name}`);
    return answer.result;
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }
}

export interface SharingGroup {
  readonly leader: SharingProcess;
  readonly follower: SharingProcess;
  readonly members: readonly SharingProcess[];
  readonly connect: () => SharingProcess;
}

/** Runs `work` with three members that have elected a leader. */
export async function withGroup<Result>(
  options: { readonly sessionMs?: number; readonly library?: string },
  work: (group: SharingGroup) => Promise<Result>,
): Promise<Result> {
  const directory = mkdtempSync(join(tmpdir(), 'pact-bench-coordination-'));
  const port = await freePorts(3);
  const usual = {
    ...options,
    members: Object.fromEntries([1, 2, 3].map((id) => [id, `127.0.0.1:${port + id - 1}`])),
  };
  const members = [1, 2, 3].map(
    (id) => new SharingProcess({ ...usual, id, directory: join(directory, `${id}`) }),
  );
  const all = [...members];
  const connect = (): SharingProcess => all[all.push(new SharingProcess(usual)) - 1] as SharingProcess;
  try {
    const statuses = await Promise.all(members.map((member) => member.run('status')));
    const [leader, follower] = [true, false].map(
      (role) => members[statuses.findIndex(({ isLeader }) => isLeader === role)],
    );
    if (leader === undefined || follower === undefined) throw new Error('the group has no leader');
    return await work({ leader, follower, members, connect });
  } finally {
    await Promise.all(all.map((each) => each.kill()));
    rmSync(directory, { recursive: true, force: true });
  }
}
