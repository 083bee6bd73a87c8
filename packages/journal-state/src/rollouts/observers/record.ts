/** The step that records a survey. */
import type { Survey } from '../../rollout-types.ts';
import type { DecidedStep } from '../facts.ts';

/** The log hashes the fields in this order. */
export const record = ({
  awaits_job,
  awaits_step,
  baseline,
  nodes,
  observer,
  peers,
  phase,
  reserves,
  reviews,
  round,
  stage,
}: Survey): DecidedStep => ({
  nodes: [observer],
  step: 'observe',
  survey: {
    ...(awaits_job && { awaits_job }),
    ...(awaits_step && { awaits_step }),
    ...(baseline && { baseline }),
    nodes,
    observer,
    ...(peers && { peers }),
    phase,
    ...(reserves && { reserves }),
    ...(reviews && { reviews }),
    round,
    stage,
  },
});

/** Returns the survey that ends all orders of this one, and its reservation. */
export const withoutSample = ({ observer, reviews, round, stage }: Survey): Survey => ({
  nodes: [],
  observer,
  phase: 'wave',
  ...(reviews && { reviews }),
  round,
  stage,
});
