/** Tells a right that a declaration has dropped from one whose grant is undone. Only the journal knows the difference. */
import { parseItem } from '@pact-journal/boot-files/internal/protocol';
import type { Scene } from '../../scene.ts';

/**
 * Returns false if a rollback, a TTL or the end of a rollout has undone the declaration `name` as it was at the entry `granted`.
 * If the log does not show it, only a declaration that continues drops a right. Rejects if no member answers.
 */
export async function isRightDropped(
  scene: Scene,
  name: string,
  granted: number | undefined,
): Promise<boolean> {
  const { host, bundle, undoes = Infinity, askJournal } = scene;
  if (granted === undefined) return false;
  if (host.isOffline && askJournal === undefined)
    throw new Error('the node asks the journal about this right after its start');
  const question = { ...parseItem(''), key: name.slice('files '.length) };
  const is = async (fate: string): Promise<boolean> =>
    (await askJournal?.({ ...question, type: `${fate} ${String(granted)}` }, [bundle.header.node])) === true;
  // A node must undo without members too. But it can have missed that its rollout was completed.
  if (undoes <= granted) return is('dropped').catch(() => false);
  return bundle.items.some((item) => item.name === name) ? !(await is('undone')) : is('dropped');
}
