/** The `pact-journal` command line, without the commands that need the server. */
import type { CliStreams, Environment } from './context.ts';
import { run } from './program.ts';

export type { CliStreams, Environment } from './context.ts';
export type { TextStream } from './output/output.ts';

/**
 * Runs one command, such as `['log', '--json']`, in this process and returns its exit status. Never rejects: an error becomes
 * one line on `streams.stderr`. `env` replaces the environment variables, such as `PACT_ENDPOINT`.
 */
export function runCommand(
  args: readonly string[],
  streams: CliStreams = process,
  env: Environment = process.env,
): Promise<number> {
  return run(args, streams, env);
}
