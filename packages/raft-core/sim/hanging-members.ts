import type { SeededRandom } from '../src/core/index.ts';
import type { Host } from './host.ts';
import { Violation } from './oracle.ts';

/** The parts of a recovered cluster that the scenario uses. */
export interface HangingScene {
  readonly random: SeededRandom;
  /** The running voters. */
  readonly voters: readonly Host[];
  readonly leader: () => Host | undefined;
  /** True if a majority remains without one of them. */
  readonly canLoseOne: boolean;
  /** Resolves with true if the write was acknowledged. */
  readonly write: (leader: Host) => Promise<boolean>;
  readonly run: (durationMs: number) => Promise<void>;
}

const ROUND_MS = 250;
/** A member finds its own problem within six seconds. Earlier handovers of the simulation can add four seconds of patience. */
const WRITES_AGAIN_MS = 11_000;

/**
 * Lets `apply` hang for good on some voters, and then ends the leadership in one of the possible ways, or not at all. One voter stays
 * healthy, so the group must take writes again. Returns the number of hanging members. Throws a Violation.
 */
export async function checkHangingMembers(scene: HangingScene): Promise<number> {
  const { random, voters } = scene;
  const first = scene.leader();
  const others = voters.filter((host) => host !== first);
  const healthy = others[random.nextInt(Math.max(1, others.length))];
  if (first === undefined || healthy === undefined) return 0;
  const hanging = voters.filter((host) => host !== healthy && random.nextInt(3) > 0);
  for (const host of hanging) host.hangs = true;
  void scene.write(first);
  // After the longer time, the members know of their problem.
  await scene.run(random.nextInt(2) === 0 ? random.nextInt(ROUND_MS) : 6_500);

  const leader = scene.leader();
  const end = (['none', 'crash', 'stop', 'transfer'] as const)[random.nextInt(4)];
  if (end === 'transfer') leader?.node?.transferLeadership().catch(() => undefined);
  else if (leader !== undefined && leader !== healthy && scene.canLoseOne) {
    if (end === 'crash') leader.crash();
    else if (end === 'stop') leader.stop();
  }

  const outcome = { isWritten: false };
  for (let elapsedMs = 0; elapsedMs < WRITES_AGAIN_MS; elapsedMs += ROUND_MS) {
    await scene.run(ROUND_MS);
    if (outcome.isWritten) return hanging.length;
    const present = scene.leader();
    if (present !== undefined) void scene.write(present).then((is) => (outcome.isWritten ||= is));
  }
  const who = `nodes ${hanging.map(({ id }) => id).join(', ')} hang`;
  throw new Violation('a working voter leads', `${who}, and node ${scene.leader()?.id} leads after ${end}`);
}
