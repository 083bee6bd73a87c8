import { describe, expect, it } from 'vitest';
import { loadSimulator } from '../../../sim/build.ts';
import type { RunResult } from '../../../sim/world.ts';

/** Number of simulations. `pnpm sim` uses other seeds. */
const SEEDS = 60;
/** Long enough for a busy machine. An idle one needs only seconds. */
const TIMEOUT_MS = 600_000;

async function results(
  start: number,
  seeds: number,
): Promise<{ runs: RunResult[]; traceHash: string; faults: unknown }> {
  const simulate = await loadSimulator();
  const runs: RunResult[] = [];
  const { traceHash, faults } = await simulate({
    start,
    seeds,
    untilViolation: false,
    onResult: (result) => runs.push(result),
  });
  return { runs, traceHash, faults: faults.toJSON() };
}

describe('simulation', () => {
  it(
    `finds no violation in ${SEEDS} clusters`,
    async () => {
      const { runs, faults } = await results(100_001, SEEDS);
      const broken = runs.filter(({ violation }) => violation !== undefined);
      expect(
        broken.map(({ seed, violation }) => `pnpm sim --start ${seed} --seeds 1: ${violation?.message}`),
      ).toEqual([]);
      // All kinds of faults must have happened.
      expect(Object.keys(faults as object)).toEqual([
        'busy_apply',
        'crash',
        'delay',
        'directory_rolled_back',
        'duplicate',
        'end_signal',
        'end_signal_false',
        'end_signal_missing',
        'full_disk',
        'graceful_stop',
        'hanging_apply',
        'isolation',
        'leadership_transfer',
        'loss',
        'loss_in_catch_up',
        'machine_lost',
        'machine_reinstalled',
        'membership_change',
        'one_way_cut',
        'partition',
        'pause',
        'read_failure',
        'reorder',
        'restart',
        'slow_apply',
        'slow_disk',
        'slow_install',
        'slow_restore',
        'slow_transfer',
        'snapshot_installed',
        'snapshot_taken',
        'sync_failure',
      ]);
    },
    TIMEOUT_MS,
  );

  it(
    'is deterministic: the trace depends only on the seed',
    async () => {
      const first = await results(7, 5);
      const again = await results(7, 5);
      const other = await results(8, 5);
      expect(again.traceHash).toBe(first.traceHash);
      expect(again.faults).toEqual(first.faults);
      expect(other.traceHash).not.toBe(first.traceHash);
    },
    TIMEOUT_MS,
  );
});
