/** The entry of the bundle. It starts a member, or else gives the whole command line to the program that loads it. */
import { SERVER_COMMANDS } from '../../../apps/journal-server/src/cli/registry.ts';
import type { runCommand } from '../../../packages/journal-cli/src/index.ts';
import { main, run } from '../../../packages/journal-cli/src/internal/program.ts';

const command: typeof runCommand = (args, streams = process, env = {}) =>
  run(args, streams, env, SERVER_COMMANDS);

if (process.argv[2] === 'serve') void main(SERVER_COMMANDS);
else Reflect.set(globalThis, 'pactJournal', command);
