/** Lists entries together with what they have written, as far as the caller can read both. */
import {
  changesConfiguration,
  entrySeq,
  isNodeList,
  SYSTEM_IDENTITY,
  type ConfigEntry,
  type EntryFilterWithMoves,
  type EntrySeq,
  type JournalState,
  type EntryWrites,
} from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import {
  isEmpty,
  type LogReader,
  type LogReaderOptions,
  type LogRights,
} from '@pact-journal/journal-state/internal/history';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { readablePart } from '../effect/readable-part.ts';
import type { JournalMember } from '../member/member.ts';
import { PAUSE, pausing, take, type Pause } from '../rpc/pages.ts';
import { newest, readableEntries } from '../services/readable.ts';
import { fitsInto } from './written-pieces.ts';

type Context = Pick<JournalMember, 'access' | 'journal'>;

const ANONYMOUS = { ...SYSTEM_IDENTITY };
const HIDDEN_PER_STEP = 1_024;
/** The largest entry and this addition together fit into a message of journal-client. */
const JSON_BYTES_MAX = 128 * 1024;

/** Returns the reader for one call. */
export function logReaderFor(
  caller: Caller,
  context: Context,
  focus: Omit<LogReaderOptions, 'rights'> = {},
): LogReader {
  return context.journal().logReader({ ...focus, rights: rightsOf(caller, context) });
}

const followsEverything = (caller: Caller, { access }: Context): boolean =>
  access.canRead(caller, [{ kind: 'everything' }], 'follow');

function rightsOf(caller: Caller, context: Context): LogRights | undefined {
  if (followsEverything(caller, context)) return undefined;
  const { access } = context;
  const known = new Map<string, boolean>();
  const readsVCluster = (id: string): boolean => {
    const isReadable = known.get(id) ?? access.canRead(caller, [{ kind: 'vcluster', id }], 'follow');
    known.set(id, isReadable);
    return isReadable;
  };
  return {
    readsVCluster,
    readsNode: (id) => {
      if (caller.kind === 'node') return caller.nodeId === id;
      const present = context.journal().assignment(id);
      return present !== undefined && readsVCluster(present);
    },
    isOneNode: caller.kind === 'node',
    readsEntry: (entry) => readablePart(entry, caller, context) !== undefined,
  };
}

/** Adds the field `written` to the caller's part of an entry, for JSON. If it is large, it only says that it is `incomplete`. */
export function* withWritten(shown: ConfigEntry, reader: LogReader, state: JournalState): Steps<ConfigEntry> {
  const all = yield* reader.written(storedEntry(state, shown.sequence), shown.entry_type);
  if (!changesConfiguration(shown.entry_type) && isEmpty(all)) return shown;
  const { previous } = all;
  const written: EntryWrites = fitsInto(all, JSON_BYTES_MAX)
    ? all
    : { groups: [], incomplete: true, moves: [], previous, values: [] };
  return Object.assign({ written }, shown);
}

export function storedEntry(state: JournalState, sequence: number): ConfigEntry {
  const entry = state.entry(sequence);
  if (entry === undefined) throw new Error(`assertion failed: entry ${String(sequence)} exists`);
  return entry;
}

/** Like `readableEntries`, and also lists all other entries that a reader needs to replay the log. */
export function* entriesForReplay(
  filter: EntryFilterWithMoves,
  reader: LogReader,
  caller: Caller,
  context: Context,
): Generator<ConfigEntry | Pause> {
  const { scope, limit, ...conditions } = filter;
  if (scope !== undefined) {
    yield* readableEntries(filter, caller, context, yield* pausing(reader.widerEntries(scope)));
  } else if (followsEverything(caller, context)) {
    yield* readableEntries(filter, caller, context);
  } else if (limit === undefined) {
    yield* withHidden(conditions, reader, caller, context);
  } else {
    // Hidden entries can only displace some of the newest readable ones.
    const sequences: EntrySeq[] = [];
    for (const entry of readableEntries(filter, caller, context))
      if (entry === PAUSE) yield PAUSE;
      else sequences.push(entry.sequence);
    const [first] = sequences;
    const rest =
      first !== undefined && sequences.length === limit
        ? { ...conditions, from_sequence: first }
        : conditions;
    if (limit > 0) yield* newest(withHidden(rest, reader, caller, context), limit, () => true);
  }
}

/** Adds the entries that concern a limited caller, although they belong to other scopes. */
function* withHidden(
  filter: EntryFilterWithMoves,
  reader: LogReader,
  caller: Caller,
  context: Context,
): Generator<ConfigEntry | Pause> {
  const { author, entry_types, from_sequence = entrySeq(0), since, to_sequence = Infinity } = filter;
  const state = context.journal();
  const end = Math.min(state.entryCount, to_sequence + 1);
  const [oldest] = state.entries({ from_sequence, ...(since !== undefined && { since }) });
  if (oldest === undefined || oldest.sequence >= end) return;
  const isMatch = (entry: ConfigEntry): boolean =>
    entry_types?.includes(entry.entry_type) !== false &&
    entry.author.principal === (author ?? entry.author.principal);
  let next: number = oldest.sequence;
  const hiddenBefore = (sequence: number): Iterable<ConfigEntry | Pause> =>
    take(hiddenBetween(next, sequence, reader, caller, context), Infinity, isMatch);
  for (const entry of readableEntries({ ...filter, to_sequence: entrySeq(end - 1) }, caller, context)) {
    if (entry !== PAUSE) {
      if (entry.sequence > next) yield* hiddenBefore(entry.sequence);
      next = entry.sequence + 1;
    }
    yield entry;
  }
  yield* hiddenBefore(end);
}

/** Like `entriesForReplay`, and `withWritten` for each entry. */
export function* writtenEntries(
  filter: EntryFilterWithMoves,
  caller: Caller,
  context: Context,
): Generator<ConfigEntry | Pause> {
  const state = context.journal();
  const reader = logReaderFor(caller, context, { only: filter.scope });
  for (const entry of entriesForReplay(filter, reader, caller, context))
    yield entry === PAUSE ? PAUSE : yield* pausing(withWritten(entry, reader, state));
}

/** Yields the entries from `start` up to before `end` that concern the caller, although they belong to other scopes. */
function* hiddenBetween(
  start: number,
  end: number,
  reader: LogReader,
  caller: Caller,
  context: Context,
): Generator<ConfigEntry | Pause> {
  function* firstFrom(from: number): Steps<number> {
    for (let sequence = from; sequence < end; sequence += 1) {
      if (yield* reader.isConcernedBy(sequence)) return sequence;
      if (sequence % HIDDEN_PER_STEP === 0) yield;
    }
    return end;
  }
  for (let at = yield* pausing(firstFrom(start)); at < end; at = yield* pausing(firstFrom(at + 1))) {
    const entry = storedEntry(context.journal(), at);
    yield readablePart(entry, caller, context) ?? anonymous(entry);
  }
}

/**
 * Returns an entry without its author, message and content. An entry with several scopes stays a link of the chain. Any other entry
 * becomes a note, and the next link repeats what it has written.
 */
export function anonymous(entry: ConfigEntry): ConfigEntry {
  const { entry_type, hash, sequence, timestamp } = entry;
  return {
    author: ANONYMOUS,
    emergency_reason: null,
    entry_type: isShared(entry) && changesConfiguration(entry_type) ? entry_type : 'PolicyUpdate',
    hash,
    parent: null,
    policy_ref: null,
    scope: 'Global',
    sequence,
    state_delta: null,
    timestamp,
    ttl_seconds: null,
  };
}

export const isShared = ({ change, scope }: ConfigEntry): boolean =>
  change !== undefined || isNodeList(scope);

/** A stored entry is parsed from JSON, so it never has this very object as its author. */
export const isAnonymous = ({ author }: ConfigEntry): boolean => author === ANONYMOUS;
