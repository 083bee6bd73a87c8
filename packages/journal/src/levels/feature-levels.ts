/**
 * The feature level of the cluster: the newest commands, snapshots and files that all members can read. A level is a
 * version of the rules of journal-state. Every command contains its level, so the first one at a higher level commits it.
 * See docs/operations/upgrading.md.
 */
import { RULES_NEWEST } from '@pact-journal/journal-state';
import type { PeerFeatures } from '@pact-journal/raft-grpc/internal/peers';

/** The levels of the two releases that announce none. */
export const FIRST_LEVEL = 0;
export const SECOND_LEVEL = 3;

/** The announcement of a member, and its connection. */
export interface MemberLevel {
  readonly id: number;
  readonly version: string;
  /** The highest level that it can read. Undefined if it has not connected since this member started. */
  readonly level: number | undefined;
  readonly holds: boolean;
  readonly isConnected: boolean;
  /** How its level rises, if an upgrade is not enough. */
  readonly advice?: string;
}

export interface FeatureLevelsOptions {
  readonly self: Pick<MemberLevel, 'id' | 'version' | 'holds'>;
  /** Returns the level of the applied commands. */
  readonly applied: () => number;
  /** Returns true if the cluster has a group id. The first release cannot found such a cluster. */
  readonly hasGroupId: () => boolean;
}

export class FeatureLevels {
  readonly self: MemberLevel;
  readonly #options: FeatureLevelsOptions;
  /** The level that this member has chosen as the leader. Its first command might not be applied yet. */
  #chosen = FIRST_LEVEL;

  constructor(options: FeatureLevelsOptions) {
    this.#options = options;
    this.self = { ...options.self, level: RULES_NEWEST, isConnected: true };
  }

  /** The level at which this member writes. */
  get current(): number {
    const { applied, hasGroupId } = this.#options;
    const level = Math.max(applied(), this.#chosen);
    return level === FIRST_LEVEL && hasGroupId() ? SECOND_LEVEL : level;
  }

  /** The format of the data directory for this level. Each release refuses the formats of later levels. */
  get directoryFormat(): number {
    const { current } = this;
    if (current === FIRST_LEVEL) return 1;
    return current === SECOND_LEVEL ? 2 : 3;
  }

  /** On the leader: rises to the level that all members share. A member that is away may be downgraded, so it waits for all. */
  raise(members: readonly MemberLevel[]): void {
    if (members.some(({ holds, isConnected }) => holds || !isConnected)) return;
    const shared = Math.min(RULES_NEWEST, ...members.map(({ level }) => level ?? FIRST_LEVEL));
    this.#chosen = Math.max(this.#chosen, shared);
  }

  /** Returns why a peer cannot be in this cluster, or undefined. `isFounding`: this member has no data yet. */
  refusal(id: number, features: PeerFeatures, isFounding: () => boolean): string | undefined {
    const level = levelOf(features);
    const isBehind = level < this.current;
    if (!isBehind && (level > FIRST_LEVEL || !isFounding())) return undefined;
    const theirs = `member ${String(id)} runs version ${features.softwareVersion} with feature level ${String(level)}`;
    const own = `member ${String(this.self.id)} runs version ${this.self.version}`;
    const needs = isBehind
      ? `at feature level ${String(this.current)}`
      : `without data, which needs feature level ${String(SECOND_LEVEL)}`;
    return `${theirs}, but ${own} ${needs}: upgrade member ${String(id)}`;
  }
}

/** Returns the highest level that a peer can read. */
export function levelOf({ level }: PeerFeatures): number {
  return level ?? SECOND_LEVEL;
}

/** Returns what an operator must do before the cluster can reach a level. */
export function stepsToLevel(wanted: number, members: readonly MemberLevel[]): string {
  const steps = members.flatMap(({ id, version, level, holds, isConnected, advice }) => {
    const member = `member ${String(id)}`;
    if (level === undefined) return [`start ${member} with this version`];
    if (level < wanted) return [advice ?? `upgrade ${member} (version ${version})`];
    if (holds) return [`turn off cluster.hold_feature_level on ${member}`];
    return isConnected ? [] : [`start ${member}`];
  });
  return steps.length === 0 ? 'try again in a few seconds' : [...new Set(steps)].join(', ');
}
