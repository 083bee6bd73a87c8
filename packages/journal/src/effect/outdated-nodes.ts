/** Refuses a rollout that would reach a running `pact-node` from before the oldest release. The leader reverts one that meets such a node before its first wave. */
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { isOutdated, NEEDS_UPGRADE, UPGRADE_ADVICE } from '@pact-journal/journal-state/internal/rollouts';
import type { Compared, Described } from './describe.ts';
import { hostsOf, nodesAmong } from './findings.ts';
import type { NodeContacts } from './notes.ts';

const goesBack = ({ change, entry_type }: Described): boolean =>
  entry_type === 'Rollback' || (change?.undoes ?? change?.restores) !== undefined;

/** Returns the refusal with the names of those nodes, or undefined. They never keep the other nodes from taking a change back. */
export function* outdatedRefusal(
  { changes, findings }: Compared,
  contacts: NodeContacts,
): Steps<string | undefined> {
  if (changes.some(goesBack)) return undefined;
  const outdated = yield* nodesAmong(findings.affected, (id) => {
    const contact = contacts.get(id)?.contact;
    return contact?.follows === true && isOutdated(contact.lastPoll);
  });
  if (outdated.size === 0) return undefined;
  const { nodes } = yield* hostsOf(outdated);
  return `${nodes}: ${NEEDS_UPGRADE} to take part in a rollout: ${UPGRADE_ADVICE}`;
}
