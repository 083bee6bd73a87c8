/** On the leader: raises an alarm if the other members could not take over the waiting nodes of one member. */
import { journal } from '@pact-journal/journal-proto';
import type { LeaderJob } from '@pact-journal/journal/internal/member';
import type { Alarms } from '../alarms/alarms.ts';
import { otherMembers, type OtherMembersOptions } from '../rpc/other-members.ts';

const ALARM = 'noRoomForNodes';
const CHECK_EVERY_MS = 10_000;

type Load = Pick<journal.GetBootLoadResponse, 'subscribers' | 'subscribersMax' | 'waits' | 'waitsMax'>;

/** `loads`: of the members that answer. Older ones do not tell their limits. */
export function lackOfRoom(loads: readonly Load[]): string | undefined {
  const kinds = [
    ['waits', 'waitsMax'],
    ['subscribers', 'subscribersMax'],
  ] as const;
  if (loads.length < 2 || loads.some(({ waitsMax }) => waitsMax === undefined)) return undefined;
  for (const [used, most] of kinds) {
    const limits = loads.map((load) => load[most] ?? 0).sort((a, b) => a - b);
    const room = limits.slice(0, -1).reduce((sum, limit) => sum + limit, 0);
    const count = loads.reduce((sum, load) => sum + (load[used] ?? 0), 0);
    if (count > room)
      return `${String(count)} nodes wait for changes, but if a member fails, the others can hold only ${String(room)}: add memory or a learner, or raise limits.max_subscribers and max_connections`;
  }
  return undefined;
}

export function takeoverWatch(
  member: OtherMembersOptions & { readonly alarms: Alarms },
  own: () => Load,
): LeaderJob {
  let timer: NodeJS.Timeout | undefined;
  const check = async (): Promise<void> => {
    const others = await Promise.all(
      otherMembers(member).map((ask) => ask(journal.ClusterServiceDefinition.getBootLoad, {})),
    );
    const message = timer && lackOfRoom([own(), ...others.filter((load) => load !== undefined)]);
    if (message === undefined) member.alarms.clear(ALARM);
    else member.alarms.raise(ALARM, message);
  };
  return {
    start: () => (timer ??= setInterval(() => void check(), CHECK_EVERY_MS).unref()),
    stop: () => {
      clearInterval(timer);
      timer = undefined;
      member.alarms.clear(ALARM);
    },
  };
}
