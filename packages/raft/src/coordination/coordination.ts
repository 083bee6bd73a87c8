import type { RaftMember } from '../raft-member.ts';
import { CoordinationClient } from './coordination-client.ts';
import type { StopOptions } from './coordination-client.ts';
import type { Group } from './group.ts';
import type { SessionExpiry } from './session-expiry.ts';
import type { SessionKeeper } from './session-keeper.ts';
import type { Answer } from './state/commands.ts';

/** The parts of a {@link Coordination}. */
export interface CoordinationParts {
  readonly member: RaftMember<Answer>;
  readonly group: Group;
  readonly sessions: SessionKeeper;
  readonly expiry: SessionExpiry;
}

/** A {@link CoordinationClient} that is also a member of the group. {@link startCoordination} creates it. */
export class Coordination extends CoordinationClient {
  /** The member of the group: its status, its events, and changes of the members. */
  readonly member: RaftMember<Answer>;
  readonly #expiry: SessionExpiry;

  constructor(parts: CoordinationParts) {
    super(parts.group, parts.sessions, (signal) => {
      parts.expiry.stop();
      return parts.member.stop({ signal });
    });
    this.member = parts.member;
    this.#expiry = parts.expiry;
  }

  /** Like `stop`, but also removes this member from the group. See {@link RaftMember.leave}. */
  async leave(options: StopOptions = {}): Promise<void> {
    await this.drain('leave', options);
    this.#expiry.stop();
    await this.member.leave({ signal: options.signal, onWait: options.onWait });
  }
}
