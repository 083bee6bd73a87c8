/** The last two checks before a commit: the members must have room for it in memory and on disk. */
import { journal } from '@pact-journal/journal-proto';
import type { LeaderClient, MemberHost } from '@pact-journal/journal/internal/member';
import { addedBy, MemoryGuard } from '../alarms/memory-guard.ts';
import { oldObjectsBytes, watchMemory } from '../alarms/memory-use.ts';
import { SpaceGuard } from '../alarms/space-guard.ts';
import type { ServerMember } from '../member.ts';

/** Time limit for the disk status of another member, in milliseconds. */
const STATUS_TIMEOUT_MS = 1_000;

type Measured = Pick<ServerMember, 'alarms' | 'group' | 'log' | 'machine' | 'metrics' | 'signal' | 'usage'>;

export function capacityChecks(
  { alarms, group, log, machine, metrics, signal, usage }: Measured,
  leaderClient: () => LeaderClient,
): Required<Pick<MemberHost, 'diskCheck' | 'memoryCheck'>> {
  const { node } = group;
  const memory = new MemoryGuard(alarms, node.id, oldObjectsBytes);
  signal.addEventListener(
    'abort',
    watchMemory((use) => memory.measured(use)),
  );
  const voters = (): readonly number[] => node.status().confState.voters;
  const space = new SpaceGuard({
    facts: () => group.facts(),
    disk: async () => {
      const disk = await usage.facts();
      return disk && { ...disk, lacksDescriptors: group.logStore.shortage === 'tooManyFiles' };
    },
    ask: async (member) => {
      const answer = await leaderClient()
        .ask(member, journal.ClusterServiceDefinition.getStatus, {}, STATUS_TIMEOUT_MS)
        .catch(() => undefined);
      if (answer !== undefined || member.active === false) memory.heard(member.id, answer?.alarms ?? []);
      const lacksDescriptors = answer?.alarms.some(({ code }) => code === 'tooManyFiles') === true;
      return answer?.disk && { ...answer.disk, lacksDescriptors };
    },
    transferLeadership: (to) => group.transferLeadership(to),
    abandon: (ageMs, why) => node.abandonProposals(ageMs, why),
    alarms,
    log,
  });
  // `whileLeading` would be too late: with full disks, a new leader cannot commit its first entry.
  node.on('roleChange', ({ role }) => (role === 'leader' ? space.begin() : space.end()));
  // The client exists only after these checks.
  queueMicrotask(() => group.whoLeads() ?? space.begin());
  return {
    memoryCheck: {
      last: (propose, envelope) => {
        const addedBytes = addedBy(envelope.command);
        const refusal = memory.refusal(addedBytes, voters);
        // A repeated request gets its first result.
        if (refusal !== undefined && group.whoLeads() === undefined && !machine.state.knowsRequest(envelope))
          return Promise.reject(refusal);
        return memory.reserve(addedBytes, propose());
      },
    },
    diskCheck: {
      last: (propose, _envelope, { length }) => {
        const outcome = space.hasRoomFor(length) ? propose() : space.admit(length).then(propose);
        outcome.catch((error: unknown) => metrics.proposalFailed(error));
        return outcome;
      },
    },
  };
}
