/**
 * Finds the change to which an entry belongs. The ID of a change is the sequence of its first entry: a request for approval, the start of
 * a rollout, or a commit. Every later entry refers to an earlier one, so the ID needs no storage, and old journals have it too.
 */
import type { FinalState } from '../../effect/change-words.ts';
import { changesConfiguration } from '../../parse/entry.ts';
import { lowerBound } from '../../past/sorted.ts';
import { isSystem, SYSTEM_IDENTITY } from '../../policy/system.ts';
import { isRestoreNote } from '../../rollouts/restored.ts';
import type { Tables } from '../../tables/tables.ts';
import { timestampToMs } from '../../timestamp.ts';
import type { ConfigEntry, EntryType } from '../../types.ts';
import type { Shortlist } from '../scan.ts';

const FIRST_TYPES: readonly EntryType[] = [
  'Commit',
  'Rollback',
  'BootConfig',
  'AutoConverge',
  'PolicyUpdate',
  'PendingApproval',
];

export const siteIn = ({ policy_ref }: Pick<ConfigEntry, 'policy_ref'>): string | undefined =>
  policy_ref?.startsWith('site:') === true ? policy_ref.slice('site:'.length) : undefined;

/** The policies of a change get their entries right before its commit. */
function commitOfPolicy({ entries }: Tables, { intent, policy, sequence }: ConfigEntry): number | undefined {
  if (policy === undefined || intent?.fields === undefined) return undefined;
  const at = lowerBound(entries.changes, sequence);
  const next = at < entries.changes.length ? entries.changes.at(at) : undefined;
  if (next === undefined || !changesConfiguration(entries.typeOf(next))) return undefined;
  return next - sequence <= (entries.get(next).change?.policies?.length ?? 0) ? next : undefined;
}

/** Returns undefined for an entry that changes nothing, such as a report or an emergency. */
export function changeIdOf(tables: Tables, entry: ConfigEntry): number | undefined {
  const { decision, entry_type, expires, group, policy, proposal, rollout, sequence } = entry;
  const other =
    decision?.pending ??
    expires ??
    (rollout?.step === 'start' ? undefined : rollout?.id) ??
    commitOfPolicy(tables, entry);
  if (other !== undefined) return changeIdOf(tables, tables.entries.get(other));
  const isChange = changesConfiguration(entry_type) || (group ?? policy ?? proposal ?? rollout) !== undefined;
  return isChange || isRestoreNote(entry) ? sequence : undefined;
}

/** Returns the outcome that an entry records. A change has one, and a second one when its TTL ends. */
export function outcomeIn(tables: Tables, entry: ConfigEntry): FinalState | undefined {
  const { author, decision, expires, proposal, rollout, sequence, timestamp } = entry;
  if (expires !== undefined) return 'ended';
  if (isRestoreNote(entry)) return 'reverted';
  if (decision !== undefined && decision.outcome !== 'approved')
    return decision.outcome === 'expired' ? 'expired' : 'denied';
  if (rollout === undefined)
    return proposal === undefined && (decision !== undefined || changeIdOf(tables, entry) === sequence)
      ? 'committed'
      : undefined;
  if (rollout.step !== 'undo') return rollout.step === 'complete' ? 'committed' : undefined;
  if (rollout.by !== undefined) return 'replaced';
  if (!isSystem(author)) return 'aborted';
  const start = tables.entries.get(rollout.id);
  const seconds = ((timestampToMs(timestamp) ?? 0) - (timestampToMs(start.timestamp) ?? 0)) / 1000;
  return seconds >= (start.ttl_seconds ?? Infinity) ? 'ended' : 'reverted';
}

/** Returns true for the progress of a rollout, and for a start whose commit up to the entry `last` repeats it. */
export function isFoldedStep(
  { entries, rollouts }: Tables,
  { author, proposal, rollout, sequence }: ConfigEntry,
  last = Infinity,
): boolean {
  if (rollout === undefined || proposal !== undefined) return false;
  if (rollout.step !== 'start')
    return isSystem(author) && !['complete', 'undo', 'pause'].includes(rollout.step);
  const end = rollouts.all.get(sequence)?.end;
  return end !== undefined && end <= last && entries.typeOf(end) === 'Commit';
}

/** Lists the entries that can begin a change, without reading any. Reports and steps between them cost nearly nothing. */
export const firstEntries = ({ entries }: Tables): Shortlist =>
  function* ({ end, start }, isBackward) {
    const [system, step] = [entries.findAuthor(SYSTEM_IDENTITY.principal), isBackward ? -1 : 1];
    const cursors = FIRST_TYPES.map((type) => entries.ofType(type)).map((list) => ({
      list,
      at: isBackward ? lowerBound(list, end) - 1 : lowerBound(list, start),
    }));
    const nextOf = ({ at, list }: (typeof cursors)[number]): number =>
      (at >= 0 && at < list.length ? list.at(at) : undefined) ?? step * Infinity;
    for (;;) {
      const cursor = cursors.reduce((a, b) => (step * nextOf(a) <= step * nextOf(b) ? a : b));
      const sequence = nextOf(cursor);
      if (sequence < start || sequence >= end) return;
      cursor.at += step;
      yield { start: sequence, end: sequence + Number(entries.authorNumberOf(sequence) !== system) };
    }
  };
