/** Tells a right that a declaration has dropped from one whose grant is undone. Only the journal knows the difference. */
import type { BundleItem } from '@pact-journal/boot-files/internal/protocol';
import type { Scene } from '../../scene.ts';

/**
 * The declaration continues without a right that it had at the entry `granted`. Returns false if a rollback, a TTL or an undone
 * rollout has caused that. Rejects if no member answers.
 */
export function isRightDropped(
  { bundle, undoes = Infinity, askJournal }: Scene,
  declaration: BundleItem,
  granted: number | undefined,
): Promise<boolean> {
  if (granted === undefined) return Promise.resolve(false);
  const answer =
    askJournal?.({ ...declaration, type: `dropped ${String(granted)}` }, [bundle.header.node]).then(
      Boolean,
    ) ?? Promise.reject(new Error('the node asks the journal about this right after its start'));
  // A node must undo without members too. But it can have missed that its rollout was completed.
  return undoes <= granted ? answer.catch(() => false) : answer;
}
