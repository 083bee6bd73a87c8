/** A global template reads all nodes, so a role for one virtual cluster must not bring back one that an administrator has withdrawn. */
import { status } from '@grpc/grpc-js';
import type { JournalCommand, JournalState } from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';

/** The roles that can commit, but cannot read other virtual clusters. */
const LIMITED_ROLE = /^pact-(?:ops|regulated)-/u;

const refusal = (role: string, advice: string): RpcError =>
  new RpcError(
    status.PERMISSION_DENIED,
    `the role ${role} cannot restore a withdrawn global template, because it reads the nodes of all virtual clusters: ${advice}`,
  );

/** Throws `PERMISSION_DENIED` for such a rollback, or for such an undo of one entry. */
export function checkWithdrawnTemplates(command: JournalCommand, journal: () => JournalState): void {
  if (command.type === 'CommitChange') {
    const { author, change } = command;
    if (change.undoes === undefined || !LIMITED_ROLE.test(author.role)) return;
    const restored = journal().review.keptListings(change, change.undoes - 1);
    if (restored.some(({ isWithdrawn }) => isWithdrawn)) throw refusal(author.role, 'ask an administrator');
  } else if (command.type === 'AppendEntry') {
    const { author, entry_type, parent, scope, state_delta } = command.entry;
    if (entry_type !== 'Rollback' || parent === null || !LIMITED_ROLE.test(author.role)) return;
    if (journal().review.revivesListing(scope, parent, state_delta))
      throw refusal(author.role, 'ask an administrator, or choose other keys with --only');
  }
}
