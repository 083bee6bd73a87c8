/** The part of a simulated node in rollouts. It has no jobs, reboots at once, and passes every check. */
import { randomBytes } from 'node:crypto';
import { textOf, type BundleHeader, type WaitProgress } from '@pact-journal/boot-files/internal/protocol';
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';

const TURN_STATES = { report: 'idle', drain: 'drained', prepare: 'prepared' } as const;
/** A member keeps an observer's report only in memory, so the node repeats it. */
const REPEAT_MS = 5_000;

const newBoot = (): string => randomBytes(4).toString('hex');

/** Every node has room for a test job, and every test passes. */
function resultsOf({ nodes, peers = [], phase }: ObserverOrder): readonly string[] {
  if (phase === 'reserve')
    return [...nodes, ...peers].flatMap((node) =>
      ['cpu', 'room', 'empty'].map((check) => `works ${check} ${node}`),
    );
  if (phase === 'revert') return ['works revert * the revert has passed the test (simulated)'];
  return ['login', 'job', 'step', 'hook'].map((check) => `works ${check} *`);
}

interface Round {
  readonly progress: Pick<WaitProgress, 'boot' | 'check' | 'turn'>;
  /** Its reports as an observer. */
  readonly observed: readonly string[];
  /** When the next round is due, unless the bundle changes earlier. */
  readonly waitMs: number | undefined;
}

export class RolloutPart {
  #boot = newBoot();
  #wave: { readonly id: number; readonly passesAtMs: number } | undefined;

  next({ observe = [], reboot, rollout, stamp, turn }: BundleHeader, nowMs: number): Round {
    if (reboot?.boot === this.#boot && reboot.phase !== 'wait') this.#boot = newBoot();
    if (rollout?.id !== this.#wave?.id)
      this.#wave = rollout && {
        id: rollout.id,
        passesAtMs: nowMs + (rollout.phase === 'watch' ? 0 : 1_000 * rollout.healthySeconds),
      };
    const leftMs = Math.ceil((this.#wave?.passesAtMs ?? nowMs) - nowMs);
    const awaitsReboot = reboot?.phase === 'wait' && reboot.boot !== this.#boot;
    const id = reboot?.id ?? rollout?.id;
    const state = leftMs > 0 || awaitsReboot ? 'checking' : 'passed';
    return {
      progress: {
        boot: this.#boot,
        check:
          id === undefined
            ? undefined
            : { rollout: id, state, output: awaitsReboot ? textOf({ code: 'drained' }) : '' },
        turn: turn && { entry: turn.entry, state: TURN_STATES[turn.task] },
      },
      observed: observe.map((order) => `${String(order.entry)} ${stamp}\n${resultsOf(order).join('\n')}\n`),
      waitMs: observe.length > 0 ? REPEAT_MS : leftMs > 0 ? leftMs : undefined,
    };
  }
}
