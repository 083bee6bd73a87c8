/** Predicts the order of a rollout that has not started, for its plan. */
import { entrySeq, type Change, type JournalState } from '@pact-journal/journal-state';
import {
  forecastOf,
  mostDraining,
  rebootOf,
  RESERVED_MAX,
  settingsOf,
  whyNoProof,
  type ActiveRollout,
  type RolloutPlan,
} from '@pact-journal/journal-state/internal/rollouts';
import { acceptedLossesIn } from '@pact-journal/journal-state/internal/signs';
import type { Forecaster, JournalMember } from '@pact-journal/journal/internal/member';
import { slurmWatchers } from '../delivery/slurm-support.ts';
import { affectedBy, type Affected, type AffectedOptions } from './affected.ts';

type Remarks = Map<string, string[]>;

const UNPROTECTED = "users' jobs are not protected";

/** Groups the nodes with Slurm support by whether the rollout waits for test jobs, and keeps users away meanwhile. */
function jobRemarks(
  journal: JournalState,
  rollout: ActiveRollout,
  affected: Affected & { readonly acceptedLosses: readonly string[] },
): Remarks {
  const facts = { ...affected, policyOf: (nodeId: string) => journal.review.policyOfNode(nodeId) };
  const reserving = slurmWatchers(journal);
  const proofWords = (nodeId: string): string => {
    const obstacle = whyNoProof(rollout, facts, nodeId);
    if (obstacle !== undefined)
      return `the change can break jobs, but will not wait for a test job, because ${obstacle}: ${UNPROTECTED}`;
    const waits = 'the change can break jobs, so it widens only after a test job';
    if (facts.policyOf(nodeId)?.observers?.some((each) => reserving.has(each)) !== true)
      return `${waits}; no observer has the Slurm support to reserve the canary: ${UNPROTECTED}`;
    const most = Math.min(RESERVED_MAX, Math.max(2, settingsOf(rollout.plan).maxDraining));
    const excess =
      most > settingsOf(rollout.plan).maxDraining
        ? ', because a test needs two in spite of max_draining'
        : '';
    return `${waits} on a reserved node; at most ${String(most)} nodes of a kind stop accepting jobs until one has room${excess}`;
  };
  const remarks: Remarks = new Map();
  for (const [nodeId, { jobProof, slurm, wasProven }] of affected.kinds ?? []) {
    if (slurm === undefined) continue;
    const cause = wasProven ? 'test jobs have proven these values before' : 'no item is known to affect jobs';
    const text =
      jobProof === undefined ? `${cause}, so the change will not wait for a test job` : proofWords(nodeId);
    if (remarks.get(text)?.push(nodeId) === undefined) remarks.set(text, [nodeId]);
  }
  return remarks;
}

/** Tells how many nodes stop accepting jobs, which can be far more than are out of service. */
function drainRemarks(plan: RolloutPlan, { affected, kinds }: Affected): Remarks {
  if (plan.rolling === undefined) return new Map();
  const draining = [...(kinds ?? [])].flatMap(([nodeId, { drains }]) =>
    drains || (plan.rolling?.drain ?? rebootOf(plan, nodeId)) !== undefined ? nodeId : [],
  );
  const advice = plan.rolling.max_draining === undefined ? '; the policy max_draining limits that' : '';
  const count = String(mostDraining(plan, draining.length, affected.length));
  return new Map([[`at most ${count} of them at a time stop accepting jobs${advice}`, draining]]);
}

export async function forecast(
  options: AffectedOptions & Pick<JournalMember, 'now'>,
  change: Change,
  plan: RolloutPlan,
  message?: string | null,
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
  const affected = await affectedBy(options, rollout);
  const acceptedLosses = acceptedLossesIn(message ?? undefined);
  return {
    ...forecastOf(plan, affected),
    remarks: new Map([
      ...jobRemarks(options.journal(), rollout, { ...affected, acceptedLosses }),
      ...drainRemarks(plan, affected),
    ]),
  };
}
