/** A restore to an earlier point pauses the unfinished rollouts, because it may be meant to remove one of their changes. */
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { Tables } from '../tables/tables.ts';
import type { Identity } from '../types.ts';

/** The author of these pauses. */
export const RESTORE_IDENTITY: Identity = {
  principal: 'system:restore',
  principal_type: 'Service',
  role: 'system',
};

/** The leader takes no step for such a rollout, so the pause stays its newest entry. */
export const awaitsDecision = ({ entries }: Tables, { isPaused, last }: ActiveRollout): boolean =>
  isPaused && entries.get(last).author.principal === RESTORE_IDENTITY.principal;
