/** Commits a delta to one scope or to several nodes with one entry, or previews it. */
import {
  TTL_SECONDS_MAX,
  TTL_SECONDS_MIN,
  type EntrySeq,
  type StateDelta,
} from '@pact-journal/journal-state';
import { filePlanOf } from '@pact-journal/journal-state/internal/commands';
import { mapKinds } from '@pact-journal/journal-state/internal/config';
import type { JournalClient } from '@pact-journal/journal-client';
import { Option, type Command } from 'commander';
import { checkWellFormed, NewFiles, type SecretFlags } from '@pact-journal/site-config/internal/files';
import { hasRange } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { withJournal } from '../connection/journal.ts';
import { addNodesOptions, authorOf, parseSequence, requireScope, type NodesFlags } from '../options.ts';
import { countDelta, formatCounts } from '../output/render.ts';
import { checkUnset } from './declared.ts';
import { checkedEntry } from './new-entry.ts';
import { addCreateOption, checkNewNames, type CreateFlags } from './new-names.ts';
import { stepsOf, wholeStep } from '../site/commit-plan.ts';
import { commitToGroup } from '../site/group-values.ts';
import { checkRehearsal, reportRehearsal } from '../site/omissions.ts';
import { rehearsedEntries } from '../site/rehearsed-entries.ts';
import { keepSecrets } from './kept-secrets.ts';
import { selectScope } from './nodes.ts';
import { parseDuration } from './parse.ts';
import type { ChangedScope } from './present-files.ts';
import { readableSecrets } from './secret-modes.ts';
import { addWayOptions, carryOut, changeOfEntries, wordsOf, type WayFlags } from '../site/carry-out.ts';
import { namedAttributes } from './network-attributes.ts';

export interface ChangeFlags extends NodesFlags, CreateFlags, SecretFlags, WayFlags {
  readonly group?: string;
  readonly ttl?: number;
  readonly parent?: EntrySeq;
  readonly bootConfig?: boolean;
  readonly force?: boolean;
  readonly replace?: boolean;
  /** The fields of the account that the command changes. */
  readonly fields?: readonly string[] | undefined;
}

/** Adds the options that all commands have that commit a change. */
export function addChangeOptions(command: Command): Command {
  command
    .option('--ttl <duration>', 'roll back automatically after this time, 15m to 10d', parseTtl)
    .option('--parent <sequence>', 'earlier entry that this one continues', parseSequence('--parent'));
  addNodesOptions(command, 'commit to').addOption(
    new Option('--group <name>', 'commit to a group: its current and future nodes get the values').conflicts([
      'vcluster',
      'node',
      'global',
      'all',
      'ttl',
      'parent',
      'bootConfig',
    ]),
  );
  return addWayOptions(addCreateOption(command));
}

/** A delta that depends on what the journal has. */
type LateDelta = (journal: JournalClient, scope: ChangedScope) => Promise<StateDelta>;

/** Commits the delta, and prints one line about it. Checks the scope before it reads the delta. */
export async function commitChange(
  context: CliContext,
  flags: ChangeFlags,
  readDelta: (files: NewFiles) => StateDelta | LateDelta | Promise<StateDelta>,
  files = new NewFiles(flags),
): Promise<void> {
  if (flags.group === undefined) requireScope(flags);
  const given = await readDelta(files);
  if (flags.force !== true && typeof given !== 'function') checkWellFormed(given);
  await withJournal(context, async (journal) => {
    const scope: ChangedScope =
      flags.group === undefined
        ? ((await selectScope(context, journal, flags)) ?? 'Global')
        : { Group: flags.group };
    const read = typeof given === 'function' ? await given(journal, scope) : given;
    const fields = flags.fields ?? namedAttributes(read);
    const isPartial =
      fields !== undefined || [...read.files, ...read.mounts].some(({ action }) => action === 'Modify');
    const intent = isPartial ? { ...(fields && { fields }) } : undefined;
    const delta = flags.force === true || flags.fields !== undefined ? withoutPrevious(read) : read;
    if (scope !== 'Global' && 'Group' in scope)
      return commitToGroup(context, journal, { scope, delta, intent }, files, flags);
    const entry = checkedEntry({
      entry_type: flags.bootConfig === true ? 'BootConfig' : 'Commit',
      scope,
      author: authorOf(flags),
      parent: flags.parent ?? null,
      state_delta: delta,
      policy_ref: null,
      ttl_seconds: flags.ttl ?? null,
      emergency_reason: null,
      ...(intent && { intent }),
      ...(flags.message === undefined ? {} : { message: flags.message }),
    });
    await checkNewNames(journal, [entry.scope], flags);
    await checkUnset(journal, entry.scope, delta);
    const options = flags.replace === true ? { replace: true } : {};
    for (const note of await keepSecrets(journal, files, filePlanOf(entry))) context.out.warn(note);
    const contents = await files.checked(journal);
    const {
      entries,
      hidden = [],
      ...rehearsal
    } = await rehearsedEntries(journal, { ...entry, state_delta: delta }, files, flags);
    checkRehearsal(rehearsal, flags);
    for (const warning of hidden) context.out.warn(warning);
    for (const { path, secret, isPublic } of contents)
      if (secret === true && isPublic)
        context.out.warn(`${path}: its content was public. All files with this content become secret`);
    const secretPaths = contents.filter(({ secret }) => secret === true).map(({ path }) => path);
    for (const path of await readableSecrets(journal, entry, secretPaths))
      context.out.warn(
        `${path}: the file keeps its mode, so every user of the node can read the secret: set the mode 0600`,
      );
    const { plan } = rehearsal;
    const isPlain = (flags.ttl ?? flags.parent ?? flags.bootConfig ?? flags.replace) === undefined;
    const reason = { ...wordsOf(flags), intent };
    await carryOut(context, journal, flags, {
      ...changeOfEntries(context, journal, flags, {
        entries,
        contents,
        options,
        describe: async ({ first, sequences, scopes }) =>
          `committed ${sequences} to ${scopes}: ${await countsOf(journal, first, delta)}`,
      }),
      // If each node has another address, an ordinary entry cannot hold the change.
      ...(plan !== undefined &&
        isPlain &&
        (delta.network.some(hasRange)
          ? { commit: undefined, whole: undefined, steps: stepsOf(plan, reason) }
          : entries.length > 1 && { whole: wholeStep(plan, reason) })),
      hasPackages: delta.packages.length > 0,
      remark: () => reportRehearsal(context, rehearsal, flags),
    });
  });
}

/** Only the journal knows which items were new. The change is committed already, so this never fails. */
export async function countsOf(
  journal: JournalClient,
  sequence: EntrySeq,
  delta: StateDelta,
): Promise<string> {
  const found = journal.search.entries({ from_sequence: sequence, to_sequence: sequence }, true);
  const first = await found.next().catch(() => undefined);
  await found.return();
  return formatCounts(first?.value?.counts ?? countDelta(delta)) || 'no changes';
}

/** The journal compares `previous` with the value in effect. Without it, the change overwrites any value. */
const withoutPrevious = (delta: StateDelta): StateDelta =>
  mapKinds((kind) =>
    delta[kind].map(({ previous_spec: _dropped, ...item }) => ({ ...item, previous: null })),
  );

function parseTtl(text: string): number {
  const seconds = parseDuration('--ttl')(text);
  if (seconds < TTL_SECONDS_MIN || seconds > TTL_SECONDS_MAX) {
    throw new CliError('usage', `--ttl: ${text} is out of range: use 15 minutes (15m) to 10 days (10d)`);
  }
  return seconds;
}
