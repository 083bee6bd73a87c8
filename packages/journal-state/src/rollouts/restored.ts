/** A restore to an earlier point pauses the unfinished rollouts, because it may be meant to remove one of their changes. */
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { Tables } from '../tables/tables.ts';
import type { ConfigEntry, Identity } from '../types.ts';

/** The author of these pauses, and of the notes about the access that a restore has given back. */
export const RESTORE_IDENTITY: Identity = {
  principal: 'system:restore',
  principal_type: 'Service',
  role: 'system',
};

/** The leader takes no step for such a rollout, so the pause stays its newest entry. */
export const awaitsDecision = ({ entries }: Tables, { isPaused, last }: ActiveRollout): boolean =>
  isPaused && entries.get(last).author.principal === RESTORE_IDENTITY.principal;

/** Returns true for a note about the access that a restore has given back. Its `policy_ref` lists that access. */
export const isRestoreNote = ({ author, entry_type }: ConfigEntry): boolean =>
  entry_type === 'ServiceLifecycle' && author.principal === RESTORE_IDENTITY.principal;
