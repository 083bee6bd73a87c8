/** An older pact-node only writes the file that turns on Slurm support. So it neither drains nor checks Slurm, whatever it reports. */
import { SLURM_PATH } from '../items/slurm.ts';
import { OUTPUT_LENGTH_MAX } from '../parse/rollout.ts';
import { uncheckedLine } from '../reasons.ts';
import type { Sighting } from './facts.ts';

const REASON = `${SLURM_PATH} needs a newer pact-node`;

/** Corrects the report of such a node: it cannot drain, and passes only with a warning. */
export function withoutSlurm(report: Sighting): Sighting {
  const { check, turn } = report;
  const output = `${uncheckedLine('slurm', REASON)}\n${check?.output ?? ''}`
    .trim()
    .slice(0, OUTPUT_LENGTH_MAX);
  return {
    ...report,
    check: check?.state === 'passed' ? { ...check, output } : check,
    turn:
      turn === undefined || turn.state === 'prepared'
        ? turn
        : { entry: turn.entry, state: 'failed', output: REASON },
  };
}
