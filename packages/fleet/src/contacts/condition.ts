/** Decides how a compute node is doing. It is `current` only if a member has recently heard from it. */
import { status } from '@grpc/grpc-js';
import {
  decodeCheck,
  isAbout,
  reasonIn,
  summaryOf,
  type ReasonCode,
} from '@pact-journal/boot-files/internal/protocol';
import type { journal } from '@pact-journal/journal-proto';
import type { NodeSummary } from '@pact-journal/journal-state';
import { rolloutName } from '@pact-journal/journal-state/internal/rollouts';
import type { OutputFilter } from '../requests/node-output.ts';

export const CONDITIONS = ['current', 'outdated', 'drifted', 'failed', 'silent'] as const;
export type Condition = (typeof CONDITIONS)[number];

/** Nodes without an agent report every hour. */
export const WITHIN_MS = 2 * 3_600_000;

export interface NodeFacts {
  readonly summary: NodeSummary;
  /** The newest entry that changed its configuration, or -1. */
  readonly version: number;
  readonly isDecommissioned: boolean;
  /** The newest contact with any member. */
  readonly contact: journal.NodeContact | undefined;
  /** The status code with which its last boot was refused. */
  readonly bootRefusal?: number | undefined;
  /** The rollout whose wave contains it. */
  readonly rollout?: number | undefined;
  /** A rollout whose commit or undo it gets only after a drain. */
  readonly heldBy?: number | undefined;
  /** A rollout that has set it aside. An observer can cause that although the node's own check passes. */
  readonly asideIn?: number | undefined;
}

export interface NodeCondition {
  readonly condition: Condition;
  /** It contains no time, so that many nodes share it. */
  readonly reason: string;
}

const REFUSALS: Readonly<Record<number, string>> = {
  [status.PERMISSION_DENIED]: 'it asked for another node or virtual cluster',
  [status.NOT_FOUND]: 'it has no virtual cluster, or asked for an unknown one',
  [status.RESOURCE_EXHAUSTED]: 'the member was overloaded',
  [status.FAILED_PRECONDITION]: 'its configuration is too large',
  [status.UNAVAILABLE]: 'the member could not serve it',
};
/** The members answer at different moments, so a refusal must be this much newer than a boot at another member. */
const REFUSAL_LEAD_MS = 1_500;

/** Problems of `pact-node` that only postpone a change. */
const POSTPONED: readonly ReasonCode[] = ['needsReboot', 'emergency', 'starting'];

/** A node without a lasting connection is silent if it has not booted or reported within `withinMs`. */
export function conditionOf(
  facts: NodeFacts,
  withinMs = WITHIN_MS,
  filter: OutputFilter = (_, text) => summaryOf(text),
): NodeCondition {
  const { summary, version, contact, bootRefusal: code } = facts;
  if (facts.isDecommissioned) return { condition: 'silent', reason: 'decommissioned' };
  if (code !== undefined)
    return { condition: 'silent', reason: `boot refused: ${REFUSALS[code] ?? status[code] ?? code}` };
  if (contact === undefined) return { condition: 'silent', reason: 'no contact since the members started' };
  if (contact.hasLeft) return { condition: 'silent', reason: 'its connection has ended' };
  if (contact.agoMs > withinMs) return { condition: 'silent', reason: 'no recent boot or report' };

  const failure = contact.problems.find((text) => !POSTPONED.includes(reasonIn(text).code));
  if (failure !== undefined) return { condition: 'failed', reason: filter(summary.node_id, failure) };
  if (facts.asideIn !== undefined)
    return { condition: 'failed', reason: `${rolloutName(facts.asideIn)}: set aside` };
  // A node also reports each postponed change as a difference.
  const { drift, config_state: state } = summary;
  const isPostponed = (name: string): boolean => contact.problems.some((text) => isAbout(text, name));
  const manual = drift?.first.find((name) => !isPostponed(name));
  if (manual !== undefined) return { condition: 'drifted', reason: `${manual} differs` };
  const [postponed] = contact.problems;
  if (postponed !== undefined) return { condition: 'outdated', reason: filter(summary.node_id, postponed) };
  if (state === 'Drifted') return { condition: 'drifted', reason: '' };

  const lacksEntry = (contact.entryCount ?? 0) <= version;
  if (contact.follows)
    return lacksEntry || contact.lacksRendering
      ? { condition: 'outdated', reason: 'still applying' }
      : appliedCondition(facts);
  if (
    contact.subscribes === true &&
    (contact.entryCount ?? summary.booted_version) === undefined &&
    lacksEntry
  )
    return { condition: 'outdated', reason: 'no boot since the members started' };
  // A node without an agent also fetches its configuration to compare it, so its report counts more.
  const isOutdated = summary.booted_version === undefined ? lacksEntry : summary.outdated === true;
  return isOutdated
    ? { condition: 'outdated', reason: 'changed since its boot' }
    : { condition: 'current', reason: '' };
}

/** A node in a wave has a change that can still be undone, so the reason names the rollout. */
function appliedCondition({ contact, heldBy, rollout }: NodeFacts): NodeCondition {
  if (heldBy !== undefined) return { condition: 'outdated', reason: `${rolloutName(heldBy)}: waiting` };
  if (rollout === undefined) return { condition: 'current', reason: '' };
  const check = decodeCheck(contact?.rolloutCheck ?? '');
  const state = check?.rollout === rollout ? check.state : 'checking';
  return { condition: state === 'failed' ? state : 'current', reason: `${rolloutName(rollout)}: ${state}` };
}

/** Returns the contact that says more about the present. A node that has moved is known to several members. */
export function newerContact(
  one: journal.NodeContact,
  other: journal.NodeContact | undefined,
): journal.NodeContact {
  if (other === undefined) return one;
  if (one.agoMs === other.agoMs && one.follows !== other.follows) return one.follows ? one : other;
  // After a quick reboot, the former member still counts the node as connected.
  const [oneMs, otherMs] =
    one.pollAgoMs === undefined || other.pollAgoMs === undefined
      ? [one.agoMs, other.agoMs]
      : [one.pollAgoMs, other.pollAgoMs];
  const isNewer = oneMs === otherMs ? (one.entryCount ?? 0) > (other.entryCount ?? 0) : oneMs < otherMs;
  const [newer, older] = isNewer ? [one, other] : [other, one];
  // An agent can boot from one member and subscribe at another.
  const hasLaterBoot = !newer.follows && (older.entryCount ?? 0) > (newer.entryCount ?? 0);
  const { bootAgoMs, bootRefusal } = bootAge(older) < bootAge(newer) ? older : newer;
  return { ...newer, entryCount: (hasLaterBoot ? older : newer).entryCount, bootAgoMs, bootRefusal };
}

const bootAge = ({ bootAgoMs = Infinity, bootRefusal }: journal.NodeContact): number =>
  bootAgoMs + (bootRefusal === undefined ? 0 : REFUSAL_LEAD_MS);
