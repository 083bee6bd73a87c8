/** The queries of JournalQueryService that search the history. They pause, because they can read all of it. */
import {
  deltaKindFromWire,
  entryTypeFromWire,
  journal,
  operationToWire,
  operationTypeFromWire,
  optionalScopeFromWire,
  scopeFromWire,
  toJson,
} from '@pact-journal/journal-proto';
import {
  emptyDelta,
  entrySeq,
  isNodeList,
  type ConfigEntry,
  type DeltaItem,
  type EntryFilterWithMoves,
  type EntrySearch,
  type GroupScope,
  type JournalState,
  type Scope,
} from '@pact-journal/journal-state';
import type { Shortlist } from '@pact-journal/journal-state/internal/history';
import type { ValueSearch } from '@pact-journal/journal-state/internal/history';
import { stepIn } from '@pact-journal/journal-state/internal/rollouts';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { bounds } from '../entries/config-service.ts';
import { logReaderFor, withWritten } from '../entries/written-entries.ts';
import { requiredId } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';
import { principalFor } from '../services/identity-service.ts';
import { withArchiveNotice } from '../services/operation-pages.ts';
import { checkFollows } from '../rpc/follows.ts';
import { map, PAUSE, pages, pausing, withPauses, type Pause } from '../rpc/pages.ts';
import { readableBy } from '../services/readable.ts';
import { withLimits } from '../rpc/request-limits.ts';
import { hasEffect, isFileTable, storedKind } from '@pact-journal/journal-state/internal/effect';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { hasKind, mentions } from '@pact-journal/journal-state/internal/history';
import { readerFor } from '../effect/reader.ts';
import { isForeignNote, readablePart } from '../effect/readable-part.ts';
import { effectHasText } from './effect-search.ts';
import { changesWithOutput, type OutputChange } from './output-history.ts';
import { countChanges, LineSearch } from './entry-changes.ts';
import { changeView } from './change-view.ts';

const methods = withLimits(journal.JournalQueryServiceDefinition, {
  searchOperations: { size: 'largest', hasManyItems: true },
});
const ITEMS_PER_MESSAGE = 256;
const SILENCE_MS_MAX = 2_000;

type Searches = 'searchEntries' | 'searchOperations' | 'getValueHistory' | 'listVirtualClusters';

export function searchMethods(context: JournalMember): Pick<ServiceMethods<typeof methods>, Searches> {
  const { rpc, index, journal: state } = context;
  return {
    searchEntries: rpc.stream(
      methods.searchEntries,
      (request, caller) => {
        const { filter, kinds, text, until } = request;
        const given = filterOf(filter ?? journal.ListJournalEntriesRequest.create(), state());
        const { scope } = given;
        if (scope !== undefined && !hasExisted(state(), scope)) return [];
        const mayReadAt = pastReadableBy(caller, scope, context);
        const search: EntrySearch = {
          ...{ ...given, text, until },
          inherited: request.onlyInherited ? 'only' : request.inherited ? 'also' : undefined,
          kinds:
            kinds.length === 0
              ? undefined
              : kinds.map((kind) => (isFileTable(kind) ? kind : deltaKindFromWire(kind))),
        };
        const shownOf = (entry: ConfigEntry): ConfigEntry | undefined =>
          scope === undefined ? readablePart(entry, caller, context) : stepIn(entry, scope);
        const view = changeView(state(), request, context.clock.now());
        const focus = { only: scope, withWider: search.inherited !== undefined };
        const reader = filter?.withWritten === true ? logReaderFor(caller, context, focus) : undefined;
        const find = (
          shortlist: Shortlist | undefined,
        ): Generator<ConfigEntry | undefined, void, undefined> =>
          state().search.entries(
            search,
            (entry, isInherited) => {
              if (!view.has(entry)) return false;
              if (scope === undefined) {
                const part = shownOf(entry);
                return part !== undefined && (text !== undefined || hasKind(part, search.kinds));
              }
              if (isForeignNote(entry, caller, context)) return false;
              return !isInherited || (mayReadAt(entry.sequence - 1) && mayReadAt(entry.sequence));
            },
            shortlist ??
              index?.entries({
                ...search,
                kinds: text === undefined ? search.kinds?.map(storedKind) : undefined,
              }),
            // A search must not find the text that the response leaves out.
            text === undefined ? undefined : textCheck(text, search, shownOf, caller, context),
          );
        function* encoded(): Generator<Uint8Array | Pause> {
          for (const entry of withPauses(find(yield* pausing(view.shortlist())))) {
            if (entry === PAUSE) {
              yield PAUSE;
              continue;
            }
            const step = shownOf(entry);
            if (step === undefined) continue;
            const isCounted =
              request.withCounts === true && hasEffect(step) && step.entry_type !== 'Rollback';
            const counts = isCounted ? yield* pausing(countChanges(state(), step)) : undefined;
            const isFolded =
              scope !== undefined && request.withoutNodeLists === true && isNodeList(step.scope);
            const summary = yield* pausing(view.summaryOf(step));
            yield toJson({
              ...(reader === undefined ? step : yield* pausing(withWritten(step, reader, state()))),
              ...(summary && { summary }),
              ...(counts && { counts }),
              ...(isFolded && { scope }),
            });
          }
        }
        return map(pages(encoded(), ITEMS_PER_MESSAGE, SILENCE_MS_MAX), (entries) => ({ entries }));
      },
      ({ filter }, call) => checkFollows(context, call, 'entries', filter?.fromSequence),
    ),
    searchOperations: rpc.stream(
      methods.searchOperations,
      (request, caller) => {
        const { nodeIds, operationId, operationTypes, scope, ...given } = request;
        const named = optionalScopeFromWire(scope);
        const scopes = [...(named === undefined ? [] : [named]), ...nodeIds.map((Node) => ({ Node }))];
        const types = operationTypes.map((type) => operationTypeFromWire(type, 'operation_types'));
        const search = {
          ...given,
          author: given.author && principalFor(state(), given.author),
          author_name: given.author,
          operation_id: operationId,
          operation_types: types.length === 0 ? undefined : types,
          scopes: scopes.length === 0 ? undefined : scopes,
        };
        const found = state().search.operations(
          search,
          readableBy(caller, context, 'audit') ?? (() => true),
          index?.operations(search),
        );
        const operations = map(withPauses(found), operationToWire);
        return withArchiveNotice(state(), search, pages(operations, ITEMS_PER_MESSAGE, SILENCE_MS_MAX));
      },
      ({ from }, call) => checkFollows(context, call, 'operations', from),
    ),
    getValueHistory: rpc.stream(methods.getValueHistory, (request, caller) => {
      const search = {
        ...{ kind: deltaKindFromWire(request.kind), key: requiredId(request.key, 'key') },
        ...{ scope: scopeFromWire(request.scope), to_sequence: request.asOf, limit: request.limit },
      };
      if (!hasExisted(state(), search.scope)) return [];
      const mayReadAt = pastReadableBy(caller, search.scope, context);
      const changes = changesWithOutput(readerFor(caller, context), search, mayReadAt);
      const found = map(withPauses(changes), (change) => {
        const [before, after] = [change.sequence - 1, change.sequence].map(mayReadAt);
        if (after !== true) return [];
        return [
          toJson(entryOfValue(state(), search, before === true ? change : { ...change, before: null })),
        ];
      });
      return map(pages(found, ITEMS_PER_MESSAGE), (page) => ({ entries: page.flat() }));
    }),
    listVirtualClusters: rpc.stream(methods.listVirtualClusters, (_request, caller) => {
      const isReadable = readableBy(caller, context) ?? (() => true);
      const names = [...state().vclusters()].filter((VCluster) => isReadable({ scope: { VCluster } })).sort();
      const found = map(names, (name) => {
        const { enforcement_mode, two_person_approval } = state().policy(name);
        const nodes = [...state().nodesOf(name)].length;
        return { name, nodes, enforcementMode: enforcement_mode, twoPersonApproval: two_person_approval };
      });
      return map(pages(found, ITEMS_PER_MESSAGE), (virtualClusters) => ({ virtualClusters }));
    }),
  };
}

export function filterOf(
  request: journal.ListJournalEntriesRequest,
  state: JournalState,
): EntryFilterWithMoves {
  const scope = optionalScopeFromWire(request.scope);
  const types = request.entryTypes.map((type) => entryTypeFromWire(type, 'entry_types'));
  return {
    ...(scope === undefined ? {} : { scope, with_moves: true, with_steps: true }),
    ...(types.length === 0 ? {} : { entry_types: types }),
    ...(request.author === undefined ? {} : { author: principalFor(state, request.author) }),
    ...(request.since === undefined ? {} : { since: request.since }),
    ...bounds(request.fromSequence, request.toSequence, request.limit),
  };
}

/** Only callers who can fetch contents can search them. */
function textCheck(
  text: string,
  { kinds, scope: focus }: EntrySearch,
  shownOf: (entry: ConfigEntry) => ConfigEntry | undefined,
  caller: Caller,
  context: JournalMember,
): (entry: ConfigEntry) => Steps<boolean> {
  const lines = context.access.canRead(caller, [{ kind: 'global' }])
    ? new LineSearch(context.journal(), text)
    : undefined;
  const reader = { ...readerFor(caller, context), focus };
  return function* (entry) {
    const shown = shownOf(entry);
    if (shown === undefined) return false;
    const isOfKind = hasKind(shown, kinds);
    if (isOfKind && mentions(shown, text)) return true;
    if (lines === undefined || !hasEffect(shown)) return false;
    const readsBefore = (scope: Scope | GroupScope): boolean =>
      scope === 'Global' || 'Group' in scope || pastReadableBy(caller, scope, context)(shown.sequence - 1);
    if (isOfKind && (yield* lines.isChangedBy(shown, readsBefore))) return true;
    const stored = focus === undefined ? entry : reader.state.entry(entry.sequence);
    return stored !== undefined && (yield* effectHasText(reader, stored, text, kinds));
  };
}

/** A misspelled name must not get the global values. */
function hasExisted(state: JournalState, scope: Scope): boolean {
  if (scope === 'Global') return true;
  const exists =
    'Node' in scope ? state.nodeState(scope.Node) !== undefined : state.knowsVCluster(scope.VCluster);
  return exists || [...state.entries({ scope, limit: 1 })].length > 0;
}

/** The past of a node contains the values of its former virtual clusters. */
function pastReadableBy(
  caller: Caller,
  scope: Scope | undefined,
  { access, journal: state }: JournalMember,
): (sequence: number) => boolean {
  if (scope === undefined || scope === 'Global' || !('Node' in scope)) return () => true;
  const assignments = state().assignments(scope.Node);
  return (sequence) => {
    const id = assignments.findLast(({ at }) => at <= sequence)?.vcluster_id ?? null;
    return id === null || access.canRead(caller, [{ kind: 'vcluster', id }]);
  };
}

/** Returns the entry with only this key in its delta, and without the other scopes that it has changed. */
function entryOfValue(state: JournalState, { key, kind, scope }: ValueSearch, change: OutputChange): object {
  const { after, before, output, sequence, written = scope } = change;
  const entry = state.entry(entrySeq(sequence));
  if (entry === undefined) throw new Error(`assertion failed: entry ${String(sequence)} exists`);
  const item: DeltaItem = {
    action: after === null ? 'Remove' : before === null ? 'Add' : 'Modify',
    key,
    previous: before?.value ?? null,
    ...(before?.spec && { previous_spec: before.spec }),
    ...(after?.spec && { spec: after.spec }),
    value: after?.value ?? null,
  };
  const state_delta = { ...emptyDelta(), [kind]: [item] };
  const { change: _change, group: _group, ...plain } = stepIn(entry, scope);
  const place: Pick<ConfigEntry, 'change' | 'scope'> =
    written !== 'Global' && 'Group' in written
      ? { scope: 'Global', change: { groups: [], moves: [], values: [{ scope: written, state_delta }] } }
      : { scope: written };
  return { ...plain, ...place, state_delta, in_effect: after, ...(output && { output }) };
}
