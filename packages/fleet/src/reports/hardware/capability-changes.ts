/** Turns changed facts into CapabilityChange entries. An entry has all facts, so it is the basis of the next one. */
import {
  changedFacts,
  FACT_NAMES,
  factsIn,
  parseFacts,
  type HardwareFacts,
} from '@pact-journal/host-capture/internal/readers';
import {
  emptyDelta,
  scopeOfNodes,
  SYSTEM_IDENTITY,
  type ConfigEntry,
  type JournalState,
  type NewConfigEntry,
} from '@pact-journal/journal-state';
import type { FactRow } from './fact-table.ts';

const PREFIX = 'facts.';
/** The next change of a flapping node waits. */
const CHANGES_PER_DAY_MAX = 6;
const DAY_MS = 86_400_000;

const factsOf = ({ state_delta }: ConfigEntry): HardwareFacts | undefined =>
  parseFacts(
    Object.fromEntries(state_delta?.kernel.map(({ key, value }) => [key.slice(PREFIX.length), value]) ?? []),
  );

/** Nodes with the same change share an entry. `settled`: the nodes whose facts the journal has already. */
export function* capabilityChanges(
  state: JournalState,
  rows: ReadonlyMap<string, FactRow>,
  nowMs: number,
): Generator<
  void,
  { readonly entries: readonly NewConfigEntry[]; readonly settled: ReadonlySet<string> },
  undefined
> {
  const changes = new Map<string, readonly [HardwareFacts, HardwareFacts, string[]]>();
  const settled = new Set<string>();
  const timeOf = (entry: ConfigEntry | undefined): number =>
    state.times.msOf(entry?.sequence ?? -1) ?? -Infinity;
  for (const [Node, { first, text, atMs }] of rows) {
    const recent: ConfigEntry[] = [];
    const filter = { scope: { Node }, author: SYSTEM_IDENTITY.principal, limit: CHANGES_PER_DAY_MAX };
    for (const entry of state.search.entrySteps({ ...filter, entry_types: ['CapabilityChange'] })) {
      if (entry !== undefined) recent.unshift(entry);
      yield;
    }
    const [before, after] = [(recent[0] && factsOf(recent[0])) ?? factsIn(first), factsIn(text)];
    if (before === undefined || after === undefined || changedFacts(before, after).length === 0)
      settled.add(Node);
    // A new leader can have an older report than the one behind the last entry.
    else if (atMs > timeOf(recent[0]) && nowMs - timeOf(recent[CHANGES_PER_DAY_MAX - 1]) > DAY_MS) {
      const key = JSON.stringify([before, after]);
      if (changes.get(key)?.[2].push(Node) === undefined) changes.set(key, [before, after, [Node]]);
    }
  }
  return { entries: Array.from(changes.values(), (change) => entryOf(...change)), settled };
}

function entryOf(before: HardwareFacts, after: HardwareFacts, nodes: readonly string[]): NewConfigEntry {
  const changed = changedFacts(before, after);
  const kernel = [...FACT_NAMES].sort().map((name) => ({
    action: changed.includes(name) ? ('Modify' as const) : ('Add' as const),
    key: PREFIX + name,
    previous: changed.includes(name) ? String(before[name]) : null,
    value: String(after[name]),
  }));
  return {
    author: SYSTEM_IDENTITY,
    emergency_reason: null,
    entry_type: 'CapabilityChange',
    message: changed.map((name) => `${name}: ${String(before[name])} -> ${String(after[name])}`).join('; '),
    parent: null,
    policy_ref: null,
    scope: scopeOfNodes(nodes),
    state_delta: { ...emptyDelta(), kernel },
    ttl_seconds: null,
  };
}
