/** `--wait` must not succeed while a change has not removed the access that it should remove. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { JournalClient } from '@pact-journal/journal-client';
import { accessWords, type ChangeSummary } from '@pact-journal/journal-state/internal/effect';
import { ifUnimplemented } from '../connection/endpoint-errors.ts';
import { CliError } from '../errors.ts';

/** The member that responds can lag behind the leader, which has reported the commit. */
const LAG_MS_MAX = 30_000;
const PAUSE_MS = 100;

const hasEnded = ({ commit, ended_by }: ChangeSummary): boolean => (commit ?? ended_by) !== undefined;

/** Returns null if the member lacks the entry or the change has not ended there, and undefined if the caller cannot read its summary. */
async function summaryOf(
  journal: JournalClient,
  sequence: number,
): Promise<ChangeSummary | null | undefined> {
  for await (const { summary } of journal.search.entries({}, undefined, { ofChange: sequence }))
    return summary === undefined || hasEnded(summary) ? summary : null;
  return null;
}

/** Throws if the committed change of this entry has an open removal of access. */
export async function checkAccessRemoved(journal: JournalClient, sequence: number): Promise<void> {
  const endMs = performance.now() + LAG_MS_MAX;
  let summary = await summaryOf(journal, sequence);
  while (summary === null) {
    if (performance.now() > endMs)
      throw new CliError(
        'failed',
        `cannot check whether the change has removed all access that it should: run "pact-journal show ${String(sequence)}"`,
      );
    await sleep(PAUSE_MS);
    summary = await summaryOf(journal, sequence);
  }
  if (summary?.kept_access === undefined) return;
  throw new CliError(
    'failed',
    `change ${String(summary.id)} is committed, but this access was not removed: ${accessWords(summary.kept_access)}. ` +
      'A newer change or a narrower value allows it, or a node still waits for its jobs: see "pact-journal status"',
  );
}

/** Throws if any change of a site has an open removal of access. A repeated `apply` can have nothing left to commit for it. */
export async function checkSiteAccessRemoved(journal: JournalClient, id: string): Promise<void> {
  // A journal of the library has no overview.
  const overview = await journal.changes.rollouts.overview().catch(ifUnimplemented(undefined));
  const open = overview?.changes.find(
    ({ restores_access, site }) => restores_access && `site:${site ?? ''}` === id,
  );
  if (open?.restores_access === undefined) return;
  throw new CliError(
    'failed',
    `change ${String(open.id)} of this site has not removed this access: ${accessWords(open.restores_access)}. See "pact-journal status"`,
  );
}
