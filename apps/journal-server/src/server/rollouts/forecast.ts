/** Predicts the order of a rollout that has not started, for its plan. */
import { entrySeq } from '@pact-journal/journal-state';
import { forecastOf } from '@pact-journal/journal-state/internal/rollouts';
import type { Forecaster, JournalMember } from '@pact-journal/journal/internal/member';
import { affectedBy, type AffectedOptions } from './affected.ts';

export async function forecast(
  options: AffectedOptions & Pick<JournalMember, 'now'>,
  ...[change, plan]: Parameters<Forecaster>
): ReturnType<Forecaster> {
  const id = entrySeq(options.journal().entryCount);
  const rollout = {
    id,
    change,
    plan,
    isPaused: false,
    last: id,
    since: options.now(),
    waves: [],
    reached: new Map(),
  };
  return forecastOf(plan, await affectedBy(options, rollout));
}
