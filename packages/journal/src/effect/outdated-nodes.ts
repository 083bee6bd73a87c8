/** Refuses a rollout that would reach a running `pact-node` from before the oldest release. The leader reverts one that meets such a node before its first wave. */
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { isOutdated, NEEDS_UPGRADE, UPGRADE_ADVICE } from '@pact-journal/journal-state/internal/rollouts';
import type { Compared, Described } from './describe.ts';
import { hostsOf, nodesAmong } from './findings.ts';
import type { NodeContacts } from './notes.ts';

const goesBack = ({ change, entry_type }: Described): boolean =>
  entry_type === 'Rollback' || (change?.undoes ?? change?.restores) !== undefined;

/** Returns the refusal with the names of those nodes, or undefined. A rollback starts if another running node can try it. */
export function* outdatedRefusal(
  { changes, findings }: Compared,
  contacts: NodeContacts,
): Steps<string | undefined> {
  const running = yield* nodesAmong(findings.affected, (id) => contacts.get(id)?.contact?.follows === true);
  const outdated = yield* nodesAmong(running, (id) => isOutdated(contacts.get(id)?.contact?.lastPoll));
  if (outdated.size === 0 || (changes.some(goesBack) && outdated.size < running.size)) return undefined;
  const { nodes } = yield* hostsOf(outdated);
  return `${nodes}: ${NEEDS_UPGRADE} to take part in a rollout: ${UPGRADE_ADVICE}`;
}
