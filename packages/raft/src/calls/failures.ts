import { isRaftError, RaftError } from '@pact-journal/raft-core';
import type { RaftErrorCode } from '@pact-journal/raft-core';

const ENDED: ReadonlySet<RaftErrorCode> = new Set<RaftErrorCode>([
  'stopped',
  'storageFailed',
  'stateMachineFailed',
  'damaged',
  'invariantViolated',
]);

/** Returns true if this process has stopped or failed, so that all further calls fail too. */
export function hasEnded(error: unknown): error is RaftError {
  return isRaftError(error) && ENDED.has(error.code);
}

/** Returns true if a proposal was refused before it left this process. */
export function wasRefused(error: unknown): error is RaftError {
  return isRaftError(error, 'overloaded') || isRaftError(error, 'invalidArgument');
}

/** The end of this process for a proposal that has left it. The others may still commit it. */
export class InterruptedError extends RaftError {
  constructor(end: RaftError) {
    super(end.code, `${end.message}; it is unknown whether the proposal was committed`, end);
  }

  override get outcome(): 'unknown' {
    return 'unknown';
  }
}
