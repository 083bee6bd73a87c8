/** Predicts the order of a rollout that has not started, for its plan. */
import { entrySeq, type Change, type JournalState } from '@pact-journal/journal-state';
import {
  forecastOf,
  whyNoProof,
  type ActiveRollout,
  type RolloutPlan,
} from '@pact-journal/journal-state/internal/rollouts';
import { acceptedLossesIn } from '@pact-journal/journal-state/internal/signs';
import type { Forecaster, JournalMember } from '@pact-journal/journal/internal/member';
import { affectedBy, type Affected, type AffectedOptions } from './affected.ts';

/** Groups the nodes with Slurm support by whether the rollout waits for a test job. */
function jobRemarks(
  { review, rollouts }: JournalState,
  rollout: ActiveRollout,
  affected: Affected & { readonly acceptedLosses: readonly string[] },
): ReadonlyMap<string, readonly string[]> {
  const facts = { ...affected, ...rollouts.facts, policyOf: (nodeId: string) => review.policyOfNode(nodeId) };
  const proofWords = (obstacle: string | undefined): string =>
    obstacle === undefined
      ? 'the change can break jobs, so it widens only after a test job, which waits for a free CPU'
      : `the change can break jobs, but will not wait for a test job, because ${obstacle}`;
  const remarks = new Map<string, string[]>();
  for (const [nodeId, { jobProof, slurm }] of affected.kinds ?? []) {
    if (slurm === undefined) continue;
    const text =
      jobProof === undefined
        ? 'no item is known to affect jobs, so the change will not wait for a test job'
        : proofWords(whyNoProof(rollout, facts, nodeId));
    if (remarks.get(text)?.push(nodeId) === undefined) remarks.set(text, [nodeId]);
  }
  return remarks;
}

export async function forecast(
  options: AffectedOptions & Pick<JournalMember, 'now'>,
  change: Change,
  plan: RolloutPlan,
  message?: string | null,
  planned?: AffectedOptions['planned'],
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
  const affected = await affectedBy({ ...options, planned }, rollout);
  return {
    ...forecastOf(plan, affected),
    remarks: jobRemarks(options.journal(), rollout, {
      ...affected,
      acceptedLosses: acceptedLossesIn(message ?? undefined),
    }),
  };
}
