/**
 * The feature level of the cluster: the newest commands, snapshots and files that all members can read. A level is a
 * version of the rules of journal-state. Every command contains its level, so the first one at a higher level commits it.
 * See docs/operations/upgrading.md.
 */
import { RULES_NEWEST } from '@pact-journal/journal-state';
import { OLDEST_RELEASE } from '@pact-journal/journal-state/internal/commands';
import type { PeerFeatures } from '@pact-journal/raft-grpc/internal/peers';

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
}

export class FeatureLevels {
  readonly self: MemberLevel;
  readonly #options: FeatureLevelsOptions;
  /** The level that this member has chosen as the leader. Its first command might not be applied yet. */
  #chosen = 0;

  constructor(options: FeatureLevelsOptions) {
    this.#options = options;
    this.self = { ...options.self, level: RULES_NEWEST, isConnected: true };
  }

  /** The level at which this member writes. */
  get current(): number {
    return Math.max(OLDEST_RELEASE.level, this.#options.applied(), this.#chosen);
  }

  /** False while the data is still as an old release has written it. A member that was upgraded alone can then go back. */
  get hasRisen(): boolean {
    return Math.max(this.#options.applied(), this.#chosen) >= OLDEST_RELEASE.level;
  }

  /** On the leader: rises to the level that all members share. A member that is away may be downgraded, so it waits for all. */
  raise(members: readonly MemberLevel[]): void {
    const mayRise = members.every(({ holds, isConnected }) => isConnected && !holds);
    const shared = mayRise ? Math.min(RULES_NEWEST, ...members.map(({ level = 0 }) => level)) : 0;
    this.#chosen = Math.max(this.current, shared);
  }

  /** Returns why a peer cannot be in this cluster, or undefined. */
  refusal(id: number, { level = 0, softwareVersion }: PeerFeatures): string | undefined {
    if (level >= this.current) return undefined;
    const theirs = `member ${String(id)} runs version ${softwareVersion} with feature level ${String(level)}`;
    const own = `member ${String(this.self.id)} runs version ${this.self.version} at feature level ${String(this.current)}`;
    return `${theirs}, but ${own}: upgrade member ${String(id)}`;
  }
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
