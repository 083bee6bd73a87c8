/**
 * The one rule for removals of access: a removal stays open until it is in effect, or until a person acknowledges it.
 *
 * The rule compares what a change has asked for with what the journal declares. So it does not matter whether a revert, an abort, a denial,
 * an expiry, a newer change or a restore has kept the removal from taking effect.
 */
import { itemIn } from '../../moment/item-merge.ts';
import { Moment } from '../../moment/moment.ts';
import { presentMoment, stagingOf } from '../../moment/staged.ts';
import { footprintOf } from '../../policy/reach.ts';
import { EMPTY_DELTA } from '../../parse/delta.ts';
import { isRestoreNote } from '../../rollouts/restored.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import { ClockQueries } from '../clock-queries.ts';
import type { ConfigEntry } from '../../types.ts';
import type { RecentChanges } from './recent.ts';
import { canRemoveAccess, RemovalReader, versionIn, type Removal } from './removals.ts';
import { removalsInNote } from './restore-notes.ts';
import { askedIn, courseOf, type ChangeCourse } from './summary.ts';

/** Returns the words for the removals that belong to the `part` of a first entry that a reader can see. */
export function removalWords(
  removals: readonly Removal[],
  first: ConfigEntry,
  part: ConfigEntry,
): readonly string[] {
  const shown = askedIn(part);
  const readable = removals.filter(
    ({ place }) => part === first || isRestoreNote(first) || itemIn(shown, place) !== undefined,
  );
  return [...new Set(readable.map(({ words }) => words))];
}

export class OpenRemovals {
  readonly #tables: Tables;
  readonly #recent: RecentChanges;
  /** By change: the removals that had not taken effect when they were last checked. */
  readonly #left = new Map<number, readonly Removal[]>();

  constructor(tables: Tables, recent: RecentChanges) {
    this.#tables = tables;
    this.#recent = recent;
  }

  /** Returns the open removals of one change. Those that its own request or rollout still contains do not count. */
  *of(first: ConfigEntry, nowMs: number): Steps<readonly Removal[]> {
    if (!isRestoreNote(first) && !canRemoveAccess(first)) return [];
    return yield* this.#openIn(
      first,
      yield* courseOf(this.#tables, first),
      nowMs,
      new RemovalReader(this.#tables),
    );
  }

  /** Returns the open removals of earlier changes that a commit only repeats. It changes nothing about them, so it opens no new removal. */
  *repeatedBy(commit: ConfigEntry, nowMs: number): Steps<readonly Removal[]> {
    if (!canRemoveAccess(commit)) return [];
    yield* this.#recent.update();
    const reader = new RemovalReader(this.#tables);
    const after = new Moment(this.#tables, commit.sequence);
    const asked = askedIn(commit);
    return [...(yield* this.unattended(nowMs))]
      .flatMap(([id, removals]) => (id < commit.sequence ? removals : []))
      .filter((removal) => itemIn(asked, removal.place) !== undefined && !keepsIn(reader, after, removal));
  }

  /** Returns the open removals that need a person, by change. One that was only handed over to a newer rollout needs none yet. */
  *unattended(nowMs: number): Steps<ReadonlyMap<number, readonly Removal[]>> {
    const { entries, rollouts } = this.#tables;
    const reader = new RemovalReader(this.#tables);
    const found = new Map<number, readonly Removal[]>();
    for (const id of [...this.#recent.aboutAccess]) {
      yield* entries.prepare(id);
      const first = entries.get(id);
      const course = yield* courseOf(this.#tables, first);
      const open = yield* this.#openIn(first, course, nowMs, reader);
      const hasFailed = ['reverted', 'aborted', 'denied', 'expired'].includes(course.state);
      const committed = presentMoment(this.#tables, []);
      const final = presentMoment(this.#tables, [...rollouts.active.values()]);
      const isHandedOver = (removal: Removal): boolean =>
        !hasFailed && keepsIn(reader, committed, removal) && !keepsIn(reader, final, removal);
      const unattended = open.filter((removal) => !isHandedOver(removal));
      if (unattended.length > 0) found.set(id, unattended);
    }
    return found;
  }

  *#openIn(
    first: ConfigEntry,
    course: ChangeCourse,
    nowMs: number,
    reader: RemovalReader,
  ): Steps<readonly Removal[]> {
    const { entries, rollouts } = this.#tables;
    const { sequence: id, ttl_seconds } = first;
    if (course.state === 'requested') return [];
    // The author of a temporary removal wants the access back at its end.
    const startMs = new ClockQueries(this.#tables).msOf(course.rollout ?? id);
    const isOver = nowMs >= (startMs ?? 0) + (ttl_seconds ?? Infinity) * 1_000;
    const asked = isOver ? [] : (this.#left.get(id) ?? (yield* this.#askedBy(first, reader)));
    const running = rollouts.active.get(course.rollout ?? -1);
    const left: Removal[] = [];
    const open: Removal[] = [];
    for (const removal of asked) {
      const isHeldBack = yield* this.#isHeldBack(removal, course, reader);
      if (!isHeldBack && (yield* reader.hasTakenEffect(removal))) continue;
      left.push(removal);
      if (running !== undefined && !keepsIn(reader, presentMoment(this.#tables, [running]), removal))
        continue;
      if (isHeldBack || (yield* reader.keeperAt(removal, entries.length - 1))) open.push(removal);
    }
    // After its commit, a running rollout can still keep the removal from some nodes.
    if (left.length > 0 || running !== undefined) this.#left.set(id, left);
    else {
      this.#left.delete(id);
      this.#recent.aboutAccess.delete(id);
    }
    return open.length > 0 && (yield* this.#isAcknowledged(id, course)) ? [] : open;
  }

  *#askedBy(first: ConfigEntry, reader: RemovalReader): Steps<readonly Removal[]> {
    return isRestoreNote(first) ? removalsInNote(this.#tables, reader, first) : yield* reader.askedBy(first);
  }

  /** Returns true if the removal is committed, but a node keeps the access until it has drained for the change. */
  *#isHeldBack(removal: Removal, { rollout = -1 }: ChangeCourse, reader: RemovalReader): Steps<boolean> {
    const tables = this.#tables;
    const { waiting } = tables.rollouts.catchingUp.get(rollout) ?? {};
    if (waiting === undefined) return false;
    const values = [{ scope: removal.place.scope, state_delta: EMPTY_DELTA }];
    const { isGlobal, nodes } = footprintOf(tables, { groups: [], moves: [], values });
    for (const Node of [...waiting.keys()].filter((id) => isGlobal || nodes.has(id))) {
      const ofNode = { ...removal, place: { ...removal.place, scope: { Node } } };
      const isLate = keepsIn(reader, presentMoment(tables, stagingOf(tables, Node)), ofNode);
      if (isLate && !keepsIn(reader, presentMoment(tables, []), ofNode)) return true;
      yield;
    }
    return false;
  }

  /** An acknowledgement covers what has happened before it. A later undo or replacement can lose another removal. */
  *#isAcknowledged(id: number, { commit, ended_by = -1, rollout = -1 }: ChangeCourse): Steps<boolean> {
    const { entries, rollouts } = this.#tables;
    const replacements = (rollouts.all.get(rollout)?.revisions ?? []).filter(
      (at) => entries.get(at).rollout?.step === 'replace',
    );
    yield* this.#recent.update();
    const acknowledgement = (yield* this.#recent.acknowledgementOf(id)) ?? -1;
    return acknowledgement > Math.max(commit === undefined ? ended_by : -1, ...replacements);
  }
}

const keepsIn = (reader: RemovalReader, moment: Moment, removal: Removal): boolean =>
  reader.keeps(removal, versionIn(moment, removal.place));
