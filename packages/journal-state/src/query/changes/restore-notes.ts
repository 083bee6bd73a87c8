/**
 * A restore to an earlier point deletes the entries that have removed access. Notes in the restored journal keep these removals open.
 *
 * A note is a `ServiceLifecycle` by `system:restore`, which all feature levels accept. Its `policy_ref` is a JSON array with one row per
 * removal: the scope, the path, and the hash of the grant's ID. For a secret file, the row has the hashes of the two contents instead.
 * A grant of the image's own file is short, and stands there itself.
 */
import { encodeUtf8, formatHash } from '../../canonical.ts';
import { accessWords } from '../../effect/words.ts';
import type { ScopedKey } from '../../moment/fields.ts';
import { isRecord } from '../../parse/fields.ts';
import { scopeKey, scopeOfNodes, type LayerScope } from '../../parse/scope.ts';
import { isRestoreNote, RESTORE_IDENTITY } from '../../rollouts/restored.ts';
import { toEnd } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import type { ConfigEntry, EntryScope, NewConfigEntry } from '../../types.ts';
import { grantsAccess, secretWords } from '../grants.ts';
import { changeIdOf } from './identity.ts';
import { canRemoveAccess, imageWords, isOfImage, RemovalReader, type Removal } from './removals.ts';
import { allScopes } from '../declarations.ts';

/** A `policy_ref` can have 64 KiB. */
const ROWS_LENGTH_MAX = 15_000;

type Lost = Pick<Removal, 'grant' | 'place' | 'words'>;
type Row = readonly [scope: LayerScope, path: string, grant: Removal['grant']];

export interface RestoreNote {
  readonly entry: NewConfigEntry;
  readonly scope: LayerScope;
  /** Texts such as `the login of dave`. */
  readonly access: readonly string[];
}

const hashOf = (tables: Tables, grant: string): string => formatHash(tables.sha256(encodeUtf8(grant)));

function* accessFilesIn({ scopes }: Tables): Generator<ScopedKey, void, undefined> {
  for (const scope of [...allScopes(scopes), ...Array.from(scopes.groups.keys(), (Group) => ({ Group }))])
    for (const { of } of scopes.find(scope)?.cells('files') ?? [])
      if (grantsAccess(of)) yield { scope, kind: 'files', key: of.key };
}

/** Lists the access that the later state has removed, or has asked to remove, and that the earlier one has. */
function* lostRemovals(earlier: Tables, later: Tables): Generator<Lost, void, undefined> {
  const then = new RemovalReader(earlier);
  const now = new RemovalReader(later);
  const point = earlier.entries.length - 1;
  for (const place of accessFilesIn(later))
    for (const hash of now.contentsAt(place, later.entries.length - 1))
      for (const before of then.contentsAt(place, point).slice(-1))
        for (const lost of then.lostBy(place.key, before, { hash, grants: now.grantsOf(place.key, hash) }))
          yield { ...lost, place };
  for (let at = point + 1; at < later.entries.length; at += 1) {
    if (!['PendingApproval', 'PolicyUpdate', 'Commit', 'ServiceLifecycle'].includes(later.entries.typeOf(at)))
      continue;
    const entry = later.entries.get(at);
    const asked = isRestoreNote(entry) ? removalsInNote(later, now, entry) : [];
    const isAsking = changeIdOf(later, entry) === at && entry.ttl_seconds === null && canRemoveAccess(entry);
    for (const removal of isAsking ? toEnd(now.askedBy(entry)) : asked) {
      const isKept = then.contentsAt(removal.place, point).some((hash) => then.keeps(removal, hash));
      const isGrantedAgain =
        toEnd(now.hasTakenEffect(removal)) &&
        now.contentsAt(removal.place, later.entries.length - 1).some((hash) => now.keeps(removal, hash));
      if (isKept && !isGrantedAgain) yield removal;
    }
  }
}

/** Only a change can have the scope of a group, so its note belongs to the group's nodes. */
function scopeOfNote({ groups }: Tables, scope: LayerScope): EntryScope | undefined {
  if (scope === 'Global' || !('Group' in scope)) return scope;
  const nodes = groups.get(scope.Group) ?? [];
  return nodes.length === 0 ? undefined : scopeOfNodes(nodes);
}

/** Returns the notes for a restore from the later state to the earlier one. It reads all accounts, and all entries between the two. */
export function restoreNotes(earlier: Tables, later: Tables): readonly RestoreNote[] {
  const seen = new Set<string>();
  const batches = new Map<string, { readonly scope: LayerScope; rows: string[]; words: Set<string> }[]>();
  for (const { grant, place, words } of lostRemovals(earlier, later)) {
    const { key, scope } = place;
    const row = JSON.stringify([
      scope,
      key,
      typeof grant === 'string' && !isOfImage(grant) ? hashOf(earlier, grant) : grant,
    ]);
    if (seen.has(row)) continue;
    seen.add(row);
    const ofScope = batches.get(scopeKey(scope)) ?? [];
    batches.set(scopeKey(scope), ofScope);
    if ((ofScope.at(-1)?.rows.join().length ?? Infinity) > ROWS_LENGTH_MAX)
      ofScope.push({ scope, rows: [], words: new Set() });
    ofScope.at(-1)?.rows.push(row);
    ofScope.at(-1)?.words.add(words);
  }
  return [...batches.values()].flat().flatMap(({ rows, scope, words }) => {
    const named = scopeOfNote(earlier, scope);
    if (named === undefined) return [];
    const access = [...words];
    const entry = {
      author: RESTORE_IDENTITY,
      emergency_reason: null,
      entry_type: 'ServiceLifecycle',
      message: `a restore has given access back: ${accessWords(access)}`,
      parent: null,
      policy_ref: `[${rows.join()}]`,
      scope: named,
      state_delta: null,
      ttl_seconds: null,
    } as const;
    return { entry, scope, access };
  });
}

function isRow(json: unknown): json is Row {
  if (!Array.isArray(json)) return false;
  const [scope, path, grant] = json as readonly unknown[];
  const isScope =
    scope === 'Global' ||
    (isRecord(scope) && ['VCluster', 'Group', 'Node'].some((kind) => typeof scope[kind] === 'string'));
  return isScope && typeof path === 'string' && (typeof grant === 'string' || isRecord(grant));
}

/** Without authentication, any client can send an entry with this author. */
function rowsIn({ policy_ref }: ConfigEntry): readonly Row[] {
  try {
    const json: unknown = JSON.parse(policy_ref ?? '[]');
    return Array.isArray(json) ? json.filter(isRow) : [];
  } catch {
    return [];
  }
}

/** Returns the removals of a note, as far as the access still existed when the note was appended. */
export function removalsInNote(tables: Tables, reader: RemovalReader, note: ConfigEntry): readonly Removal[] {
  return rowsIn(note).flatMap(([scope, key, stored]): readonly Removal[] => {
    const place = { scope, kind: 'files', key } as const;
    const common = { place, since: note.sequence, exempt: null, isTemporary: false };
    if (typeof stored !== 'string') return [{ ...common, grant: stored, words: secretWords(key) }];
    if (isOfImage(stored)) return [{ ...common, grant: stored, words: imageWords(key) }];
    return reader
      .contentsAt(place, note.sequence)
      .flatMap((hash) => [...(reader.grantsOf(key, hash) ?? [])])
      .filter(([grant]) => hashOf(tables, grant) === stored)
      .map(([grant, words]) => ({ ...common, grant, words }));
  });
}
