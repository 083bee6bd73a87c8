/** Refuses to start with `cluster.hold_feature_level` if this version cannot hold the level of the stored data. */
import { decodeCommand, type JournalState } from '@pact-journal/journal-state';
import { OLDEST_RELEASE } from '@pact-journal/journal-state/internal/commands';
import { toLogIndex, type LogStore } from '@pact-journal/raft-core';
import { ServerError } from './errors.ts';

type StoredLog = Pick<LogStore, 'entries' | 'firstIndex' | 'lastIndex'>;

/** Returns the rules of the last command in the log, which the member has possibly not applied yet. */
function lastRules(log: StoredLog): number | undefined {
  for (let index: number = log.lastIndex(); index >= log.firstIndex(); index -= 1) {
    const [entry] = log.entries(toLogIndex(index), toLogIndex(index + 1), 0);
    if (entry?.type === 'normal' && entry.data.length > 0) return decodeCommand(entry.data).rules;
  }
  return undefined;
}

/** Throws `misconfigured`, because the first command of this version would end the downgrade that the setting promises. */
export function refuseHeldLevel(state: JournalState, log: StoredLog, version: string): void {
  if (!state.level.isOutdated) return;
  const rules = lastRules(log);
  const isEmpty = rules === undefined && state.entryCount + state.operationCount === 0;
  const level = Math.max(state.level.applied, rules ?? 0);
  if (isEmpty || level >= OLDEST_RELEASE.level) return;
  throw new ServerError(
    'misconfigured',
    `cannot hold feature level ${String(level)}, because version ${version} writes only at level ${String(OLDEST_RELEASE.level)} or higher: ` +
      'remove cluster.hold_feature_level. After that, only a backup can take you back to the previous version',
  );
}
