/** `pact-journal blame`: shows which entry set each key. */
import { isJournalClientError, type JournalClient } from '@pact-journal/journal-client';
import type { BlamedItem } from '@pact-journal/journal-proto';
import { nodesIn, type ConfigEntry, type EntrySeq, type Scope } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { markSpaces } from '@pact-journal/site-config/internal/text';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { addScopeOptions, parseSequence, requiredScope, type ScopeFlags } from '../../options.ts';
import { parseKinds } from '../../input/parse.ts';
import { formatTime, gitPrefix } from '../../output/render.ts';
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

type Origin = Pick<ConfigEntry, 'author' | 'sequence' | 'timestamp'>;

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
      const outputs = await outputChanges(journal, items, scope, flags.asOf);
      if (context.globals.json)
        return items.forEach((item) => out.json({ ...item, output_changed_by: outputs.get(item)?.sequence }));
      const wording = await wordingFor(out, items);
      const print = async ({ author, sequence, timestamp }: Origin, text: string): Promise<void> => {
        await out.names.load(journal, sequence);
        const name = markSpaces(out.names.of(author.principal)).padEnd(12);
        out.line(
          [out.colors.yellow(String(sequence).padStart(6)), formatTime(timestamp), name, text].join('  '),
        );
      };
      for (const kind of SITE_KINDS)
        for (const item of items.filter((each) => siteKey(each).kind === kind)) {
          const origin = { author: item.set_author, sequence: item.set_by, timestamp: item.set_at };
          await print(origin, `${gitPrefix(item.git)}${kind} ${describeItem(item, wording)}`);
          const output = outputs.get(item);
          if (output !== undefined)
            await print(output, `${kind} ${markSpaces(siteKey(item).key)} (last change of its output)`);
        }
    });
  });
}

/** Returns the entry that last changed the output of each template of a node, unless that entry set the template. */
async function outputChanges(
  journal: JournalClient,
  items: readonly BlamedItem[],
  scope: Scope,
  asOf: EntrySeq | undefined,
): Promise<ReadonlyMap<BlamedItem, Origin>> {
  const found = new Map<BlamedItem, Origin>();
  if (nodesIn(scope).length === 0) return found;
  for (const item of items.filter(({ spec = {} }) => 'template' in spec)) {
    const search = { kind: item.kind, key: item.key, scope, to_sequence: asOf, limit: 1 };
    try {
      for await (const entry of journal.search.values(search)) if ('output' in entry) found.set(item, entry);
    } catch (error) {
      // A compute node cannot search.
      if (!isJournalClientError(error, 'refused')) throw error;
    }
  }
  return found;
}
