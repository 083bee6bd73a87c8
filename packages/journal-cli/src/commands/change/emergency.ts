/** `pact-journal emergency`: suspends enforcement for a scope during a manual repair. */
import { formatScope, scopesIn, type EntryType } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { appendEach, entriesFor } from '../../input/each-node.ts';
import { CliError } from '../../errors.ts';
import { withJournal } from '../../connection/journal.ts';
import { checkedEntry } from '../../input/new-entry.ts';
import { addCreateOption, checkNewNames, type CreateFlags } from '../../input/new-names.ts';
import { selectScope } from '../../input/nodes.ts';
import {
  addAuthorOptions,
  addNodesOptions,
  authorOf,
  requireScope,
  type AuthorFlags,
  type NodesFlags,
} from '../../options.ts';
import { formatTime } from '../../output/render.ts';
import { printTable, shorten } from '../../output/tables.ts';
import { checkVCluster } from '../../input/unknown-vcluster.ts';

interface EmergencyFlags extends NodesFlags, AuthorFlags, CreateFlags {
  readonly message?: string;
}

export function register(program: Command, context: CliContext): void {
  const emergency = program.command('emergency').description('Start, end and list emergencies.');

  const start = emergency
    .command('start')
    .description(
      'Start an emergency. The journal does not enforce the configuration of these nodes until you end it. Commits to single ' +
        'nodes expire after the time limit of the emergency, unless they have another --ttl.',
    )
    .requiredOption('-m, --message <reason>', 'why', parseReason);
  addNodesOptions(start, 'an emergency for');
  addAuthorOptions(addCreateOption(start));
  start.action((flags: EmergencyFlags) => append(context, 'EmergencyStart', flags));

  const end = emergency
    .command('end')
    .description('End an emergency.')
    .option('-m, --message <text>', 'what was done');
  addNodesOptions(end, 'the emergency of');
  addAuthorOptions(end);
  end.action((flags: EmergencyFlags) => append(context, 'EmergencyEnd', flags));

  emergency
    .command('list')
    .description('List active emergencies.')
    .option('--stale', 'only those that have lasted longer than planned')
    .action((flags: { readonly stale?: boolean }) =>
      withJournal(context, async (journal) => {
        const emergencies = await journal.emergencies({ stale_only: flags.stale === true });
        if (context.globals.json) {
          for (const each of emergencies) context.out.json(each);
          return;
        }
        await context.out.names.load(journal);
        printTable(
          context.out,
          ['ENTRY', 'SCOPE', 'BY', 'SINCE', 'WINDOW ENDS', 'REASON'],
          emergencies.map((each) => [
            String(each.sequence),
            formatScope(each.scope),
            context.out.names.of(each.author.principal),
            formatTime(each.started_at),
            `${formatTime(each.window_ends_at)}${each.stale ? ' (stale)' : ''}`,
            shorten(each.reason ?? '', 60),
          ]),
        );
      }),
    );
}

function parseReason(text: string): string {
  if (text.trim() === '')
    throw new CliError('usage', '--message: the reason is empty: describe why you start the emergency');
  return text;
}

async function append(context: CliContext, type: EntryType, flags: EmergencyFlags): Promise<void> {
  requireScope(flags);
  const starts = type === 'EmergencyStart';
  const first = checkedEntry({
    entry_type: type,
    scope: flags.vcluster === undefined ? 'Global' : { VCluster: flags.vcluster },
    author: authorOf(flags),
    parent: null,
    state_delta: null,
    policy_ref: null,
    ttl_seconds: null,
    emergency_reason: starts ? (flags.message ?? null) : null,
    ...(starts || flags.message === undefined ? {} : { message: flags.message }),
  });
  await withJournal(context, async (journal) => {
    if (flags.vcluster !== undefined && flags.create !== true) await checkVCluster(journal, flags.vcluster);
    const scopes = scopesIn((await selectScope(context, journal, flags)) ?? 'Global');
    if (flags.vcluster === undefined && starts) await checkNewNames(journal, scopes, flags);
    await appendEach(
      context,
      journal,
      entriesFor(first, scopes),
      ({ sequences, scopes: whom }) =>
        `emergency of ${whom} ${starts ? 'started' : 'ended'} (entry ${sequences})`,
    );
  });
}
