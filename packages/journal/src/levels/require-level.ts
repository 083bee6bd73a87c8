/** Refuses a command that some members of the cluster could not apply. */
import { status } from '@grpc/grpc-js';
import { VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import type { JournalCommand } from '@pact-journal/journal-state';
import { missingFeature } from '@pact-journal/journal-state/internal/commands';
import { RpcError } from '@pact-journal/rpc-server';
import { stepsToLevel, type MemberLevel } from './feature-levels.ts';

/** Throws `FAILED_PRECONDITION` with the members to upgrade if the command needs a higher level. */
export function requireLevel(
  command: JournalCommand,
  level: number,
  members: () => readonly MemberLevel[],
): void {
  const missing = missingFeature(command, level, 'writer');
  if (missing === undefined) return;
  const levels = `needs feature level ${String(missing.level)} ${missing.purpose}, but has level ${String(level)}`;
  throw new RpcError(
    status.FAILED_PRECONDITION,
    `the cluster ${levels}: ${stepsToLevel(missing.level, members())}`,
    { [VALIDATION_CODE_KEY]: 'featureLevelTooLow' },
  );
}
