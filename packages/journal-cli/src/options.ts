/** Options that several commands share. */
import { userInfo } from 'node:os';
import {
  PLATFORM_ADMIN,
  type EntrySeq,
  type Identity,
  type PrincipalType,
  type Scope,
} from '@pact-journal/journal-state';
import { Option, type Command } from 'commander';
import { collectHosts, onlyOne } from '@pact-journal/site-config/internal/host-list';
import { CliError } from './errors.ts';
import { parseChoice, parseCount } from './input/parse.ts';

export interface ScopeFlags {
  readonly vcluster?: string;
  /** Can contain `@NAME` and `file:PATH`. */
  readonly node?: readonly string[];
  readonly global?: boolean;
}

export interface NodesFlags extends ScopeFlags {
  readonly all?: boolean;
}

/** Adds `--vcluster`, `--node` and `--global`. */
export function addScopeOptions(command: Command, verb: string): Command {
  return command
    .addOption(new Option('--vcluster <name>', `${verb} a virtual cluster`).conflicts(['node', 'global']))
    .addOption(
      new Option('--node <names>', `${verb} compute nodes: n1,n[001-512], @NAME or file:PATH; repeatable`)
        .argParser(collectHosts('--node'))
        .conflicts(['vcluster', 'global']),
    )
    .addOption(new Option('--global', `${verb} every node`).conflicts(['vcluster', 'node']));
}

/** Like `addScopeOptions`, for commands that accept several nodes. Adds `--all` too. */
export function addNodesOptions(command: Command, verb: string): Command {
  return addScopeOptions(command, verb).addOption(
    new Option('--all', `${verb} every known compute node itself`).conflicts(['vcluster', 'node', 'global']),
  );
}

/** Returns the selected scope, if any. Throws a usage error for several nodes. */
export function scopeOf(flags: NodesFlags): Scope | undefined {
  if (flags.all === true) throw new CliError('usage', '--all: this command takes one node');
  if (flags.node !== undefined) return { Node: onlyOne('--node', flags.node) };
  if (flags.vcluster !== undefined) return { VCluster: nonEmpty('--vcluster', flags.vcluster) };
  return flags.global === true ? 'Global' : undefined;
}

/** Like `scopeOf`, but throws a usage error without a scope. */
export function requiredScope(flags: NodesFlags): Scope {
  return scopeOf(flags) ?? missingScope();
}

/** Throws a usage error if the flags select no scope. */
export function requireScope({ all, global, node, vcluster }: NodesFlags): void {
  if (all !== true && global !== true && node === undefined && vcluster === undefined) missingScope();
  if (vcluster !== undefined) nonEmpty('--vcluster', vcluster);
}

function missingScope(): never {
  throw new CliError('usage', 'missing scope: pass --vcluster NAME, --node NAME or --global');
}

function nonEmpty(option: string, value: string): string {
  if (value.trim() === '') throw new CliError('usage', `${option}: the name is empty`);
  return value;
}

export interface AuthorFlags {
  readonly author?: string;
  readonly authorType?: PrincipalType;
  readonly role?: string;
}

/** The default role. Servers that check tokens ignore it. */
export const DEFAULT_ROLE = PLATFORM_ADMIN;

/** Adds `--author`, `--author-type` and `--role`. A token overrides them. */
export function addAuthorOptions(command: Command): Command {
  return command
    .option('--author <principal>', 'author of the change (default: your user name; a token overrides it)')
    .addOption(
      new Option('--author-type <type>', 'human, agent or service')
        .argParser(parseChoice<PrincipalType>('--author-type', ['Human', 'Agent', 'Service']))
        .default('Human', 'human'),
    )
    .option('--role <role>', 'role of the author', DEFAULT_ROLE);
}

/** Returns the author of the flags. The default is the user of the operating system. */
export function authorOf(flags: AuthorFlags): Identity {
  return {
    principal: flags.author ?? userInfo().username,
    principal_type: flags.authorType ?? 'Human',
    role: flags.role ?? DEFAULT_ROLE,
  };
}

/** Parses the sequence number of an entry. */
export function parseSequence(what: string): (text: string) => EntrySeq {
  const count = parseCount(what, 0);
  return (text) => count(text) as EntrySeq;
}

/** Collects the values of a repeatable option. */
export function collect(value: string, previous: readonly string[] | undefined): string[] {
  return [...(previous ?? []), value];
}
