/** Lets every command accept the forms that other commands have. */
import { Option, type Command } from 'commander';
import { CliError } from './errors.ts';

/** Gives each command that has `--plan` or `--dry-run` the other name too. */
export function addAliases(command: Command): void {
  command.commands.forEach(addAliases);
  const found = command.options.find(({ long }) => long === '--plan' || long === '--dry-run');
  if (found === undefined) return;
  const alias = new Option(found.long === '--plan' ? '--dry-run' : '--plan', `the same as ${found.flags}`);
  command.addOption(alias.implies({ [found.attributeName()]: true }));
}

/** The usual keys of swap, which are no paths: `swap`, `swap2`, or a source such as `LABEL=swap`. */
const SWAP_KEY = /^(?:swap\d*$|(?:PART)?(?:LABEL|UUID)=)/u;

/** These commands take a compute node without `--node`. They only read, so a stray word cannot redirect a change. */
const WITH_BARE_NODE: readonly string[] = ['blame', 'log', 'timeline', 'watch'];

/** Splits `kernel/vm.swappiness`. A file or a mount other than swap is a path, so `mounts/scratch` is the mount point /scratch. */
export function splitKey(text: string): readonly [kind: string, key: string] {
  const [kind = '', ...rest] = text.split('/');
  const key = rest.join('/');
  const isPath = /^files$/iu.test(kind) || (/^mounts$/iu.test(kind) && !SWAP_KEY.test(key));
  return [kind, isPath && !key.startsWith('/') ? `/${key}` : key];
}

const isFlag = (word: string): boolean => /^-[^\d.]/u.test(word);

interface CommandLine {
  readonly args: readonly string[];
  readonly command: Command;
  /** The names of the command, and the options with their values. */
  readonly words: readonly string[];
  readonly operands: readonly string[];
  /** The arguments that were passed as flags, at their declared positions. */
  readonly named: readonly (readonly string[])[];
  /** The word directly after the name of the command. */
  readonly first: string | undefined;
  /** True if `--only KIND KEY` has become one value. */
  readonly isJoined: boolean;
}

/** Finds the command of `args`, and separates its options from its arguments. Never throws. */
export function readCommandLine(program: Command, args: readonly string[]): CommandLine {
  let command = program;
  const known = [...program.options];
  const [words, rest, operands]: [string[], string[], string[]] = [[], [...args], []];
  const named: string[][] = [];
  let first: string | undefined;
  let isJoined = false;
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [flag = '', inline] = word.split(/=(.*)/su);
    const option = known.find(({ long, short }) => flag === long || flag === short);
    const place = command.registeredArguments.findIndex((argument) => {
      const name = argument.name().replace(/^nodes$/u, 'node');
      return [`--${name}`, `--${argument.name()}`].includes(flag === '-f' ? '--file' : flag);
    });
    const child = command.commands.find((each) => each.name() === word);
    if (word === '--') operands.push(...rest.splice(0));
    else if (child !== undefined) {
      command = child;
      first = rest[0];
      known.push(...child.options);
      words.push(word);
    } else if (!isFlag(word)) operands.push(word);
    else if (option === undefined && place >= 0 && (inline !== undefined || !isFlag(rest[0] ?? '--')))
      (named[place] ??= []).push(inline ?? rest.shift() ?? '');
    else {
      const hasValue = (): boolean => !isFlag(rest[0] ?? '--');
      words.push(word);
      if (inline === undefined && (option?.required || (option?.optional && hasValue())))
        words.push(...rest.splice(0, 1));
      while (inline === undefined && option?.variadic && hasValue()) words.push(...rest.splice(0, 1));
      if (!option?.flags.endsWith('<kind/key>') || words.at(-1)?.includes('/') || !hasValue()) continue;
      words.push(`${words.pop() ?? ''} ${rest.shift() ?? ''}`);
      isJoined = true;
    }
  }
  return { args, command, words, operands, named, first, isJoined };
}

/**
 * Rewrites a command line to the form that its command declares: `boot --node n1` to `boot n1`, `blame n1` to
 * `blame --node n1`, and `history kernel/KEY` to `history kernel KEY`. Arguments in the declared form stay as they are.
 */
export function declaredForm(line: CommandLine): readonly string[] {
  const { args, command, words, named, first } = line;
  const operands = [...line.operands];
  let isChanged = line.isJoined;
  const names = command.registeredArguments.map((argument) => argument.name());
  if (names[0] === 'kind' && operands[0]?.includes('/')) {
    const [kind] = splitKey(operands[0]);
    const keys = operands.splice(0, names[1] === 'keys' ? operands.length : 1).map(splitKey);
    if (keys.some(([other]) => other !== kind))
      throw new CliError('usage', `all keys must begin with ${kind}/`);
    operands.unshift(kind, ...keys.map(([, key]) => key));
    isChanged = true;
  }
  named.forEach((values, at) => {
    if (at > operands.length)
      throw new CliError('usage', `missing argument '${names[operands.length] ?? ''}'`);
    if (values.length > 1 && !/^(?:nodes|keys)$/u.test(names[at] ?? ''))
      throw new CliError('usage', `--${names[at] ?? ''}: this command takes one value`);
    operands.splice(at, 0, ...(names[at] === 'nodes' ? [values.join(',')] : values));
  });
  // After a flag, a word can be the rest of an unquoted value.
  const hasBareNode =
    WITH_BARE_NODE.includes(command.name()) && operands.length === 1 && operands[0] === first;
  const hasScope = words.some((word) => /^--(?:(?:node|global|all)\b(?!-)|vcluster\b)/u.test(word));
  if (hasBareNode && !hasScope) return [...words, `--node=${operands.join('')}`];
  return isChanged || named.length > 0 ? [...words, '--', ...operands] : args;
}
