/** Tries the entry of `set`, `commit` and similar commands before it is committed. */
import { nodesIn, scopeOfNodes, type NewConfigEntry, type StateDelta } from '@pact-journal/journal-state';
import type { ChangePart } from '@pact-journal/journal-state/internal/commands';
import type { JournalClient } from '@pact-journal/journal-client';
import { isSiteConfigError } from '@pact-journal/site-config';
import type { NewFiles } from '@pact-journal/site-config/internal/files';
import {
  deltaFrom,
  itemsIn,
  NOTHING_PRESENT,
  type Present,
  type Rehearsal,
} from '@pact-journal/site-config/internal/plan';
import { withWholeInterfaces } from '../input/network-attributes.ts';
import { rehearseOn, type RehearsalFlags } from './omissions.ts';
import { readNarrower, readPresent, seesOtherNodes } from './present.ts';
import { overrideWarnings } from './overrides.ts';

type Entry = NewConfigEntry & { readonly state_delta: StateDelta };

export interface RehearsedEntries extends Pick<Rehearsal, 'objections' | 'omissions'> {
  /** One entry per set of nodes that get the same values. */
  readonly entries: readonly NewConfigEntry[];
  /** Warnings of items that a narrower scope hides. */
  readonly hidden?: readonly string[];
  /** The same with complete items, if the rehearsal was possible. */
  readonly plan?: Rehearsal['plan'];
}

const NOTHING_FOUND = { objections: [], omissions: [] } as const;

export async function rehearsedEntries(
  journal: JournalClient,
  entry: Entry,
  files: NewFiles,
  { dryRun }: RehearsalFlags,
): Promise<RehearsedEntries> {
  const { scope, state_delta: delta } = entry;
  const isPlain = itemsIn(delta).every(({ kind, item }) =>
    kind === 'kernel'
      ? !/\p{Cc}/u.test((item.value ?? '').replaceAll('\t', ''))
      : dryRun !== true && (kind === 'packages' || kind === 'gpu'),
  );
  if (isPlain) return { entries: [entry], hidden: await hiddenIn(journal, entry), ...NOTHING_FOUND };
  const hasInterfaces = delta.network.length > 0;
  const present = await presentFor(journal, entry);
  const parts = withWholeInterfaces(present ?? NOTHING_PRESENT, scope, delta);
  const entries = hasInterfaces ? entriesOf(entry, parts) : [entry];
  if (present === undefined) return { entries, ...NOTHING_FOUND };
  const rehearsal = await rehearseOn(
    journal,
    present,
    { groups: [], moves: [], parts: parts.map(unconditional) },
    files,
  ).catch((error: unknown) => {
    // The journal itself will refuse the entry, with the better message.
    if (isSiteConfigError(error) && error.code === 'refused') return NOTHING_FOUND;
    throw error;
  });
  return {
    entries,
    hidden: 'plan' in rehearsal ? overrideWarnings(present, rehearsal.plan) : [],
    ...rehearsal,
  };
}

/** Returns the warnings for an entry that needs no rehearsal. No scope is narrower than a node. */
async function hiddenIn(
  journal: JournalClient,
  { scope, state_delta: delta }: Entry,
): Promise<readonly string[]> {
  if (scope !== 'Global' && !('VCluster' in scope)) return [];
  // An author can have the permission to commit, but not to read.
  const present = await readNarrower(journal, scope, delta).catch(() => NOTHING_PRESENT);
  return overrideWarnings(present, { groups: [], moves: [], parts: [{ scope, delta }] });
}

function entriesOf(entry: Entry, parts: readonly ChangePart[]): readonly NewConfigEntry[] {
  const alike = new Map<string, { readonly nodes: string[]; readonly delta: StateDelta }>();
  for (const { scope, delta } of parts) {
    const known = alike.get(JSON.stringify(delta.network)) ?? { nodes: [], delta };
    for (const node of nodesIn(scope)) known.nodes.push(node);
    alike.set(JSON.stringify(delta.network), known);
  }
  return Array.from(alike.values(), ({ nodes, delta }) => ({
    ...entry,
    scope: nodes.length === 0 ? entry.scope : scopeOfNodes(nodes),
    state_delta: delta,
  }));
}

/** Returns undefined if the author can commit but not read. A Modify of an interface needs the answer. */
async function presentFor(
  journal: JournalClient,
  { scope, state_delta: { files, network } }: Entry,
): Promise<Present | undefined> {
  // Another node can have the same address.
  const reading = readPresent(
    journal,
    network.length === 0 && !files.some(seesOtherNodes) ? nodesIn(scope) : [],
  );
  return network.some(({ action, value }) => action === 'Modify' && value?.includes('=') === true)
    ? reading
    : reading.catch(() => undefined);
}

/** The journal checks the conditions. */
function unconditional({ scope, delta }: ChangePart): ChangePart {
  return {
    scope,
    delta: deltaFrom(
      itemsIn(delta).map(({ kind, item: { if_missing: _missing, previous_spec: _spec, ...item } }) => ({
        kind,
        item: { ...item, previous: null },
      })),
    ),
  };
}
