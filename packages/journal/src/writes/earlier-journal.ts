/**
 * Refuses commits after a compute node has shown that this journal has replaced a lost one. Two cursors hold the state, because
 * every release replicates them, and they need no entry: an entry would give an empty journal a history.
 */
import { status } from '@grpc/grpc-js';
import type { JournalCommand, JournalState } from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';

/** Its detail is `TIME NODE`: when a member has met the first such node, in milliseconds since 1970, and the node's name. */
export const EARLIER_JOURNAL_CURSOR = 'earlier-journal';
/** Its detail is a time in the same unit. `start-over` has given up all journals that began until then. */
export const START_OVER_CURSOR = 'start-over';

/** These commands only record what has happened, take access away, or maintain the journal. */
const HARMLESS: ReadonlySet<JournalCommand['type']> = new Set([
  'ArchiveOperations',
  'MarkNodes',
  'MoveCursor',
  'PublishAuthority',
  'RecordActivity',
  'RecordCertificates',
  'RecordOperation',
  'RenewCertificate',
  'ReportNodes',
  'RevokeNode',
  'RevokeUser',
]);

/** Returns why the journal refuses commits, and since when. Returns undefined if it accepts them. */
export function earlierJournalOf(
  journal: JournalState,
): { readonly message: string; readonly since: Date } | undefined {
  const evidence = journal.cursor(EARLIER_JOURNAL_CURSOR);
  if (evidence === undefined || journal.cursor(START_OVER_CURSOR) !== undefined) return undefined;
  const [timeMs, ...name] = evidence.detail.split(' ');
  return {
    since: new Date(Number(timeMs)),
    message:
      `node ${name.join(' ')} has the configuration of an earlier journal, so the cluster has probably lost its data, and refuses commits. ` +
      'To get that journal back, run "pact-journal restore", or join the members that still have it. ' +
      'To give it up, and let the nodes drop their configuration, run "pact-journal start-over --config FILE" on a member: see "Nodes have another journal" in docs/operations/runbooks.md',
  };
}

function isHarmless(command: JournalCommand): boolean {
  if (command.type === 'AppendEntry')
    return ['CapabilityChange', 'DriftDetected'].includes(command.entry.entry_type);
  // A rollout must not reach more nodes, but a failed one must still be reverted.
  if (command.type === 'StepRollout') return !['complete', 'resume', 'wave'].includes(command.rollout.step);
  return HARMLESS.has(command.type);
}

/** Throws `FAILED_PRECONDITION` for a command that declares or grants something, while `earlierJournalOf` returns a reason. */
export function checkEarlierJournal(command: JournalCommand, journal: () => JournalState): void {
  const earlier = earlierJournalOf(journal());
  if (earlier !== undefined && !isHarmless(command))
    throw new RpcError(status.FAILED_PRECONDITION, earlier.message);
}
