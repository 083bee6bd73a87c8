/** The one way of a change: a command reads and checks it, and this plans it, or commits it and waits. */
import type { AppendOptions, JournalClient } from '@pact-journal/journal-client';
import type { NewConfigEntry } from '@pact-journal/journal-state';
import { asksForRolling, rolloutName } from '@pact-journal/journal-state/internal/rollouts';
import {
  isSignName,
  SIGN_KINDS,
  SIGN_NAMES_MAX,
  withAcceptedLosses,
} from '@pact-journal/journal-state/internal/signs';
import type { Command } from 'commander';
import type { CliContext } from '../context.ts';
import { notePackagePolicy } from '../output/effect.ts';
import { CliError } from '../errors.ts';
import { storeContents } from '../input/contents.ts';
import { appendEach, type AppendedEntries } from '../input/each-node.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../options.ts';
import { addMarkdownOption, previewEntries, type PreviewFlags } from '../output/preview.ts';
import { fittingEntries } from '../input/entry-sized.ts';
import { entryStep, type CommitReason } from './commit-plan.ts';
import { downgradeWarnings } from './downgrades.ts';
import { describedBy, planRequests, type DryRun, type Requests, type Step } from './requests.ts';
import { printContained, Sender, type StepReceipt } from './sender.ts';
import { addRolloutOptions, checkRolloutFlags, optionsOf, type RolloutFlags } from './rollout.ts';
import { addWaitOptions, waitForNodes, type WaitFlags } from './wait.ts';

export interface WayFlags extends AuthorFlags, PreviewFlags, RolloutFlags, WaitFlags {
  readonly message?: string;
  readonly dryRun?: boolean;
}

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

export const wordsOf = (flags: WayFlags): Pick<WayFlags, 'message'> & Pick<CommitReason, 'author'> => ({
  author: authorOf(flags),
  ...(flags.message === undefined ? {} : { message: flags.message }),
});

export interface CheckedChange extends Requests {
  /** The dry run, if the command has already needed it. */
  readonly planned?: DryRun;
  /** Prints what the change would do. */
  readonly plan?: (planned: DryRun) => Promise<void> | void;
  /** Sends the steps, and prints the command's own words about them. */
  readonly commit?: ((sender: Sender) => Promise<void>) | undefined;
  /** Without the sequence of an entry, `--wait` waits for all nodes. */
  readonly waitsForAll?: boolean;
  /** The rollouts that already contain a part of the change. `--wait` follows them too. */
  readonly running?: readonly number[];
  readonly hasPackages?: boolean;
  /** Runs between the commit and the wait. */
  readonly finish?: (receipts: readonly StepReceipt[]) => Promise<void>;
  /** Prints what follows the plan or the commit. */
  readonly remark?: () => void;
}

export async function carryOut(
  context: CliContext,
  journal: JournalClient,
  flags: WayFlags,
  change: CheckedChange,
): Promise<void> {
  const { contents = [], steps, whole } = change;
  context.out.contents.add(contents);
  if (flags.dryRun === true) {
    const planned = change.planned ?? (await planRequests(journal, flags, change));
    if (planned.containedIn !== undefined)
      return void printContained(context, planned.containedIn, flags.message);
    await change.plan?.(planned);
    return change.remark?.();
  }
  // A rollout is one entry, so a change of several steps needs a dry run to find its form.
  const hasForms = (whole !== undefined || steps.length > 1) && flags.now !== true;
  const planned = change.planned ?? (hasForms ? await planRequests(journal, flags, change) : undefined);
  for (const warning of await downgradeWarnings(journal, describedBy(steps), contents))
    context.out.warn(warning);
  await storeContents(journal, contents, authorOf(flags));
  const sender = new Sender(context, journal, flags, planned);
  try {
    if (whole && (planned?.rollout ?? planned?.containedIn) !== undefined) await sender.sendAll([whole]);
    else await (change.commit?.(sender) ?? sender.sendAll(steps));
    await change.finish?.(sender.receipts);
    change.remark?.();
  } finally {
    sender.report();
  }
  const { receipts } = sender;
  const started = receipts[0]?.index === undefined ? undefined : receipts[0].rollout;
  // Scripts that start a strict rollout expect nothing on stderr.
  const isRolling = flags.rollout === undefined || asksForRolling(optionsOf(flags));
  if (started !== undefined && isRolling && (flags.wait ?? flags.waitTimeout) === undefined)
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
export function changeOfEntries(
  context: CliContext,
  journal: JournalClient,
  flags: WayFlags,
  { entries, describe, contents, options = {} }: Entries,
): CheckedChange & { readonly commit: (sender: Sender) => Promise<void> } {
  const stepOf = (entry: NewConfigEntry): Step => entryStep(entry, options.replace);
  const [steps, [only, other]] = [entries.flatMap(fittingEntries).map(stepOf), entries];
  const checking = { ...options, supersedes: flags.queue !== true };
  return {
    contents,
    steps,
    whole: only && !other && steps.length > 1 ? stepOf(only) : undefined,
    plan: ({ effect, rollout }) =>
      previewEntries(context, journal, entries, flags, effect, { ...checking, rollout }),
    commit: (sender) =>
      appendEach(context, journal, entries, describe, {
        checking,
        append: (entry) => sender.send(stepOf(entry)),
      }),
  };
}
