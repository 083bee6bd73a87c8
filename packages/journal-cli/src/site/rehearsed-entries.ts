/** Tries the entry of `set`, `commit` and similar commands before it is committed. */
import {
  nodesIn,
  scopeOfNodes,
  type ChangePart,
  type NewConfigEntry,
  type StateDelta,
} from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { isSiteConfigError } from '@pact-journal/site-config';
import type { NewFiles } from '@pact-journal/site-config/internal/files';
import { deltaFrom, itemsIn, NOTHING_PRESENT, type Present } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { withWholeInterfaces } from '../input/network-attributes.ts';
import { rehearseOn, reportRehearsal, type RehearsalFlags } from './omissions.ts';
import { hasSites, levelOf, readPresent } from './present.ts';

type Entry = NewConfigEntry & { readonly state_delta: StateDelta };

/** Reports what the nodes would not get. Returns one entry per set of nodes that get the same values. */
export async function rehearsedEntries(
  context: CliContext,
  journal: JournalClient,
  entry: Entry,
  files: NewFiles,
  flags: RehearsalFlags,
): Promise<readonly NewConfigEntry[]> {
  const { scope, state_delta: delta } = entry;
  const hasInterfaces = delta.network.length > 0;
  const isPlain = itemsIn(delta).every(
    ({ kind, item }) => kind === 'kernel' && !/\p{Cc}/u.test((item.value ?? '').replaceAll('\t', '')),
  );
  if (isPlain) return [entry];
  const present = await presentFor(journal, entry);
  const parts = withWholeInterfaces(
    present ?? NOTHING_PRESENT,
    scope,
    delta,
    hasInterfaces && hasSites(await levelOf(journal)),
  );
  if (present !== undefined) {
    const plan = { groups: [], moves: [], parts: parts.map(unconditional) };
    const rehearsal = await rehearseOn(journal, present, plan, files).catch((error: unknown) => {
      // The journal itself will refuse the entry, with the better message.
      if (isSiteConfigError(error) && error.code === 'refused') return undefined;
      throw error;
    });
    if (rehearsal !== undefined) reportRehearsal(context, rehearsal, flags);
  }
  if (!hasInterfaces) return [entry];
  const alike = new Map<string, { readonly nodes: string[]; readonly delta: StateDelta }>();
  for (const part of parts) {
    const known = alike.get(JSON.stringify(part.delta.network)) ?? { nodes: [], delta: part.delta };
    known.nodes.push(...nodesIn(part.scope));
    alike.set(JSON.stringify(part.delta.network), known);
  }
  return Array.from(alike.values(), ({ nodes, delta: state_delta }) => ({
    ...entry,
    scope: nodes.length === 0 ? scope : scopeOfNodes(nodes),
    state_delta,
  }));
}

/** Returns undefined if the server is too old, or the author can commit but not read. A Modify of an interface needs the answer. */
async function presentFor(
  journal: JournalClient,
  { scope, state_delta: { network } }: Entry,
): Promise<Present | undefined> {
  // Another node can have the same address.
  const reading = readPresent(journal, network.length === 0 ? nodesIn(scope) : []);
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
