/** The tables of a site file as the first argument of a command, each with its own help and completion. */
import { SITE_KINDS } from '@pact-journal/journal-state/internal/effect';
import { Argument, Help, type Command, type Option } from 'commander';
import { parseChoice } from './input/parse.ts';
import { KIND_WORDS, typedKind } from './kind-words.ts';

const kindsOfOptions = new WeakMap<Option, readonly string[]>();

export const reserveOption = (option: Option, kinds: readonly string[]): void =>
  void kindsOfOptions.set(option, kinds);

/** Without a kind, returns true only for the options that all kinds have. */
export const isOptionOf = (option: Option, kind = ''): boolean =>
  kindsOfOptions.get(option)?.includes(kind) ?? true;

/** Adds the first argument of a command. */
export function addKindArgument(command: Command, name = '<kind>'): Command {
  const description = `${SITE_KINDS.join(', ')}; "${command.name()} KIND --help" describes one`;
  return command
    .addArgument(new Argument(name, description).argParser(parseChoice('kind', SITE_KINDS)))
    .configureHelp({
      ...command.configureHelp(),
      visibleOptions(this: Help) {
        return Help.prototype.visibleOptions
          .call(this, command)
          .filter((option) => isOptionOf(option, typedKind(command)));
      },
      visibleArguments() {
        const kind = typedKind(command);
        if (kind === undefined) return [...command.registeredArguments];
        return command.registeredArguments.slice(1).flatMap((argument, at) => {
          const words = KIND_WORDS[kind][at];
          return words === undefined ? [] : new Argument(argument.name(), words);
        });
      },
      commandUsage(this: Help) {
        const [usage, kind] = [Help.prototype.commandUsage.call(this, command), typedKind(command)];
        if (kind === undefined) return usage;
        return usage.replace(name, kind).replace(' [value]', KIND_WORDS[kind][1] === undefined ? '' : '$&');
      },
    });
}
