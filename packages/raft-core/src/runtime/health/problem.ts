/** The types of a member's list of problems. `HealthMonitor` keeps the list. */
import type { NodeId } from '../../core/types.ts';
import type { RaftStatus } from '../status.ts';
import type { Redundancy } from './redundancy.ts';

/** The result of {@link RaftNode.health}. */
export interface NodeHealth {
  /** True if this member can serve: it has joined, a majority responds, and its state is current. Use it for a readiness probe. */
  readonly isReady: boolean;
  /** How many more voters can fail before the group stops. Only the leader counts them, so it is undefined on other members. */
  readonly toleratedFailures: number | undefined;
  /** What is wrong with this member or its group, and what to do. A member can be ready although its group has problems. */
  readonly problems: readonly string[];
}

/** A condition that holds now. */
export interface Problem {
  readonly message: string;
  /** Identifies the problem if its message can change. */
  readonly key?: string;
  /** The errors of calls name a problem with any effect. With `unready`, the member also must get no traffic. */
  readonly effect?: 'delay' | 'unready' | undefined;
  /** True if the member cannot do a leader's work. It then lets the others go first, and hands its leadership over. */
  readonly preventsLeading?: boolean;
  /** How long the problem must last before it causes a warning. Default 0. */
  readonly warnAfterMs?: number;
  /** The text of the warning, if the message needs more context there. */
  readonly warning?: string;
}

export type ProblemSource = (status: RaftStatus) => readonly Problem[];

/** What a package that wraps a node contributes to its problems. */
export interface ProblemHost {
  /** The names of options in advice: the one that lists the members, and those that must be equal in a new group. */
  readonly optionNames: { readonly members: string; readonly founding: string };
  /** The option with which this member has restored a backup. An empty directory would get that backup again. */
  readonly restoreOption?: string | undefined;
  /** False if the host has its own advice for failed calls. */
  readonly explainsCalls: boolean;
  /** True if equal states always have equal snapshots. */
  readonly hasExactSnapshots?: boolean;
  /** Rejects if the leader does not respond in time. */
  readonly askLeader?: (leader: NodeId, timeoutMs: number) => Promise<Redundancy | undefined>;
  /** Returns true if a member runs, but refuses the connection. */
  readonly isRefusedBy?: (member: NodeId) => boolean;
  /** Returns further reasons why there is no leader. */
  readonly whyNoLeader?: (status: RaftStatus) => readonly (string | false | undefined)[];
  /** Returns why the group does not accept this member. That replaces all other reasons why it knows no leader. */
  readonly whyExcluded?: () => string | undefined;
  readonly isStopping?: () => boolean;
}

/** The list, as the packages that wrap a node see it. */
export interface ProblemList {
  configure(host: Partial<ProblemHost>): void;
  add(source: ProblemSource): void;
  /** Warns of new problems now, instead of within a second. */
  report(): void;
  /** Returns the problems that make calls wait or fail, or undefined if there are none. */
  explain(): string | undefined;
  /** Describes a state machine that hangs, or returns undefined. */
  stall(): string | undefined;
  /** Returns undefined unless this member leads. */
  redundancyAsLeader(): Redundancy | undefined;
}

export function listMembers(ids: readonly NodeId[]): string {
  return `member ${ids.join(' and member ')}`;
}
