/** Suggests names and keys that the journal contains, for misspelled ones. */
import type { DeltaKind, NamedKey, Scope } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { distance } from 'fastest-levenshtein';
import { CliError } from '../errors.ts';
import { siteKey } from '@pact-journal/journal-state/internal/effect';

/** A journal can have 100,000 nodes. The search ends after this time, in milliseconds, with the best name so far. */
const SEARCH_MS_MAX = 2_000;
/** A name with more different characters is another name, not a misspelled one. */
const EDITS_MAX = 3;

/** Errors that end with the unknown name, so that a suggestion can follow. */
const UNKNOWN = /there is no (?<what>node|virtual cluster) (?<name>"(?:[^"\\]|\\.)*")$/u;

/** Adds a suggestion to an error about an unknown node or virtual cluster. Returns all other errors unchanged. */
export async function withSuggestion(journal: JournalClient, error: unknown): Promise<unknown> {
  if (!(error instanceof Error)) return error;
  const found = UNKNOWN.exec(error.message)?.groups;
  if (found === undefined) return error;
  const name = String(JSON.parse(found['name'] ?? '""'));
  const hint = await (found['what'] === 'node' ? similarNode : similarVCluster)(journal, name);
  return hint === '' ? error : new CliError('refused', `${error.message}${hint}`, { cause: error });
}

/** Returns `: did you mean n001?`, or an empty text. */
export function similarNode(journal: JournalClient, name: string): Promise<string> {
  return similar(name, async function* (signal) {
    for await (const { node_id } of journal.nodes({ deviating_only: false }, { signal })) yield node_id;
  });
}

/** Like `similarNode`, for virtual clusters. */
export function similarVCluster(journal: JournalClient, name: string): Promise<string> {
  return similar(name, async function* (signal) {
    for await (const { vcluster_id } of journal.overlays({ signal })) yield vcluster_id;
  });
}

/** Like `similarNode`, for the keys of a scope, or for the keys of all scopes. */
export function similarKey(
  journal: JournalClient,
  kind: DeltaKind,
  key: string,
  scope?: Scope,
): Promise<string> {
  const wanted = siteKey({ kind, key });
  const nameOf = (stored: NamedKey): readonly string[] =>
    [siteKey(stored)].flatMap((each) => (each.kind === wanted.kind ? each.key : []));
  return similar(wanted.key, async function* (signal) {
    if (scope === undefined) {
      for await (const declared of journal.declarations(undefined, { signal }))
        yield* nameOf({ kind: declared.kind, key: declared.item.key });
    } else {
      for await (const item of journal.effectiveConfig(scope, undefined, { signal })) yield* nameOf(item);
    }
  });
}

/** Returns `: did you mean NAME?` with the most similar known name, or an empty text if none is similar. */
export async function similar(
  name: string,
  known: (signal: AbortSignal) => AsyncIterable<string> | Iterable<string>,
): Promise<string> {
  let nearest = '';
  let edits = Math.min(EDITS_MAX, Math.ceil(name.length / 3)) + 1;
  try {
    for await (const other of known(AbortSignal.timeout(SEARCH_MS_MAX))) {
      const found = distance(name.toLowerCase(), other.toLowerCase());
      if (found < edits) [nearest, edits] = [other, found];
    }
  } catch {
    // The caller reports its own error. Some users cannot list names.
  }
  return nearest === '' || nearest === name ? '' : `: did you mean ${nearest}?`;
}
