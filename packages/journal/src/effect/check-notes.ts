/** Describes which checks will protect a rollout, and which are likely to have an unknown result. */
import {
  entrySeq,
  type ComputeNodeId,
  type JournalState,
  type VClusterPolicy,
} from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { uncheckedIn } from '@pact-journal/journal-state/internal/reasons';
import { isOutdated, NEEDS_UPGRADE } from '@pact-journal/journal-state/internal/rollouts';
import { SLURM_PATH } from '@pact-journal/journal-state/internal/items';
import type { Compared } from './describe.ts';
import { hostsOf, nodesAmong } from './findings.ts';
import type { NodeContacts, Note } from './notes.ts';

const HOOK = '/etc/pact/hooks/observe';
/** A node reports its unknown checks only in a rollout, so a plan looks at this many earlier ones. */
const ROLLOUTS_MAX = 5;
const NOTES_MAX = 20;

function whyAbsent(state: JournalState, contacts: NodeContacts, id: ComputeNodeId): string | undefined {
  const contact = contacts.get(id)?.contact;
  if (contact?.lastPoll === undefined || contact.hasLeft) return `${id} is not connected`;
  if (state.nodeState(id) === 'Emergency') return `${id} has an emergency`;
  return isOutdated(contact.lastPoll) ? `${id} ${NEEDS_UPGRADE}` : undefined;
}

function policyTexts(
  state: JournalState,
  contacts: NodeContacts,
  { observers = [], required_checks }: VClusterPolicy,
): readonly string[] {
  const texts = required_checks
    ? [`an unknown result pauses the rollout for ${required_checks.join(', ')}`]
    : [];
  if (observers.length === 0) return texts;
  const present = observers.filter((id) => whyAbsent(state, contacts, id) === undefined);
  const hasHook = present.every((Node) =>
    [HOOK, SLURM_PATH].some((path) => state.effectiveItem({ Node }, 'files', path) !== undefined),
  );
  return [
    present.length === 0
      ? `observer is not checked: ${observers.map((id) => whyAbsent(state, contacts, id)).join(', ')}`
      : `${present.join(' or ')} will test a sample of each wave${hasHook ? '' : `, but only if the image has ${HOOK}`}`,
    ...texts,
  ];
}

/** Returns the checks that each node has passed without in a rollout. */
function unknownIn(state: JournalState, id: number): ReadonlyMap<ComputeNodeId, readonly string[]> {
  const unknown = new Map<ComputeNodeId, readonly string[]>();
  for (const sequence of [state.rollouts.notesOf(id), state.rollouts.endOf(id) ?? []].flat()) {
    const mark = state.entry(entrySeq(sequence))?.rollout;
    for (const { nodes, output } of mark?.step === 'start' ? [] : (mark?.failures ?? [])) {
      const checks = uncheckedIn(output).map(({ check }) => check);
      for (const node of checks.length === 0 ? [] : nodes) unknown.set(node, checks);
    }
  }
  return unknown;
}

export function* checkNotes(
  state: JournalState,
  { findings }: Compared,
  contacts: NodeContacts,
): Steps<Note[]> {
  const { review, rollouts } = state;
  const earlier = [];
  for (const id of rollouts.ids.slice(-ROLLOUTS_MAX).reverse()) {
    if (state.entry(entrySeq(rollouts.endOf(id) ?? id))?.rollout?.step === 'complete')
      earlier.push({ id, places: rollouts.places(id), unknown: unknownIn(state, id) });
    yield;
  }
  const [byText, byVCluster] = [new Map<string, Set<ComputeNodeId>>(), new Map<string, readonly string[]>()];
  for (const node of yield* nodesAmong(findings.affected, () => true)) {
    const policy = review.policyOfNode(node);
    if (policy && !byVCluster.has(policy.vcluster_id))
      byVCluster.set(policy.vcluster_id, policyTexts(state, contacts, policy));
    const texts = [...(byVCluster.get(policy?.vcluster_id ?? '') ?? [])];
    const last = earlier.find(({ places }) => places.has(node));
    const checks = last?.unknown.get(node);
    if (last && checks)
      texts.push(
        `${checks.join(', ')} could not be checked last time: see "pact-journal rollout status rollout-${String(last.id)}"`,
      );
    for (const text of texts) byText.set(text, (byText.get(text) ?? new Set<ComputeNodeId>()).add(node));
    yield;
  }
  const notes: Note[] = [];
  for (const [text, nodes] of [...byText].slice(0, NOTES_MAX))
    notes.push({ topic: 'rollout', text, ...(yield* hostsOf(nodes)) });
  return notes;
}
