/** `pact-journal context`: saves the addresses and certificates of journals under a name. */
import { resolve } from 'node:path';
import type { Command } from 'commander';
import { tlsOptions } from '../../connection/channel.ts';
import { Contexts, type SavedContext } from '../../connection/contexts.ts';
import { SavedLogins } from '../../connection/saved-logins.ts';
import type { CliContext, RawGlobalOptions } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { printTable } from '../../output/tables.ts';

export function register(program: Command, context: CliContext): void {
  const group = program
    .command('context')
    .description(
      'Save journals under a name, with their addresses and certificates. Commands use the current one, or the one of ' +
        '--context or PACT_CONTEXT. If --endpoint or PACT_ENDPOINT names a server, they do not use the current one.',
    );

  group
    .command('list')
    .description('List the contexts. A star marks the current one.')
    .action(async () => {
      const [contexts, logins] = [new Contexts(context.env), new SavedLogins(context.env)];
      const rows: string[][] = [];
      for (const [name, saved] of contexts.all) {
        const current = name === contexts.current;
        const issuer = (await logins.find(saved.endpoints))?.issuer;
        if (context.globals.json) context.out.json({ name, current, ...saved, issuer: issuer ?? null });
        else rows.push([current ? '*' : '', name, saved.endpoints.join(' '), issuer ?? '-']);
      }
      if (!context.globals.json) printTable(context.out, ['', 'NAME', 'ENDPOINTS', 'LOGGED IN AT'], rows);
    });

  group
    .command('use')
    .description('Select the context for the next commands.')
    .argument('<name>', 'the context')
    .action((name: string) => {
      new Contexts(context.env).use(name);
      context.out.note(`commands now use ${name}`);
    });

  group
    .command('set')
    .description(
      'Create or replace a context with the given --endpoint, --tls, --ca, --cert, --key and --token-file. ' +
        'With only --endpoint, a context keeps its other settings if one of its servers stays. ' +
        'The first context becomes the current one.',
    )
    .argument('<name>', 'the context')
    .action(async (name: string, _flags: unknown, command: Command) => {
      // Reports wrong files now, and not with each later command.
      await tlsOptions(context.globals.tls);
      const saved = savedFrom(context, command.optsWithGlobals<RawGlobalOptions>());
      const contexts = new Contexts(context.env);
      const former = new Map(contexts.all).get(name);
      const isSameJournal = former?.endpoints.some((endpoint) => saved.endpoints.includes(endpoint)) === true;
      const next = isSameJournal && Object.keys(saved).length === 1 ? { ...former, ...saved } : saved;
      contexts.set(name, next);
      const dropped = Object.keys(former ?? {}).filter((key) => !(key in next));
      const flags = dropped.map((key) => `--${key.replace('_', '-')}`).join(', ');
      if (flags !== '')
        context.out.warn(`${name} no longer has ${flags}: repeat the command with what you still need`);
      const hint = contexts.current === name ? 'commands now use it' : `pact-journal context use ${name}`;
      context.out.note(`saved ${name} in ${contexts.path}; ${hint}`);
    });

  group
    .command('remove')
    .description('Delete a context.')
    .argument('<name>', 'the context')
    .action((name: string) => {
      new Contexts(context.env).remove(name);
      context.out.note(`removed ${name}`);
    });
}

function savedFrom({ env, globals }: CliContext, options: RawGlobalOptions): SavedContext {
  if (globals.hasDefaultEndpoint)
    throw new CliError('usage', 'missing servers: pass --endpoint HOST:PORT, once for each server');
  if (options.token !== undefined)
    throw new CliError('usage', '--token: a context contains no token: pass --token-file, or log in');
  const tokenFile = options.tokenFile ?? env['PACT_TOKEN_FILE'] ?? '';
  const files = { ...globals.tls, token_file: tokenFile };
  const paths = Object.entries(files).filter(([, path]) => path !== undefined && path !== '');
  return {
    endpoints: globals.endpoints,
    ...(globals.tls === undefined ? {} : { tls: true }),
    ...Object.fromEntries(paths.map(([name, path]) => [name, resolve(String(path))])),
  };
}
