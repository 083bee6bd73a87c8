/** Describes the effect of a proposed change, of a stored entry, or of the step between two configurations. Begin here. */
import {
  changesConfiguration,
  nodesIn,
  type ConfigEntry,
  type EntrySeq,
  type GroupScope,
  type JournalState,
  type NamedKey,
  type NodesMove,
  type Scope,
} from '@pact-journal/journal-state';
import type { ConfigVersion, Proposed, Steps } from '@pact-journal/journal-state/internal/config';
import { policyChanges, type Effect, type GroupEffect } from '@pact-journal/journal-state/internal/effect';
import { SideComparison, type SidesOfNode, type Touched } from './compare.ts';
import { hostsOf, type Findings } from './findings.ts';
import { notesOf } from './notes.ts';
import type { RendererSource } from './rendering.ts';
import { sidesInRollouts } from './running-rollouts.ts';
import { Side, type ContentToStore, type Rights } from './side.ts';

/** Of moves, and of groups. */
const LISTED_MAX = 100;

export interface Reader {
  readonly state: JournalState;
  readonly rights: Rights;
  /** Returns false if the caller can read the values of a group only through some of its nodes. */
  readonly readsGroup?: (name: string) => boolean;
  /** Limits the description to this node or virtual cluster. */
  readonly focus?: Scope | undefined;
  /** Returns false if the change restores values that the caller cannot read. */
  readonly readsRestored: (change: Proposed) => Steps<boolean>;
  /** Returns true when the remaining nodes must only be listed. */
  readonly isLate: () => boolean;
  readonly renderer?: RendererSource;
  /** The proposed change would be a rollout with reboots. */
  readonly reboots?: boolean | undefined;
  /** Only these nodes would reboot. */
  readonly rebootNodes?: readonly string[] | undefined;
  /** The proposed change would wait for the end of conflicting rollouts. */
  readonly isQueued?: boolean | undefined;
  /** The proposed change would replace what it overlaps in open rollouts. */
  readonly supersedes?: boolean;
  /** Gets the comparison for a change that is not committed. */
  readonly onCompared?: (compared: Compared) => void;
}

export interface Compared {
  readonly findings: Findings;
  readonly before: Side;
  readonly after: Side;
  readonly changes: readonly Described[];
}

/** A configuration, now or right after an entry. */
export interface Point {
  readonly scope: Scope;
  readonly asOf: number | undefined;
}

export type Described = Proposed & Pick<ConfigEntry, 'group' | 'intent' | 'proposal' | 'rollout'>;

export const NO_EFFECT: Effect = {
  nodes: '',
  node_count: 0,
  policy: [],
  moves: [],
  groups: [],
  parts: [],
  actions: [],
  omitted: [],
};

/** Describes changes on top of the present configuration, or of the one after the entry `asOf`. */
export function* proposedEffect(
  reader: Reader,
  changes: readonly Described[],
  contents: ReadonlyMap<string, ContentToStore> = new Map(),
  asOf?: number,
): Steps<Effect> {
  const { state, rights } = reader;
  // Both sides must begin with the same entry, although commits can arrive between the steps.
  const [first, second] = [state.config.versionAfter(asOf), state.config.versionAfter(asOf)];
  for (const change of changes)
    if (!(yield* reader.readsRestored(change))) return { ...NO_EFFECT, restricted: true };
  const [before, after] = [yield* first, yield* second];
  for (const change of changes) yield* after.propose(change);
  // A queued change can start after a revert, so the running rollouts must not hide any of it.
  const isQueued =
    reader.isQueued === true ||
    changes.some(({ rollout }) => rollout?.step === 'start' && rollout.plan.rolling?.queue);
  return yield* effectOf(
    reader,
    new Side(state, before, rights),
    new Side(state, after, rights, contents),
    changes,
    asOf === undefined && !isQueued ? yield* sidesInRollouts(reader, changes, contents) : undefined,
  );
}

/**
 * Describes an entry at its time. A request that waits is compared with the present configuration, and one that was not approved
 * with the configuration at its time.
 */
export function* storedEffect(reader: Reader, entry: ConfigEntry): Steps<Effect> {
  const { state, rights } = reader;
  const { decision, proposal, rollout, sequence, timestamp } = entry;
  if (proposal !== undefined) {
    const closing = state.review.decisionOn(sequence);
    if (closing !== undefined) return yield* storedEffect(reader, closing);
    const { entry: approved, contents = [] } = state.review.asApproved(entry);
    const merged = new Map(Array.from(contents, ([hash, content]) => [hash, { content, secret: false }]));
    return yield* proposedEffect(reader, [{ ...approved, entry_type: proposal.entry_type }], merged);
  }
  const decided = decision === undefined ? {} : { decision: { ...decision, sequence, timestamp } };
  const request = decision?.outcome === 'approved' ? undefined : decision && state.entry(decision.pending);
  if (request?.proposal !== undefined) {
    const change = { ...request, entry_type: request.proposal.entry_type };
    return { ...(yield* proposedEffect(reader, [change], undefined, request.sequence)), ...decided };
  }
  // The change of a rollout is committed only at its end.
  if (rollout?.step === 'start') {
    const whole = yield* proposedEffect(reader, [entry], undefined, sequence);
    return { ...whole, ...decided, ...(yield* outcomeOf(reader, sequence)) };
  }
  // A revision contains what the rollout still changes.
  if (rollout?.step === 'replace' || rollout?.step === 'rebase')
    return {
      ...(yield* proposedEffect(reader, [entry], undefined, sequence)),
      ...(yield* outcomeOf(reader, rollout.id)),
    };
  if (rollout !== undefined && rollout.step !== 'complete')
    return yield* stepEffect(reader, entry, rollout.id);
  if (!changesConfiguration(entry.entry_type) && (entry.policy ?? entry.group) === undefined)
    return NO_EFFECT;
  const before = new Side(state, yield* state.config.versionBefore(entry), rights);
  const after = new Side(state, yield* state.config.versionAfter(sequence), rights);
  return { ...(yield* effectOf(reader, before, after, [entry])), ...decided };
}

function* outcomeOf({ state, rights }: Reader, id: number): Steps<Pick<Effect, 'rollout'>> {
  const { rollouts } = state;
  const status = yield* rollouts.statusSteps(id, undefined, () => false);
  if (status === undefined) return {};
  const nodes: string[] = [];
  for (const nodeId of rollouts.places(id).keys()) {
    if (rights.readsNode(nodeId, undefined)) nodes.push(nodeId);
    yield;
  }
  const end = status.ended_by === undefined ? {} : { ended_by: status.ended_by };
  return { rollout: { name: status.name, state: status.state, ...end, ...(yield* hostsOf(nodes)) } };
}

/** A wave gives the change of a rollout to its nodes, and an undoing step takes it from them. */
function* stepEffect(
  { state, rights, focus, isLate, renderer }: Reader,
  entry: ConfigEntry,
  id: number,
): Steps<Effect> {
  const nodes = nodesIn(entry.scope);
  if (nodes.length === 0 || entry.entry_type === 'ServiceLifecycle') return NO_EFFECT;
  const start = { ...state.review.revisionOf(id, entry.sequence), sequence: id as EntrySeq };
  const [from, to] = yield* versionsAround(state, entry, start);
  const [before, after] = [new Side(state, from, rights), new Side(state, to, rights)];
  const comparison = new SideComparison(before, after, { ...touchedBy([start]), focus }, renderer);
  yield* comparison.ofChange(isLate, nodes);
  return { ...NO_EFFECT, ...(yield* comparison.findings.arrange()), ...restriction(rights) };
}

function* versionsAround(
  state: JournalState,
  { entry_type, rollout, scope, sequence }: ConfigEntry,
  start: ConfigEntry,
): Steps<readonly [ConfigVersion, ConfigVersion]> {
  // Commits can have replaced parts of the change while the nodes drained. The first node stands for all.
  if (rollout?.step === 'revert') {
    const first = { Node: nodesIn(scope)[0] ?? '' };
    return [
      yield* versionAt(state, { scope: first, asOf: sequence - 1 }),
      yield* versionAt(state, { scope: first, asOf: sequence }),
    ];
  }
  // A late wave brings what the commit has changed.
  const end = state.rollouts.endOf(start.sequence) ?? Infinity;
  const at = (end < sequence ? end - 1 : sequence) as EntrySeq;
  const [plain, staged] = [yield* state.config.versionAfter(at), yield* state.config.versionAfter(at)];
  yield* staged.propose(start);
  return entry_type === 'Rollback' ? [staged, plain] : [plain, staged];
}

/** Describes the differences between two configurations, or compares only one key. */
export function* effectBetween(
  { state, rights, renderer }: Reader,
  left: Point,
  right: Point,
  only?: NamedKey,
): Steps<Effect> {
  const before = new Side(state, yield* versionAt(state, left), rights);
  const after = new Side(state, yield* versionAt(state, right), rights);
  const touched = { scopes: [], nodes: [], rearranges: false, mayChangeInputs: false };
  const comparison = new SideComparison(before, after, touched, renderer);
  yield* comparison.ofScopes(left.scope, right.scope, only);
  const [from, to] = [vclusterOf(left.scope), vclusterOf(right.scope)];
  const policy =
    from !== undefined && from === to
      ? policyChanges(before.version.policy(from), after.version.policy(to))
      : [];
  return { ...NO_EFFECT, ...(yield* comparison.findings.arrange()), policy, ...restriction(rights) };
}

/** A node has the change of its wave. */
export function* versionAt(state: JournalState, { asOf, scope }: Point): Steps<ConfigVersion> {
  const proposals = state.rollouts.proposalsAt(scope, asOf);
  const version = yield* state.config.versionAfter(asOf);
  for (const proposal of proposals) yield* version.propose(proposal);
  return version;
}

const vclusterOf = (scope: Scope): string | undefined =>
  scope !== 'Global' && 'VCluster' in scope ? scope.VCluster : undefined;

const restriction = ({ readsEverything }: Rights): Pick<Effect, 'restricted'> =>
  readsEverything ? {} : { restricted: true };

function* effectOf(
  { rights, focus, isLate, onCompared, readsGroup, rebootNodes, reboots, renderer }: Reader,
  before: Side,
  after: Side,
  changes: readonly Described[],
  sidesOf?: SidesOfNode,
): Steps<Effect> {
  const touched = touchedBy(changes);
  const scopes = touched.scopes.filter((scope) =>
    rights.readsScope(scope !== 'Global' && 'Group' in scope ? 'Global' : scope),
  );
  const comparison = new SideComparison(
    before,
    after,
    { ...touched, scopes, focus, readsGroup, sidesOf },
    renderer,
  );
  yield* comparison.ofChange(isLate);
  const found = yield* comparison.findings.arrange();
  const policy = changes
    .flatMap((each): readonly { readonly vcluster_id: string }[] =>
      each.policy ? [each.policy] : (each.change?.policies ?? []),
    )
    .flatMap(({ vcluster_id: id }) =>
      rights.readsScope({ VCluster: id })
        ? policyChanges(before.version.policy(id), after.version.policy(id))
        : [],
    );
  const allMoves = changes
    .flatMap(({ assignment, change, scope }) =>
      assignment === undefined ? (change?.moves ?? []) : [{ ...assignment, nodes: nodesIn(scope) }],
    )
    .flatMap((move) => readableMove(move, rights));
  const moves: Effect['moves'][number][] = [];
  for (const { nodes, ...move } of allMoves.slice(0, LISTED_MAX))
    moves.push({ ...move, ...(yield* hostsOf(nodes)) });
  const allGroups = changes.flatMap(
    ({ change, group }) => change?.groups ?? (group === undefined ? [] : [group]),
  );
  const groups: GroupEffect[] = [];
  for (const { name } of allGroups.slice(0, LISTED_MAX))
    groups.push(...(yield* groupEffect(name, before, after)));
  const more = Object.entries({ moves: allMoves, groups: allGroups })
    .filter(([, { length }]) => length > LISTED_MAX)
    .map(([what, { length }]) => ({
      what: `${String(length - LISTED_MAX)} more ${what}`,
      nodes: '',
      node_count: 0,
    }));
  const hasPolicy = policy.some(({ field }) => field === 'manage_packages');
  const rearranged = hasPolicy ? after.version.knownNodes() : allMoves.length > 0 ? touched.nodes : [];
  if (reboots === true) comparison.findings.addReboots(rebootNodes);
  for (const { rollout } of changes)
    if (rollout?.step === 'start' && rollout.plan.reboot)
      comparison.findings.addReboots(rollout.plan.reboot.nodes);
  const notes = yield* notesOf(comparison.findings, before, after, rearranged);
  if (after.journal.isDraft === true) onCompared?.({ findings: comparison.findings, before, after, changes });
  return {
    ...found,
    ...(notes.length > 0 && { notes }),
    omitted: [...found.omitted, ...more],
    policy,
    moves,
    groups,
    ...restriction(rights),
  };
}

/** The readers of both virtual clusters see a whole move. Others see only their own nodes in it. */
function readableMove(move: NodesMove, rights: Rights): readonly NodesMove[] {
  const readsEnd = (VCluster: string | null): boolean => VCluster !== null && rights.readsScope({ VCluster });
  if (rights.readsEverything || readsEnd(move.from) || readsEnd(move.to)) return [move];
  const nodes = move.nodes.filter((id) => rights.readsNode(id, undefined));
  return nodes.length === 0 ? [] : [{ ...move, nodes }];
}

function touchedBy(changes: readonly Described[]): Touched {
  const named = changes.flatMap(({ change, group, policy, scope }) => {
    if (change !== undefined) return change.values.map((each) => each.scope);
    return (policy ?? group) === undefined ? [scope] : [];
  });
  const moves = changes.flatMap(({ change }) => change?.moves ?? []);
  const groups = changes.flatMap(({ change, group }) => change?.groups ?? group ?? []);
  const wide = named.filter((scope): scope is Scope | GroupScope => nodesIn(scope).length === 0);
  return {
    scopes: [...new Map(wide.map((scope) => [JSON.stringify(scope), scope])).values()],
    nodes: ([] as string[]).concat(
      ...[...moves, ...groups].map(({ nodes }) => nodes ?? []),
      named.flatMap(nodesIn),
    ),
    mayChangeInputs: changes.some(
      ({ change, entry_type, state_delta: delta }) =>
        entry_type !== 'Commit' ||
        change !== undefined ||
        delta === null ||
        delta.files.length + delta.network.length > 0,
    ),
    rearranges:
      moves.length + groups.length > 0 || changes.some(({ assignment }) => assignment !== undefined),
  };
}

function* groupEffect(name: string, before: Side, after: Side): Steps<readonly GroupEffect[]> {
  const [old, now] = [before.version.group(name), after.version.group(name)];
  function* onlyIn(side: Side, other: ConfigVersion): Steps<GroupEffect['joining']> {
    const names: string[] = [];
    for (const id of side.version.group(name).nodes) {
      if (!other.groupsOf(id).includes(name) && side.isReadable(id)) names.push(id);
      yield;
    }
    return yield* hostsOf(names);
  }
  const [joining, leaving] = [yield* onlyIn(after, before.version), yield* onlyIn(before, after.version)];
  if (joining.node_count + leaving.node_count === 0 && old.order === now.order) return [];
  const order = old.order === now.order ? {} : { order: { from: old.order, to: now.order } };
  return [{ name, joining, leaving, ...order, ...(now.nodes.length === 0 ? { removed: true } : {}) }];
}
