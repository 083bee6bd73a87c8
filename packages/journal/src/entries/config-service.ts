/** ConfigService: the service that compute nodes and other clients of the pact system use. */
import {
  type config,
  entryTypeFromWire,
  journal,
  newEntryFromWire,
  optionalScopeFromWire,
  overlayToWire,
} from '@pact-journal/journal-proto';
import { isJournalStateError } from '@pact-journal/journal-state';
import type { EntryFilter, EntrySeq, NewConfigEntry, Scope } from '@pact-journal/journal-state';
import { ParsedAppend } from '@pact-journal/journal-state/internal/commands';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { entryAuthor, type Caller } from '@pact-journal/journal-auth/internal/access';
import { approvalRequired, authored, claimedBy, requiredId, unknownNode } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';
import { encodeEntry, isFromPact, recordRefusal, withAdviceForFiles } from './for-pact.ts';
import { checkFollows } from '../rpc/follows.ts';
import { PAUSE, runWithPauses, type Pause } from '../rpc/pages.ts';
import { readableEntryAt, readablePart } from '../effect/readable-part.ts';
import { readableBy } from '../services/readable.ts';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { withLimits } from '../rpc/request-limits.ts';
import { entryMessages, plainMessage, type EntryView } from './entry-messages.ts';
import { anonymous, entriesForReplay, isShared, logReaderFor } from './written-entries.ts';

export const methods: typeof journal.ConfigServiceDefinition = withLimits(journal.ConfigServiceDefinition, {
  appendEntry: { size: 'largest', hasManyItems: true },
});

/** The command line `pact` sends this name if its user names no node. */
const ALL_NODES = 'local';

export function configService(context: JournalMember): ServiceMethods<typeof methods> {
  const { rpc, writer, journal: state, overlays } = context;
  return {
    appendEntry: rpc.write(
      methods.appendEntry,
      async (request, { requestId, author, caller }) => {
        const type = request.entry && entryTypeFromWire(request.entry.entryType, 'entry.entry_type');
        const claimed = claimedBy(request.entry?.author, 'entry.author');
        const entry = newEntryFromWire(request.entry, authored(entryAuthor(caller, author, type, claimed)));
        const { sequence, pendingApproval } = await writer
          .append(commandOf(entry), requestId)
          .catch(withAdviceForFiles);
        if (pendingApproval && isFromPact(entry)) throw approvalRequired(sequence);
        return { sequence };
      },
      { onRefusal: ({ entry }, call) => recordRefusal(entry, call, context) },
    ),
    getEntry: rpc.unary({ ...methods.getEntry, responseSerialize: encodeEntry }, ({ sequence }, { caller }) =>
      runWithPauses(messageAt(sequence, caller, context)),
    ),
    getNodeState: rpc.unary(methods.getNodeState, (request, { caller }) => {
      const nodeId = requiredId(request.nodeId, 'node_id');
      const configState = state().nodeState(nodeId);
      if (configState !== undefined) return { nodeId, configState };
      if (nodeId !== ALL_NODES) throw unknownNode(nodeId);
      return { nodeId: 'all nodes', configState: summaryFor(caller, context) };
    }),
    listEntries: rpc.stream(
      { ...methods.listEntries, responseSerialize: encodeEntry },
      (request, caller) => listedMessages(request, caller, context),
      ({ fromSequence }, call) => checkFollows(context, call, 'entries', fromSequence),
    ),
    getOverlay: rpc.unary(methods.getOverlay, async (request) => {
      const vclusterId = requiredId(request.vclusterId, 'vcluster_id');
      const overlay = await overlays.current(vclusterId);
      return overlayToWire({ ...overlay, version: overlay.version as EntrySeq });
    }),
  };
}

/** Leaves an invalid entry to the writer, whose refusal has the validation code in a trailer. */
function commandOf(entry: NewConfigEntry): ReturnType<typeof ParsedAppend.parse> {
  try {
    return ParsedAppend.parse(entry, 'plain');
  } catch (error) {
    if (!isJournalStateError(error)) throw error;
    return { entry, type: 'AppendEntry' };
  }
}

type ReadingContext = Pick<JournalMember, 'access' | 'journal'>;

const viewFor = (caller: Caller, context: ReadingContext, scope?: Scope): EntryView => ({
  state: context.journal(),
  reader: logReaderFor(caller, context, { only: scope }),
  isReadable: readableBy(caller, context),
  scope,
});

/** Yields the responses of `ListEntries`. Check the caller's permission for the method first. */
export function* listedMessages(
  request: journal.ListEntriesRequest,
  caller: Caller,
  context: ReadingContext,
): Generator<config.ConfigEntry | Pause, void, undefined> {
  const filter = filterOf(request);
  const view = { ...viewFor(caller, context, filter.scope), inPieces: request.inPieces };
  for (const entry of entriesForReplay(filter, view.reader, caller, context)) {
    const plain = entry === PAUSE ? PAUSE : plainMessage(entry, view);
    if (plain !== undefined) yield plain;
    else if (entry !== PAUSE) yield* entryMessages(entry, view);
  }
}

/** Returns the response of `GetEntry`. Check the caller's permission for the method first. */
export function* messageAt(
  sequence: number,
  caller: Caller,
  context: ReadingContext,
): Steps<config.ConfigEntry> {
  const view = viewFor(caller, context);
  const stored = view.state.entry(sequence);
  const isHidden =
    stored !== undefined && isShared(stored) && readablePart(stored, caller, context) === undefined;
  const entry =
    isHidden && (yield* view.reader.isConcernedBy(sequence))
      ? anonymous(stored)
      : readableEntryAt(sequence, caller, context, 'follow');
  for (const message of entryMessages(entry, view)) {
    if (message !== PAUSE) return message;
    yield;
  }
  throw new Error('assertion failed: each entry has a message');
}

/** Returns the number of nodes per state, such as "12 Committed, 1 Drifted". Counts only nodes that the caller can read. */
function summaryFor(caller: Caller, { access, journal }: JournalMember): string {
  const counts = new Map<string, number>();
  for (const { vcluster_id: id, states } of journal().stateSummaries()) {
    const target = id === null ? ({ kind: 'everything' } as const) : ({ kind: 'vcluster', id } as const);
    if (!access.canRead(caller, [target], 'follow')) continue;
    for (const [name, count] of Object.entries(states)) counts.set(name, (counts.get(name) ?? 0) + count);
  }
  const found = [...counts].filter(([, count]) => count > 0);
  return found.length === 0
    ? 'no nodes'
    : found.map(([name, count]) => `${String(count)} ${name}`).join(', ');
}

function filterOf(request: journal.ListEntriesRequest): EntryFilter {
  const scope = optionalScopeFromWire(request.scope);
  return {
    ...(scope === undefined ? {} : { scope }),
    ...bounds(request.fromSequence, request.toSequence, request.limit),
  };
}

/** Returns the bounds of a filter, without the missing ones. */
export function bounds(
  from: number | undefined,
  to: number | undefined,
  limit: number | undefined,
): EntryFilter {
  return {
    ...(from === undefined ? {} : { from_sequence: from as EntrySeq }),
    ...(to === undefined ? {} : { to_sequence: to as EntrySeq }),
    ...(limit === undefined ? {} : { limit }),
  };
}
