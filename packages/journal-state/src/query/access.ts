/** Finds the access that a change takes from people, or gives back: logins, SSH keys, sudo and membership in groups. */
import { cellAt } from '../moment/fields.ts';
import { Moment, type Proposed } from '../moment/moment.ts';
import { partsWithFiles } from '../parse/change-parts.ts';
import { entrySeq } from '../parse/fields.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change } from '../types.ts';
import { presentMoment, stagingOf } from '../moment/staged.ts';
import { nodesSeeing } from '../policy/reach.ts';
import type { Steps } from '../steps.ts';
import { accessLostBy, fieldsIn, grantsAccess, isShut, textOf, type NewContents } from './grants.ts';

/** The result is only advice, so a change of many nodes is judged by its first ones. */
const SCOPES_MAX = 100;

/** Each list has texts such as `the login of dave`. */
export interface AccessChange {
  readonly removed: readonly string[];
  readonly granted: readonly string[];
  /** The part of `granted` that returns to an earlier value. */
  readonly restored: readonly string[];
}

export interface AccessQuestion {
  /** The entry on top of which the change is made. Default: the newest one. */
  readonly at?: number | undefined;
  /** The entry that makes the change, if it is no plain commit. */
  readonly entry?: Proposed;
  /** The contents that are not stored yet. */
  readonly contents?: NewContents | undefined;
}

/** Considers only values with public contents, and neither moves nor the output of templates. */
export function accessChangeBy(
  tables: Tables,
  change: Change,
  { at, contents, entry }: AccessQuestion = {},
): AccessChange {
  const [removed, granted, restored] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const commit = { change, entry_type: 'Commit', parent: null, scope: 'Global', state_delta: null } as const;
  const before = new Moment(tables, at);
  const after = new Moment(tables, at, { ...(entry ?? commit), sequence: entrySeq(tables.entries.length) });
  let scopes = 0;
  for (const { scope, delta } of partsWithFiles(change)) {
    if (!delta.files.some(grantsAccess)) continue;
    if ((scopes += 1) > SCOPES_MAX) break;
    for (const { key, previous, value } of before.difference(after, scope).files.filter(grantsAccess)) {
      const [old, now] = [previous, value].map((hash) => textOf(tables, hash, contents));
      if (old === undefined || now === undefined) continue;
      const cell = cellAt(tables, { scope, kind: 'files', key });
      const isEarlier = (): boolean =>
        isShut(fieldsIn(old)) ||
        delta.files.some((item) => item.key === key && item.value === null) ||
        (cell !== undefined &&
          [...cell.versions()].some((each) => before.reader.read(cell, each)?.value === value));
      for (const text of accessLostBy(key, old, now)) removed.add(text);
      const gains = accessLostBy(key, now, old);
      for (const text of gains) granted.add(text);
      if (gains.length > 0 && isEarlier()) for (const text of gains) restored.add(text);
    }
  }
  return { removed: [...removed], granted: [...granted], restored: [...restored] };
}

/** After a commit: returns the access that open rollouts give beyond its files, now or at their end, each with its nodes. */
export function* accessThroughRollouts(
  tables: Tables,
  change: Change,
): Steps<ReadonlyMap<string, ReadonlySet<string>>> {
  const found = new Map<string, Set<string>>();
  const { active, catchingUp, returning } = tables.rollouts;
  const keys = new Set(
    change.values.flatMap(({ state_delta }) => state_delta.files.filter(grantsAccess)).map(({ key }) => key),
  );
  if (keys.size === 0 || active.size + catchingUp.size + returning.size === 0) return found;
  const [committed, final] = [presentMoment(tables, []), presentMoment(tables, [...active.values()])];
  for (const Node of nodesSeeing(tables, change)) {
    for (const moment of new Set([final, presentMoment(tables, stagingOf(tables, Node))]))
      for (const { key, previous, value } of moment.difference(committed, { Node }).files) {
        const [open, wanted] = keys.has(key) ? [textOf(tables, previous), textOf(tables, value)] : [];
        for (const text of open && wanted !== undefined ? accessLostBy(key, open, wanted) : [])
          found.set(text, (found.get(text) ?? new Set<string>()).add(Node));
      }
    yield;
  }
  return found;
}
