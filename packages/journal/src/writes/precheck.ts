/** Refuses commands that are certain to fail, before they get into the log. */
import {
  JournalState,
  type CommandEnvelope,
  type CommandResult,
  type ValidationCode,
} from '@pact-journal/journal-state';
import { sizeBytesMaxOf } from '@pact-journal/journal-state/internal/commands';
import type { JournalMachine } from '../machine/journal-machine.ts';
import { validationError } from '../rpc/grpc-status.ts';
import type { CommitCheck } from './writer.ts';

type Refusal = Extract<CommandResult, { readonly type: 'ValidationError' }>;

/** Reasons that no command in progress can remove. */
const CERTAIN: ReadonlySet<ValidationCode> = new Set<ValidationCode>([
  'malformed',
  'anonymousAuthor',
  'tooLarge',
  'ttlOutOfRange',
  'principalNotAllowed',
  'vclusterMismatch',
]);
/** Reasons that depend on the state of the leader. A follower can be behind, and must not use them. */
const QUOTAS: ReadonlySet<ValidationCode> = new Set<ValidationCode>([
  'quotaExceeded',
  'historyQuotaExceeded',
]);

/** Maximum size that the journal adds to a command, in bytes. */
const ADDED_SIZE_BYTES = 256;

export const precheckOf = (machine: JournalMachine, leads: () => boolean): CommitCheck => ({
  last: (propose, envelope, encoded) => {
    const refusal = precheck(machine, envelope, encoded, leads());
    return refusal === undefined ? propose() : Promise.reject(validationError(refusal));
  },
});

/** Returns the refusal if it is certain. Otherwise returns undefined, and `apply` decides. */
export function precheck(
  { state: journal, unrecorded }: Pick<JournalMachine, 'state' | 'unrecorded'>,
  envelope: CommandEnvelope,
  encoded: Uint8Array,
  leads: boolean,
): Refusal | undefined {
  const { command, time } = envelope;
  // These commands come from the journal itself.
  if (command.type === 'SetOverlay' || command.type === 'MoveCursor') return undefined;
  const sizeBytes = encoded.length + ADDED_SIZE_BYTES;
  const sizeMax = sizeBytesMaxOf(command);
  if (sizeBytes > sizeMax) return tooLarge(sizeBytes, sizeMax);
  const reason = leads ? unrecorded.refusal(envelope) : undefined;
  if (reason !== undefined) return { type: 'ValidationError', code: 'historyQuotaExceeded', reason };
  const result = journal.check(command, time);
  if (result?.type !== 'ValidationError') return undefined;
  if (CERTAIN.has(result.code)) return leads || isRefusedInAnyState(envelope, result) ? result : undefined;
  // A repeated request gets its first result, and that request can be the one that used up the quota.
  return leads && QUOTAS.has(result.code) && !journal.knowsRequest(envelope) ? result : undefined;
}

/** A follower can be behind. So it refuses only what an empty journal refuses for the same reason. */
function isRefusedInAnyState({ command, time }: CommandEnvelope, { reason }: Refusal): boolean {
  const result = new JournalState().check(command, time);
  return result?.type === 'ValidationError' && result.reason === reason;
}

function tooLarge(sizeBytes: number, sizeMax: number): Refusal {
  const reason = `entry: has ${String(sizeBytes)} bytes, but the maximum is ${String(sizeMax)}: split it into several commits`;
  return { type: 'ValidationError', code: 'tooLarge', reason };
}
