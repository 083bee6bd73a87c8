/** Runs the hook `observe`, and selects its lines `RESULT CHECK NODE REASON`. */
import { expect } from 'vitest';
import type { Cluster } from './cluster.ts';

/** The command lines of the test account. */
export const LOGIN = / ssh -tt /u;
export const STEP = /PATH=\S.* srun --jobid/u;

export async function observe(
  cluster: Cluster,
  PACT_PHASE: string,
  sample: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<readonly string[]> {
  const printed = await cluster.hook(
    'observe',
    { PACT_PHASE, PACT_STATE: cluster.host.root, ...variables },
    ...sample,
  );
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
