/** Creates the commander program and runs it. */
import { createRequire } from 'node:module';
import { Command, CommanderError, Help, Option } from 'commander';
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
import { addAliases, declaredForm, readCommandLine } from './forms.ts';
import { asksForHelp, wantedCommand } from './quick.ts';
import { COMMANDS, WITHOUT_CONTEXTS, type ServerCommands } from './registry.ts';

const { version } = createRequire(import.meta.url)('@pact-journal/journal-cli/package.json') as {
  readonly version: string;
};

/**
 * Runs one command line and returns its exit status. `args` excludes node and the script. Never rejects: an error
 * becomes one line on stderr. A usage line follows if the arguments are wrong.
 */
export async function run(
  args: readonly string[],
  streams: CliStreams,
  env: Environment,
  server: ServerCommands = {},
): Promise<number> {
  const context: Context = new Context(streams, env, () => createProgram(context, 'all', server));
  let command: Command | undefined;
  let isParsed = false;
  try {
    const wanted = wantedCommand(args);
    const program = await createProgram(context, wanted, server);
    // Commander would print the general help for `help comit`. With this one argument, it suggests the right name.
    const isUnknown = wanted !== undefined && !COMMANDS.some(({ name }) => name === wanted);
    program.hook('preAction', () => void (isParsed = true));
    const line = readCommandLine(program, isUnknown && asksForHelp(args) ? [wanted] : args);
    command = line.command;
    await program.parseAsync(declaredForm(line), { from: 'user' });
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
    const isMisused =
      failure.exitCode === EXIT_CODES.usage && (!isParsed || failure.message.startsWith('missing '));
    if (isMisused && command?.parent)
      context.out.note(`usage: ${command.createHelp().commandUsage(command)}`);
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
      (value: string, previous: readonly string[] | undefined) => [...(previous ?? []), value],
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
    .option('--cert <file>', 'client certificate of a user or a compute node, PEM (PACT_CERT)')
    .option('--key <file>', 'private key of the certificate, PEM (PACT_KEY)')
    .option('--linearizable', 'fail if no majority confirms a read (default: respond with a warning)')
    .option('--left-out', 'list each item that a node would not get, with the reason')
    .option('--json', 'print only JSON on stdout')
    .addOption(
      new Option('--json-lines', 'like --json, but every list has one item per line').implies({ json: true }),
    )
    .configureHelp({ showGlobalOptions: true, formatHelp: withCommandsFirst })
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
      context.setGlobals(
        command.optsWithGlobals<RawGlobalOptions>(),
        !WITHOUT_CONTEXTS.some((name) => name === wanted || name === `${wanted ?? ''} ${command.name()}`),
      );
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
    if (!loads || command === undefined) continue;
    addExamples(command);
    addAliases(command);
  }
  return program;
}

function withCommandsFirst(command: Command, help: Help): string {
  const blocks = Help.prototype.formatHelp.call(help, command, help).trimEnd().split('\n\n');
  const rankOf = (block: string): number => Number(/^(?:Global )?Options:/u.test(block));
  return `${blocks.sort((a, b) => rankOf(a) - rankOf(b)).join('\n\n')}\n`;
}

const EXIT_CODE_HELP = `
pact-journal COMMAND --help shows the options of a command, and examples.
An argument can also be a flag: boot n1, or boot --node n1. The exception is a key, because
--key is the TLS option. A key is KIND KEY or KIND/KEY.
blame, log, timeline and watch take a compute node as an argument: blame n1.

Exit status:
  0 done                      3 not reachable or no leader: try again
  1 the operation failed      4 refused: login, permission, or a wrong name or value
  2 usage or configuration    5 corruption found
  6 apply or node import found changes with --plan or --dry-run
`;

/** Returns true if no command was given. Commander has already printed the help on stderr. */
function isMissingCommand(error: unknown): boolean {
  return error instanceof CommanderError && error.code === 'commander.help' && error.exitCode !== 0;
}
