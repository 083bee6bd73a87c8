/** Creates the commander program and runs it. */
import { createRequire } from 'node:module';
import { Command, CommanderError, Option } from 'commander';
import {
  Context,
  DEFAULT_ENDPOINT,
  type CliStreams,
  type Environment,
  type RawGlobalOptions,
} from './context.ts';
import { endpointError } from './connection/endpoint-errors.ts';
import { describeFailure, EXIT_CODES, needsServer } from './errors.ts';
import { addExamples } from './examples.ts';
import { COMMANDS, type ServerCommands } from './registry.ts';
import { collect } from './options.ts';

const { version } = createRequire(import.meta.url)('@pact-journal/journal-cli/package.json') as {
  readonly version: string;
};

/** Global options with a value. `wantedCommand` skips the value too. */
const VALUE_OPTIONS: ReadonlySet<string> = new Set([
  '--context',
  '--endpoint',
  '--token',
  '--token-file',
  '--ca',
  '--cert',
  '--key',
]);

/**
 * Runs one command line and returns its exit status. `args` excludes node and the script. Never rejects: an error
 * becomes one line on stderr.
 */
export async function run(
  args: readonly string[],
  streams: CliStreams,
  env: Environment,
  server: ServerCommands = {},
): Promise<number> {
  const context: Context = new Context(streams, env, () => createProgram(context, 'all', server));
  try {
    const wanted = wantedCommand(args);
    const program = await createProgram(context, wanted, server);
    // Commander would print the general help for `help comit`. With this one argument, it suggests the right name.
    const isUnknown = wanted !== undefined && !COMMANDS.some(({ name }) => name === wanted);
    await program.parseAsync(isUnknown && asksForHelp(args) ? [wanted] : [...args], { from: 'user' });
    return EXIT_CODES.done;
  } catch (thrown) {
    const error = endpointError(thrown, context.globals.endpoints) ?? thrown;
    if (isMissingCommand(error)) return EXIT_CODES.usage;
    const failure = describeFailure(error);
    if (failure.exitCode === EXIT_CODES.done) return EXIT_CODES.done;
    const { contextName } = context.globals;
    const origin =
      failure.exitCode === EXIT_CODES.unreachable && contextName !== undefined
        ? ` (context ${contextName})`
        : '';
    context.out.failure(`${failure.message}${origin}`);
    if ((env['PACT_DEBUG'] ?? '') !== '' && error instanceof Error)
      for (const line of (error.stack ?? '').split('\n')) context.out.note(`  ${line}`);
    return failure.exitCode;
  }
}

/**
 * Creates the program. Loads only the command `wanted`, or all commands for `all`. The help needs only the names of the
 * others, so it prints quickly.
 */
export async function createProgram(
  context: Context,
  wanted: string | undefined,
  server: ServerCommands,
): Promise<Command> {
  const program = new Command('pact-journal')
    .description(
      'The configuration journal of an HPC cluster. Commit configurations, and boot compute nodes from them.',
    )
    .version(version, '-V, --version', 'print the version')
    .helpOption('-h, --help', 'print help')
    .option('--context <name>', 'use a journal that "context set" has saved (PACT_CONTEXT)')
    .option(
      '--endpoint <host:port>',
      `address of a journal server, repeatable (PACT_ENDPOINT; default ${DEFAULT_ENDPOINT})`,
      collect,
    )
    .addOption(
      new Option('--token-file <file>', 'read the bearer token from this file (PACT_TOKEN_FILE)').conflicts(
        'token',
      ),
    )
    .addOption(
      new Option(
        '--token <jwt>',
        'bearer token (PACT_TOKEN); other users of this machine can see it, so prefer --token-file',
      ),
    )
    .option('--tls', 'use TLS, and trust the certificate authorities of the system (PACT_TLS=1)')
    .option('--ca <file>', 'use TLS, and trust these certificate authorities, PEM (PACT_CA)')
    .option('--cert <file>', 'client certificate of a compute node, PEM (PACT_CERT)')
    .option('--key <file>', 'private key of the certificate, PEM (PACT_KEY)')
    .option('--json', 'print only JSON on stdout')
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({
      writeOut: (text) => {
        context.out.raw(text);
      },
      writeErr: (text) => {
        context.out.remark(text);
      },
      // The thrown error contains the message, and `run` prints it once.
      outputError: () => undefined,
    })
    .exitOverride()
    .addHelpCommand(
      new Command('help')
        .argument('[command]')
        .summary('print help for a command')
        .helpGroup('Maintain the cluster:'),
    )
    .addHelpText('after', EXIT_CODE_HELP)
    .hook('preAction', (_program, command) => {
      const entry = COMMANDS.find(({ name }) => name === wanted);
      context.setGlobals(command.optsWithGlobals<RawGlobalOptions>(), entry?.usesContexts !== false);
    });
  for (const entry of COMMANDS) {
    const load = server[entry.name] ?? entry.load;
    if (load === undefined && entry.name === wanted) throw needsServer(entry.name);
    if (load === undefined) continue;
    const loads = wanted === 'all' || entry.name === wanted;
    if (loads) (await load()).register(program, context);
    else program.command(entry.name);
    const command = program.commands.at(-1);
    command?.summary(entry.summary).helpGroup(entry.group).helpCommand(false);
    if (loads && command !== undefined) addExamples(command);
  }
  return program;
}

const EXIT_CODE_HELP = `
pact-journal COMMAND --help shows the options of a command, and examples.

Exit status:
  0 done                      3 not reachable or no leader: try again
  1 the operation failed      4 refused: login, permission, or a wrong name or value
  2 usage or configuration    5 damage found
`;

/** Returns true if no command was given. Commander has already printed the help on stderr. */
function isMissingCommand(error: unknown): boolean {
  return error instanceof CommanderError && error.code === 'commander.help' && error.exitCode !== 0;
}

function asksForHelp(args: readonly string[]): boolean {
  return args.some((arg) => ['help', '--help', '-h'].includes(arg));
}

/**
 * Returns the name of the command: the first argument that is not a global option. After `help`, returns the next one.
 */
function wantedCommand(args: readonly string[]): string | undefined {
  const operands: string[] = [];
  for (let at = 0; at < args.length; at += 1) {
    const arg = args[at] ?? '';
    if (arg === '--') break;
    if (VALUE_OPTIONS.has(arg)) at += 1;
    else if (!arg.startsWith('-')) operands.push(arg);
  }
  return operands[0] === 'help' ? operands[1] : operands[0];
}
