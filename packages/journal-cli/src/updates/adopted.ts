/** Reads the updates that virtual clusters have adopted, or are about to adopt. */
import {
  NO_UPDATES,
  parseUpdates,
  UPDATES_PATH,
  type AdoptedUpdates,
} from '@pact-journal/boot-files/internal/protocol';
import type { JournalClient } from '@pact-journal/journal-client';
import { entrySeq, type ConfigEntry } from '@pact-journal/journal-state';
import { CliError, describeFailure } from '../errors.ts';
import { effectiveItems } from '../input/declared.ts';

export async function adoptedIn(journal: JournalClient, VCluster: string): Promise<AdoptedUpdates> {
  const { files } = await effectiveItems(journal, { VCluster });
  if (!files.some(({ key, value }) => key === UPDATES_PATH && value !== null)) return NO_UPDATES;
  const { content } = await journal.file({ VCluster }, UPDATES_PATH);
  try {
    return parseUpdates(Buffer.from(content).toString());
  } catch (cause) {
    const problem = `${UPDATES_PATH} of vcluster ${VCluster}: ${describeFailure(cause).message}`;
    throw new CliError('refused', `${problem}: roll back the change of this file`, { cause });
  }
}

/** Throws if a rollout or a request changes the file too. A later adoption would lack its ID, and so revert it. `--now` replaces a rollout. */
export async function checkNoOtherAdoption(
  journal: JournalClient,
  vclusters: readonly string[],
  isNow: boolean,
): Promise<void> {
  const changesFile = (entry: ConfigEntry): boolean =>
    (entry.change?.values ?? [entry]).some(
      ({ scope, state_delta }) =>
        scope !== 'Global' &&
        'VCluster' in scope &&
        vclusters.includes(scope.VCluster) &&
        state_delta?.files.some(({ key }) => key === UPDATES_PATH) === true,
    );
  for (const { approval_id, status } of await journal.approvals())
    if (status === 'pending' && changesFile(await journal.entry(entrySeq(Number(approval_id)))))
      throw new CliError(
        'refused',
        `request ${approval_id} already changes the adopted updates: approve or deny it first`,
      );
  for (const { ended_by, name, sequence, revised_by = sequence } of isNow
    ? []
    : await journal.changes.rollouts.list({}))
    if (ended_by === undefined && changesFile(await journal.entry(entrySeq(revised_by))))
      throw new CliError(
        'refused',
        `${name} already changes the adopted updates: wait for its end with "pact-journal rollout status ${name} --wait", or replace it with --now`,
      );
}
