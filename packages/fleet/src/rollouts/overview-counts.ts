/** Reduces the views of `status`, `node status` and `updates --security` to numbers. Their amount does not depend on the fleet. */
import type { JournalState } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { GAP_REASONS, type SiteStatus } from '@pact-journal/journal-state/internal/effect';
import { runWithPauses } from '@pact-journal/journal/internal/member';
import { conditionOf, CONDITIONS, type NodeFacts } from '../contacts/condition.ts';
import type { FleetHost } from '../host.ts';
import type { SecurityBacklog } from '../reports/updates/security-backlog.ts';
import type { UpdateFacts } from '../reports/updates/updates.ts';
import { overview, type OverviewSources } from './overview.ts';

export type LabelCounts = Record<string, number>;

export interface OverviewCounts {
  /** `stuck` is missing until this leader has looked at all open rollouts. */
  readonly changes: LabelCounts;
  readonly sites: ReadonlyMap<string, LabelCounts>;
  readonly nodes: LabelCounts;
  readonly security: SecurityBacklog;
  readonly silentMembers: number;
}

export interface CountSources extends OverviewSources {
  readonly updates: UpdateFacts;
}

/** Any operator can create sites, so further ones share a label. */
const SITES_MAX = 20;
const OTHER_SITES = '(other)';
const NODE_LABELS = [...CONDITIONS, 'set-aside', 'rebooting', 'never-seen'] as const;

const zeros = (names: readonly string[]): LabelCounts => Object.fromEntries(names.map((name) => [name, 0]));

function add(counts: LabelCounts, name: string, count = 1): void {
  counts[name] = (counts[name] ?? 0) + count;
}

function countSites(sites: readonly SiteStatus[]): ReadonlyMap<string, LabelCounts> {
  const found = new Map<string, LabelCounts>();
  for (const { in_effect, name, others } of sites.toSorted((a, b) => b.node_count - a.node_count)) {
    const label = found.size < SITES_MAX ? name : OTHER_SITES;
    const counts = found.get(label) ?? zeros(GAP_REASONS);
    add(counts, 'in-effect', in_effect);
    for (const { count, reason } of others) add(counts, reason, count);
    found.set(label, counts);
  }
  return found;
}

/** Separates the nodes whose silence is expected, and those that only a rollout has found faulty. */
function* countNodes(
  { rollouts }: JournalState,
  nodes: readonly NodeFacts[],
  updates: UpdateFacts,
): Steps<LabelCounts> {
  const { open, returning } = rollouts.facts;
  const labelOf = (facts: NodeFacts): (typeof NODE_LABELS)[number] => {
    const { condition } = conditionOf({ ...facts, asideIn: undefined });
    const { booted_version, drift, node_id } = facts.summary;
    const places = open.flatMap(({ reached }) => reached.get(node_id) ?? []);
    if (condition !== 'silent')
      return condition !== 'failed' && facts.asideIn !== undefined ? 'set-aside' : condition;
    const reboots =
      places.some(({ boot, result }) => boot && result === undefined) ||
      returning.some(({ reached }) => reached.get(node_id)?.bootBack);
    if (reboots) return 'rebooting';
    // A restart of the members loses the contacts, but not the reports.
    return (facts.contact ?? booted_version ?? drift) !== undefined || updates.hasReported(node_id)
      ? 'silent'
      : 'never-seen';
  };
  const counts = zeros(NODE_LABELS);
  for (const facts of nodes) {
    if (!facts.isDecommissioned) add(counts, labelOf(facts));
    yield;
  }
  return counts;
}

export async function countOverview(
  member: FleetHost,
  { driver, fleet, updates }: CountSources,
): Promise<OverviewCounts> {
  const seen = await fleet.all();
  const isJudged = member.journal().rollouts.facts.open.every((each) => driver.verdictOf(each));
  const { changes, sites } = await overview(member, { driver, fleet: { all: () => Promise.resolve(seen) } });
  const troubles = zeros(['reverted', 'paused', ...(isJudged ? ['stuck'] : [])]);
  for (const { trouble } of changes) add(troubles, trouble);
  return {
    changes: troubles,
    sites: countSites(sites),
    nodes: await runWithPauses(countNodes(member.journal(), seen.nodes, updates)),
    security: await runWithPauses(updates.backlog()),
    silentMembers: seen.silentMembers.length,
  };
}
