/** The leader's checks of two-person approval. */
import type { JournalCommand, JournalState } from '@pact-journal/journal-state';
import { notPossible } from '../rpc/errors.ts';

export const noApprovers = (): Error =>
  notPossible(
    'two_person_approval needs an OpenID provider, because only people with tokens can approve changes: set auth.issuer on all members first',
  );

/** Refuses two-person approval if no one could approve. Turning it off needs an approval too, so the virtual cluster could never change again. */
export function refuseNewApproval(command: JournalCommand, journal: () => JournalState): void {
  if (command.type !== 'CommitChange') return;
  for (const { fields, vcluster_id } of command.change.policies ?? [])
    if (fields['two_person_approval'] === true && !journal().policy(vcluster_id).two_person_approval)
      throw noApprovers();
}

/** Refuses to approve a request whose author has lost the permission for it. */
export function checkRequester(command: JournalCommand, journal: () => JournalState): void {
  if (command.type !== 'DecideApproval' || command.decision !== 'approved') return;
  const objection = journal().unfinished.objectionToApproval(command.pending);
  if (objection !== undefined)
    throw notPossible(`cannot approve request ${String(command.pending)}, because ${objection}: deny it`);
}
