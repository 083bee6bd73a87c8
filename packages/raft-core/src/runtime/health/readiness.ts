/** Checks whether a member can receive traffic. */
import type { Participation } from '../handshake/participation.ts';
import type { Clock } from '../interfaces.ts';
import { systemClock } from '../system-clock.ts';

/** A learner never votes, so it is ready while it joins. */
const NOT_VOTING: ReadonlySet<Participation['waiting']> = new Set(['dataLost', 'starting'] as const);

export interface ReadinessSources {
  readonly facts: () => { readonly leaderId: number };
  readonly stopping: () => boolean;
  /** Returns the reason why consensus or storage has stopped, or undefined. */
  readonly fatal: () => string | undefined;
  /** Returns another reason why this member must not serve, or undefined. */
  readonly refusal?: () => string | undefined;
  /** Returns why this member does not take part in consensus yet, or undefined if it does. */
  readonly waiting: () => Participation['waiting'];
  /** Resolves when this member has applied everything that was committed before the call. A majority confirms this. */
  readonly caughtUp: () => Promise<unknown>;
  /** Time limit for `caughtUp`, in milliseconds. */
  readonly timeoutMs: number;
}

/**
 * Returns a function that resolves with the reasons against traffic, or with an empty list. Simultaneous calls share
 * one request to the majority.
 */
export function readiness(
  sources: ReadinessSources,
  clock: Clock = systemClock,
): () => Promise<readonly string[]> {
  const { facts, stopping, fatal, refusal, waiting, caughtUp, timeoutMs } = sources;
  let underWay: Promise<string | undefined> | undefined;
  const lagging = async (): Promise<string | undefined> => {
    const done = caughtUp().then(
      () => undefined,
      (error: unknown) =>
        error instanceof Error ? error.message : 'this member has not applied all committed entries',
    );
    const limit = `${String(timeoutMs)} ms`;
    return await new Promise((resolve) => {
      const late = `this member did not apply all committed entries within ${limit}`;
      const cancel = clock.setTimer(timeoutMs, () => resolve(late));
      void done.then(resolve).finally(cancel);
    });
  };
  return async () => {
    const stopped = fatal();
    if (stopped !== undefined) return [stopped];
    if (stopping()) return ['stopping'];
    const refused = refusal?.();
    if (refused !== undefined) return [refused];
    if (facts().leaderId === 0) return ['there is no leader'];
    // Operators restart the next member when this one is ready, and then its vote is needed.
    if (NOT_VOTING.has(waiting())) return ['this member does not vote yet: it waits for other members'];
    underWay ??= lagging().finally(() => {
      underWay = undefined;
    });
    const why = await underWay;
    return why === undefined ? [] : [why];
  };
}
