/** `pact-journal rollout`: shows, pauses, resumes and aborts staged rollouts. */
import type { JournalClient } from '@pact-journal/journal-client';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';
import { isQueued, rolloutName, type RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../../options.ts';
import { printRollout, restoredAccessWords } from '../../output/rollout.ts';
import { followRollout } from '../../site/rollout.ts';

/** How many ended rollouts `--all` lists. */
const ENDED_MAX = 100;

const ACTIONS = [
  ['pause', 'paused', 'Give the change to no further node. A node that fails still reverts the change.'],
  ['resume', 'resumed', 'Continue a paused rollout.'],
  [
    'abort',
    'reverted',
    'Stop the rollout, and revert the change on all nodes that have it. After a revert, cancel the remaining drains and reboots.',
  ],
] as const;

export function register(program: Command, context: CliContext): void {
  const rollout = program
    .command('rollout')
    .description(
      'Show, pause, resume and abort staged rollouts. Each command that changes nodes starts one if the policy has rollout.',
    );

  rollout
    .command('status')
    .description('Show the unfinished rollouts, or else the newest one, with the state of each node.')
    .argument('[name]', 'only this rollout, such as rollout-131', parseName)
    .option('--all', `also show the ${String(ENDED_MAX)} newest finished ones`)
    .option('--wait', 'wait for the result; exit with 1 if the change is reverted')
    .action((sequence: number | undefined, flags: { readonly all?: boolean; readonly wait?: boolean }) =>
      withJournal(context, async (journal) => {
        const found = await journal.changes.rollouts.list({
          sequence,
          ended: flags.all === true ? ENDED_MAX : 1,
        });
        const active = found.filter(
          (status) =>
            isOpen(status) || (status.undo?.rebooting ?? status.undo?.draining ?? status.undo?.testing),
        );
        const shown =
          flags.all === true
            ? found
            : found.filter(
                (status, at) =>
                  active.includes(status) ||
                  (at === 0 && active.every(({ catch_up }) => catch_up !== undefined)),
              );
        if (shown.length === 0 && !context.globals.json) context.out.line('no rollouts');
        await context.out.names.load(journal);
        for (const status of shown)
          if (flags.wait === true) await followRollout(context, journal, status.sequence);
          else printRollout(context, status);
      }),
    );

  addAuthorOptions(
    rollout
      .command('acknowledge')
      .description('Accept that a change, or its removal of access, is not in effect. This ends its alert.')
      .argument('<change>', 'its number in "status" or "log --changes"', parseName)
      .option('-m, --message <text>', 'why'),
  ).action((id: number, flags: AuthorFlags & { readonly message?: string }) =>
    withJournal(context, async (journal) => {
      const receipt = await journal.changes.rollouts.steer(id, 'acknowledge', authorOf(flags), flags.message);
      if (context.globals.json) context.out.json(receipt);
      else context.out.line(`change ${String(id)} acknowledged with entry ${String(receipt.sequence)}`);
    }),
  );

  for (const [action, done, description] of ACTIONS) {
    const command = rollout
      .command(action)
      .description(description)
      .argument('[name]', 'the rollout (default: the only unfinished one)', parseName);
    if (action === 'abort') command.option('-m, --message <text>', 'why');
    addAuthorOptions(command).action(
      (named: number | undefined, flags: AuthorFlags & { readonly message?: string }) =>
        withJournal(context, async (journal) => {
          const sequence = named ?? (await onlyActive(journal, action));
          const queued = action === 'abort' ? await queuedRollouts(journal).catch(() => undefined) : [];
          const receipt = await journal.changes.rollouts.steer(
            sequence,
            action,
            authorOf(flags),
            flags.message,
          );
          const [after] =
            action === 'abort' ? await journal.changes.rollouts.list({ sequence }).catch(() => []) : [];
          const outcome = after?.state === 'complete' ? 'stays committed; its catch-up has ended' : done;
          // An abort must not fail because of this list.
          if (queued === undefined)
            context.out.warn(
              'cannot check which queued rollouts this releases: run "pact-journal rollout status"',
            );
          if (after?.restores_access) context.out.warn(restoredAccessWords(after.restores_access));
          const released = await releasedBy(journal, sequence, queued ?? []);
          const names = released.length > 0 && { released: released.map(({ name }) => name) };
          if (context.globals.json)
            return context.out.json({ ...receipt, rollout: rolloutName(sequence), ...names });
          context.out.line(`${rolloutName(sequence)} ${outcome} with entry ${String(receipt.sequence)}`);
          if (released.length > 0) await context.out.names.load(journal);
          for (const { author, message, name, scopes } of released)
            context.out.line(
              `  this releases the queued ${name}: ${scopes}, by ${context.out.names.of(author)}: ${inSiteWords(message)}`,
            );
        }),
    );
  }
}

const queuedRollouts = async (journal: JournalClient): Promise<readonly RolloutStatus[]> =>
  (await journal.changes.rollouts.list({})).filter(isQueued);

/** Returns the `queued` rollouts that wait for no other one after this abort. They start when its undo has ended. */
async function releasedBy(
  journal: JournalClient,
  aborted: number,
  queued: readonly RolloutStatus[],
): Promise<readonly RolloutStatus[]> {
  const isBehind = ({ blocked_by }: RolloutStatus): boolean => blocked_by === aborted;
  const behind = queued.filter(isBehind);
  const now = behind.length === 0 ? [] : await queuedRollouts(journal).catch(() => behind);
  return behind.filter(({ name }) => now.every((each) => each.name !== name || isBehind(each)));
}

function parseName(text: string): number {
  const digits = /^(?:rollout-)?(\d{1,15})$/u.exec(text)?.[1];
  if (digits !== undefined) return Number(digits);
  throw new CliError('usage', `${JSON.stringify(text)} is not the name of a rollout, such as rollout-131`);
}

/** A catch-up that only waits for nodes that are off can last for months, so it does not count. */
const isOpen = ({ ended_by, catch_up = 'resting' }: RolloutStatus): boolean =>
  ended_by === undefined || catch_up !== 'resting';

/** `resume` prefers the paused rollouts, and the other actions those that are not committed. */
async function onlyActive(journal: JournalClient, action: (typeof ACTIONS)[number][0]): Promise<number> {
  const open = (await journal.changes.rollouts.list({})).filter(isOpen);
  const preferred = open.filter(({ state, catch_up }) =>
    action === 'resume' ? (catch_up ?? state) === 'paused' : catch_up === undefined,
  );
  const active = preferred.length > 0 ? preferred : open;
  const [only, other] = active;
  if (only === undefined) throw new CliError('refused', 'no rollout is running or paused');
  if (other === undefined) return only.sequence;
  throw new CliError('usage', `name one of these rollouts: ${active.map(({ name }) => name).join(', ')}`);
}
