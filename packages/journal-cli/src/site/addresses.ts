/** Warns if a change of membership gives several nodes one address. The caller can lack the right to read that: then it prints nothing. */
import type { ComputeNodeId, Declaration, NodeGroup, Scope, VClusterId } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { addressConflicts, type Plan, type Present } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { groupByVCluster } from '../input/assign-nodes.ts';
import { knownNodes } from '../input/known-nodes.ts';
import { all, declarationsOf, readPresent } from './present.ts';

export function warnAboutGroup(context: CliContext, journal: JournalClient, group: NodeGroup): Promise<void> {
  return warnAboutPlan(context, journal, { groups: [group], moves: [], parts: [] });
}

export function warnAboutMove(
  context: CliContext,
  journal: JournalClient,
  nodes: readonly ComputeNodeId[],
  to: VClusterId | null,
): Promise<void> {
  const planOf = ({ assignments }: Present): Plan => ({
    groups: [],
    moves: [...groupByVCluster(nodes.toSorted(), assignments)]
      .map((alike) => ({ from: assignments.get(alike[0] ?? '') ?? null, nodes: alike, to }))
      .filter(({ from }) => from !== to),
    parts: [],
  });
  return warn(context, journal, () => inheritsAddresses(journal, [to]), planOf);
}

/** The items of the plan must be complete. */
export function warnAboutPlan(context: CliContext, journal: JournalClient, plan: Plan): Promise<void> {
  const isPossible = async (): Promise<boolean> => {
    if (plan.parts.some(({ delta }) => delta.network.length > 0)) return true;
    if (plan.groups.length + plan.moves.length === 0) return false;
    // A node that leaves a group gets the interfaces of its virtual cluster.
    const members = (await all(journal.groups())).flatMap(({ name, nodes }) =>
      plan.groups.some((group) => group.name === name) ? nodes : [],
    );
    const known = await knownNodes(journal, members);
    return inheritsAddresses(journal, [...known.values(), ...plan.moves.map(({ to }) => to)]);
  };
  return warn(context, journal, isPossible, () => plan);
}

/** `isPossible` avoids reading the whole journal for the usual sites, in which only nodes declare addresses. */
async function warn(
  { out }: CliContext,
  journal: JournalClient,
  isPossible: () => Promise<boolean>,
  planOf: (present: Present) => Plan,
): Promise<void> {
  const find = async (): Promise<readonly string[]> => {
    if (!(await isPossible())) return [];
    const present = await readPresent(journal);
    return addressConflicts(present, planOf(present));
  };
  // The command itself reports a refusal or an unreachable journal.
  for (const conflict of await find().catch(() => [])) out.warn(conflict);
}

/** Returns true if the global scope, a group or one of these virtual clusters declares an address. */
async function inheritsAddresses(
  journal: JournalClient,
  vclusters: readonly (VClusterId | null)[],
): Promise<boolean> {
  const scopes: readonly Scope[] = [
    'Global',
    ...[...new Set(vclusters)].flatMap((VCluster) => (VCluster === null ? [] : [{ VCluster }])),
  ];
  if ((await all(journal.changes.groupValues())).some(hasAddress)) return true;
  for (const scope of scopes) if ((await declarationsOf(journal, scope)).some(hasAddress)) return true;
  return false;
}

const hasAddress = ({ item, kind }: Declaration): boolean =>
  kind === 'network' && /(?:^|\s)ip6?=(?!dhcp)\S/u.test(item.value ?? '');
