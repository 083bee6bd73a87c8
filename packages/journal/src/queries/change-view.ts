/** Lets a search of the log return whole changes: their first entries, the entries of one, or everything but the steps. */
import type { journal } from '@pact-journal/journal-proto';
import type { ConfigEntry, JournalState } from '@pact-journal/journal-state';
import type { ChangeSummary } from '@pact-journal/journal-state/internal/effect';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import type { Shortlist } from '@pact-journal/journal-state/internal/history';

interface ChangeView {
  has(entry: ConfigEntry): boolean;
  /** Returns undefined if the usual index is faster. */
  shortlist(): Steps<Shortlist | undefined>;
  /** `shown`: the part of an entry that the caller can read. */
  summaryOf(shown: ConfigEntry): Steps<ChangeSummary | undefined>;
}

export function changeView(
  state: JournalState,
  request: journal.SearchEntriesRequest,
  nowMs: number,
): ChangeView {
  const { filter, ofChange, onlyChanges = false, text, withoutSteps = false } = request;
  const { changes } = state.review;
  const id = ofChange !== undefined && ofChange < state.entryCount ? changes.idOf(ofChange) : undefined;
  return {
    has(entry) {
      if (ofChange === undefined && !onlyChanges)
        return !withoutSteps || !changes.isFolded(entry, filter?.toSequence);
      return changes.idOf(entry.sequence) === (id ?? entry.sequence);
    },
    *shortlist() {
      if (ofChange !== undefined) return id === undefined ? () => [] : yield* changes.stretchesOf(id);
      return onlyChanges && (text ?? filter?.scope) === undefined ? changes.firstEntries : undefined;
    },
    *summaryOf(shown) {
      if (!(ofChange === undefined ? onlyChanges : shown.sequence === id)) return undefined;
      const summary = yield* changes.summaryOf(shown);
      const own = yield* changes.keptAccess(shown, nowMs);
      // `--wait` asks for one change, and must fail again if its command is only repeated.
      const repeated = ofChange === undefined ? [] : yield* changes.repeatedAccess(shown, nowMs);
      const kept_access = [...new Set([...own, ...repeated])];
      return kept_access.length === 0 ? summary : { ...summary, kept_access };
    },
  };
}
