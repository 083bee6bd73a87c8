/** Connects the feature level to the Raft node, its transport and its state. */
import {
  type CommandEnvelope,
  type CommandResult,
  RULES_NEWEST,
  type JournalState,
} from '@pact-journal/journal-state';
import { type NotLeaderError, type RaftNode } from '@pact-journal/raft-core';
import type { FeatureOptions } from '@pact-journal/raft-grpc/internal/peers';
import { checkForFirstLeader, commandAtLevel } from './command-at-level.ts';
import { FeatureLevels, FIRST_LEVEL, type MemberLevel } from './feature-levels.ts';

/** The group id that raft-core reports for a cluster that the first release has founded. */
export const UNNAMED_GROUP = 'unnamed';

export class GroupLevel {
  readonly levels: FeatureLevels;
  /** What the transport announces to the other members, and which members it refuses. */
  readonly announcement: FeatureOptions;
  readonly #machine: { readonly state: JournalState };
  #node: RaftNode<CommandResult> | undefined;
  #describe: (id: number) => MemberLevel = (id) => ({
    id,
    version: '',
    level: undefined,
    holds: false,
    isConnected: false,
  });

  /** `groupId`: returns the group id in the newest snapshot. */
  constructor(
    self: Pick<MemberLevel, 'id' | 'version' | 'holds'>,
    machine: { readonly state: JournalState },
    groupId: () => string | undefined,
  ) {
    this.#machine = machine;
    this.levels = new FeatureLevels({
      self,
      applied: () => machine.state.level.applied,
      hasGroupId: () => (groupId() ?? UNNAMED_GROUP) !== UNNAMED_GROUP,
    });
    const isFounding = (): boolean => this.#node?.status().participation.waiting === 'bootstrapping';
    this.announcement = {
      level: RULES_NEWEST,
      holds: self.holds,
      refusal: (peer, features) => this.levels.refusal(peer, features, isFounding),
    };
  }

  /** Call it when the node has started. The storage and the transport need the level before that. `describe` also gets the own ID. */
  attach(node: RaftNode<CommandResult>, describe: (id: number) => MemberLevel): void {
    this.#node = node;
    this.#describe = describe;
  }

  member(id: number): MemberLevel {
    return this.#describe(id);
  }

  members(): readonly MemberLevel[] {
    return this.#node?.status().members.map(({ id }) => this.member(id)) ?? [];
  }

  /**
   * Returns the envelope as this member can propose it. Throws `RpcError` if it needs a higher level. `elsewhere` is the
   * leader, unless this member leads.
   */
  writable(envelope: CommandEnvelope, elsewhere: NotLeaderError | undefined): CommandEnvelope {
    const level = this.levels.current;
    const members = (): readonly MemberLevel[] => this.members();
    if (elsewhere === undefined || level > FIRST_LEVEL)
      return commandAtLevel(envelope, level, this.#machine.state, members);
    // The first release would ignore a part of a forwarded request that it does not know, instead of refusing it.
    const { leaderId } = elsewhere;
    if (leaderId !== 0 && this.member(leaderId).level === FIRST_LEVEL)
      checkForFirstLeader(envelope.command, members);
    // Only the leader has the present state, which the form of the command depends on.
    throw elsewhere;
  }
}
