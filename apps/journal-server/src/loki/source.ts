/** The two logs that Loki gets. Each has its own position. */
import {
  entrySeq,
  type AdminOperation,
  type ConfigEntry,
  type JournalState,
} from '@pact-journal/journal-state';
import { AUDIT_CURSOR } from '@pact-journal/journal-state/internal/commands';

export type LokiRecord = ConfigEntry | AdminOperation;

export interface LokiSource {
  readonly cursor: string;
  /** The records before this position are archived. */
  start(journal: JournalState): number;
  end(journal: JournalState): number;
  at(journal: JournalState, position: number): LokiRecord | undefined;
}

export const ENTRIES: LokiSource = {
  cursor: 'loki',
  start: () => 0,
  end: (journal) => journal.entryCount,
  at: (journal, position) => journal.entry(entrySeq(position)),
};

export const AUDIT_RECORDS: LokiSource = {
  cursor: AUDIT_CURSOR,
  start: (journal) => journal.audit.archive.at(-1)?.end ?? 0,
  end: (journal) => journal.operationCount,
  at: (journal, from) => [...journal.operations({ from, limit: 1 })][0],
};
