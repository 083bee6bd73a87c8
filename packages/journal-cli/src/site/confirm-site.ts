/** Records an `apply` without changes, if the journal still counts an earlier revision as unmet. A `git revert` after an undo is such a case. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { Identity } from '@pact-journal/journal-state';
import type { CliContext } from '../context.ts';
import { describeFailure } from '../errors.ts';
import { isUnimplemented } from '../connection/endpoint-errors.ts';

export async function confirmSite(
  { out }: CliContext,
  journal: JournalClient,
  id: string | undefined,
  author: Identity,
  gitVersion = '',
): Promise<void> {
  try {
    const { rollouts } = journal.changes;
    const site = (await rollouts.overview({ deadlineMs: 10_000 })).sites.find(
      ({ name }) => `site:${name}` === id,
    );
    const request = site?.revision?.request;
    if (request !== undefined)
      out.warn(
        `another revision of this site still waits for approval: withdraw it with "pact-journal policy deny ${String(request)}"`,
      );
    if (site?.is_unmet !== true || site.revision === undefined) return;
    const { sequence } = await rollouts.steer(site.revision.id, 'acknowledge', author, undefined, gitVersion);
    out.note(`entry ${String(sequence)} records that the site matches the journal again`);
  } catch (error) {
    // The site is applied, so the command has succeeded.
    if (!isUnimplemented(error))
      out.warn(`cannot update the status of the site: ${describeFailure(error).message}`);
  }
}
