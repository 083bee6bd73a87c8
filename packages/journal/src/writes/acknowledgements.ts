/** An acknowledgement ends an alert, so a mistyped number must be refused. */
import type { JournalCommand, JournalState } from '@pact-journal/journal-state';
import type { JournalMember } from '../member/member.ts';
import { validationError } from '../rpc/grpc-status.ts';
import { runWithPauses } from '../rpc/pages.ts';

type Checked = Pick<JournalMember, 'clock' | 'journal'>;

async function refuseNeedless(id: number, state: JournalState, { clock }: Checked): Promise<void> {
  const { changes } = state.review;
  const named = state.entry(id);
  if (named === undefined || changes.hasFailed(id)) return;
  // The caller's roles were checked against the named entry, so it must contain the whole change.
  const first = state.entry(changes.idOf(id) ?? -1);
  const isWhole = first !== undefined && (first.sequence === id || named.rollout?.step === 'start');
  const kept = isWhole ? await runWithPauses(changes.keptAccess(first, clock.now())) : [];
  if (kept.length > 0) return;
  const reason = `${String(id)} is not a change that has ended without its commit, or whose removal of access is open: see "pact-journal log --changes"`;
  throw validationError({ type: 'ValidationError', code: 'rolloutChanged', reason });
}

/** Returns undefined for other commands. Otherwise, the promise rejects if there is nothing to acknowledge. */
export function checkAcknowledgement(command: JournalCommand, member: Checked): Promise<void> | undefined {
  if (command.type !== 'StepRollout') return undefined;
  const { id, revision, step, wanted } = command.rollout;
  if (step !== 'acknowledge' || (revision ?? wanted) !== undefined) return undefined;
  return refuseNeedless(id, member.journal(), member);
}
