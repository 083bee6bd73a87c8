/** The one way of a change: a command reads and checks it, and this plans it, or commits it and waits. */
import type { AppendOptions, JournalClient } from '@pact-journal/journal-client';
import type { NewConfigEntry } from '@pact-journal/journal-state';
import { RULES_FOR_VITAL_SIGNS } from '@pact-journal/journal-state/internal/commands';
import { rolloutName, type RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import {
  acceptedLossesIn,
  isSignName,
  SIGN_KINDS,
  SIGN_NAMES_MAX,
  withAcceptedLosses,
} from '@pact-journal/journal-state/internal/signs';
import type { MissingFile } from '@pact-journal/site-config/internal/files';
import type { Command } from 'commander';
import type { CliContext } from '../context.ts';
import { notePackagePolicy } from '../output/effect.ts';
import { CliError } from '../errors.ts';
import { storeContents } from '../input/contents.ts';
import { appendEach, type AppendedEntries } from '../input/each-node.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../options.ts';
import { addMarkdownOption, previewEntries, type PreviewFlags } from '../output/preview.ts';
import { commitSteps, rolloutStep, type CommitReason, type Step } from './commit-plan.ts';
import { addRolloutOptions, checkRolloutFlags, type RolloutFlags } from './rollout.ts';
import { addWaitOptions, waitForNodes, type WaitedEntry, type WaitFlags } from './wait.ts';
import type { Decided } from './delivery.ts';

export interface WayFlags extends AuthorFlags, PreviewFlags, RolloutFlags, WaitFlags {
  readonly message?: string;
  readonly dryRun?: boolean;
}

export type DecidedFlags = WayFlags & Decided;

function addLoss(name: string, earlier: readonly string[] = []): readonly string[] {
  if (!isSignName(name))
    throw new CliError(
      'usage',
      `--accept-loss: ${JSON.stringify(name)} is not KIND or KIND:SUBJECT, such as login:alice: the kinds are ${SIGN_KINDS.join(', ')}`,
    );
  if (earlier.length === SIGN_NAMES_MAX)
    throw new CliError(
      'usage',
      `--accept-loss: at most ${String(SIGN_NAMES_MAX)} names: a kind alone accepts all of it`,
    );
  return [...earlier, name];
}

/** Adds the options that decide how a change is checked on the nodes. */
export function addCheckOptions(command: Command): Command {
  command
    .option(
      '--accept-loss <sign>',
      'accept the loss of a vital sign (a built-in health check), such as port:tcp/22; repeatable',
      addLoss,
    )
    .hook('preAction', () => {
      const { acceptLoss, ...flags } = command.opts<WayFlags & { readonly acceptLoss?: readonly string[] }>();
      checkRolloutFlags(flags);
      if (acceptLoss) command.setOptionValue('message', withAcceptedLosses(flags.message, acceptLoss));
    });
  return addRolloutOptions(command);
}

/** `planned`: what `--plan` shows. */
export function addWayOptions(
  command: Command,
  planned = 'show what would change on which nodes; commit nothing',
): Command {
  command.option('-m, --message <text>', 'reason for the change').option('--dry-run', planned);
  return addAuthorOptions(addWaitOptions(addCheckOptions(addMarkdownOption(command))));
}

export const reasonIn = (flags: DecidedFlags): CommitReason => ({
  author: authorOf(flags),
  message: flags.message,
  rollout: flags.delivery.plan,
});

export const wordsOf = (flags: WayFlags): Pick<WayFlags, 'message'> & Pick<CommitReason, 'author'> => ({
  author: authorOf(flags),
  ...(flags.message === undefined ? {} : { message: flags.message }),
});

export interface CheckedChange {
  /** The journal needs these first. */
  readonly contents?: readonly MissingFile[] | undefined;
  /** Prints what the change would do. Throws if the journal would refuse it. */
  readonly plan?: () => Promise<void> | void;
  readonly steps: (rollout: RolloutPlan | undefined) => Promise<readonly Step[]> | readonly Step[];
  /** Without a rollout, commits in place of the steps, and prints the command's own words. */
  readonly commit?: (() => Promise<readonly WaitedEntry[]>) | undefined;
  /** Without the sequence of an entry, `--wait` waits for all nodes. */
  readonly waitsForAll?: boolean;
  /** The rollouts that already contain a part of the change. `--wait` follows them too. */
  readonly running?: readonly number[];
  readonly hasPackages?: boolean;
  /** Runs between the commit and the wait. */
  readonly finish?: () => Promise<void>;
  /** Prints what follows the plan or the commit. */
  readonly remark?: () => void;
}

/** An older member stores the message, but does not tell its nodes what it accepts. */
async function warnOfOlderMembers({ out }: CliContext, journal: JournalClient): Promise<void> {
  // An author can have the right to commit, but not to read.
  const status = await journal.status().catch(() => undefined);
  const levels = status?.members.map(({ feature_level }) => feature_level ?? status.feature_level ?? 0);
  if (levels?.some((level) => level < RULES_FOR_VITAL_SIGNS) === true)
    out.warn(
      '--accept-loss has no effect on nodes that follow a member older than 0.13.0: upgrade all members',
    );
}

export async function carryOut(
  context: CliContext,
  journal: JournalClient,
  flags: DecidedFlags,
  change: CheckedChange,
): Promise<void> {
  const { already_in: running, note } = flags.delivery;
  if (running !== undefined) {
    const receipt = { rollout: rolloutName(running), sequence: running };
    if (context.globals.json) context.out.json(receipt);
    else context.out.line(`already in ${receipt.rollout}`);
    if (flags.dryRun === true) return;
    await change.finish?.();
    return waitForNodes(context, journal, [receipt], flags);
  }
  if (acceptedLossesIn(flags.message).length > 0) await warnOfOlderMembers(context, journal);
  context.out.contents.add(change.contents ?? []);
  if (flags.dryRun === true) {
    await change.plan?.();
    return change.remark?.();
  }
  const rollout = flags.delivery.plan;
  const commit = rollout === undefined ? change.commit : undefined;
  const steps = commit === undefined ? await change.steps(rollout) : [];
  if (rollout !== undefined && steps.length > 1)
    throw new CliError(
      'usage',
      '--rollout: the nodes would get different interfaces: use "apply" with a site',
    );
  for (const warning of (await flags.downgrades?.()) ?? []) context.out.warn(warning);
  await storeContents(journal, change.contents ?? [], authorOf(flags));
  const receipts = await (commit?.() ?? commitSteps(context, steps, true));
  await change.finish?.();
  change.remark?.();
  if (note !== undefined) context.out.note(note);
  const started = receipts[0]?.rollout;
  if (started !== undefined && rollout?.rolling && (flags.wait ?? flags.waitTimeout) === undefined)
    context.out.note(`follow it with "pact-journal rollout status ${started} --wait"`);
  const sequence = receipts[0]?.sequence;
  if (change.hasPackages === true && sequence !== undefined)
    await notePackagePolicy(context, journal, { sequence });
  if (change.waitsForAll === true || receipts.some((each) => each.sequence !== undefined))
    await waitForNodes(context, journal, receipts, flags);
  else if (!change.running?.length && (flags.rollout ?? flags.wait ?? flags.waitTimeout) !== undefined)
    context.out.note('nothing has changed, so no node gets anything');
  for (const id of change.running ?? [])
    await waitForNodes(context, journal, [{ rollout: rolloutName(id), sequence: id }], flags);
}

interface Entries extends Pick<CheckedChange, 'contents'> {
  readonly entries: readonly NewConfigEntry[];
  readonly describe: (appended: AppendedEntries) => Promise<string> | string;
  readonly options?: Pick<AppendOptions, 'replace'>;
}

/** Returns the change that consists of ordinary entries. */
export const changeOfEntries = (
  context: CliContext,
  journal: JournalClient,
  flags: DecidedFlags,
  { entries, describe, contents, options = {} }: Entries,
): CheckedChange & { readonly commit: () => Promise<readonly WaitedEntry[]> } => ({
  contents,
  plan: () =>
    previewEntries(context, journal, entries, flags, contents, { ...options, rollout: flags.delivery.plan }),
  steps: (rollout) =>
    rollout ? entries.map((entry) => rolloutStep(journal, { entry, ...options }, rollout)) : [],
  commit: () => appendEach(context, journal, entries, describe, options),
});
