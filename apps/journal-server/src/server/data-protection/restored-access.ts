/**
 * Appends the notes about the access that a restore has given back. `restore` leaves them in the data directory instead of the journal,
 * because members that restore from different sources can find different notes, and must still begin with the same state.
 */
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { JournalState, NewConfigEntry } from '@pact-journal/journal-state';
import { ignoreMissing, replaceFileDurably } from '@pact-journal/utilities/internal/system';
import { pause } from '@pact-journal/utilities/internal/timing';
import type { Feature, ServerMember } from '../member.ts';

const FILE = 'restored-access.json';
const RETRY_MS = 5_000;

interface RestoredAccess {
  readonly version: 1;
  /** The number of restored entries. An equal note before that belongs to an earlier restore. */
  readonly entries: number;
  readonly notes: readonly NewConfigEntry[];
}

/** Stores the notes durably in a restored data directory. */
export async function leaveRestoreNotes(
  dataDir: string,
  { entryCount }: JournalState,
  notes: readonly NewConfigEntry[],
): Promise<void> {
  const content: RestoredAccess = { version: 1, entries: entryCount, notes };
  if (notes.length > 0) await replaceFileDurably(join(dataDir, FILE), JSON.stringify(content));
}

/** Idempotent, because each member has the file, and can become the leader. */
async function appendNotes({ config, journal, writer }: ServerMember): Promise<void> {
  const path = join(config.node.dataDir, FILE);
  const text = await readFile(path, 'utf8').catch(ignoreMissing);
  if (text === undefined) return;
  const { entries, notes } = JSON.parse(text) as RestoredAccess;
  const authors = new Set(notes.map(({ author }) => author.principal));
  const earlier = [...authors].flatMap((author) => [
    ...journal().entries({ author, from_sequence: entries }),
  ]);
  const appended = new Set(earlier.map(({ policy_ref }) => policy_ref));
  for (const entry of notes)
    if (!appended.has(entry.policy_ref)) await writer.submitOwn({ type: 'AppendEntry', entry });
  await rm(path);
}

export function restoredAccess(member: ServerMember): Feature {
  let leadership = new AbortController();
  const run = async (signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      try {
        return await appendNotes(member);
      } catch (err) {
        member.log.error({ err }, 'cannot record the access that the restore has given back; trying again');
        await pause(RETRY_MS, signal);
      }
    }
  };
  const start = (): void => {
    leadership = new AbortController();
    void run(leadership.signal);
  };
  return { jobs: [{ start, stop: () => leadership.abort() }] };
}
