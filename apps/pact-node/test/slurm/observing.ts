/** Runs the hook `observe`, and selects its lines `RESULT CHECK NODE REASON`. */
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { expect } from 'vitest';
import type { HookOptions } from '../../src/system/hook-names.ts';
import type { Cluster } from './cluster.ts';

/** The command lines of the test account. */
export const LOGIN = / ssh -tt /u;
export const STEP = /PATH=\S.* srun --jobid/u;

export const ROLLOUT = 7;

export const orderFor = (nodes: readonly string[], fields: Partial<ObserverOrder> = {}): ObserverOrder => ({
  entry: 9,
  rollout: ROLLOUT,
  phase: 'before',
  nodes,
  ...fields,
});

/** Without an order, the hook runs as for a person. */
export async function observe(
  cluster: Cluster,
  PACT_PHASE: string,
  sample: readonly string[],
  options: HookOptions = {},
): Promise<readonly string[]> {
  const variables = { PACT_PHASE, PACT_STATE: cluster.host.root };
  const printed = await cluster.runHook('observe', sample, { ...options, variables });
  expect(printed).toMatch(/^0 /u);
  return printed.slice(2).split('\n');
}

export const problemsIn = (lines: readonly string[]): readonly string[] =>
  lines.filter((line) => !line.startsWith('works ')).toSorted();
export const resultsOf = (check: string, lines: readonly string[]): readonly string[] =>
  lines.filter((line) => line.split(' ')[1] === check).toSorted();

/** Observes the sample before and after `change`, and returns the later lines. */
export async function across(
  cluster: Cluster,
  sample: readonly string[],
  change: () => unknown,
): Promise<readonly string[]> {
  await observe(cluster, 'before', sample);
  change();
  return observe(cluster, 'after', sample);
}

/** Returns an epilog that ends the other jobs of the same user on its node. */
export const greedyEpilog =
  (cluster: Cluster): Cluster['epilog'] =>
  ({ nodes, user }) => {
    for (const job of cluster.jobs)
      if (job.state === 'RUNNING' && job.user === user && job.nodes === nodes) job.state = 'FAILED';
  };
