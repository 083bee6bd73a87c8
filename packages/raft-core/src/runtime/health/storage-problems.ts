/** Describes what keeps a member from storing its log and its snapshots. */
import { describeError } from '../errors.ts';
import type { RaftEvents } from '../events.ts';
import type { NodeParts } from '../node-parts.ts';
import type { Problem, ProblemSource } from './problem.ts';

/** A working member stores and applies an entry much faster. */
export const STALLED_MS = 5_000;

const SHORTAGES = {
  diskFull: 'its disk is full; free some space',
  tooManyFiles: 'no file descriptor is left; raise the limit for open files',
} as const;

type Node = Pick<NodeParts<unknown>, 'options' | 'events' | 'appendWorker' | 'snapshotter'>;

export function storageProblems(node: Node): ProblemSource {
  const describeTransfer = transferProblems(node);
  return (status) => {
    const transfer = describeTransfer(status);
    // The restore of a snapshot also occupies the append worker, and may take any time.
    const isStalled = transfer.length === 0 && node.appendWorker.busyMs() >= STALLED_MS;
    return [...diskProblems(node, isStalled), ...transfer];
  };
}

function diskProblems({ options, snapshotter }: Node, isStalled: boolean): readonly Problem[] {
  const { id, logStore, snapshotStore } = options;
  const problems: Problem[] = [];
  if (logStore.shortage !== undefined || isStalled) {
    const reason =
      logStore.shortage === undefined
        ? `a write has taken over ${STALLED_MS / 1000} seconds; check its disk`
        : SHORTAGES[logStore.shortage];
    problems.push({
      message: `member ${id} cannot store new entries: ${reason}`,
      effect: 'delay',
      preventsLeading: options.diskStallMs > 0,
    });
  }
  if (snapshotter.obstacle !== undefined)
    problems.push({
      key: 'snapshot',
      message: `member ${id} cannot save a snapshot, so its log grows: ${snapshotter.obstacle}`,
    });
  if (logStore.isDamaged === true || snapshotStore.isDamaged === true)
    problems.push({
      message: `member ${id} has a damaged file, and has not replaced it yet: check its disk`,
    });
  // Most of these end with the next attempt.
  return problems.map((problem) => ({ ...problem, warnAfterMs: STALLED_MS }));
}

/** Returns a source that describes the copying of a snapshot until it is restored. Only a failure causes a warning. */
function transferProblems({ events }: Node): ProblemSource {
  let transfer: RaftEvents['snapshotTransfer'] | undefined;
  events.on('snapshotTransfer', (event) => void (transfer = event));
  return ({ id, appliedIndex, commitIndex }) => {
    if (transfer === undefined || appliedIndex >= transfer.index) return [];
    const { from, index, phase, error } = transfer;
    const [behind, what] = [`member ${id} is behind, and`, `the snapshot of member ${from}`];
    return [
      phase === 'failed' && commitIndex < index
        ? {
            key: 'transfer',
            effect: 'delay',
            message: `${behind} cannot copy ${what} yet: ${describeError(error)}`,
          }
        : { key: 'transfer', effect: 'delay', message: `${behind} copies ${what}`, warnAfterMs: Infinity },
    ];
  };
}
