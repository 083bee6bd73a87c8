/** Runs the command line with the commands of the server. */
import {
  runHere as runWith,
  type CliOptions,
  type CliResult,
} from '../../../packages/journal-cli/test/run-cli.ts';
import { SERVER_COMMANDS } from '../../../apps/journal-server/src/cli/registry.ts';

export * from '../../../packages/journal-cli/test/run-cli.ts';

/** `serve` does not wait for its parent process, but a test's process must. It would otherwise exit whenever it is idle. */
export const runHere = (args: readonly string[], options: CliOptions = {}): Promise<CliResult> =>
  runWith(args, options, SERVER_COMMANDS).finally(() => process.channel?.ref());
