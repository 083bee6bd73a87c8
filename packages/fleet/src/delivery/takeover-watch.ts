/** On the leader: raises an alarm if the other members could not take over the waiting nodes of one member. */
import { journal } from '@pact-journal/journal-proto';
import type { LeaderJob } from '@pact-journal/journal/internal/member';
import type { FleetAlarm, FleetHost } from '../host.ts';
import { otherMembers, type OtherMembersOptions } from '../requests/other-members.ts';
import { repeat } from '../timers.ts';

const CHECK_EVERY_MS = 10_000;

type Load = Pick<journal.GetBootLoadResponse, 'subscribers' | 'subscribersMax' | 'waits' | 'waitsMax'>;

/** `loads`: of the members that answer. */
export function lackOfRoom(loads: readonly Load[]): string | undefined {
  const kinds = [
    ['waits', 'waitsMax'],
    ['subscribers', 'subscribersMax'],
  ] as const;
  if (loads.length < 2) return undefined;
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
  host: OtherMembersOptions & Pick<FleetHost, 'timers'>,
  own: () => Load,
): Required<LeaderJob> & { readonly alarms: () => readonly FleetAlarm[] } {
  let endChecks: (() => void) | undefined;
  let alarm: FleetAlarm | undefined;
  const check = async (): Promise<void> => {
    const others = await Promise.all(
      otherMembers(host).map((ask) => ask(journal.ClusterServiceDefinition.getBootLoad, {})),
    );
    const message = endChecks && lackOfRoom([own(), ...others.filter((load) => load !== undefined)]);
    const since = alarm?.since ?? new Date(host.timers.wallMs());
    alarm = message === undefined ? undefined : { code: 'noRoomForNodes', message, since };
  };
  return {
    alarms: () => (alarm === undefined ? [] : [alarm]),
    start: () => (endChecks ??= repeat(host.timers, CHECK_EVERY_MS, () => void check())),
    stop: () => {
      endChecks?.();
      endChecks = undefined;
      alarm = undefined;
    },
  };
}
