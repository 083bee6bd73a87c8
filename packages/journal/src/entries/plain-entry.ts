/** Shows an entry in the messages of ConfigService, which have one scope and one delta. */
import {
  entrySeq,
  type Change,
  type ConfigEntry,
  type EntryScope,
  type JournalState,
} from '@pact-journal/journal-state';
import type { Readable } from '../services/readable.ts';

/** Returns undefined if these messages cannot express all values of the change. */
function onlyPart(
  change: Change | undefined,
): (Pick<ConfigEntry, 'state_delta'> & { readonly scope: EntryScope }) | undefined {
  const [only, other] = change?.values ?? [];
  if (only === undefined || (other ?? only.node_values) !== undefined) return undefined;
  const { scope, state_delta } = only;
  return scope !== 'Global' && 'Group' in scope ? undefined : { scope, state_delta };
}

/** A change of one scope gets that scope and its delta. The notes about its rollout get only the scope, because they declare nothing. */
export function plainEntry(
  entry: ConfigEntry,
  state: JournalState,
  isReadable: Readable | undefined,
): ConfigEntry {
  const { change, entry_type, rollout, scope } = entry;
  if (entry_type !== 'PolicyUpdate') return { ...entry, ...onlyPart(change) };
  if (rollout === undefined || scope !== 'Global') return entry;
  const part = onlyPart(rollout.step === 'start' ? change : state.entry(entrySeq(rollout.id))?.change);
  return part === undefined || isReadable?.(part) === false ? entry : { ...entry, scope: part.scope };
}
