/** The codes of all alarms. docs/operations/runbooks.md explains each, and Prometheus has one rule for each. */
export const ALARM_CODES = [
  'removed',
  'peerRefused',
  'noLeader',
  'memberSilent',
  'dataLost',
  'membersLostData',
  'waitingForMembers',
  'memberListsDiffer',
  'otherJournal',
  'historiesDiffer',
  'earlierJournal',
  'foreignNodes',
  'notAMember',
  'diskLow',
  'diskFull',
  'tooManyFiles',
  'memoryLow',
  'memoryFull',
  'noRoomForNodes',
  'certificateEnds',
  'certificateExpired',
  'providerUnavailable',
  'quotaNearlyUsed',
  'overlayTooLarge',
  'staleEmergency',
  'clockJumped',
  'clockDiffers',
  'journalAhead',
  'backupFailing',
  'backupLagging',
  'backupNotPruned',
  'backupDamaged',
  'lokiFailing',
  'tracesFailing',
  'digestMismatch',
  'replicaDiffers',
  'secretKeyMissing',
  'historyDamaged',
  'undoUnconfirmed',
  'drainedAfterChange',
] as const;

export type AlarmCode = (typeof ALARM_CODES)[number];

/** A problem that an operator must look at. */
export interface Alarm {
  readonly code: AlarmCode;
  /** What is wrong, and what to do. */
  readonly message: string;
  readonly since: Date;
}

/** The alarms that are raised on this member. */
export class Alarms {
  readonly #raised = new Map<AlarmCode, Alarm>();

  /** Raises an alarm. If it is already raised, this keeps its time and replaces its message. */
  raise(code: AlarmCode, message: string): void {
    this.#raised.set(code, { code, message, since: this.#raised.get(code)?.since ?? new Date() });
  }

  clear(code: AlarmCode): void {
    this.#raised.delete(code);
  }

  list(): readonly Alarm[] {
    return [...this.#raised.values()];
  }
}
