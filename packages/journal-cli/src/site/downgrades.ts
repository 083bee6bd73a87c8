/** Finds the warnings of downgrades that a plan would have, for a command without `--plan`. */
import { DOWNGRADE_NOTE, UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import type { JournalClient } from '@pact-journal/journal-client';
import type { StateDelta } from '@pact-journal/journal-state';
import type { MissingFile } from '@pact-journal/site-config/internal/files';
import { effectOf, type DescribedChange } from '../output/effect.ts';

/** A rollback of a whole scope has no delta. */
const canDowngrade = (delta: StateDelta | null, replaces = false): boolean =>
  delta === null ||
  delta.packages.some(({ action }) => replaces || action === 'Unset') ||
  delta.files.some(({ key }) => replaces || key === UPDATES_PATH);

/** Asks the server only if the change can end a pin or an adoption, because a description takes time. */
export async function downgradeWarnings(
  journal: JournalClient,
  subject: DescribedChange,
  contents: readonly MissingFile[] | undefined,
): Promise<readonly string[]> {
  const { changes = [], entries = [], replace } = subject;
  const parts = [...changes.flatMap(({ values }) => values), ...entries];
  if (!parts.some(({ state_delta }) => canDowngrade(state_delta, replace))) return [];
  // The commit reports a refusal with a better message, and a rollback must not depend on a description.
  const effect = await effectOf(journal, subject, contents).catch(() => undefined);
  if (
    effect === undefined &&
    parts.some(({ state_delta }) => state_delta !== null && canDowngrade(state_delta))
  )
    return ['cannot check whether this change downgrades packages, because the server does not describe it'];
  return (effect?.notes ?? []).flatMap(({ nodes, text }) =>
    text.startsWith(DOWNGRADE_NOTE) ? `${nodes}: ${text}` : [],
  );
}
