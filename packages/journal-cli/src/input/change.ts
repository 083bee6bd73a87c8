/** Commits a delta to one scope or to several nodes with one entry, or previews it. */
import {
  DELTA_KINDS,
  filePlanOf,
  TTL_SECONDS_MAX,
  TTL_SECONDS_MIN,
  type EntrySeq,
  type StateDelta,
} from '@pact-journal/journal-state';
import { Option, type Command } from 'commander';
import { checkWellFormed, NewFiles, type SecretFlags } from '@pact-journal/site-config/internal/files';
import { hasRange } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { withJournal } from '../connection/journal.ts';
import {
  addAuthorOptions,
  addNodesOptions,
  authorOf,
  parseSequence,
  requireScope,
  type AuthorFlags,
  type NodesFlags,
} from '../options.ts';
import { countDelta, formatCounts } from '../output/render.ts';
import { addMarkdownOption, previewEntries, type PreviewFlags } from '../output/preview.ts';
import { checkUnset } from './declared.ts';
import { appendEach } from './each-node.ts';
import { checkedEntry } from './new-entry.ts';
import { addCreateOption, checkNewNames, type CreateFlags } from './new-names.ts';
import { commitSteps, rolloutStep, stepsOf } from '../site/commit-plan.ts';
import { commitToGroup } from '../site/group-values.ts';
import { checkRehearsal, reportRehearsal } from '../site/omissions.ts';
import { levelOf } from '../site/present.ts';
import { rehearsedEntries } from '../site/rehearsed-entries.ts';
import { addRolloutOptions, rolloutPlanOf, type RolloutFlags } from '../site/rollout.ts';
import { addWaitOptions, waitForNodes, type WaitFlags } from '../site/wait.ts';
import { storeContents } from './contents.ts';
import { keepSecrets } from './kept-secrets.ts';
import { selectScope } from './nodes.ts';
import { parseDuration } from './parse.ts';
import { readableSecrets } from './secret-modes.ts';

export interface ChangeFlags
  extends NodesFlags, AuthorFlags, CreateFlags, PreviewFlags, RolloutFlags, SecretFlags, WaitFlags {
  readonly message?: string;
  readonly group?: string;
  readonly ttl?: number;
  readonly parent?: EntrySeq;
  readonly bootConfig?: boolean;
  readonly dryRun?: boolean;
  readonly force?: boolean;
  readonly replace?: boolean;
}

/** Adds the options that all commands have that commit a change. */
export function addChangeOptions(command: Command): Command {
  command
    .option('-m, --message <text>', 'reason for the change')
    .option('--ttl <duration>', 'roll back automatically after this time, 15m to 10d', parseTtl)
    .option('--parent <sequence>', 'earlier entry that this one continues', parseSequence('--parent'))
    .option('--dry-run', 'show what would change on which nodes; commit nothing');
  addMarkdownOption(command);
  addNodesOptions(command, 'commit to').addOption(
    new Option('--group <name>', 'commit to a group: its present and future nodes get the values').conflicts([
      'vcluster',
      'node',
      'global',
      'all',
      'ttl',
      'parent',
      'bootConfig',
    ]),
  );
  addWaitOptions(addRolloutOptions(addCreateOption(command)));
  return addAuthorOptions(command);
}

/** Commits the delta, and prints one line about it. Checks the scope before it reads the delta. */
export async function commitChange(
  context: CliContext,
  flags: ChangeFlags,
  readDelta: (files: NewFiles) => StateDelta | Promise<StateDelta>,
  files = new NewFiles(flags),
): Promise<void> {
  if (flags.group === undefined) requireScope(flags);
  const rollout = rolloutPlanOf(flags);
  const given = await readDelta(files);
  if (flags.force !== true) checkWellFormed(given);
  const delta = flags.force === true ? withoutPrevious(given) : given;
  await withJournal(context, async (journal) => {
    if (flags.group !== undefined)
      return commitToGroup(context, journal, { scope: { Group: flags.group }, delta }, files, flags);
    const entry = checkedEntry({
      entry_type: flags.bootConfig === true ? 'BootConfig' : 'Commit',
      scope: (await selectScope(context, journal, flags)) ?? 'Global',
      author: authorOf(flags),
      parent: flags.parent ?? null,
      state_delta: delta,
      policy_ref: null,
      ttl_seconds: flags.ttl ?? null,
      emergency_reason: null,
      ...(flags.message === undefined ? {} : { message: flags.message }),
    });
    await checkNewNames(journal, [entry.scope], flags);
    await checkUnset(journal, entry.scope, delta);
    const options = flags.replace === true ? { replace: true } : {};
    for (const note of await keepSecrets(journal, files, filePlanOf(entry))) context.out.warn(note);
    const contents = await files.checked(journal);
    const { entries, ...rehearsal } = await rehearsedEntries(
      journal,
      { ...entry, state_delta: delta },
      files,
      flags,
    );
    checkRehearsal(rehearsal, flags);
    for (const { path, secret, isPublic } of contents)
      if (secret === true && isPublic)
        context.out.warn(`${path}: its content was public. All files with this content become secret`);
    const secretPaths = contents.filter(({ secret }) => secret === true).map(({ path }) => path);
    for (const path of await readableSecrets(journal, entry, secretPaths))
      context.out.warn(
        `${path}: the file keeps its mode, so every user of the node can read the secret: set the mode 0600`,
      );
    if (flags.dryRun === true) {
      await previewEntries(context, journal, entries, flags, contents, { ...options, rollout });
      return reportRehearsal(context, rehearsal, flags);
    }
    await storeContents(journal, contents, authorOf(flags));
    const { plan } = rehearsal;
    const isPlain = (flags.ttl ?? flags.parent ?? flags.bootConfig ?? flags.replace) === undefined;
    // Each node has another address, so an ordinary entry cannot hold the change.
    const needsChange = delta.network.some(hasRange) || (rollout !== undefined && entries.length > 1);
    const reason = { author: entry.author, message: flags.message, rollout };
    const steps =
      plan !== undefined && isPlain && needsChange
        ? stepsOf(journal, plan, reason, await levelOf(journal))
        : rollout && entries.map((each) => rolloutStep(journal, { entry: each, ...options }, rollout));
    if (steps !== undefined) {
      if (rollout !== undefined && steps.length > 1)
        throw new CliError(
          'usage',
          '--rollout: the nodes would get different interfaces: use "apply" with a site',
        );
      const receipts = await commitSteps(context, steps, true);
      reportRehearsal(context, rehearsal, flags);
      return waitForNodes(context, journal, receipts, flags);
    }
    const change = formatCounts(countDelta(delta)) || 'no changes';
    const receipts = await appendEach(
      context,
      journal,
      entries,
      ({ sequences, scopes: names }) => `committed ${sequences} to ${names}: ${change}`,
      options,
    );
    reportRehearsal(context, rehearsal, flags);
    await waitForNodes(context, journal, receipts, flags);
  });
}

/** The journal compares `previous` with the value in effect. Without it, the change overwrites any value. */
function withoutPrevious(delta: StateDelta): StateDelta {
  const kinds = DELTA_KINDS.map((kind) => [
    kind,
    delta[kind].map(({ previous_spec: _dropped, ...item }) => ({ ...item, previous: null })),
  ]);
  return Object.fromEntries(kinds) as StateDelta;
}

function parseTtl(text: string): number {
  const seconds = parseDuration('--ttl')(text);
  if (seconds < TTL_SECONDS_MIN || seconds > TTL_SECONDS_MAX) {
    throw new CliError('usage', `--ttl: ${text} is out of range: use 15 minutes (15m) to 10 days (10d)`);
  }
  return seconds;
}
