/** Runs read-only checks, and prints a line per check and a summary. */
import { run } from './workspace.mjs';

/** The command line of each check, by the name of the check. */
export type Checks = Readonly<Record<string, readonly [string, ...string[]]>>;

/**
 * Runs the lanes in parallel, and the checks of each lane in order. A failed check does not stop the others, but sets the
 * exit code. If `only` is given, a check runs only if its name contains that string.
 */
export async function runChecks(lanes: readonly Checks[], only = ''): Promise<void> {
  const failed: string[] = [];
  let passed = 0;
  const runLane = async (checks: Checks): Promise<void> => {
    for (const [name, [program, ...args]] of Object.entries(checks)) {
      if (!name.includes(only)) continue;
      const started = performance.now();
      const code = await run(program, args);
      const seconds = ((performance.now() - started) / 1000).toFixed(1);
      console.log(`${code === 0 ? 'ok  ' : 'FAIL'}  ${name} (${seconds} s)`);
      if (code === 0) passed += 1;
      else failed.push(name);
    }
  };
  await Promise.all(lanes.map(runLane));
  if (failed.length > 0) console.log(`failed: ${failed.join(', ')}. To repair formatting: pnpm fix`);
  else if (passed === 0) console.log(`no check has "${only}" in its name`);
  console.log(`${passed} passed, ${failed.length} failed`);
  process.exitCode = failed.length === 0 && passed > 0 ? 0 : 1;
}
