import type { RaftNode } from '../src/runtime/raft-node.ts';
import { SLOW_MS, type Host } from './host.ts';
import { Violation } from './oracle.ts';

/** The parts of a recovered cluster that the scenario uses. */
export interface SlowMemberScene {
  readonly leader: RaftNode<number>;
  /** Returns false after the leader's process has ended. */
  readonly isLeaderUp: () => boolean;
  /** A machine with a slow step, which is not a member yet. */
  readonly joiner: Host;
  readonly logRetentionMaxEntries: number;
  readonly write: () => void;
  readonly run: (durationMs: number) => Promise<void>;
}

const ROUND_MS = 150;
/** Enough for a slow step, and for a second snapshot after it. */
const ROUNDS = (3 * SLOW_MS) / ROUND_MS;

/**
 * Adds a slow member while the leader keeps writing and saving snapshots. The member must catch up, and may need a second
 * snapshot only if the leader was allowed to drop the log after the first one. Throws a Violation.
 */
export async function checkSlowMember(scene: SlowMemberScene): Promise<void> {
  const { leader, joiner } = scene;
  const { id } = joiner;
  await scene.run(ROUND_MS);
  const { term } = leader.status();
  const installed: number[] = [];
  joiner.node?.on('snapshotInstalled', ({ snapshot }) => installed.push(snapshot.meta.index));
  leader.addLearner({ id, address: `host-${id}`, attributes: {} }).catch(() => undefined);
  for (let round = 0; round < ROUNDS; round += 1) {
    const wanted = leader.status().commitIndex;
    scene.write();
    leader.snapshot().catch(() => undefined);
    await scene.run(ROUND_MS);
    const now = leader.status();
    // An earlier fault can still end the leadership, or prevent the change.
    if (!scene.isLeaderUp() || now.role !== 'leader' || now.term !== term) return;
    if (!now.confState.learners.includes(id)) return;
    const [first = 0, second] = installed;
    if (second !== undefined && now.lastIndex - first <= scene.logRetentionMaxEntries)
      throw new Violation('one restore, then the log', `node ${id} restored ${installed.join(', ')}`);
    if (joiner.seen > wanted) return;
  }
  throw new Violation('a slow member catches up', `node ${id} has applied only entry ${joiner.seen}`);
}
