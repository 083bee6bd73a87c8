/** JournalQueryService: queries to the state of this member. */
import {
  journal,
  deltaKindFromWire,
  fromJson,
  optionalScopeFromWire,
  scopeFromWire,
  toJson,
  type BlamedItem,
} from '@pact-journal/journal-proto';
import {
  deltaSize,
  DELTA_KINDS,
  diffConfigs,
  emptyDelta,
  nodesIn,
  type ComputeNodeId,
  type ConfigEntry,
  type Declaration,
  type EffectiveConfig,
  type EntrySeq,
  type JournalState,
  type KeyChange,
  type Scope,
  type StateDelta,
} from '@pact-journal/journal-state';
import { parseRolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { requiredId, unknownNode, unknownVCluster } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';
import { writtenEntries } from '../entries/written-entries.ts';
import { checkFollows } from '../rpc/follows.ts';
import { map, PAUSE, pages, pausing, runWithPauses, take, withPauses, type Pause } from '../rpc/pages.ts';
import { entryInSteps, previewSteps } from '../effect/preview.ts';
import { newest, readableBy, readableEntries, readableScopes } from '../services/readable.ts';
import { groupsReadableBy } from '../effect/reader.ts';
import { readableEntryAt } from '../effect/readable-part.ts';
import { filterOf, searchMethods } from './search-methods.ts';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { withLimits } from '../rpc/request-limits.ts';
import { gitVersionOf } from '@pact-journal/journal-state/internal/commands';

const methods = withLimits(journal.JournalQueryServiceDefinition, {
  previewEntry: { size: 'large', hasManyItems: true },
});
const ENTRIES_PER_MESSAGE = 256;
const ITEMS_PER_MESSAGE = 2_000;

export function queryService(context: JournalMember): ServiceMethods<typeof methods> {
  const { rpc, journal: state, now } = context;
  return {
    ...searchMethods(context),
    getJournalEntry: rpc.unary(methods.getJournalEntry, ({ sequence }, { caller }) => {
      const entry = readableEntryAt(sequence, caller, context, 'follow');
      const ownValues = valuesThatMove(context, entry, caller);
      return { entry: toJson(entry), ownValues: ownValues && toJson(ownValues) };
    }),
    listJournalEntries: rpc.stream(
      methods.listJournalEntries,
      (request, caller) => {
        const filter = filterOf(request, state());
        const found =
          request.withWritten === true
            ? writtenEntries(filter, caller, context)
            : readableEntries(filter, caller, context);
        return map(entryPages(found), (entries) => ({ entries }));
      },
      ({ fromSequence }, call) => checkFollows(context, call, 'entries', fromSequence),
    ),
    getEffectiveConfig: rpc.stream(methods.getEffectiveConfig, function* ({ scope, asOf }) {
      const now = state();
      const latest = now.entryCount === 0 ? undefined : now.entryCount - 1;
      const config = yield* pausing(configSteps(now, scopeFromWire(scope), asOf));
      const items = map(effectiveItems(now, config), toJson);
      const answered = asOf ?? latest;
      const messages = map(pages(items, ITEMS_PER_MESSAGE), (page) => ({
        items: page,
        asOf: answered,
      }));
      yield* orOne(messages, { items: [], asOf: answered });
    }),
    listDeclarations: rpc.stream(methods.listDeclarations, function* ({ kind, scope, withOrigins }, caller) {
      const wanted = optionalScopeFromWire(scope);
      checkKnown(state(), wanted ?? 'Global');
      if (withOrigins === true) yield* pausing(state().review.changes.readSites());
      const isReadable = wanted === undefined ? readableBy(caller, context) : undefined;
      const scopes = isReadable === undefined ? undefined : readableScopes(caller, state());
      const found = scopes === undefined ? state().declarations(wanted) : declarationsIn(state(), scopes);
      const listed = take(
        found,
        Infinity,
        (each) => each.kind === (kind ?? each.kind) && isReadable?.(each) !== false,
      );
      const declarations = map(withOrigins === true ? map(listed, state().originFinder()) : listed, toJson);
      yield* map(pages(declarations, ITEMS_PER_MESSAGE), (page) => ({ declarations: page }));
    }),
    diff: rpc.unary(methods.diff, async (request) => {
      const leftScope = scopeFromWire(request.leftScope, 'left_scope');
      const rightScope = scopeFromWire(request.rightScope, 'right_scope');
      const left = await runWithPauses(configSteps(state(), leftScope, request.leftAsOf));
      const right = await runWithPauses(configSteps(state(), rightScope, request.rightAsOf));
      return { delta: toJson(diffConfigs(left, right)) };
    }),
    getHistory: rpc.stream(methods.getHistory, ({ kind, key, scope, limit }, caller) => {
      const deltaKind = deltaKindFromWire(kind);
      const wanted = optionalScopeFromWire(scope);
      const isReadable = wanted === undefined ? readableBy(caller, context) : undefined;
      const filter = { scope: wanted, limit: isReadable === undefined ? limit : undefined };
      const all = withPauses(state().search.keyChangeSteps(deltaKind, requiredId(key, 'key'), filter));
      const isGroupReadable = groupsReadableBy(caller, context);
      const changes =
        isReadable === undefined
          ? all
          : newest(all, limit ?? Infinity, (change) =>
              change.group === undefined ? isReadable(change) : isGroupReadable(change.group),
            );
      const found = map(changes, (change) => entryOfChange(state(), deltaKind, key, change));
      return map(entryPages(found), (entries) => ({ entries }));
    }),
    previewEntry: rpc.unary(methods.previewEntry, async (request) => {
      const entry = await runWithPauses(entryInSteps(request.entry, 'entry'));
      const staged = request.rollout && {
        rollout: parseRolloutPlan(fromJson(request.rollout, 'rollout'), 'rollout'),
      };
      const now = state();
      const steps = previewSteps(
        now,
        request.replace ? now.replacingEntry(entry) : entry,
        staged,
        request.supersedes,
      );
      const { delta, nodes, ...preview } = await runWithPauses(steps);
      const changes = nodes.map((change) => ({ ...change, delta: toJson(change.delta) }));
      return { ...preview, delta: toJson(delta), nodes: changes };
    }),
    listEmergencies: rpc.stream(methods.listEmergencies, ({ staleOnly }, caller) => {
      const found = state()
        .emergencies(now())
        .filter(readableBy(caller, context) ?? (() => true));
      const wanted = found.filter(({ stale }) => stale || !staleOnly);
      return [{ emergencies: wanted.map(toJson) }];
    }),
  };
}

/**
 * Returns the values that each compute node keeps if the pending move is approved. Returns undefined if the entry requests no move
 * or was decided, and for callers who can neither read the nodes nor approve the move. The journal refuses the approval
 * after a change of a node. The comparison must not reveal a virtual cluster that the caller cannot read.
 */
function valuesThatMove(
  { access, journal, now }: JournalMember,
  entry: ConfigEntry,
  caller: Caller,
): Readonly<Record<ComputeNodeId, StateDelta>> | undefined {
  const { assignment, scope, sequence } = entry;
  if (assignment === undefined || assignment.removed === true) return undefined;
  const state = journal();
  if (!state.approvals(now()).some((pending) => pending.sequence === sequence)) return undefined;
  const nodes = nodesIn(scope);
  const canApprove =
    nodes.every((id) => state.nodeDelta(id).version <= sequence) && access.mayApprove(caller, entry);
  const canReadNodes = (): boolean =>
    access.canRead(
      caller,
      nodes.map((id) => ({ kind: 'node', id })),
    );
  if (!canApprove && !canReadNodes()) return undefined;
  const { to } = assignment;
  const readable = to !== null && access.canRead(caller, [{ kind: 'vcluster', id: to }]) ? to : null;
  const values = nodes.map((id) => [id, state.nodeDifferences(id, readable)] as const);
  return Object.fromEntries(values.filter(([, delta]) => deltaSize(delta) > 0));
}

function* declarationsIn(state: JournalState, scopes: readonly Scope[]): Generator<Declaration> {
  for (const scope of scopes) yield* state.declarations(scope);
}

/** Splits entries into messages. */
function entryPages(entries: Iterable<ConfigEntry | Pause>): Iterable<Uint8Array[] | Pause> {
  return pages(map(entries, toJson), ENTRIES_PER_MESSAGE);
}

/** Throws for an unknown name, because an empty result would hide a misspelled one. */
export function checkKnown(state: JournalState, scope: Scope): void {
  if (scope === 'Global') return;
  if ('Node' in scope && state.nodeState(scope.Node) === undefined) throw unknownNode(scope.Node);
  if ('VCluster' in scope && !state.knowsVCluster(scope.VCluster)) throw unknownVCluster(scope.VCluster);
}

/** Returns the configuration of a scope, now or after an entry. A node has the change of its wave. */
function* configSteps(
  state: JournalState,
  scope: Scope,
  asOf: number | undefined,
): Generator<void, EffectiveConfig, undefined> {
  // A removed node is unknown now, but not its past.
  const [past] = asOf === undefined ? [] : state.entries({ scope, limit: 1 });
  if (past === undefined) checkKnown(state, scope);
  const committed =
    asOf === undefined ? state.effectiveConfig(scope) : yield* state.effectiveConfigSteps(scope, asOf);
  return state.rollouts.configWithWave(committed, scope, asOf);
}

function* effectiveItems(state: JournalState, config: EffectiveConfig): Generator<BlamedItem> {
  const entries = new Map<EntrySeq, Pick<ConfigEntry, 'timestamp' | 'author' | 'intent'>>();
  for (const kind of DELTA_KINDS) {
    for (const [key, { value, spec, set_by }] of config[kind]) {
      const entry = entries.get(set_by) ?? state.entry(set_by);
      if (entry === undefined)
        throw new Error(`assertion failed: ${kind} ${key} was set by an entry that exists`);
      const { author, intent = {}, timestamp } = entry;
      const git = gitVersionOf(entry);
      entries.set(set_by, { author, intent, timestamp });
      const set = { set_at: entry.timestamp, set_author: entry.author, set_by };
      yield { ...(git && { git }), key, kind, ...set, ...(spec === undefined ? {} : { spec }), value };
    }
  }
}

/** Returns the entry with only one key in its delta. The action is `Remove` if the scope no longer has the key. */
function entryOfChange(
  state: JournalState,
  kind: (typeof DELTA_KINDS)[number],
  key: string,
  change: KeyChange,
): ConfigEntry {
  const entry = state.entry(change.sequence);
  if (entry === undefined) throw new Error(`assertion failed: entry ${String(change.sequence)} exists`);
  // With sorted keys, an entry with many nodes is encoded several times as fast.
  const item = {
    action: change.action,
    key,
    previous: null,
    ...(change.spec === undefined ? {} : { spec: change.spec }),
    value: change.value,
  };
  const { change: _otherScopes, ...plain } = entry;
  const state_delta = { ...emptyDelta(), [kind]: [item] };
  const inGroup =
    change.group === undefined
      ? {}
      : { change: { groups: [], moves: [], values: [{ scope: { Group: change.group }, state_delta }] } };
  return { ...plain, ...inGroup, scope: change.scope, state_delta };
}

/** Yields the items, or `otherwise` if there are none. An empty response then still contains its position. */
function* orOne<Item>(items: Iterable<Item | Pause>, otherwise: Item): Generator<Item | Pause> {
  let some = false;
  for (const item of items) {
    some ||= item !== PAUSE;
    yield item;
  }
  if (!some) yield otherwise;
}
