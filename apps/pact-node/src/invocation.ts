/** Reads the arguments of the program. */
import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { isSignName } from '@pact-journal/boot-files/internal/protocol';
import { ExitError } from './messages.ts';
import { hostAt, type Host } from './system/host.ts';

export const USAGE = `Usage: pact-node COMMAND [OPTION]...

  diff [PATH]...         show how this node differs from its configuration. Changes nothing, and needs no network
  commit PATH... -m WHY  commit files as they are on this node, under your own identity
  signs                  list what works on this node now. Changes nothing
  check                  list what will not work on this system, and why. Changes nothing, and needs no journal
  updates                list the available package updates, and report them to the journal. Changes no package
  hook NAME [ARG]...     run one hook of rollouts, to test it. The hook idle really drains this node
  apply                  fetch the configuration, apply it, and revert manual changes
  boot                   the same while the node boots. It waits for the journal, and activates the network
  fetch                  for the initramfs: only wait for the configuration, and leave it in /run/pact-node/download
  guard                  for the early boot: if the node does not come up with a change, revert it and reboot
  watch                  apply each commit when it arrives. The policy decides about manual changes

  --config FILE  the settings. Default: /etc/pact/node.conf
  --root DIR     work on the system in this directory, for example an image. No service starts
  --bundle FILE  for apply: use this download instead of asking the journal
  --offline      for apply: the system has not started yet, as in a chroot of the initramfs
  --accept-loss SIGN  for apply: this lost vital sign is no longer a problem. Repeatable
  --print        for commit: print the change for "pact-journal node commit", which needs no token on this node
  --token-file FILE  for commit: your token. Default: the variable PACT_TOKEN, or else a login with a code
  --secret, --no-secret  for commit: who can read the content. Default: secret unless every user can read the file

For apply, GPUs and packages that the node only compares do not count as differences, unless a package must be absent.
Exit status: 0 if nothing differs, 1 if something differs, check finds a limit or the node is not patched,
2 for wrong arguments or settings, 3 if the journal does not respond or refuses, or the updates are unknown.`;

const COMMANDS = [
  'diff',
  'commit',
  'signs',
  'check',
  'updates',
  'hook',
  'apply',
  'boot',
  'fetch',
  'guard',
  'watch',
] as const;
export type Subcommand = (typeof COMMANDS)[number];

export interface Invocation {
  readonly host: Host;
  /** True also for `--root /`. */
  readonly hasRootOption?: boolean;
  readonly config: string | undefined;
  readonly bundle: string | undefined;
  /** Absolute, and without the root. Links are not resolved. */
  readonly paths: readonly string[];
  /** The same arguments as they were given. */
  readonly words?: readonly string[];
  readonly accepts?: readonly string[];
  readonly message?: string | undefined;
  readonly tokenFile?: string | undefined;
  /** Prints the change instead of sending it to the journal. */
  readonly prints?: boolean;
  /** Who can read a committed content. */
  readonly access?: 'secret' | 'public' | undefined;
}

const WITH_VALUE = ['--config', '--root', '--bundle', '--token-file', '--accept-loss', '-m', '--message'];

/** A running system, and each image that can become one, has at least one of these. */
const PARTS_OF_A_SYSTEM = ['/proc/self', '/bin/sh', '/usr/bin/sh', '/usr/bin/env'];

const wrong = (what: string): ExitError => new ExitError(2, `${what}: see --help`);

/** Returns undefined if the arguments ask for the usage. */
export function parseArguments(args: readonly string[]): readonly [Subcommand, Invocation] | undefined {
  const [name = '', ...rest] = args;
  const values = new Map<string, string | undefined>();
  const [words, accepts]: [string[], string[]] = [[], []];
  let [root, isOffline, wantsHelp] = ['', false, ['--help', '-h', 'help'].includes(name)];
  let prints = false;
  let isTestNode = false;
  let access: Invocation['access'];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (WITH_VALUE.includes(word)) {
      const value = rest.shift();
      if (value === undefined) throw wrong(`${word} needs a value`);
      if (word === '--root') root = realRoot(value);
      else if (word === '--accept-loss') accepts.push(signOf(value));
      else values.set(word === '-m' ? '--message' : word, value === '' ? undefined : value);
    } else if (word === '--help' || word === '-h') wantsHelp = true;
    else if (word === '--secret') access = 'secret';
    else if (word === '--no-secret') access = 'public';
    else if (word === '--print' && name === 'commit') prints = true;
    else if (word === '--offline') isOffline = true;
    // Only `pact-journal dev-node` passes this.
    else if (word === '--test-node' && name === 'watch') isTestNode = true;
    else words.push(word);
  }
  const paths = words.map(pathOf);
  if (wantsHelp) return undefined;
  const command = commandOf(name, paths);
  const system = hostAt(root, { isOffline, isBooting: command === 'boot' });
  const host = isTestNode ? asTestNode(system) : system;
  const [config, bundle] = [values.get('--config'), values.get('--bundle')];
  const [message, tokenFile] = [values.get('--message'), values.get('--token-file')];
  return [
    command,
    {
      host,
      hasRootOption: args.includes('--root'),
      config,
      bundle,
      paths,
      words,
      accepts,
      message,
      tokenFile,
      prints,
      access,
    },
  ];
}

/** Throws for a real node or an image, because those must never report an item as applied that they lack. */
function asTestNode(host: Host): Host {
  if (host.root === '' || PARTS_OF_A_SYSTEM.some((path) => existsSync(host.root + path)))
    throw new ExitError(2, '--test-node needs --root with a directory that contains no operating system');
  return { ...host, isTestNode: true };
}

function commandOf(name: string, paths: readonly string[]): Subcommand {
  const command = COMMANDS.find((each) => each === name);
  if (command === undefined) throw wrong(name === '' ? 'missing command' : `unknown command ${name}`);
  if (paths.length > 0 && !['diff', 'commit', 'hook'].includes(command))
    throw wrong(`${command} takes no paths`);
  return command;
}

function signOf(word: string): string {
  if (!isSignName(word))
    throw wrong(`--accept-loss: ${word} is no name of a vital sign, such as login:alice`);
  return word;
}

function pathOf(word: string): string {
  if (word === '') throw new ExitError(2, 'a path is empty');
  if (word.startsWith('-')) throw wrong(`unknown option ${word}`);
  return resolve(word);
}

function realRoot(folder: string): string {
  // An unset variable in a script must not select the running system.
  if (folder === '') throw wrong('--root needs a value');
  try {
    return realpathSync.native(`${folder}/.`).replace(/\/$/u, '');
  } catch {
    throw new ExitError(2, `${folder} is not a directory`);
  }
}
