/** A site belongs to the role that has created it. Another role's change under its name would rewrite what `status` compares. */
import { status } from '@grpc/grpc-js';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { JournalCommand, JournalState } from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';
import type { JournalMember } from '../member/member.ts';
import { invalid } from '../rpc/errors.ts';
import { runWithPauses } from '../rpc/pages.ts';

type SiteEntry = Parameters<JournalState['review']['changes']['usesForeignSite']>[0];

/** A name becomes a label in Prometheus. A site without one is named after its file, with a hash of nine characters. */
const SITE_NAME = /^\P{Cc}{1,264}$/u;

function entryOf(command: JournalCommand): SiteEntry | undefined {
  if (command.type === 'AppendEntry') return command.entry;
  if (command.type !== 'CommitChange') return undefined;
  const { author, change, policy_ref = null } = command;
  return { author, change, policy_ref, scope: 'Global' };
}

type VClusterTest = (vclusters: readonly string[]) => boolean;

/** A site can span the virtual clusters of several roles. It does not belong to a user who has only some of them. */
export const mayReadAll =
  ({ access }: Pick<JournalMember, 'access'>, caller: Caller): VClusterTest =>
  (vclusters) =>
    access.canRead(
      caller,
      vclusters.map((id) => ({ kind: 'vcluster', id })),
    );

async function checkName(
  entry: SiteEntry,
  name: string,
  state: JournalState,
  hasRoles: VClusterTest,
): Promise<void> {
  if (!SITE_NAME.test(name))
    throw invalid('policy_ref: the name of a site must have 1 to 264 characters, and no control character');
  const { changes } = state.review;
  if (!(await runWithPauses(changes.usesForeignSite(entry))) && hasRoles(changes.vclustersOfSite(entry)))
    return;
  // The message does not name the owner, whose scopes the caller may be unable to read.
  throw new RpcError(
    status.PERMISSION_DENIED,
    `the site ${JSON.stringify(name)} belongs to another role, or to other virtual clusters: apply it with the role that has created it, or choose another name in site.toml`,
  );
}

/** Returns undefined for a command without a site. Otherwise, the promise can reject with `INVALID_ARGUMENT` or `PERMISSION_DENIED`. */
export function checkSiteName(
  command: JournalCommand,
  journal: () => JournalState,
  hasRoles: VClusterTest = () => true,
): Promise<void> | undefined {
  const entry = entryOf(command);
  if (entry?.policy_ref?.startsWith('site:') !== true) return undefined;
  return checkName(entry, entry.policy_ref.slice('site:'.length), journal(), hasRoles);
}
