/** The state has no clock, so the leader compares each claim with its own before it enters the log. */
import { decodeProposal, encodeProposal } from '../proposal-filter.ts';
import type { Group } from './group.ts';
import { CLOCK_ERROR_MAX_MS } from './state/commands.ts';
import type { Command } from './state/commands.ts';

const CLAIM = Buffer.from('\n{"type":"claim"');
const FORGET_AFTER_MS = 3_600_000;

export const describeMistimed = (job: string, timeMs: number): string =>
  `job ${JSON.stringify(job)} does not run for ${String(new Date(timeMs).toJSON())}: that is over 10 minutes from the leader's clock; correct the clocks`;

/** Returns a function that replaces the wrong claims in a batch. `resign` is called if the leader's clock can be the wrong one. */
export function claimGuard(group: Group, resign: () => void): (entry: Uint8Array) => Uint8Array {
  const { state, clock } = group;
  const refused = new Set<string>();
  return (entry) => {
    const start = entry.indexOf(10);
    const proposal =
      CLAIM.every((byte, at) => entry[start + at] === byte) && group.isLeader()
        ? decodeProposal(entry)
        : undefined;
    if (proposal === undefined) return entry;
    const claim = JSON.parse(new TextDecoder().decode(proposal.data)) as Extract<Command, { type: 'claim' }>;
    const replaced = (command: Command): Uint8Array => encodeProposal(proposal, JSON.stringify(command));
    if (Math.abs(claim.timeMs - Date.now()) <= CLOCK_ERROR_MAX_MS) {
      const isBlocked = state.runs.newest(claim.job) > claim.timeMs + 2 * CLOCK_ERROR_MAX_MS;
      return isBlocked ? replaced({ ...claim, dropsFuture: true }) : entry;
    }
    if (!refused.has(proposal.sender)) {
      group.warn(describeMistimed(claim.job, claim.timeMs));
      clock.setTimer(FORGET_AFTER_MS, () => refused.delete(proposal.sender));
      if (refused.add(proposal.sender).size === 2) resign();
    }
    return replaced({ type: 'renew', session: '', isMistimed: true });
  };
}
