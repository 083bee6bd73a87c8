/** The options of `set` for commands, edits and accounts. */
import {
  ACCOUNT_FIELDS,
  parseJson,
  type AccountTable,
  type Table,
} from '@pact-journal/site-config/internal/files';
import type { Command } from 'commander';
import { CliError } from '../errors.ts';
import { collect } from '../options.ts';

/** Reads a list in JSON, or words that mean the same with and without a shell. */
const commandIn =
  (name: string) =>
  (text: string): unknown => {
    if (/^\s*\[/u.test(text)) return parseJson({ name, text }, 'a list such as ["exportfs", "-ra"]');
    if (!/["'`\\|&;<>()$*?~#\n]/u.test(text)) return text.match(/\S+/gu) ?? [];
    throw new CliError(
      'usage',
      `${name}: no shell reads the command: pass a list such as '["sh", "-c", "a | b"]'`,
    );
  };

export function addManagedOptions(command: Command): Command {
  return command
    .option(
      '--check <command>',
      'must accept the new file %s first; words or a JSON list',
      commandIn('--check'),
    )
    .option('--run <command>', 'runs after a change and after its revert', commandIn('--run'))
    .option('--timeout <seconds>', 'time limit of --check and of --run, default 60')
    .option('--wait-for <units>', '--run follows the start of these units, separated by commas')
    .option('--initial', 'the node keeps later changes of the content')
    .option('--no-initial', 'the node compares the content again')
    .option('--part <name>', 'the lines or the block add to other edits of the path')
    .option('--purge', 'the path is a directory without undeclared files')
    .option('--no-purge', 'undeclared files can stay')
    .option('--line <text>', "a line in the image's file, repeatable", collect)
    .option('--block <text>', "a marked block in the image's file")
    .option('--replaces <regexp>', 'remove other lines that match, repeatable', collect)
    .option('--before <regexp>', 'put new lines or the block before this line')
    .option('--after <regexp>', 'put new lines or the block after this line')
    .option('--comment <text>', 'what begins the markers of a block, or the full name of a user')
    .option('--uid <number>', 'ID of a user')
    .option('--primary-group <name>', 'primary Unix group of a user')
    .option('--groups <names>', 'other Unix groups of a user, separated by commas')
    .option('--shell <path>', 'login shell of a user')
    .option('--home <path>', 'home directory of a user')
    .option('--create-home', 'create the home directory of a user')
    .option('--no-create-home', 'do not create it')
    .option('--ssh-key <key>', 'public SSH key of a user, repeatable', collect)
    .option('--password-from <file>', "file with the hash of a user's password", (source) => ({ source }))
    .option('--password-variable <name>', 'secret variable with that hash')
    .option('--locked', 'the user cannot log in')
    .option('--no-locked', 'the user can log in again')
    .option('--system', 'the user or Unix group belongs to a service')
    .option('--gid <number>', 'ID of a Unix group')
    .option('--members <names>', 'users in a Unix group, separated by commas')
    .option('--exclusive', 'the Unix group has only declared members')
    .option('--no-exclusive', 'it can have others');
}

/** `--group` selects nodes. */
const OPTION_OF_FIELD: Readonly<Record<string, string>> = {
  group: 'primaryGroup',
  ssh_keys: 'sshKey',
  create_home: 'createHome',
  password: 'passwordFrom',
  password_variable: 'passwordVariable',
  wait_for: 'waitFor',
};

export const optionOf = (field: string): string => OPTION_OF_FIELD[field] ?? field;

export const accountFields = (table: AccountTable): readonly string[] => Object.keys(ACCOUNT_FIELDS[table]);

/** Returns the fields whose options are given. */
export const fieldsIn = (flags: Table, fields: readonly string[]): Table =>
  Object.fromEntries(
    fields
      .map((field) => [field, flags[optionOf(field)]] as const)
      .filter(([, value]) => value !== undefined),
  );
