/** Warns of changes after which nodes return to earlier versions of packages. */
import { DOWNGRADE_NOTE, parseUpdates, UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import type { ComputeNodeId } from '@pact-journal/journal-state';
import type { Side } from './side.ts';

export const pinNote = (names: string): string =>
  `${DOWNGRADE_NOTE}: without the pin of ${names}, a node returns to the version from before the pin. To keep a version, first run "pact-journal updates adopt NAME=VERSION"`;

export const dependencyNote = (names: string): string =>
  `${DOWNGRADE_NOTE}: the dependencies that were upgraded for ${names} return to their previous versions`;

/** Returns the IDs, or undefined if the file is malformed or secret. */
function adoptionsIn({ journal }: Side, hash: string): readonly string[] | undefined {
  if (hash === '') return [];
  if (journal.contentAccess(hash) !== 'public') return undefined;
  try {
    return parseUpdates(Buffer.from(journal.fileContent(hash) ?? []).toString()).adoptions;
  } catch {
    return undefined;
  }
}

function noteOn(old: readonly string[] | undefined, now: readonly string[] | undefined): string | undefined {
  if (now === undefined)
    return `${UPDATES_PATH} is malformed or secret, so its effect on packages is unknown`;
  if (old === undefined)
    return `${DOWNGRADE_NOTE} if an earlier ${UPDATES_PATH} had adoptions that this change lacks`;
  const kept = new Set(now);
  const [first, ...others] = old.filter((id) => !kept.has(id));
  const more = others.length === 0 ? '' : ` and ${String(others.length)} more`;
  return (
    first &&
    `${DOWNGRADE_NOTE}: the nodes revert the updates of the adoption ${first}${more}. To keep them, leave ${UPDATES_PATH} as it is`
  );
}

/** Returns a function that gives the note for a node whose adopted updates change. A node that moves keeps its packages. */
export function adoptionNotes(before: Side, after: Side): (id: ComputeNodeId) => string | undefined {
  const notes = new Map<string, string | undefined>();
  return (Node) => {
    if (before.version.assignment(Node) !== after.version.assignment(Node)) return undefined;
    const hashIn = ({ version }: Side): string =>
      version.config({ Node }).item('files', UPDATES_PATH)?.value ?? '';
    const [old, now] = [hashIn(before), hashIn(after)];
    const key = `${old} ${now}`;
    if (!notes.has(key)) notes.set(key, noteOn(adoptionsIn(before, old), adoptionsIn(after, now)));
    return notes.get(key);
  };
}
