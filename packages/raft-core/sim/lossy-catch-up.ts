import type { Message } from '../src/core/index.ts';
import type { RaftNode } from '../src/runtime/raft-node.ts';
import type { Host } from './host.ts';
import { Violation } from './oracle.ts';
import type { SimNetwork } from './sim-network.ts';
import { ELECTION_TICKS, TICK_MS } from './tuning.ts';

/** The parts of a recovered cluster that the scenario uses. */
export interface LossyScene {
  readonly leader: RaftNode<number>;
  /** Returns false after the leader's process has ended. */
  readonly isLeaderUp: () => boolean;
  /** A machine that is not a member yet. */
  readonly joiner: Host;
  readonly network: SimNetwork;
  readonly run: (durationMs: number) => Promise<void>;
}

const ELECTION_MS = ELECTION_TICKS * TICK_MS;
/** The longest time from one lost message to the next one, or to the end of the catch-up. */
const ELECTIONS_PER_LOSS = 4;

/**
 * Adds a member, and loses each different message to and from it once. No loss may cost more than a few election timeouts. Returns
 * the number of lost messages. Throws a Violation.
 */
export async function checkLossyCatchUp(scene: LossyScene): Promise<number> {
  const { joiner, leader, network } = scene;
  const { id } = joiner;
  leader.snapshot().catch(() => undefined);
  await scene.run(ELECTION_MS);
  const { commitIndex, term } = leader.status();
  const lost = new Set<string>();
  network.loses = ({ from, index, reject, to, type }: Message) =>
    (from === id || to === id) && lost.size < lost.add([type, from, to, index, reject].join()).size;
  leader.addLearner({ id, address: `host-${id}`, attributes: {} }).catch(() => undefined);
  for (let quietElections = 0; quietElections < ELECTIONS_PER_LOSS;) {
    const before = { losses: lost.size, applied: joiner.node?.status().appliedIndex };
    await scene.run(ELECTION_MS);
    const [now, applied = 0] = [leader.status(), joiner.node?.status().appliedIndex];
    // An earlier fault can still end the leadership, or prevent the change.
    if (!scene.isLeaderUp() || now.role !== 'leader' || now.term !== term) return lost.size;
    if (!now.confState.learners.includes(id) || applied > commitIndex) return lost.size;
    quietElections = lost.size > before.losses || applied !== before.applied ? 0 : quietElections + 1;
  }
  throw new Violation('a lost message is repeated soon', `node ${id} waits after ${[...lost].at(-1)}`);
}
