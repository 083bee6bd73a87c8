/** Finds the stored spelling of each key, such as `sshd` for `sshd.service`, for a leader that is too old to do this. */
import type { JournalClient } from '@pact-journal/journal-client';
import {
  canonicalKey,
  DELTA_KINDS,
  scopesIn,
  type DeltaItem,
  type DeltaKind,
  type NamedKey,
  type NewConfigEntry,
  type Scope,
  type StateDelta,
} from '@pact-journal/journal-state';

/** From this feature level on, every member finds the stored spelling itself. */
const LEVEL_WITH_SPELLINGS = 4;
const SPELLED_KINDS: readonly DeltaKind[] = ['files', 'kernel', 'mounts', 'services'];

/** Returns the entries with the spellings that are in effect in their scopes. For a list of nodes, the first one decides. */
export async function withStoredSpellings(
  journal: JournalClient,
  entries: readonly NewConfigEntry[],
): Promise<readonly NewConfigEntry[]> {
  const hasKeys = entries.some(({ state_delta }) => SPELLED_KINDS.some((kind) => state_delta?.[kind].length));
  // An author can have the right to commit, but not to read. The commit itself reports every other problem.
  const status = hasKeys ? await journal.status().catch(() => undefined) : undefined;
  if (status === undefined || (status.feature_level ?? 0) >= LEVEL_WITH_SPELLINGS) return entries;
  const respelled: NewConfigEntry[] = [];
  for (const entry of entries) {
    const [scope = 'Global'] = scopesIn(entry.scope);
    const stored = await keysIn(journal, scope).catch(() => undefined);
    const { state_delta } = entry;
    respelled.push(
      stored && state_delta ? { ...entry, state_delta: spelledLike(stored, state_delta) } : entry,
    );
  }
  return respelled;
}

async function keysIn(journal: JournalClient, scope: Scope): Promise<readonly NamedKey[]> {
  const keys: NamedKey[] = [];
  for await (const { kind, key } of journal.effectiveConfig(scope)) keys.push({ kind, key });
  return keys;
}

function spelledLike(stored: readonly NamedKey[], delta: StateDelta): StateDelta {
  const itemsOf = (kind: DeltaKind): readonly DeltaItem[] => {
    const present = new Set(stored.flatMap((named) => (named.kind === kind ? [named.key] : [])));
    const named = new Set(delta[kind].map(({ key }) => key));
    const spellings = new Map([...present].map((key) => [canonicalKey(kind, key), key]));
    return delta[kind].map((item) => {
      const key = spellings.get(item.key);
      // Nodes get only files with a normal path.
      const keepsPath = kind === 'files' && (item.action === 'Add' || item.action === 'Modify');
      return key === undefined || present.has(item.key) || named.has(key) || keepsPath
        ? item
        : { ...item, key };
    });
  };
  return { ...delta, ...Object.fromEntries(DELTA_KINDS.map((kind) => [kind, itemsOf(kind)])) };
}
