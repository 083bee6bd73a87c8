/** Adds what the members have seen of the nodes to the journal's view of sites and changes. Only the leader has all of it. */
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { JournalState } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import type { ChangeOverview, SiteGap } from '@pact-journal/journal-state/internal/effect';
import {
  readableBy,
  readablePart,
  runWithPauses,
  type LeaderJob,
} from '@pact-journal/journal/internal/member';
import { conditionOf, type NodeFacts } from '../contacts/condition.ts';
import type { Fleet } from '../contacts/fleet.ts';
import { waitingSince } from '../contacts/waiting-since.ts';
import type { FleetHost } from '../host.ts';
import type { RolloutDriver } from './rollout-driver.ts';

export interface OverviewSources {
  readonly driver: Pick<RolloutDriver, 'verdictOf'>;
  readonly fleet: Pick<Fleet, 'all'>;
}

const REASONS = { outdated: 'waiting', silent: 'off', drifted: 'drifted', failed: 'failed' } as const;

/** The wait for another change, such as an update, does not keep a site from a node. */
function gapOf(facts: NodeFacts, state: JournalState): SiteGap | undefined {
  const { condition, reason: detail } = conditionOf({ ...facts, heldBy: undefined, asideIn: undefined });
  if (condition === 'current') return undefined;
  const since = waitingSince(state, facts, { condition, reason: detail }) ?? facts.summary.drift?.since;
  return { reason: REASONS[condition], detail, since: condition === 'silent' ? undefined : since };
}

/** A new leader reads the history for its first overview at once, because that can take seconds. An overview continues the same pass. */
export function overviewReadAhead(member: Pick<FleetHost, 'journal'>): LeaderJob {
  let steps: Steps | undefined;
  return {
    start: () => runWithPauses((steps = member.journal().review.changes.readWants())),
    stop: () => void steps?.return(),
  };
}

/** Without a caller, it returns everything. */
export async function overview(
  member: FleetHost,
  { driver, fleet }: OverviewSources,
  caller?: Caller,
): Promise<ChangeOverview> {
  const [state, isReadable] = [member.journal(), caller && readableBy(caller, member)];
  const { changes } = state.review;
  const seen = (await runWithPauses(changes.hasSites()))
    ? await fleet.all()
    : { nodes: [], silentMembers: [] };
  function* steps(): ReturnType<typeof changes.overview> {
    const nodes = new Map<string, SiteGap | undefined>();
    for (const facts of seen.nodes) {
      const Node = facts.summary.node_id;
      if (!facts.isDecommissioned && isReadable?.({ scope: { Node } }) !== false)
        nodes.set(Node, gapOf(facts, state));
      yield;
    }
    return yield* changes.overview({
      nodes,
      nowMs: member.clock.now(),
      verdictOf: (rollout) => driver.verdictOf(rollout),
      partOf: (entry) => (caller ? readablePart(entry, caller, member) : entry),
    });
  }
  return { ...(await runWithPauses(steps())), silent_members: seen.silentMembers };
}
