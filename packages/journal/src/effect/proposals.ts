/** Brings the parts of a request into the form that a comparison needs. */
import type { journal } from '@pact-journal/journal-proto';
import type { JournalState, NewConfigEntry } from '@pact-journal/journal-state';
import { mapKinds, type Proposed } from '@pact-journal/journal-state/internal/config';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import { invalid } from '../rpc/errors.ts';
import type { ContentToStore } from './side.ts';

export const PLAIN_COMMIT = {
  entry_type: 'Commit',
  parent: null,
  scope: 'Global',
  state_delta: null,
} as const;

export function checkTarget(state: JournalState, { change, entry_type, parent }: Proposed): void {
  const restored = entry_type === 'Rollback' ? (parent ?? Infinity) : (change?.undoes ?? -1);
  if (restored >= state.entryCount) throw invalid('the entry to go back to does not exist');
}

export const completed = (state: JournalState, entry: NewConfigEntry, replace = false): NewConfigEntry =>
  asComplete(state.wholeEntry(replace ? state.replacingEntry(entry) : entry));

/** A whole `Modify` must not be completed again, because its empty attributes would get the present values. */
function asComplete(entry: NewConfigEntry): NewConfigEntry {
  const { state_delta: delta } = entry;
  if (delta === null) return entry;
  const state_delta = mapKinds((kind) =>
    delta[kind].map((item) => (item.action === 'Modify' ? { ...item, action: 'Add' as const } : item)),
  );
  return { ...entry, state_delta };
}

export function contentOf({
  hash,
  content,
  secret,
}: journal.ProposedContent): readonly [string, ContentToStore] {
  if (content !== undefined && `sha256:${String(nativeSha256(content))}` !== hash)
    throw invalid('contents: a content does not match its hash');
  return [hash, { content, secret }];
}
