/**
 * Searches the effect of an entry, which is what `log --patch` prints. The effect is computed with the caller's permissions, and
 * without secret contents, so a match reveals nothing that the caller cannot read.
 */
import { nodesIn, type ConfigEntry, type JournalState } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import {
  isOfKinds,
  itemHasText,
  itemsOfDelta,
  structureHasText,
  wantedContents,
  type ItemEffect,
  type SiteKind,
  type Wording,
} from '@pact-journal/journal-state/internal/effect';
import { NO_EFFECT, storedEffect, type Reader } from '../effect/describe.ts';

/** `entry` is the whole stored entry. With `kinds`, only items of these kinds count. */
export function* effectHasText(
  reader: Reader,
  entry: ConfigEntry,
  text: string,
  kinds: readonly SiteKind[] | undefined,
): Steps<boolean> {
  const direct = directItems(reader, entry);
  const effect = direct === undefined ? yield* storedEffect(reader, entry) : NO_EFFECT;
  for (const item of direct ?? effect.parts.flatMap(({ items }) => items)) {
    if (isOfKinds(item, kinds) && itemHasText(item, publicWording(reader.state, item), text)) return true;
    yield;
  }
  return kinds === undefined && structureHasText(effect, text);
}

function publicWording(state: JournalState, item: ItemEffect): Wording {
  const textOf = (hash: string): string | null =>
    state.contentAccess(hash) === 'public' ? Buffer.from(state.fileContent(hash) ?? []).toString() : null;
  return { contents: new Map(wantedContents([item]).map((hash) => [hash, textOf(hash)])) };
}

/**
 * Returns the items of a commit that only sets sysctls or packages in one scope, or undefined for other entries. No template reads
 * these values, so all affected nodes have the same change, and the search does not have to visit them.
 */
function directItems({ rights, state }: Reader, entry: ConfigEntry): readonly ItemEffect[] | undefined {
  const { assignment, change, entry_type, rollout, scope, sequence, state_delta } = entry;
  if (entry_type !== 'Commit' || state_delta === null || (assignment ?? change ?? rollout) !== undefined)
    return undefined;
  const items = itemsOfDelta(state_delta);
  const isDirect = items.every(
    ({ kind, value }) => value !== null && (kind === 'kernel' || kind === 'packages'),
  );
  if (!isDirect || (scope !== 'Global' && 'Nodes' in scope)) return undefined;
  const moment = state.config.at(sequence - 1);
  const [node] = nodesIn(scope);
  if (!(node === undefined ? rights.readsScope(scope) : rights.readsNode(node, moment.assignment(node))))
    return [];
  const before = moment.config(scope);
  return items.map((item) => {
    const old = before.item(item.kind, item.key);
    return {
      ...item,
      action: old === undefined ? 'Add' : 'Modify',
      previous: old?.value ?? null,
      ...(old?.value === item.value && { same_value: true }),
    };
  });
}
