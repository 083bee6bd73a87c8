/** Explains unknown names of virtual clusters, and suggests similar ones. */
import { emptyDelta, type Identity } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { distance } from 'fastest-levenshtein';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { withJournal } from '../connection/journal.ts';
import { commitEntry } from './new-entry.ts';

/** Maximum number of suggested names. */
const NAMES_SHOWN = 3;

/** Time limit for the suggestions, in milliseconds. */
const HINT_DEADLINE_MS = 2000;

/** Runs `use`. If the virtual cluster does not exist, the error suggests other names. */
export async function withVCluster<Result>(
  context: CliContext,
  vcluster: string,
  use: () => Promise<Result>,
): Promise<Result> {
  try {
    return await use();
  } catch (error) {
    if (!(error instanceof Error) || !error.message.includes('there is no virtual cluster')) throw error;
    const known = await withJournal(context, knownVClusters).catch(() => []);
    throw new CliError('refused', unknownVCluster(vcluster, known), { cause: error });
  }
}

/**
 * Throws if the virtual cluster does not exist, because its name is probably misspelled. The first commit or policy
 * creates a new one.
 */
export async function checkVCluster(journal: JournalClient, vcluster: string): Promise<void> {
  const known = await knownVClusters(journal).catch(() => [vcluster]);
  if (known.includes(vcluster)) return;
  await checkReadable(journal, vcluster);
  throw new CliError('refused', unknownVCluster(vcluster, known));
}

/** Throws if the caller has no role for the virtual cluster. The list of known ones does not contain it then. */
export async function checkReadable(journal: JournalClient, vcluster: string): Promise<void> {
  await journal.policy(vcluster);
}

/** Creates a virtual cluster with an empty commit, unless it exists. */
export async function createVCluster(
  journal: JournalClient,
  vcluster: string,
  author: Identity,
): Promise<void> {
  if ((await knownVClusters(journal)).includes(vcluster)) return;
  const scope = { VCluster: vcluster };
  await journal.append(commitEntry({ scope, delta: emptyDelta(), author, message: 'created' }));
}

export async function knownVClusters(journal: JournalClient): Promise<readonly string[]> {
  const names: string[] = [];
  for await (const { vcluster_id: name } of journal.overlays({ deadlineMs: HINT_DEADLINE_MS }))
    names.push(name);
  return names;
}

/** Prints a note if the virtual cluster does not exist. This is only a hint, because the command has succeeded. */
export async function remarkVCluster(
  context: CliContext,
  journal: JournalClient,
  vcluster: string,
): Promise<void> {
  const known = await knownVClusters(journal).catch(() => [vcluster]);
  if (!known.includes(vcluster)) context.out.note(unknownVCluster(vcluster, known));
}

/** Returns one line that suggests other names. */
export function unknownVCluster(vcluster: string, known: readonly string[]): string {
  const first = `commit to it first: pact-journal commit --vcluster ${vcluster} --create -f FILE`;
  const what = `there is no virtual cluster ${JSON.stringify(vcluster)}`;
  if (known.length === 0) return `${what}; ${first}`;
  const byDistance = known
    .map((name) => ({ name, edits: distance(vcluster.toLowerCase(), name.toLowerCase()) }))
    .sort((a, b) => a.edits - b.edits)
    .map(({ name }) => name);
  const shown = byDistance.slice(0, NAMES_SHOWN).join(', ');
  const rest = known.length - NAMES_SHOWN;
  const more = rest > 0 ? ` and ${String(rest)} more (pact-journal overlay list)` : '';
  return `${what}: use one of ${shown}${more}, or ${first}`;
}
