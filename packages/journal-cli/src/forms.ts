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

/** Splits `kernel/vm.swappiness`. A mount or a file is a path, so `mounts/scratch` is the mount point /scratch. */
export function splitKey(text: string): readonly [kind: string, key: string] {
  const [kind = '', ...rest] = text.split('/');
  const key = rest.join('/');
  return [kind, /^(?:mounts|files)$/iu.test(kind) && !key.startsWith('/') ? `/${key}` : key];
}

const isFlag = (word: string): boolean => /^-[^\d.]/u.test(word);

/**
 * Finds the command of `args`, and rewrites them to the form that it declares: `boot --node n1` to `boot n1`, `blame n1` to
 * `blame --node n1`, and `history kernel/KEY` to `history kernel KEY`. Arguments in the declared form stay as they are.
 */
export function declaredForm(program: Command, args: readonly string[]): [Command, readonly string[]] {
  let command = program;
  const known = [...program.options];
  const [words, rest, operands]: [string[], string[], string[]] = [[], [...args], []];
  const named: string[][] = [];
  let isChanged = false;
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
      words.push(`${words.pop() ?? ''}/${rest.shift() ?? ''}`);
      isChanged = true;
    }
  }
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
  // A name without a flag is a compute node, unless the command requires a virtual cluster.
  const scope = command.options.find(({ long, mandatory }) => long === (mandatory ? '--vcluster' : '--node'));
  const hasScope = words.some((word) => /^--(?:(?:node|global|all)\b(?!-)|vcluster\b)/u.test(word));
  if (scope?.long !== undefined && !hasScope && names.length === 0 && operands.length === 1)
    return [command, [...words, `${scope.long}=${operands.join('')}`]];
  return [command, isChanged || named.length > 0 ? [...words, '--', ...operands] : args];
}
