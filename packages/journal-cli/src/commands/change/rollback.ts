/** `pact-journal rollback`: restores the configuration of a scope as it was after an earlier entry. */
import {
  DELTA_KINDS,
  isNodeList,
  nodesIn,
  parseStateDelta,
  type EntryScope,
  type EntrySeq,
  type NamedKey,
  type NewConfigEntry,
  type StateDelta,
  canonicalKey,
} from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { Option, type Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { splitKey } from '../../forms.ts';
import { withJournal } from '../../connection/journal.ts';
import { checkedEntry } from '../../input/new-entry.ts';
import { keptKeys } from '../../input/declared.ts';
import { checkNodes } from '../../input/known-nodes.ts';
import { selectScope } from '../../input/nodes.ts';
import { addNodesOptions, authorOf, parseSequence, type NodesFlags } from '../../options.ts';
import { parseChoice } from '../../input/parse.ts';
import { checkVCluster } from '../../input/unknown-vcluster.ts';
import { undo } from '../../site/undo.ts';
import { formatCount } from '../../output/tables.ts';
import { addWayOptions, carryOut, changeOfEntries, type WayFlags } from '../../site/carry-out.ts';
import { inSiteWords, SITE_KINDS } from '@pact-journal/journal-state/internal/effect';
import { storedAs } from '../../input/accounts.ts';

const KEYS_SHOWN = 10;

interface OnlyKey extends NamedKey {
  /** The key to use if no entry has set `key`: `mounts/swap` can also be the mount point /swap. */
  readonly fallback?: string;
}

interface RollbackFlags extends NodesFlags, WayFlags {
  readonly to?: EntrySeq;
  readonly change?: EntrySeq;
  readonly only?: readonly OnlyKey[];
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('rollback')
    .description(
      'Restore the configuration of a scope as it was after an entry. Later entries stay in the journal.',
    )
    .option('--to <sequence>', 'restore the configuration after this entry', parseSequence('--to'))
    .addOption(
      new Option(
        '--change <sequence>',
        'revert this commit or apply in all of its scopes, with its moves and groups',
      )
        .argParser(parseSequence('--change'))
        .conflicts(['to', 'only', 'vcluster', 'node', 'global', 'all']),
    )
    .option('--only <kind/key>', 'restore only this key; repeatable', collectKeys);
  addNodesOptions(command, 'roll back (default: the scope of the entry)');
  addWayOptions(command).action(async (flags: RollbackFlags) => {
    const { change, to } = flags;
    if (change !== undefined) return withJournal(context, (journal) => undo(context, journal, change, flags));
    if (to === undefined)
      throw new CliError(
        'usage',
        "required option '--to <sequence>' not specified; --change reverts one entry",
      );
    const entryFor = (scope: EntryScope, keys: readonly NamedKey[] | undefined): NewConfigEntry =>
      checkedEntry({
        entry_type: 'Rollback',
        scope,
        author: authorOf(flags),
        parent: to,
        state_delta: keys === undefined ? null : limitedTo(keys),
        policy_ref: null,
        ttl_seconds: null,
        emergency_reason: null,
        ...(flags.message === undefined ? {} : { message: flags.message }),
      });
    // Checks the options before the command sends a request.
    entryFor(flags.vcluster === undefined ? 'Global' : { VCluster: flags.vcluster }, flags.only);
    await withJournal(context, async (journal) => {
      if (flags.vcluster !== undefined) await checkVCluster(journal, flags.vcluster);
      const keys = flags.only && (await knownKeys(journal, flags.only));
      const scope = (await selectScope(context, journal, flags)) ?? (await scopeOfEntry(journal, to));
      await checkNodes(journal, nodesIn(scope));
      const entry = entryFor(scope, keys);
      const only = keys?.map(({ kind, key }) => `${kind} ${key}`);
      const after = `after entry ${String(to)}`;
      const [verb, whose] = isNodeList(scope) ? ['are', 'their'] : ['is', 'its'];
      const ordinary = changeOfEntries(context, journal, flags, {
        entries: [entry],
        describe: ({ sequences, scopes: whom }) =>
          only === undefined
            ? `${whom} ${verb} restored to ${whose} configuration ${after} (new entry ${sequences})`
            : `${inSiteWords(only.join(', '))} of ${whom} restored as ${after} (new entry ${sequences})`,
      });
      await carryOut(context, journal, flags, {
        ...ordinary,
        commit: async (sender) => {
          await ordinary.commit(sender);
          const isRestored =
            !context.globals.json &&
            sender.receipts.every(
              ({ pending_approval, rollout }) => (pending_approval ?? rollout) === undefined,
            );
          const kept = (isRestored ? await keptKeys(journal, scope) : []).filter(
            (key) => only?.includes(key) ?? true,
          );
          if (kept.length > 0)
            context.out.line(`kept until a wider scope changes them: ${inSiteWords(firstOf(kept))}`);
        },
      });
    });
  });
}

async function scopeOfEntry(journal: JournalClient, sequence: EntrySeq): Promise<EntryScope> {
  const { change, scope } = await journal.entry(sequence);
  if (change === undefined) return scope;
  throw new CliError(
    'usage',
    `entry ${String(sequence)} has several scopes: pass one of them, or revert a later entry with --change`,
  );
}

function firstOf(keys: readonly string[]): string {
  const more = keys.length - KEYS_SHOWN;
  return `${keys.slice(0, KEYS_SHOWN).join(', ')}${more > 0 ? ` and ${formatCount(more)} more` : ''}`;
}

/** Reads `KIND/KEY`, or `KIND KEY` with the key as it is typed. */
function collectKeys(text: string, previous: readonly OnlyKey[] = []): readonly OnlyKey[] {
  const twoWords = /^(\w+) (.*)$/su.exec(text)?.slice(1);
  const [table = '', name = ''] = twoWords ?? splitKey(text);
  const [kind, key] = storedAs(parseChoice('--only', SITE_KINDS)(table), name);
  const isAmbiguous = twoWords === undefined && kind === 'mounts' && !key.startsWith('/');
  const fallback = isAmbiguous ? { fallback: canonicalKey(kind, `/${key}`) } : {};
  return [...previous, { kind, key: canonicalKey(kind, key), ...fallback }];
}

/** Returns a delta that limits a rollback to these keys. */
function limitedTo(keys: readonly NamedKey[]): StateDelta {
  const items = DELTA_KINDS.map((kind) => [
    kind,
    keys.flatMap((named) => (named.kind === kind ? [{ action: 'Unset', key: named.key }] : [])),
  ]);
  return parseStateDelta(Object.fromEntries(items));
}

/** Returns the keys as the journal has them. Throws if no entry has ever set one, because its name is probably misspelled. */
async function knownKeys(journal: JournalClient, keys: readonly OnlyKey[]): Promise<readonly NamedKey[]> {
  const known: NamedKey[] = [];
  for (const { kind, key, fallback } of keys) {
    const isKnown = async (name: string): Promise<boolean> =>
      (await journal.history(kind, name, { limit: 1 }).next()).done !== true;
    if (await isKnown(key)) known.push({ kind, key });
    else if (fallback !== undefined && (await isKnown(fallback))) known.push({ kind, key: fallback });
    else throw new CliError('refused', `no entry has ever set ${kind} ${key}`);
  }
  return known;
}
