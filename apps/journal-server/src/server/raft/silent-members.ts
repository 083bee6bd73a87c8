/** Raises an alarm on the leader while other members do not respond to it. */
import { Durations } from '@pact-journal/raft-core/internal/health';
import { noAnswerReason } from '@pact-journal/rpc-server/internal/network';
import type { Alarm } from '../alarms/alarms.ts';
import { section } from '../alarms/runbook.ts';

/** A restart and an upgrade are faster than this. In milliseconds. */
const SILENT_MS = 60_000;

export interface SilentMember {
  readonly id: number;
  /** The address of its Raft port. */
  readonly address: string;
  /** Why the last connection to it failed. Undefined while it accepts connections. */
  readonly error: string | undefined;
}

export class SilentMembers {
  readonly #durations = new Durations<number>();

  /** `silent` are the members that do not respond now. The alarm names those that have not responded for a while. */
  alarms(silent: readonly SilentMember[], nowMs: number): readonly Alarm[] {
    const sinceMs = this.#durations.lasting(
      silent.map(({ id }) => id),
      nowMs,
      SILENT_MS,
    );
    const lasting = silent.filter(({ id }) => sinceMs.has(id));
    if (lasting.length === 0) return [];
    const reasons = lasting.map((member) => `no response from member ${String(member.id)}: ${why(member)}`);
    const message = `${reasons.join('; ')}. If a machine is lost, replace its member: see ${section('A member is dead')}`;
    return [{ code: 'memberSilent', message, since: new Date(Math.min(...sinceMs.values())) }];
  }
}

function why({ address, error }: SilentMember): string {
  return error === undefined
    ? `${address} accepts connections, but sends no messages: restart this member, and check that it can connect to the others`
    : noAnswerReason(error, address);
}
