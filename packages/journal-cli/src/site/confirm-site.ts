/** Sends the whole site after an `apply`. The leader records it if the site's changes alone would give `status` a wrong picture. */
import { isJournalClientError, type JournalClient } from '@pact-journal/journal-client';
import type { Identity } from '@pact-journal/journal-state';
import { changesOf, type Plan } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { describeFailure } from '../errors.ts';
import { isUnimplemented } from '../connection/endpoint-errors.ts';

const PERMISSION_DENIED = 7;

interface AppliedSite {
  readonly id: string;
  readonly author: Identity;
  readonly whole: () => Plan;
  readonly gitVersion: string | undefined;
  /** The change that this `apply` has made, if any. */
  readonly change: number | undefined;
}

async function newestChange(
  { out }: CliContext,
  journal: JournalClient,
  id: string,
): Promise<number | undefined> {
  const { sites } = await journal.changes.rollouts.overview({ deadlineMs: 10_000 });
  const revision = sites.find(({ name }) => `site:${name}` === id)?.revision;
  if (revision?.request !== undefined)
    out.warn(
      `another revision of this site still waits for approval: withdraw it with "pact-journal policy deny ${String(revision.request)}"`,
    );
  return revision?.id;
}

export async function confirmSite(
  context: CliContext,
  journal: JournalClient,
  { author, change, gitVersion = '', id, whole }: AppliedSite,
): Promise<void> {
  try {
    const newest = change ?? (await newestChange(context, journal, id));
    if (newest === undefined) return;
    const [only = {}, other] = changesOf(whole());
    const revision = change === undefined ? gitVersion : undefined;
    const sequence = await journal.changes.rollouts.confirmSite(
      newest,
      author,
      other ? '' : JSON.stringify(only),
      revision,
    );
    if (sequence !== undefined && change === undefined)
      context.out.note(`entry ${String(sequence)} records this revision for "pact-journal status"`);
  } catch (error) {
    // Any reader can apply a site that changes nothing.
    const isReader =
      change === undefined && isJournalClientError(error) && error.grpcCode === PERMISSION_DENIED;
    // The site is applied, so the command has succeeded. A journal of the library has no status of sites.
    if (!isUnimplemented(error) && !isReader)
      context.out.warn(
        `cannot update the status of the site: ${describeFailure(error).message}: apply it again`,
      );
  }
}
