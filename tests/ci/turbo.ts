/** Asks turbo which tasks a run needs, and lets it run them. */
import { command, run } from '../../scripts/lib/workspace.mjs';

const PREFIX = 'ci:';

interface DryRun {
  readonly tasks: readonly { readonly task: string }[];
}

const argsFor = (names: readonly string[]): string[] => [
  'run',
  ...names.map((name) => PREFIX + name),
  '--env-mode=loose',
  // passes.ts has the results.
  '--cache=local:,remote:',
];

/** Returns these suites and the tasks that they need. */
export function plan(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  const { tasks } = JSON.parse(command('turbo', [...argsFor(names), '--dry-run=json'])) as DryRun;
  return tasks.map(({ task }) => task.slice(PREFIX.length));
}

/** Runs the tasks. A failure does not stop the others. */
export async function runTasks(names: readonly string[]): Promise<void> {
  if (names.length === 0) return;
  await run('turbo', [
    ...argsFor(names),
    '--continue=always',
    // The lanes limit the load.
    '--concurrency=100',
    '--log-order=stream',
    '--log-prefix=none',
  ]);
}
