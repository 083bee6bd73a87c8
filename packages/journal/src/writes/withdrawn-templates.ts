/** A global template reads all nodes, so a role for one virtual cluster must not bring back one that an administrator has withdrawn. */
import { status } from '@grpc/grpc-js';
import type { JournalCommand, JournalState } from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';

/** The roles that can commit, but cannot read other virtual clusters. */
const LIMITED_ROLE = /^pact-(?:ops|regulated)-/u;

/** Throws `PERMISSION_DENIED` for such a rollback. */
export function checkWithdrawnTemplates(command: JournalCommand, journal: () => JournalState): void {
  if (command.type !== 'AppendEntry') return;
  const { author, entry_type, parent, scope, state_delta } = command.entry;
  if (entry_type !== 'Rollback' || parent === null || !LIMITED_ROLE.test(author.role)) return;
  if (journal().review.revivesListing(scope, parent, state_delta))
    throw new RpcError(
      status.PERMISSION_DENIED,
      `the role ${author.role} cannot restore a withdrawn global template, because it reads the nodes of all virtual clusters: ask an administrator, or choose other keys with --only`,
    );
}
