/** Runs the checks of one group in run.ts, which has its own namespaces, and decides how to continue after a failure. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { Group } from './groups.ts';
import { startInSandbox } from './sandbox.ts';

/** Asks run.ts to run a check, or to open the administrator's shell. */
export type Request = { readonly title: string } | 'shell';
export interface Response {
  readonly failure?: string;
}

/** A failing check can wait for minutes, so a fault that breaks every check must not run all of them. */
const FAILURES_IN_A_ROW_MAX = 3;

interface Runner {
  readonly child: ChildProcess;
  readonly exited: Promise<Response>;
}

export class RunningGroup {
  readonly #group: Group;
  readonly #directory: string;
  readonly #args: readonly string[];
  #runner: Runner | undefined;
  #failuresInARow = 0;
  /** Why no more checks can run. */
  #obstacle: string | undefined;

  /** main.ts has prepared `directory`, and `args` are its arguments. */
  constructor(group: Group, directory: string, args: readonly string[]) {
    this.#group = group;
    this.#directory = directory;
    this.#args = args;
  }

  /** Runs a check, and throws if it fails or cannot run. Call this for each title of the group in order. */
  async check(title: string): Promise<void> {
    const { setup, keepsCluster = false } = this.#group;
    if (this.#obstacle === undefined && this.#failuresInARow > 0 && !keepsCluster) await this.#restart();
    if (this.#obstacle !== undefined) throw new Error(`not run, because ${this.#obstacle}`);
    const { failure } = await this.#send({ title });
    this.#failuresInARow = failure === undefined ? 0 : this.#failuresInARow + 1;
    if (failure === undefined) return;
    if (title in setup) this.#obstacle = `"${title}" failed`;
    else if (this.#failuresInARow === FAILURES_IN_A_ROW_MAX)
      this.#obstacle = `${FAILURES_IN_A_ROW_MAX} checks in a row failed`;
    throw new Error(failure);
  }

  async openShell(): Promise<void> {
    await this.#send('shell');
  }

  /** Stops the cluster with all of its processes. */
  async stop(): Promise<void> {
    if (this.#runner?.child.connected === true) this.#runner.child.disconnect();
    await this.#runner?.exited;
    this.#runner = undefined;
  }

  async #restart(): Promise<void> {
    await this.stop();
    for (const title of Object.keys(this.#group.setup)) {
      const { failure } = await this.#send({ title });
      if (failure === undefined) continue;
      this.#obstacle = `a new cluster did not start after the previous failure: ${failure}`;
      return;
    }
  }

  #send(request: Request): Promise<Response> {
    const { child, exited } = (this.#runner ??= this.#start());
    if (!child.connected) return exited;
    child.send(request);
    return Promise.race([exited, once(child, 'message').then(([response]) => response as Response)]);
  }

  #start(): Runner {
    const { name } = this.#group;
    const directory = mkdtempSync(join(this.#directory, `${name}-`));
    const child = startInSandbox('tests/cluster/run.ts', directory, [name, ...this.#args]);
    const exited = once(child, 'exit').then(([code, signal]) => ({
      failure: `the cluster's process exited with ${String(code ?? signal)}`,
    }));
    return { child, exited };
  }
}
