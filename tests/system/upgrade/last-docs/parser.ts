/** The parser of `pact-journal` in a checkout, without the actions of its commands. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Registry from '../../../../apps/journal-server/src/cli/registry.ts';
import type * as Contexts from '../../../../packages/journal-cli/src/context.ts';
import type * as Forms from '../../../../packages/journal-cli/src/forms.ts';
import type * as Programs from '../../../../packages/journal-cli/src/program.ts';

type Command = Awaited<ReturnType<typeof Programs.createProgram>>;

export interface Parser {
  /** What `--help` offers: a line for each command, number of arguments, option and choice. More lines accept more. */
  readonly offers: ReadonlySet<string>;
  /** Returns undefined if the command would run. */
  refusalOf(words: readonly string[]): Promise<string | undefined>;
}

/** The last hook before an action throws this, so no command ever runs. */
const ACCEPTED = new Error('accepted');

const withDescendants = (command: Command): readonly Command[] => [
  command,
  ...command.commands.flatMap(withDescendants),
];

const pathOf = (command: Command): string =>
  command.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name();

function offersOf(command: Command): readonly string[] {
  const operands = command.registeredArguments;
  const options = command.options.filter(({ hidden }) => !hidden);
  const least = operands.filter(({ required }) => required).length;
  const counts = Array.from({ length: operands.length - least + 1 }, (_, more) => least + more);
  return [
    ...counts.map((count) => `with ${String(count)} arguments`),
    ...(operands.some(({ variadic }) => variadic) ? ['with a list of arguments'] : []),
    ...(options.some(({ mandatory }) => mandatory) ? [] : ['without options']),
    ...operands.flatMap(({ argChoices = [] }) => argChoices),
    ...options.flatMap(({ long, short, required, optional, argChoices = [] }) => {
      const values = [...(required ? [] : ['']), ...(required || optional ? ['VALUE'] : []), ...argChoices];
      return [long ?? [], short ?? []]
        .flat()
        .flatMap((name) => values.map((value) => `${name} ${value}`.trim()));
    }),
  ].map((offer) => `${pathOf(command)} ${offer}`);
}

export async function parserOf(checkout: string): Promise<Parser> {
  const load = <Module>(path: string): Promise<Module> =>
    import(pathToFileURL(join(checkout, path)).href) as Promise<Module>;
  const { SERVER_COMMANDS } = await load<typeof Registry>('apps/journal-server/src/cli/registry.ts');
  const { Context } = await load<typeof Contexts>('packages/journal-cli/src/context.ts');
  const { declaredForm, readCommandLine } = await load<typeof Forms>('packages/journal-cli/src/forms.ts');
  const { createProgram } = await load<typeof Programs>('packages/journal-cli/src/program.ts');
  const silent = { write: (): boolean => true };
  // A program keeps the options that it has parsed, so each command line gets its own.
  const create = (): Promise<Command> =>
    createProgram(
      new Context({ stdin: process.stdin, stdout: silent, stderr: silent }, {}, create),
      'all',
      SERVER_COMMANDS,
    );
  return {
    offers: new Set(withDescendants(await create()).flatMap(offersOf)),
    async refusalOf(words) {
      const program = await create();
      for (const command of withDescendants(program))
        command.hook('preAction', (_, chosen) => {
          if (chosen === command) throw ACCEPTED;
        });
      try {
        await program.parseAsync(declaredForm(readCommandLine(program, words)), { from: 'user' });
        return undefined;
      } catch (error) {
        return error === ACCEPTED ? undefined : String(error);
      }
    },
  };
}
