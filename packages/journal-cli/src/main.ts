/** Runs the command line as this process. */
import { run } from './program.ts';
import type { ServerCommands } from './registry.ts';

export async function main(server: ServerCommands): Promise<void> {
  // Deprecation warnings of Node are for developers, not for users of this program.
  // With --no-deprecation, the property is read-only.
  Reflect.set(process, 'noDeprecation', true);

  // The launcher sometimes starts this process with another Node. If the launcher is killed, this process ends too.
  if (process.env['PACT_JOURNAL_LAUNCHED'] === '1' && process.channel !== undefined) {
    process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'));
    process.channel.unref();
  }

  // The program that reads our output has ended, for example `| head`.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(0);
    throw error;
  });

  const exitCode = await run(process.argv.slice(2), process, process.env, server);
  process.stdout.write('', () => process.exit(exitCode));
}
