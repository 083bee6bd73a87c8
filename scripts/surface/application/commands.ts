/** Lists the commands, arguments and flags in the tree of commander, hidden ones too. */
import { fileURLToPath } from 'node:url';
import { getCallSites } from 'node:util';
import type { Application, Command, CommandOption } from './application.ts';

export interface Action {
  /** For example `node assign`. */
  readonly command: string;
  /** The calls that gave the command its action, innermost first. Lines and columns start at 1. */
  readonly calls: readonly { readonly file: string; readonly line: number; readonly column: number }[];
}

/** A list of arguments is recorded up to this length. */
const ARGUMENTS_MAX = 4;

export async function inspectCommands(
  application: Application,
): Promise<{ lines: string[]; actions: Action[] }> {
  const { createProgram } = await application.load('cli/program.ts');
  const { Context } = await application.load('cli/context.ts');
  const { SERVER_COMMANDS } = await application.load('cli/registry.ts');
  const context = new Context(process, {}, () => undefined);

  const callsOf = new Map<Command, Action['calls']>();
  const prototype = Object.getPrototypeOf(
    await createProgram(context, undefined, SERVER_COMMANDS),
  ) as Command;
  const { action } = prototype;
  prototype.action = function (handler) {
    const sites = getCallSites().filter(({ scriptName }) => scriptName.startsWith('file:'));
    const calls = sites.map((site) => ({
      file: fileURLToPath(site.scriptName),
      line: site.lineNumber,
      column: site.columnNumber,
    }));
    callsOf.set(this, calls);
    return action.call(this, handler);
  };

  const program = await createProgram(context, 'all', SERVER_COMMANDS);
  const all = [{ path: program.name(), command: program }, ...descendants(program, '')];
  return {
    lines: all.flatMap(({ path, command }) => commandLines(path, command)),
    actions: all.map(({ path, command }) => ({ command: path, calls: callsOf.get(command) ?? [] })),
  };
}

function descendants(parent: Command, prefix: string): { path: string; command: Command }[] {
  return parent.commands.flatMap((command) =>
    [command.name(), ...command.aliases()].flatMap((name) => [
      { path: prefix + name, command },
      ...descendants(command, `${prefix}${name} `),
    ]),
  );
}

/** Each line states that something is accepted, so a command that accepts more keeps its lines. */
function commandLines(path: string, { options, registeredArguments }: Command): string[] {
  const least = registeredArguments.filter(({ required }) => required).length;
  const most = registeredArguments.some(({ variadic }) => variadic)
    ? ARGUMENTS_MAX
    : registeredArguments.length;
  return [
    ...Array.from({ length: most - least + 1 }, (_, more) => `command ${path}${' ARG'.repeat(least + more)}`),
    ...(options.some(({ mandatory }) => mandatory) ? [] : [`command ${path} needs no flag`]),
    ...registeredArguments.flatMap(({ argChoices = [] }, at) =>
      argChoices.map((word) => `command ${path}${' ARG'.repeat(at)} ${word}`),
    ),
    ...options.flatMap(formsOf).map((form) => `flag ${path} ${form}`),
  ];
}

function formsOf({ long, short, required, optional, argChoices = [] }: CommandOption): string[] {
  const values = [
    ...(required ? [] : ['']),
    ...(required || optional ? [' VALUE'] : []),
    ...argChoices.map((word) => ` ${word}`),
  ];
  return [long, short].flatMap((name) => (name === undefined ? [] : values.map((value) => name + value)));
}
