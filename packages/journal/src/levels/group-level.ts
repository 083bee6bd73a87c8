/** Connects the feature level to the Raft node, its transport and its state. */
import { type CommandResult, RULES_NEWEST, type JournalState } from '@pact-journal/journal-state';
import { type RaftNode } from '@pact-journal/raft-core';
import type { FeatureOptions } from '@pact-journal/raft-grpc/internal/peers';
import { FeatureLevels, type MemberLevel } from './feature-levels.ts';

export class GroupLevel {
  readonly levels: FeatureLevels;
  /** What the transport announces to the other members, and which members it refuses. */
  readonly announcement: FeatureOptions;
  #node: RaftNode<CommandResult> | undefined;
  #describe: (id: number) => MemberLevel = (id) => ({
    id,
    version: '',
    level: undefined,
    holds: false,
    isConnected: false,
  });

  constructor(
    self: Pick<MemberLevel, 'id' | 'version' | 'holds'>,
    machine: { readonly state: JournalState },
  ) {
    this.levels = new FeatureLevels({
      self,
      applied: () => machine.state.level.applied,
    });
    this.announcement = {
      level: RULES_NEWEST,
      holds: self.holds,
      refusal: (peer, features) => this.levels.refusal(peer, features),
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
}
