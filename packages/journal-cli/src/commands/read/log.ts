/** `pact-journal log`: lists entries, oldest first. */
import { setTimeout as delay } from 'node:timers/promises';
import {
  ENTRY_TYPES,
  formatScope,
  RECORD_TYPES,
  type ConfigEntry,
  type EntrySearch,
  type EntrySeq,
  type EntryType,
} from '@pact-journal/journal-state';
import { Option, type Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { untilInterrupted } from '../../interruption.ts';
import { isJournalClientError, type JournalClient } from '@pact-journal/journal-client';
import { withJournal } from '../../connection/journal.ts';
import { addScopeOptions, parseSequence, scopeOf, type ScopeFlags } from '../../options.ts';
import { parseChoice, parseCount, parseKinds, parseSearchText, parseSince } from '../../input/parse.ts';
import { printEntryLine } from '../../output/render.ts';
import { remarkUnknown } from '../../input/unknown-scope.ts';
import { printOthers } from '../../output/timeline.ts';
import {
  hasEffect,
  isOfKinds,
  itemHasText,
  SITE_KINDS,
  structureHasText,
  type Effect,
  type SiteKind,
} from '@pact-journal/journal-state/internal/effect';
import { effectOf, itemsOfEffect, printEffect, WHOLE, wordingFor } from '../../output/effect.ts';
import { printChangeLine, progressReader } from '../../output/changes.ts';

interface LogFlags extends ScopeFlags {
  readonly type?: readonly EntryType[];
  readonly author?: string;
  readonly kind?: readonly SiteKind[];
  readonly since?: Date;
  readonly until?: Date;
  readonly grep?: string;
  readonly inherited?: boolean;
  readonly from?: EntrySeq;
  readonly previousHash?: string;
  readonly to?: EntrySeq;
  readonly limit?: number;
  readonly patch?: boolean;
  readonly follow?: boolean;
  readonly changes?: boolean;
  readonly steps?: boolean;
}

/** A search that continues after the entry with the hash `follows`. */
type ContinuedSearch = EntrySearch & { readonly follows?: string | undefined };

/** Prints matching entries. Returns the last one. */
type Listing = (filter: ContinuedSearch) => Promise<ConfigEntry | undefined>;

/** Interval between the requests of `--follow`. */
const FOLLOW_INTERVAL_MS = 300;

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('log')
    .description(
      'List entries, oldest first. The newest ones can be missing if the server is behind the leader.',
    )
    .option('--type <types>', `comma-separated list of ${ENTRY_TYPES.join(', ')}`, parseTypes)
    .option('--author <principal>', 'only entries of this author: a name or a subject')
    .option(
      '--kind <kinds>',
      `only changes of these kinds: ${SITE_KINDS.join(', ')}`,
      parseKinds('--kind', SITE_KINDS),
    )
    .option('--since <time>', 'only entries since then: 7d, 2h or 2026-12-31', parseSince('--since'))
    .option('--until <time>', 'only entries before then', parseSince('--until'))
    .option(
      '--grep <text>',
      'only entries with this text in their message, keys, values or changed lines',
      parseSearchText,
    )
    .option(
      '-p, --patch',
      'also show what each entry has changed; with --grep or --kind, only the items that match',
    )
    .option('--inherited', 'also the entries of wider scopes that have reached the node or virtual cluster')
    .option('--from <sequence>', 'lowest sequence', parseSequence('--from'))
    .option('--previous-hash <hash>', 'fail if the entry before --from has another hash, as after a restore')
    .option('--to <sequence>', 'highest sequence', parseSequence('--to'))
    .option('-n, --limit <n>', 'only the newest n matches', parseCount('--limit', 1, 0xffff_ffff))
    .addOption(
      new Option('--changes', 'one line per change, with its state and progress').conflicts([
        'follow',
        'inherited',
        'patch',
        'steps',
        'type',
      ]),
    )
    .option('--steps', 'also list the steps of rollouts on a terminal')
    .option('--follow', 'print new entries until you press Ctrl-C');
  addScopeOptions(command, 'only entries written to');
  command.action(async (flags: LogFlags) => {
    const scope = scopeOf(flags);
    const filter: EntrySearch = {
      ...{ kinds: flags.kind, text: flags.grep, until: flags.until?.toISOString() },
      inherited: flags.inherited === true ? 'also' : undefined,
      ...(scope === undefined ? {} : { scope }),
      ...(flags.type === undefined ? {} : { entry_types: flags.type }),
      ...(flags.author === undefined ? {} : { author: flags.author }),
      ...(flags.from === undefined ? {} : { from_sequence: flags.from }),
      ...(flags.to === undefined ? {} : { to_sequence: flags.to }),
      ...(flags.limit === undefined ? {} : { limit: flags.limit }),
      ...(flags.since === undefined ? {} : { since: flags.since.toISOString() }),
    };
    await withJournal(context, async (journal) => {
      if (flags.changes === true) return printChanges(context, journal, filter, flags.previousHash);
      // A node gets a change with its wave, so --inherited needs the steps.
      const isFolded =
        context.out.isTerminal && !context.globals.json && (flags.steps ?? flags.inherited) === undefined;
      // Reads the end of the journal before the listing. `--follow` then starts after it.
      const known = flags.follow === true ? (await journal.status()).entries : 0;
      const list: Listing = (search) => print(context, journal, search, flags.patch === true, isFolded);
      const last = await list({ ...filter, follows: flags.previousHash });
      if (last === undefined && !context.globals.json) await remarkUnknown(context, journal, scope);
      if (isFolded)
        context.out.note(
          'the steps of rollouts are folded: --steps lists them, and --changes shows each outcome',
        );
      if (!context.globals.json) await remarkInherited(context, journal, filter);
      const type = flags.type?.filter((each) => each === 'AutoConverge' || RECORD_TYPES.includes(each));
      const wantsRecords = type === undefined ? flags.grep !== undefined : type.length > 0;
      if (wantsRecords && !context.globals.json && (flags.kind ?? flags.from ?? flags.to) === undefined) {
        const limit = flags.limit !== undefined && last !== undefined ? 0 : flags.limit;
        await printOthers(context.out, journal, scope, { ...flags, type, limit, only: 'records' });
      }
      if (flags.follow !== true) return;
      await untilInterrupted((signal) =>
        follow(list, filter, Math.max(known, (last?.sequence ?? -1) + 1), signal),
      );
    });
  });
}

function parseTypes(text: string): readonly EntryType[] {
  const one = parseChoice<EntryType>('--type', ENTRY_TYPES);
  return text.split(',').map((part) => one(part.trim()));
}

async function print(
  { globals, out }: CliContext,
  journal: JournalClient,
  filter: ContinuedSearch,
  withChanges: boolean,
  isFolded: boolean,
): Promise<ConfigEntry | undefined> {
  let last: ConfigEntry | undefined;
  const checkHistory = journal.pinHistory();
  for await (const entry of entriesOf(journal, filter, globals.json, isFolded)) {
    checkHistory();
    last = entry;
    const effect =
      withChanges && hasEffect(entry) ? await effectOf(journal, { sequence: entry.sequence }) : undefined;
    if (globals.json) out.json({ ...entry, effect });
    else {
      await out.names.load(journal, entry.sequence);
      printEntryLine(out, entry);
      if (effect !== undefined) await printEffect(out, await matchingPart(out, effect, filter), WHOLE, 4);
    }
  }
  checkHistory();
  return last;
}

async function printChanges(
  { globals, out }: CliContext,
  journal: JournalClient,
  filter: EntrySearch,
  follows: string | undefined,
): Promise<void> {
  const progressOf = progressReader(out, journal);
  for await (const { summary } of journal.search.entries(
    filter,
    undefined,
    { onlyChanges: true },
    { follows },
  )) {
    if (summary === undefined) continue;
    const progress = await progressOf(summary);
    if (globals.json) out.json({ ...summary, progress });
    else printChangeLine(out, summary, progress);
  }
}

/** Some callers can list entries, but cannot search. */
async function* entriesOf(
  journal: JournalClient,
  { follows, ...filter }: ContinuedSearch,
  isJson: boolean,
  withoutSteps: boolean,
): AsyncGenerator<ConfigEntry> {
  const isSearch = (filter.inherited ?? filter.kinds ?? filter.text ?? filter.until) !== undefined;
  const options = { follows, written: isJson };
  try {
    if (isSearch || !isJson)
      return yield* journal.search.entries(filter, !isJson || undefined, { withoutSteps }, options);
  } catch (error) {
    if (isSearch || !isJournalClientError(error, 'refused')) throw error;
  }
  yield* journal.entries(filter, options);
}

/** If only the message has the text, all items stay. */
async function matchingPart(
  out: CliContext['out'],
  effect: Effect,
  { kinds, text }: EntrySearch,
): Promise<Effect> {
  if ((kinds ?? text) === undefined) return effect;
  const ofKinds = itemsOfEffect(effect).filter((item) => isOfKinds(item, kinds));
  const wording = await wordingFor(out, ofKinds);
  const withText = ofKinds.filter((item) => itemHasText(item, wording, text ?? ''));
  const structure = text !== undefined && structureHasText(effect, text) ? {} : { groups: [], moves: [] };
  const shown = new Set(withText.length > 0 ? withText : ofKinds);
  const parts = effect.parts
    .map((part) => ({ ...part, items: part.items.filter((item) => shown.has(item)) }))
    .filter(({ items }) => items.length > 0);
  return parts.length === 0 ? effect : { ...effect, parts, ...structure, actions: [], notes: [] };
}

async function remarkInherited(
  context: CliContext,
  journal: JournalClient,
  filter: EntrySearch,
): Promise<void> {
  const { inherited, scope = 'Global' } = filter;
  if (scope === 'Global' || inherited !== undefined) return;
  // This is only a hint. The listing itself has succeeded.
  const found = journal.search.entries({ ...filter, inherited: 'only', limit: 1 });
  const first = await found.next().catch(() => undefined);
  await found.return();
  if (first?.done === false)
    context.out.note(`entries of wider scopes have also reached ${formatScope(scope)}: add --inherited`);
}

async function follow(list: Listing, filter: EntrySearch, from: number, signal: AbortSignal): Promise<void> {
  const { limit: _limit, ...matching } = filter;
  let next = from;
  let follows: string | undefined;
  while (!signal.aborted && (filter.to_sequence === undefined || next <= filter.to_sequence)) {
    const last = await list({ ...matching, from_sequence: next as EntrySeq, follows });
    if (last === undefined) {
      await delay(FOLLOW_INTERVAL_MS, undefined, { signal });
      continue;
    }
    next = last.sequence + 1;
    follows = last.hash;
  }
}
