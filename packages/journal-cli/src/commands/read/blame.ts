/** `pact-journal blame`: shows which entry set each key. */
import type { EntrySeq } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { markSpaces } from '@pact-journal/site-config/internal/text';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { addScopeOptions, parseSequence, requiredScope, type ScopeFlags } from '../../options.ts';
import { parseKinds } from '../../input/parse.ts';
import { formatTime } from '../../output/render.ts';
import {
  describeItem,
  SITE_KINDS,
  siteKey,
  type SiteKind,
} from '@pact-journal/journal-state/internal/effect';
import { wordingFor } from '../../output/effect.ts';
import { all } from '../../site/present.ts';

interface BlameFlags extends ScopeFlags {
  readonly kind?: readonly SiteKind[];
  readonly asOf?: EntrySeq;
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('blame')
    .description('Show which entry set each current key, with author and time.')
    .option(
      '--kind <kinds>',
      `comma-separated list of ${SITE_KINDS.join(', ')} (default all)`,
      parseKinds('--kind', SITE_KINDS),
    )
    .option(
      '--as-of <sequence>',
      'the configuration after this entry (default: now)',
      parseSequence('--as-of'),
    );
  addScopeOptions(command, 'the configuration of');
  command.action(async (flags: BlameFlags) => {
    const scope = requiredScope(flags);
    const kinds = new Set(flags.kind ?? SITE_KINDS);
    const { out } = context;
    await withJournal(context, async (journal) => {
      const items = (await all(journal.effectiveConfig(scope, flags.asOf))).filter(
        (item) => kinds.has(item.kind) || kinds.has(siteKey(item).kind),
      );
      if (context.globals.json) return items.forEach((item) => out.json(item));
      const wording = await wordingFor(out, items);
      for (const kind of SITE_KINDS)
        for (const item of items.filter((each) => siteKey(each).kind === kind)) {
          await out.names.load(journal, item.set_by);
          const origin = [
            out.colors.yellow(String(item.set_by).padStart(6)),
            formatTime(item.set_at),
            markSpaces(out.names.of(item.set_author.principal)).padEnd(12),
          ];
          out.line(`${origin.join('  ')}  ${kind} ${describeItem(item, wording)}`);
        }
    });
  });
}
