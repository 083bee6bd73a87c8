/** Keeps a compute node as pact-journal declares it. Each command loads only its own modules. */
import { parseArguments, USAGE, type Subcommand, type Invocation } from './invocation.ts';
import { ExitError, messageOf, print, say } from './messages.ts';
import { beginFileAccess } from './system/access/lookup.ts';
import { endPrograms } from './system/programs.ts';

const COMMANDS: Record<Subcommand, () => Promise<(invocation: Invocation) => Promise<number>>> = {
  apply: async () => (await import('./commands/apply.ts')).commandApply,
  boot: async () => (await import('./commands/apply.ts')).commandBoot,
  fetch: async () => (await import('./commands/apply.ts')).commandFetch,
  commit: async () => (await import('./commands/commit.ts')).commandCommit,
  diff: async () => (await import('./commands/diff.ts')).commandDiff,
  signs: async () => (await import('./commands/signs.ts')).commandSigns,
  check: async () => (await import('./commands/check.ts')).commandCheck,
  updates: async () => (await import('./commands/updates.ts')).commandUpdates,
  hook: async () => (await import('./commands/hook.ts')).commandHook,
  guard: async () => (await import('./commands/guard.ts')).commandGuard,
  watch: async () => (await import('./commands/watch.ts')).commandWatch,
};

const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const STREAMS = [process.stdout, process.stderr];

async function run(): Promise<number> {
  const parsed = parseArguments(process.argv.slice(2));
  if (parsed === undefined) {
    print(USAGE);
    return 0;
  }
  const [command, invocation] = parsed;
  if (invocation.host.root === '' && !invocation.host.isRoot)
    throw new ExitError(2, 'only root can read the configuration of this node: use sudo');
  beginFileAccess(invocation.host);
  return (await COMMANDS[command]())(invocation);
}

/** Node's own status after an error is 1, which here only means that something differs. */
function statusAfter(error: unknown): number {
  const isDefect = error instanceof TypeError || error instanceof ReferenceError;
  say(isDefect ? String(error.stack) : messageOf(error));
  return error instanceof ExitError ? error.status : 3;
}

async function flushAndExit(status: number): Promise<void> {
  for (const stream of STREAMS)
    if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve));
  process.exit(status);
}

process.umask(0o077);
// The launcher sets it for this process, and not for hooks and commands.
delete process.env['MALLOC_MMAP_THRESHOLD_'];
if ((process.env['PATH'] ?? '') === '') process.env['PATH'] = DEFAULT_PATH;
// A reader that has ended, such as `head`, must not interrupt a change.
for (const stream of STREAMS) stream.on('error', () => undefined);
for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(143));
process.on('uncaughtException', (error) => process.exit(statusAfter(error)));
process.on('exit', endPrograms);
process.exitCode = 3;
void run().catch(statusAfter).then(flushAndExit);
