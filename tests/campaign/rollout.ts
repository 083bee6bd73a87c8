/** Follows a rollout as its administrator, who aborts it if it pauses or does not end. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Member } from '../undo/member.ts';
import { DOMAIN, workingNodesIn, type NodeName } from './nodes.ts';

const POLL_MS = 500;
/** The administrator reacts to a pause after this time. */
const REACTION_MS = 10_000;
const WITHOUT_CHANGE: readonly string[] = ['pending', 'waiting', 'off'];

export interface Rollout {
  /**
   * `refused`: no rollout has started, because the site is invalid or means the same as before.
   * `aborted`: it has paused before the commit. `stuck`: it, its catch-up or its undo has not ended in time.
   */
  readonly end: 'aborted' | 'passed' | 'refused' | 'stuck' | 'undone';
  readonly output: string;
  /** It has paused, before or after the commit. */
  readonly hasPaused?: boolean;
  readonly isCommitted?: boolean;
  /** The working compute nodes that got the change first, with that time in milliseconds since 1970. */
  readonly canaries?: ReadonlyMap<NodeName, number>;
}

/** `started` is the output of the command that has submitted the change. */
export async function follow(member: Member, started: string, patienceMs: number): Promise<Rollout> {
  const [, name, sequence] = /started (rollout-(\d+))/u.exec(started) ?? [];
  if (name === undefined) {
    const isCommitted = /\bcommitted \d/u.test(started);
    return { end: isCommitted ? 'passed' : 'refused', output: started, isCommitted };
  }
  const canaries = new Map<NodeName, number>();
  const lines = [started];
  const startedMs = Date.now();
  let [hasPaused, isCommitted, runningMs, shown] = [false, false, startedMs, ''];
  const noteStatus = async (): Promise<number> =>
    lines.push(await member.command(['rollout', 'status', name]).catch(String));
  const result = async (end: Rollout['end']): Promise<Rollout> => {
    await noteStatus();
    return { end, output: lines.join('\n'), hasPaused, isCommitted, canaries };
  };
  for (; Date.now() - startedMs < patienceMs; await sleep(POLL_MS)) {
    const status = await member.rollout(Number(sequence)).catch(() => undefined);
    if (status === undefined) continue;
    const { state, catch_up, nodes, reason, undo } = status;
    const changed = nodes.filter((each) => !WITHOUT_CHANGE.includes(each.state));
    if (canaries.size === 0)
      for (const node of changed.flatMap(({ names }) => workingNodesIn(names)))
        canaries.set(node, Date.now());
    const states = changed.map((each) => `${each.names.replaceAll(`.${DOMAIN}`, '')} ${each.state}`);
    const progress = [state, reason, ...states].filter((part) => part !== '').join('; ');
    if (progress !== shown) lines.push(`${new Date().toISOString().slice(11, 19)} ${(shown = progress)}`);
    isCommitted = state === 'complete';
    if (isCommitted && catch_up === undefined) return result('passed');
    if (state === 'undone' && (undo?.others.length ?? 0) === 0 && undo?.testing !== true)
      return result(hasPaused ? 'aborted' : 'undone');
    if ((catch_up ?? state) !== 'paused') runningMs = Date.now();
    if (Date.now() - runningMs < REACTION_MS) continue;
    hasPaused = true;
    if (isCommitted) return result('passed');
    await noteStatus();
    await member.command(['rollout', 'abort', name]).catch((error: unknown) => lines.push(String(error)));
  }
  return result('stuck');
}
