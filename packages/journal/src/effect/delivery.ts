/** Decides whether a proposed change becomes a rollout, from the policies and from the nodes that are running. */
import type { ComputeNodeId, JournalState } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import type { DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import {
  asksForRolling,
  POLICY_ADVICE,
  rollingPlanOf,
  strictPlanOf,
  type ChangeDelivery,
} from '@pact-journal/journal-state/internal/rollouts';
import type { Compared, Reader } from './describe.ts';
import { hostsOf, nodesAmong } from './findings.ts';
import { managesPackages, type NodeContacts } from './notes.ts';
import { refusalOf } from './rollout-notes.ts';
import { changesOf, hasRunningRollouts, overlapOf } from './running-rollouts.ts';

const UNPROTECTED = `nothing will be reverted if this change breaks a node: ${POLICY_ADVICE}`;

/**
 * Returns a test whether a node runs pact-node, or may do so. If a member did not answer, or if this one `hasJustStarted`, a node that
 * has reported before can be running without a known contact.
 */
export const runningIn =
  (state: JournalState, contacts: NodeContacts, hasJustStarted: boolean) =>
  (id: ComputeNodeId): boolean => {
    const contact = contacts.get(id)?.contact;
    if (contact?.follows === true || contact?.lastPoll !== undefined)
      return !contact.hasLeft || contacts.isPartial === true;
    if (contact?.subscribes === true) return false;
    return (
      (contacts.isPartial === true || (hasJustStarted && contact === undefined)) &&
      state.reports.of(id).booted_version !== undefined
    );
  };

/** Returns true if the change turns on `manage_packages` for a node that has packages and the policy `rollout`. */
const startsInstalling = ({ before, after }: Compared, Node: ComputeNodeId): boolean =>
  !managesPackages(before, Node) &&
  managesPackages(after, Node) &&
  [before, after].some(
    ({ version }) => version.policy(version.assignment(Node) ?? '').rollout !== undefined,
  ) &&
  after.version
    .config({ Node })
    .layers.some((layer) => layer.keys('packages').some((key) => Boolean(layer.get('packages', key))));

/** Only nodes whose values change join a wave. Returns a refusal if a virtual cluster would install packages without any of these `canaries`. */
function* untriedPackages(
  compared: Compared,
  canaries: ReadonlySet<ComputeNodeId>,
  isAvailable: (id: ComputeNodeId) => boolean,
): Steps<string | undefined> {
  const { after, changes, findings } = compared;
  if (changes.every(({ change, policy }) => (change?.policies ?? policy) === undefined)) return undefined;
  const tried = new Set(Array.from(canaries, (id) => after.version.assignment(id)));
  const untried = yield* nodesAmong(
    findings.needs.get('package')?.whom ?? [],
    (id) => isAvailable(id) && !tried.has(after.version.assignment(id)) && startsInstalling(compared, id),
  );
  if (untried.size === 0) return undefined;
  const { nodes } = yield* hostsOf(untried);
  return `with manage_packages, ${nodes} would install and remove the declared packages at once, without a rollout: pass --now to accept that`;
}

/** Returns the plan of the rollout, or the reason why there is none. */
export function* deliveryOf(
  { state, rights, supersedes = false }: Reader,
  compared: Compared,
  options: DeliveryOptions,
  isRunning: (id: ComputeNodeId) => boolean,
): Steps<ChangeDelivery> {
  const { after, before, findings } = compared;
  const changes =
    hasRunningRollouts(state) || !rights.readsEverything ? yield* changesOf(state, compared.changes) : [];
  const { overlaps, alreadyIn } = yield* overlapOf(
    state,
    changes,
    state.rollouts.active.filter(({ plan }) => supersedes || plan.rolling !== undefined),
  );
  if (
    alreadyIn !== undefined &&
    compared.changes.every(
      ({ entry_type, proposal, ttl_seconds = null }) =>
        entry_type === 'Commit' && proposal === undefined && ttl_seconds === null,
    )
  )
    return { has_policy: true, already_in: alreadyIn };

  // The comparison lacks the nodes that the caller cannot read, and those on which the change only takes back another rollout.
  // A rollout can also hide the change from a node, but only until it is reverted.
  const unseen = changes
    .flatMap((change) => state.review.nodesSeeing(change))
    .filter((id) => overlaps || !before.isReadable(id) || state.rollouts.deviationsOf(id).length > 0);
  // A registered node without a virtual cluster gets the global configuration.
  const isRegistered = (id: ComputeNodeId): boolean =>
    (state.registry.get(id)?.state ?? 'Revoked') !== 'Revoked';
  const nodes = yield* nodesAmong(
    [...findings.affected, ...unseen],
    (id) => after.version.assignment(id) !== undefined || (options.is_removal !== true && isRegistered(id)),
  );
  const vclusters = new Set<string | undefined>();
  for (const id of nodes) {
    vclusters.add(before.version.assignment(id)).add(after.version.assignment(id));
    yield;
  }
  const policies = [...vclusters]
    .filter((id) => id !== undefined)
    // A change that turns rollouts on or off is a rollout itself.
    .map((id) =>
      after.version.policy(id).rollout === undefined ? state.policy(id) : after.version.policy(id),
    );
  const has_policy =
    nodes.size === 0
      ? state.review.hasRolloutPolicy()
      : policies.some(({ rollout }) => rollout !== undefined);
  const running = yield* nodesAmong(nodes, isRunning);
  const isAvailable = (id: ComputeNodeId): boolean => isRunning(id) && state.nodeState(id) !== 'Emergency';
  const available = yield* nodesAmong(running, isAvailable);
  const untried = yield* untriedPackages(compared, available, isAvailable);
  if (untried !== undefined) return { has_policy: true, refusal: untried };
  if (!has_policy && !asksForRolling(options))
    return {
      has_policy,
      ...(available.size > 0 && options.waves === undefined && { note: UNPROTECTED }),
      ...(options.waves !== undefined && { plan: strictPlanOf(options, nodes.size) }),
    };
  if (has_policy && options.waves === undefined) {
    if (nodes.size === 0) return { has_policy };
    const mustWait =
      (overlaps && !supersedes) ||
      [...vclusters].some((id) => id !== undefined && state.policy(id).required_rollout !== undefined);
    const reason =
      running.size > 0
        ? available.size > 0
          ? undefined
          : 'all of its running nodes are in an emergency'
        : mustWait
          ? undefined
          : 'no affected node runs pact-node now';
    // Nothing would drain or reboot the nodes that return from an emergency, or from the reboot of another rollout.
    const isRebooting = (id: ComputeNodeId): boolean => state.rollouts.dutyOf(id).reboot !== undefined;
    const needsTurns =
      reason !== undefined &&
      (options.reboot === true || options.drain === true) &&
      (running.size > 0 || (yield* nodesAmong(nodes, isRebooting)).size > 0);
    if (reason !== undefined && !needsTurns)
      return { has_policy, note: `this change takes effect at once, without a rollout, because ${reason}` };
  }
  const plan = rollingPlanOf(policies, options, nodes.size);
  const refusal = yield* refusalOf(compared, plan, (id) => available.has(id));
  return { has_policy, plan, ...(refusal !== undefined && { refusal }) };
}
