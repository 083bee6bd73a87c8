import { expect, test } from 'vitest';
import { likeliestOf } from '../../src/rollouts/slurm/suspects.ts';

const CHANGES = [
  { sequence: 1, began: 1_000, affectsJobs: true },
  { sequence: 2, began: 2_000, affectsJobs: false },
  { sequence: 3, began: 3_000, affectsJobs: false },
  { sequence: 4, began: 4_000, affectsJobs: true },
  { sequence: 5, began: 5_000, affectsJobs: true },
];

test.each([
  ['one lost node', [2_500], []],
  ['losses after the first change', [1_100, 1_200, 1_300], [1]],
  ['losses after a later change', [2_100, 2_200, 2_300], [2, 1]],
  ['a broken machine before that', [1_500, 2_100, 2_200, 2_300, 2_400], [2, 1]],
  ['losses that continue after the next change', [2_100, 2_200, 2_300, 3_100, 3_200], [2, 1]],
  ['losses after several changes that can break jobs', [5_100, 5_200, 5_300], [5, 4, 1]],
])('names the changes for %s', (_, times, expected) => {
  const outages = times.map((since) => ({
    name: `n${String(since)}`,
    state: 'drained',
    reason: 'Epilog error',
    since,
    isAutomatic: true,
  }));
  // The watch passes its earlier suspects again.
  const changes = [...CHANGES, ...CHANGES];
  expect(likeliestOf({ outages, total: 10 }, changes).map(({ sequence }) => sequence)).toEqual(expected);
});
