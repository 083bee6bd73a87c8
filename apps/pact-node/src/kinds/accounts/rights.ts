/** Tells a right that a declaration has dropped from one whose grant is undone. Only the journal knows the difference. */
import type { BundleItem } from '@pact-journal/boot-files/internal/protocol';
import type { Scene } from '../../scene.ts';

/**
 * Returns true if the node is back at a declaration from before the entry `granted`, as after a rollback or a TTL.
 * Rejects if no member answers.
 */
export async function isGrantUndone(
  { bundle, undoes = Infinity, askJournal }: Scene,
  declaration: BundleItem,
  granted = Infinity,
): Promise<boolean> {
  if (undoes <= granted) return true;
  return (
    (await askJournal?.({ ...declaration, type: `before ${String(granted)}` }, [bundle.header.node])) === true
  );
}
