/** Shows an entry in the messages of ConfigService. They have one scope and one delta, and `written` for all that these cannot express. */
import { entryToWire, type config } from '@pact-journal/journal-proto';
import {
  changesConfiguration,
  deltaSize,
  emptyDelta,
  ENTRY_SIZE_BYTES_MAX,
  entrySeq,
  isNodeList,
  sameScope,
  type Change,
  type ConfigEntry,
  type EntryScope,
  type JournalState,
  type Scope,
  type StateDelta,
  type EntryWrites,
} from '@pact-journal/journal-state';
import { isEmpty, restoresVersions, type LogReader } from '@pact-journal/journal-state/internal/history';
import { pausing, type Pause } from '../rpc/pages.ts';
import type { Readable } from '../services/readable.ts';
import { isAnonymous, storedEntry } from './written-entries.ts';
import { emptyPiece, fitsInto, piecesOf } from './written-pieces.ts';

/** A longer list of nodes can make a message too large. */
const SHORT_LIST_MAX = 100;

/** What one call shows. */
export interface EntryView {
  readonly state: JournalState;
  readonly reader: LogReader;
  readonly isReadable: Readable | undefined;
  /** The scope of a listing. */
  readonly scope?: Scope | undefined;
  readonly inPieces?: boolean | undefined;
}

/** Returns undefined if one scope and one delta cannot express all values of the change. */
function onlyPart(
  change: Change | undefined,
): (Pick<ConfigEntry, 'state_delta'> & { readonly scope: EntryScope }) | undefined {
  const [only, other] = change?.values ?? [];
  if (only === undefined || (other ?? only.node_values) !== undefined) return undefined;
  const { scope, state_delta } = only;
  return scope !== 'Global' && 'Group' in scope ? undefined : { scope, state_delta };
}

/** A change of one scope gets that scope and its delta. The notes about its rollout get only the scope, because they declare nothing. */
function withOneScope(entry: ConfigEntry, { isReadable, scope: listed, state }: EntryView): ConfigEntry {
  const { change, entry_type, rollout, scope } = entry;
  // The Rust programs do not know entries for several nodes. The reader of one node gets them with this node.
  if (listed !== undefined) return isNodeList(scope) ? { ...entry, scope: listed } : entry;
  if (entry_type !== 'PolicyUpdate') return change === undefined ? entry : { ...entry, ...onlyPart(change) };
  if (rollout === undefined || scope !== 'Global') return entry;
  const part = onlyPart(rollout.step === 'start' ? change : state.entry(entrySeq(rollout.id))?.change);
  return part === undefined || isReadable?.(part) === false ? entry : { ...entry, scope: part.scope };
}

function messageOf(
  entry: ConfigEntry,
  previous: number | null,
  written?: config.Written,
): config.ConfigEntry {
  const message = entryToWire(entry);
  message.previous = previous ?? undefined;
  message.expires = entry.expires;
  message.hash = entry.hash;
  message.written = written;
  return message;
}

/** Returns the message of an entry whose scope and delta say all, without pauses. Otherwise returns undefined. */
export function plainMessage(shown: ConfigEntry, view: EntryView): config.ConfigEntry | undefined {
  const { reader, scope, state } = view;
  // An anonymous entry has lost its scope and its delta.
  if (isAnonymous(shown)) return undefined;
  if (isNodeList(shown.scope) && shown.scope.Nodes.length > SHORT_LIST_MAX) return undefined;
  const previous = reader.linkIfPlain(
    scope === undefined && view.isReadable === undefined ? shown : storedEntry(state, shown.sequence),
  );
  return previous === undefined ? undefined : messageOf(withOneScope(shown, view), previous);
}

/** Yields the messages of any entry. There is only one, unless the entry is too large and the caller accepts pieces. */
export function* entryMessages(
  shown: ConfigEntry,
  view: EntryView,
): Generator<config.ConfigEntry | Pause, void> {
  const stored = storedEntry(view.state, shown.sequence);
  const written = yield* pausing(view.reader.written(stored, shown.entry_type));
  const { previous } = written;
  const given = withOneScope(shown, view);
  const entry = withRealDelta(given, stored, written, view.scope);
  const isEnough = saysAll(entry, written);
  const own = { scope: entry.scope, state_delta: entry.state_delta ?? emptyDelta() };
  const all = isEnough
    ? { groups: [], moves: [], values: [own] }
    : { ...written, values: [own, ...written.values] };
  // A list of nodes is sent twice.
  if (
    fitsInto({ ...all, values: [{ ...own, state_delta: emptyDelta() }, ...all.values] }, ENTRY_SIZE_BYTES_MAX)
  ) {
    const [whole] = isEnough ? [] : piecesOf(written, Infinity);
    yield messageOf(entry, previous, whole);
  } else if (view.inPieces === true) {
    const scope = isNodeList(entry.scope) ? 'Global' : entry.scope;
    for (const piece of piecesOf(written))
      yield messageOf({ ...entry, scope, state_delta: null }, previous, piece);
  } else if (entry === given) {
    // A client that takes no pieces can have a higher limit, so it gets the stored delta.
    yield messageOf(entry, previous, isEnough ? undefined : emptyPiece(true));
  } else {
    yield messageOf({ ...entry, state_delta: null }, previous, emptyPiece(true));
  }
}

/** Replaces the stored delta if it is not what the entry has written into the scope that the message names. */
function withRealDelta(
  given: ConfigEntry,
  stored: ConfigEntry,
  written: EntryWrites,
  listed: Scope | undefined,
): ConfigEntry {
  if (!changesConfiguration(given.entry_type)) return given;
  const deltaFor = (scope: EntryScope): StateDelta | null =>
    written.values.find((each) => isCommitted(each) && isPlace(each, scope))?.state_delta ?? null;
  if (listed !== undefined && !sameScope(given.scope, listed))
    // An entry of a wider scope has ended a value that this one has kept. The end of its TTL does not bring that value back.
    return { ...given, scope: listed, state_delta: deltaFor(listed), ttl_seconds: null };
  const hasOneScope = stored.change === undefined || given.state_delta !== null;
  const isPartOfChange = listed !== undefined && stored.change !== undefined;
  const differs = (restoresVersions(stored) && hasOneScope) || (isPartOfChange && !saysAll(given, written));
  return differs ? { ...given, state_delta: deltaFor(given.scope) } : given;
}

type Values = EntryWrites['values'][number];

const isCommitted = ({ replaces, staged }: Values): boolean => (replaces ?? staged) === undefined;

const isPlace = ({ scope }: Values, other: EntryScope): boolean =>
  (scope === 'Global' || !('Group' in scope)) && sameScope(scope, other);

/** Returns true if the scope and the delta of an entry show all that it has written. */
function saysAll({ entry_type, scope, state_delta }: ConfigEntry, written: EntryWrites): boolean {
  const size = state_delta !== null && changesConfiguration(entry_type) ? deltaSize(state_delta) : 0;
  const [only, ...others] = written.values;
  if (only === undefined) return size === 0 && isEmpty(written);
  const isSame = isCommitted(only) && isPlace(only, scope) && deltaSize(only.state_delta) === size;
  return isSame && isEmpty({ ...written, values: others });
}
