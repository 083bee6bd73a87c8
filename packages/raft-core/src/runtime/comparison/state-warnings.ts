/**
 * Reports problems of the state machine long before the next snapshot is due.
 *
 * Checking a small machine visits its whole state. So the check runs on a tick instead of after each command, and then
 * pauses in proportion to the time that it took.
 */
import { describeError } from '../errors.ts';
import type { RaftEventEmitter } from '../events.ts';
import type { Problem, ProblemList } from '../health/problem.ts';
import type { ResolvedNodeOptions } from '../options.ts';

interface Node {
  readonly options: ResolvedNodeOptions<unknown>;
  readonly events: RaftEventEmitter;
  readonly monitor: Pick<ProblemList, 'report'>;
  readonly applyWorker: { readonly appliedIndex: number };
}

const IDLE_FACTOR = 50;

export class StateWarnings {
  readonly #loop: Node;
  #checkedIndex = 0;
  #checkAt = -Infinity;
  #failure: string | undefined;

  constructor(loop: Node) {
    this.#loop = loop;
  }

  tick(): void {
    const { options, applyWorker } = this.#loop;
    const hooks = options.stateMachine.smallMachineHooks;
    if (hooks === undefined) return;
    for (const message of hooks.takeWarnings()) this.#warn(message);
    const startedAt = options.clock.now();
    if (applyWorker.appliedIndex === this.#checkedIndex || startedAt < this.#checkAt) return;
    this.#checkedIndex = applyWorker.appliedIndex;
    try {
      hooks.checkState();
      this.snapshotSucceeded();
    } catch (error) {
      this.snapshotFailed(error);
    }
    this.#checkAt = startedAt + IDLE_FACTOR * (options.clock.now() - startedAt);
  }

  snapshotSucceeded(): void {
    this.#failure = undefined;
  }

  /** Reports the first failure of a series. */
  snapshotFailed(error: unknown): void {
    if (this.#failure !== undefined) return;
    this.#failure = `the state cannot be saved or compared at entry ${this.#loop.applyWorker.appliedIndex}: ${describeError(error)}`;
    this.#warn(this.#failure);
  }

  problems(): readonly Problem[] {
    const messages = this.#loop.options.stateMachine.smallMachineHooks?.currentWarnings() ?? [];
    return messages.concat(this.#failure ?? []).map((message) => ({ message }));
  }

  #warn(message: string): void {
    const { events, monitor } = this.#loop;
    if (!events.has('stateWarning') && !events.has('warning')) return events.emitWarning(message);
    events.emit('stateWarning', { message });
    monitor.report();
  }
}
