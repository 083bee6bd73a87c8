/** Follows a change from its first entry to its present state. */
import { bisect } from '../../bisect.ts';
import type { KeyCell } from '../../config/cell.ts';
import { sameDeclared, VersionReader } from '../../config/resolve.ts';
import type { ChangeSummary } from '../../effect/change-words.ts';
import { entryWords } from '../../effect/words.ts';
import { placesIn } from '../../intent/remaining-values.ts';
import { cellAt } from '../../moment/fields.ts';
import { formatChange } from '../../parse/change-parts.ts';
import { EMPTY_DELTA } from '../../parse/delta.ts';
import { gitVersionOf } from '../../parse/intent.ts';
import { nodesIn } from '../../parse/scope.ts';
import { stepIn } from '../../parse/step-in.ts';
import { blockerOf } from '../../rollouts/conflicts.ts';
import { rollbackTargetIn } from '../../rollouts/rollback-reference.ts';
import type { Steps } from '../../steps.ts';
import type { ActiveRollout } from '../../tables/rollouts.ts';
import type { Tables } from '../../tables/tables.ts';
import type { Change, ConfigEntry } from '../../types.ts';
import { outcomeIn, siteIn } from './identity.ts';
import { isSameWant, wantsIn, wantWords } from './wants.ts';
import { changeAt } from '../../tables/rollout-revisions.ts';
import { assert } from '../../errors.ts';
import { keyWords } from '../../apply/change.ts';
import { pausedSince } from '../../rollouts/status.ts';

export type ChangeCourse = Omit<
  ChangeSummary,
  | 'author'
  | 'git_version'
  | 'id'
  | 'kept_access'
  | 'message'
  | 'never_committed'
  | 'requested_at'
  | 'scopes'
  | 'site'
>;

/** Returns what any kind of entry asks for. */
export function askedIn({ assignment, change, group, policy, scope, state_delta }: ConfigEntry): Change {
  const nothing = { groups: [], moves: [], values: [] };
  if (change !== undefined) return change;
  if (group !== undefined) return { ...nothing, groups: [group] };
  if (policy !== undefined)
    return { ...nothing, policies: [{ fields: {}, vcluster_id: policy.vcluster_id }] };
  if (assignment !== undefined) return { ...nothing, moves: [{ ...assignment, nodes: nodesIn(scope) }] };
  return { ...nothing, values: [{ scope, state_delta: state_delta ?? EMPTY_DELTA }] };
}

/** Returns true for a rollback, also in waves. */
export const isRollback = ({ entry_type, expires, policy_ref }: ConfigEntry): boolean =>
  entry_type === 'Rollback' ? expires === undefined : rollbackTargetIn(policy_ref) !== undefined;

/** Returns true if the newest version of a key comes from a rollback, and has the value of this commit again. */
function isRestored({ entries }: Tables, cell: KeyCell, commit: number): boolean {
  const version = cell.versionAt(commit);
  return (
    version !== undefined &&
    isRollback(entries.get(cell.seq)) &&
    sameDeclared(new VersionReader(entries).read(cell, version), cell.declared)
  );
}

/** Returns the rollback that has taken all values of a commit back. */
function* rollbackOf(tables: Tables, commit: ConfigEntry): Steps<ConfigEntry | undefined> {
  const { sequence } = commit;
  let next: ConfigEntry | undefined;
  for (const [place] of placesIn(askedIn(commit))) {
    const cell = cellAt(tables, place);
    if (cell?.versionAt(sequence)?.seq !== sequence) continue;
    if (cell.seq === sequence || isRestored(tables, cell, sequence)) return undefined;
    next ??= tables.entries.get(
      sequence + bisect(cell.seq - sequence, (at) => cell.versionAt(sequence + at)?.seq === sequence),
    );
    if (!isRollback(next) || cell.versionAt(next.sequence)?.seq !== next.sequence) return undefined;
    yield;
  }
  return next;
}

function openCourse(tables: Tables, rollout: ActiveRollout, since: string): ChangeCourse {
  const { end, isPaused, stopped, unknown } = rollout;
  if (isPaused)
    return { state: 'paused', since: pausedSince(tables, rollout), reason: stopped ?? unknown?.reason };
  if (end !== undefined) return { state: 'catching-up', since };
  return { state: blockerOf(tables, rollout) === undefined ? 'running' : 'queued', since };
}

/** The result names no node, so each reader of a part of the change can get it. */
export function* courseOf(tables: Tables, entry: ConfigEntry): Steps<ChangeCourse> {
  const { approvals, entries, fold, rollouts } = tables;
  const { decision, proposal, rollout, sequence } = entry;
  const since = tables.clockHistory.timeOf(entry);
  if (proposal !== undefined) {
    const next = approvals.decidedBy(sequence);
    if (next !== undefined) return yield* courseOf(tables, entries.get(next));
    const { expires_at } = approvals.get(sequence) ?? proposal;
    return { state: 'requested', since, request: sequence, expires_at };
  }
  const expires_at = tables.expiryOf(sequence);
  if (rollout?.step === 'start') {
    const [active, end] = [rollouts.active.get(sequence), rollouts.all.get(sequence)?.end];
    if (active !== undefined) return { ...openCourse(tables, active, since), expires_at, rollout: sequence };
    assert(end !== undefined, 'a rollout is active or has ended');
    yield* entries.prepare(end);
    return { ...(yield* courseOf(tables, entries.get(end))), rollout: sequence };
  }
  const state = outcomeIn(tables, entry) ?? 'committed';
  if (state !== 'committed') {
    const undo = stepIn(entry, 'Global').rollout;
    return {
      state,
      since,
      ended_by: sequence,
      reason: undo?.step === 'undo' ? undo.reason : (decision?.reason ?? undefined),
    };
  }
  const expiry = entry.ttl_seconds === null ? undefined : fold.endedBy(sequence);
  const last = (yield* rollbackOf(tables, entry)) ?? (expiry === undefined ? undefined : entries.get(expiry));
  if (last !== undefined)
    return {
      state: last.sequence === expiry ? 'ended' : 'rolled-back',
      since: tables.clockHistory.timeOf(last),
      commit: sequence,
      ended_by: last.sequence,
    };
  const late = rollouts.catchingUp.get(rollout?.id ?? -1);
  const isLate = late !== undefined && (late.isPaused || late.isResting !== true);
  return { ...(isLate ? openCourse(tables, late, since) : { state, since }), commit: sequence, expires_at };
}

/** Returns the names of the parts of `shown` that newer changes have taken out of a rollout which has continued. */
function replacedIn({ entries, rollouts }: Tables, rollout: number, shown: Change): readonly string[] {
  const record = rollouts.all.get(rollout);
  if (record?.revisions === undefined) return [];
  const readable = new Map(wantsIn(shown));
  const names = new Set<string>();
  for (const at of record.revisions.filter((each) => entries.get(each).rollout?.step === 'replace')) {
    const left = new Map(wantsIn(changeAt(record, entries, at)));
    for (const [key, want] of wantsIn(changeAt(record, entries, at - 1))) {
      const rest = left.get(key);
      if (readable.has(key) && (rest === undefined || !isSameWant(rest, want))) names.add(wantWords(want));
    }
  }
  return [...names];
}

/** `first`: the part of the change's first entry that the reader can see. */
export function* summaryOfChange(tables: Tables, first: ConfigEntry): Steps<ChangeSummary> {
  const { author, message, sequence: id, timestamp } = first;
  const { proposal, ...asked } = first;
  const change = askedIn(first);
  const course = yield* courseOf(tables, tables.entries.get(id));
  const replaced = replacedIn(tables, course.rollout ?? -1, change);
  return {
    id,
    author: tables.names.shown(author.principal),
    message:
      message ??
      (entryWords({ ...asked, entry_type: proposal?.entry_type ?? first.entry_type }) ||
        (keyWords(change) ?? (change.policies ? 'sets the policy' : ''))),
    scopes: formatChange(change),
    requested_at: timestamp,
    site: siteIn(first),
    git_version: gitVersionOf(first),
    ...course,
    ...(replaced.length > 0 && { never_committed: replaced }),
  };
}
