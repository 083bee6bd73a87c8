/** Reports whose open rollouts a change replaces, and what it does to the access of people. */
import { readingTargets, restoringTargets } from '@pact-journal/journal-auth/internal/roles';
import { journal } from '@pact-journal/journal-proto';
import { entrySeq, type Change, type JournalState } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { accessWords, itemName, type ReplacedRollout } from '@pact-journal/journal-state/internal/effect';
import { rollbackTargetIn, rolloutName } from '@pact-journal/journal-state/internal/rollouts';
import { status } from '@grpc/grpc-js';
import { RpcError } from '@pact-journal/rpc-server';
import { settingsIn } from '../effect/running-rollouts.ts';
import type { JournalMember } from '../member/member.ts';
import type { CallContext } from '../rpc/rpc.ts';
import type { PlanSubject } from './subject.ts';
import { foldNames } from '@pact-journal/journal-state';
import { runWithPauses } from '../rpc/pages.ts';

const ITEMS_MAX = 20;

/** The change of a rollout before and after a newer one. Without `rest`, the rollout ends. */
export interface Revision {
  readonly id: number;
  readonly before: Change | undefined;
  readonly rest: Change | undefined;
  readonly cause?: string | undefined;
  /** The items in which it loses other fields than those that the newer change names. */
  readonly unnamed?: readonly Parameters<typeof itemName>[0][];
}

interface Handling {
  readonly isRolledOut: boolean;
  readonly revisions: readonly Revision[];
}

export const expectedRevisions = (state: JournalState, { asked, entry }: PlanSubject): readonly Revision[] =>
  state.rollouts
    .replacementsBy(entry, asked)
    .filter(({ names, rest }) => names.length > 0 || rest === undefined)
    .map(({ cause, rest, rollout, unnamed }) => ({
      id: rollout.id,
      before: rollout.change,
      rest,
      cause,
      unnamed,
    }));

export function storedRevisions(state: JournalState, sequence: number): readonly Revision[] {
  const replaced = state.rollouts.replacedBy(sequence);
  const isRevision = (at: number): boolean => {
    const mark = state.entry(entrySeq(at))?.rollout;
    return mark?.step !== 'start' && mark?.by === sequence;
  };
  let last = sequence;
  while (isRevision(last + 1)) last += 1;
  return replaced.map(({ id, isWhole }) => ({
    id,
    before: state.review.revisionOf(id, sequence).change,
    rest: isWhole ? undefined : state.review.revisionOf(id, last).change,
  }));
}

/** Throws if the change ends more of a rollout than it names, and the caller could not abort that rollout. */
export function checkMayEnd(
  { access, journal: state }: JournalMember,
  subject: PlanSubject,
  { call, caller }: CallContext,
): void {
  const { path } = journal.RolloutServiceDefinition.steerRollout;
  for (const { cause, id } of expectedRevisions(state(), subject))
    if (
      cause !== undefined &&
      !access.ifAllowed((quiet) => quiet.authorize(caller, path, { sequence: id }, call))
    )
      throw new RpcError(
        status.PERMISSION_DENIED,
        `this change would end all of ${rolloutName(id)}, because ${cause}, and your role cannot abort that rollout: ask an administrator, or wait for its end`,
      );
}

/**
 * Returns a refusal if a change of some fields would drop a waiting change of other fields, because temporary and lasting fields cannot mix.
 * A removal of access is urgent, so it is never refused.
 */
export function lossOfOtherFields(
  { review }: JournalState,
  { change, contents, entry }: PlanSubject,
  revisions: readonly Revision[],
): string | undefined {
  const { id, unnamed: [item] = [] } = revisions.find(({ unnamed = [] }) => unnamed.length > 0) ?? {};
  if (id === undefined || item === undefined) return undefined;
  if (review.accessChangeBy(change, { contents, entry }).removed.length > 0) return undefined;
  return `this change would drop other fields of ${itemName(item)} that wait in ${rolloutName(id)}, because a temporary or restored item cannot be merged: wait for that rollout, pass --queue, or abort it`;
}

function* settingsOf(change: Change | undefined): Steps<ReadonlyMap<string, string>> {
  const settings = new Map<string, string>();
  for (const [name, value] of change ? settingsIn(change) : []) {
    settings.set(name, value);
    yield;
  }
  return settings;
}

const reads = (
  { access, journal: state }: JournalMember,
  { caller }: CallContext,
  entry: Parameters<typeof readingTargets>[0],
): boolean =>
  access.canRead(caller, [{ kind: 'everything' }]) || access.canRead(caller, readingTargets(entry, state()));

/** A revision can add narrower scopes to a rollout. */
const readsRollout = (member: JournalMember, call: CallContext, id: number): boolean =>
  [id, Infinity].every((at) => reads(member, call, member.journal().review.revisionOf(id, at)));

/** Of a rollout that the caller cannot read, the result has only the items that the newer change names too. */
export function* replacedRollouts(
  member: JournalMember,
  call: CallContext,
  revisions: readonly Revision[],
  { change, sequence = Infinity }: { readonly change: Change | undefined; readonly sequence?: number },
): Steps<readonly ReplacedRollout[]> {
  const state = member.journal();
  const awaited = state.rollouts.catchingUp.filter(
    ({ end = 0, isResting }) => isResting !== true && end < sequence,
  );
  if (revisions.length + awaited.length === 0) return [];
  const readsOwn = change && reads(member, call, { scope: 'Global', change });
  const own = yield* settingsOf(readsOwn ? change : undefined);
  const replaced: ReplacedRollout[] = [];
  const add = (id: number, extent: ReplacedRollout['extent'], names: readonly string[]): void => {
    const principal = readsRollout(member, call, id)
      ? state.entry(entrySeq(id))?.author.principal
      : undefined;
    const items = names.filter((name) => principal !== undefined || own.has(name));
    const author = principal !== undefined && { author: state.audit.names.get(principal) ?? principal };
    replaced.push({
      rollout: rolloutName(id),
      ...author,
      extent,
      items: items.slice(0, ITEMS_MAX),
      item_count: items.length,
    });
  };
  for (const { id, before, rest } of revisions) {
    const [old, left] = [yield* settingsOf(before), yield* settingsOf(rest)];
    add(
      id,
      rest ? 'part' : 'whole',
      [...old.keys()].filter((name) => old.get(name) !== left.get(name)),
    );
  }
  for (const rollout of awaited) {
    const old = yield* settingsOf(rollout.change);
    const names = [...old.keys()].filter((name) => own.has(name) && own.get(name) !== old.get(name));
    if (names.length > 0) add(rollout.id, 'committed', names);
  }
  return replaced;
}

/** Explains why a change does not reach all nodes at once, and how to speed it up. */
function delayOf(
  { review, rollouts }: JournalState,
  change: Change,
  { isOfSite, isRolledOut, revisions }: Handling & { readonly isOfSite: boolean },
): string | undefined {
  if (isRolledOut) {
    const first = review.requiresRollout(change) ? 'lift the policy required_rollout, and then ' : '';
    const advice = isOfSite ? 'use "set" with --now' : 'run the command with --now';
    return `each node keeps it until its wave. If that is urgent, ${first}${advice}`;
  }
  const strict = rollouts.active.find(
    ({ id, plan, reached }) =>
      plan.rolling === undefined &&
      !revisions.some((each) => each.id === id && each.rest === undefined) &&
      review.nodesSeeing(change).some((nodeId) => reached.has(nodeId)),
  );
  return (
    strict &&
    `a node that waits for its jobs in the strict ${rolloutName(strict.id)} applies no commits. If that is urgent, abort that rollout`
  );
}

/** Call this before the change is made. */
export function accessNotes(
  member: JournalMember,
  call: CallContext,
  { change, contents, entry }: PlanSubject,
  { isRolledOut, revisions }: Handling,
): readonly string[] {
  const { review } = member.journal();
  if (
    !reads(member, call, entry) ||
    !member.access.canRead(call.caller, restoringTargets(entry, member.journal()))
  )
    return [];
  const { removed, granted, restored } = review.accessChangeBy(change, { contents, entry });
  const removedBy = (each: Change | undefined): readonly string[] =>
    each ? review.accessChangeBy(each).removed : [];
  const dropped = revisions.flatMap(({ id, before, rest }) => {
    const kept = new Set([...removed, ...removedBy(rest)]);
    return readsRollout(member, call, id) ? removedBy(before).filter((text) => !kept.has(text)) : [];
  });
  // The fields of a temporary account never mix with lasting ones, so no rollout follows such a copy.
  const own = new Set(entry.ttl_seconds ? entry.state_delta?.files.map(({ key }) => key) : []);
  const hidden = member.journal().rollouts.active.flatMap(({ change: other, id }) => {
    if (own.size === 0 || revisions.some((each) => each.id === id) || !readsRollout(member, call, id))
      return [];
    const values = other.values.map(({ scope, state_delta }) => ({
      scope,
      state_delta: { ...state_delta, files: state_delta.files.filter(({ key }) => own.has(key)) },
    }));
    const access = removedBy({ ...other, values }).filter((text) => !removed.includes(text));
    return access.length === 0
      ? []
      : `until its TTL ends, this change can keep access that ${rolloutName(id)} removes: ${accessWords(access)}`;
  });
  const isRevert =
    entry.entry_type === 'Rollback' ||
    (change.undoes ?? rollbackTargetIn(entry.policy_ref ?? undefined)) !== undefined;
  const isOfSite = entry.policy_ref?.startsWith('site:') === true;
  const returned = [...new Set([...(isRevert ? granted : isOfSite ? restored : []), ...dropped])];
  const delay =
    removed.length === 0
      ? undefined
      : delayOf(member.journal(), change, { isOfSite, isRolledOut, revisions });
  return [
    ...(delay === undefined ? [] : [`this change removes access (${accessWords(removed)}), but ${delay}`]),
    ...hidden,
    ...(returned.length > 0 ? [`this change gives access back: ${accessWords(returned)}`] : []),
  ];
}

/** Call this after a commit. An open move, group or narrower value can keep it from a node. */
export async function keptAccessNotes(
  member: JournalMember,
  call: CallContext,
  change: Change,
): Promise<readonly string[]> {
  const found = await runWithPauses(member.journal().review.accessThroughRollouts(change));
  return [...found].slice(0, ITEMS_MAX).flatMap(([access, all]) => {
    const nodes = [...all].filter((Node) => reads(member, call, { scope: { Node } })).sort();
    return nodes.length === 0
      ? []
      : `an open rollout overrides this commit on ${foldNames(nodes).slice(0, 200)}, and allows ${access}: repeat the change with --node, or abort that rollout`;
  });
}
