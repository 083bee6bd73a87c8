/** Queries about the archive of audit records, about authors, and about their decisions. */
import { retentionDays } from '../apply/archive.ts';
import type { ArchivedRange } from '../archive-types.ts';
import { OPERATION_IDS_MAX } from '../past/layout.ts';
import type { Tables } from '../tables/tables.ts';
import { restoreNotes, type RestoreNote } from './changes/restore-notes.ts';
import { laterDecisions, type LaterDecision } from './later-decisions.ts';
import { NODE_HISTORY_SIZE_BYTES_MAX } from '../limits.ts';

export class AuditQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** The audit records that have left the journal, the oldest first. */
  get archive(): readonly ArchivedRange[] {
    return this.#tables.archive;
  }

  /** Returns the hash of a record. Of the archived ones, only the last record of each part has one here. */
  hashAt(position: number): string | undefined {
    const { archive, operations } = this.#tables;
    if (position >= operations.length) return undefined;
    if (position >= operations.start) return operations.get(position).hash;
    return archive.find(({ end }) => end === position + 1)?.hash;
  }

  /** For how many days audit records stay before they can be archived. */
  get retentionDays(): number {
    return retentionDays(this.#tables);
  }

  /** From feature level 7 on, `apply` does not compare the ID of an operation with the records before this position. */
  get recentOperationsStart(): number {
    return Math.max(0, this.#tables.operations.length - OPERATION_IDS_MAX);
  }

  /** Returns true if the node's quota admits more records. Its last tenth is for reports of drift. @internal */
  hasRoomFor(nodeId: string): boolean {
    const { history, clock } = this.#tables;
    return history.of(`node:${nodeId}`, clock) < 0.9 * NODE_HISTORY_SIZE_BYTES_MAX;
  }

  /** The readable names of authors. */
  get names(): Pick<Tables['names'], 'capturePresent' | 'get' | 'principalsOf' | 'shown'> {
    return this.#tables.names;
  }

  /** Returns the notes that record the access which a restore to an earlier state of this journal gives back. @internal */
  accessRemovedSince(earlier: AuditQueries): readonly RestoreNote[] {
    return restoreNotes(earlier.#tables, this.#tables);
  }

  /** Returns the protective decisions that an earlier state of this journal lacks. It reads all files and nodes. */
  decisionsSince(earlier: AuditQueries): readonly LaterDecision[] {
    return laterDecisions(earlier.#tables, this.#tables);
  }
}
