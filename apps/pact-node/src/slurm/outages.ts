/** Lists the nodes that are out of service, with one call for a cluster of any size. */
import type { SlurmOutage, SlurmReport } from '@pact-journal/boot-files/internal/protocol';
import { linesOf, type SlurmClient } from './client.ts';
import { isClosed, isDrainedForRollout, isOutOfService, isRejected, reasonIn } from './nodes.ts';

const REASON_LENGTH_MAX = 100;

export async function listOutages(slurm: SlurmClient): Promise<SlurmReport> {
  const output = await slurm.ask(['sinfo', '--all', '--noheader', '--Node', '--format=%N %T %H %E']);
  // A node has the same line in each of its partitions.
  const nodes = Array.from(new Set(linesOf(output)), (line) => {
    const [name = '', state = '', time, ...words] = line.trim().split(/\s+/u);
    return {
      name,
      state,
      since: isClosed(state) ? Number(time) || 0 : 0,
      reason: reasonIn(state, words).slice(0, REASON_LENGTH_MAX),
    };
  });
  const outages = nodes.flatMap((node): SlurmOutage | readonly [] => {
    if (isOutOfService(node)) return { ...node, isAutomatic: isRejected(node) };
    return isDrainedForRollout(node) ? { ...node, isAutomatic: false, isForRollout: true } : [];
  });
  return { total: nodes.length, outages, isStale: false };
}
