/** Asks turbo which tasks a run needs, and lets it run them. */
import { command, run, workspaceEnv } from '../../scripts/lib/workspace.mjs';
import { hasFailed } from './failures.ts';

const PREFIX = 'ci:';

interface DryRun {
  readonly tasks: readonly {
    readonly task: string;
    readonly hash: string;
    readonly cache: { readonly status: string };
  }[];
}

export interface PlannedTask {
  readonly name: string;
  /** Its latest run with the same inputs has passed. */
  readonly isCached: boolean;
}

const argsFor = (names: readonly string[]): string[] => [
  'run',
  ...names.map((name) => PREFIX + name),
  '--env-mode=loose',
];

/** Returns these suites and the tasks that they need. With `base`, it starts only from those that a change since then affects. */
export function plan(names: readonly string[], base?: string): PlannedTask[] {
  if (names.length === 0) return [];
  const args = [...argsFor(names), '--dry-run=json', ...(base === undefined ? [] : ['--affected'])];
  const { tasks } = JSON.parse(
    command('turbo', args, { env: workspaceEnv({ TURBO_SCM_BASE: base }) }),
  ) as DryRun;
  return tasks
    .filter(({ task }) => task.startsWith(PREFIX))
    .map(({ task, hash, cache }) => ({
      name: task.slice(PREFIX.length),
      isCached: cache.status === 'HIT' && !hasFailed(hash),
    }));
}

/** Runs the tasks whatever the cache says, and records those that pass. A failure does not stop the others. */
export async function runTasks(names: readonly string[]): Promise<void> {
  if (names.length === 0) return;
  await run('turbo', [
    ...argsFor(names),
    '--cache=local:w',
    '--continue=always',
    // The lanes limit the load.
    '--concurrency=100',
    '--log-order=stream',
    '--log-prefix=none',
  ]);
}
