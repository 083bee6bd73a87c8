/** `pact-journal policy approvals|approve`: changes that wait for a second person. */
import type { DecisionReceipt, JournalClient } from '@pact-journal/journal-client';
import { effectSummary, replacementWords } from '@pact-journal/journal-state/internal/effect';
import type { Command } from 'commander';
import type { CliContext } from '../context.ts';
import { CliError, describeFailure, EXIT_CODES } from '../errors.ts';
import { withJournal } from '../connection/journal.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../options.ts';
import { effectOf, printEffect } from '../output/effect.ts';
import { formatTime } from '../output/render.ts';
import { printTable, shorten } from '../output/tables.ts';
import { rolloutName } from '@pact-journal/journal-state/internal/rollouts';

/** A change of many nodes has a long scope. */
const SCOPE_WIDTH = 60;
const CHANGE_WIDTH = 80;

export function printPending(context: CliContext, id: string): void {
  context.out.line(
    `not in effect yet: a second person must approve it with "pact-journal policy approve ${id}"`,
  );
}

export function registerApprovals(policy: Command, context: CliContext): void {
  policy
    .command('approvals')
    .description('List changes that wait for approval by a second person, as far as you can read them.')
    .argument('[name]', 'only changes of this compute node, or of this virtual cluster and its nodes')
    .option('--vcluster <name>', 'only this virtual cluster and its nodes', (name) => `vcluster ${name}`)
    .option('--node <name>', 'only this compute node', (name) => `node ${name}`)
    .action((given: string | undefined, flags: { readonly vcluster?: string; readonly node?: string }) =>
      withJournal(context, async (journal) => {
        const [name, other] = [given, flags.node, flags.vcluster].filter((each) => each !== undefined);
        if (other !== undefined) throw new CliError('usage', 'too many names: pass one');
        const approvals = await (name === undefined ? journal.approvals() : approvalsOf(journal, name));
        if (context.globals.json) {
          for (const each of approvals) context.out.json(each);
          return;
        }
        const changes: string[] = [];
        for (const { approval_id } of approvals) {
          const effect = await effectOf(journal, { sequence: Number(approval_id) });
          const reboots = effect?.notes?.some(({ topic }) => topic === 'reboot') ? 'with reboots: ' : '';
          changes.push(effect === undefined ? '' : shorten(reboots + effectSummary(effect), CHANGE_WIDTH));
        }
        await context.out.names.load(journal);
        printTable(
          context.out,
          ['APPROVAL', 'ACTION', 'SCOPE', 'BY', 'SINCE', 'UNTIL', 'CHANGE'],
          approvals.map((each, at) => [
            each.approval_id,
            each.action,
            shorten(each.scope, SCOPE_WIDTH),
            context.out.names.of(each.requester),
            formatTime(each.created_at),
            `${formatTime(each.expires_at)}${each.status === 'pending' ? '' : ` (${each.status})`}`,
            changes[at] ?? '',
          ]),
        );
      }),
    );
}

/** Lists the approvals of a virtual cluster and of a compute node with this name, as far as the caller may read them. */
async function approvalsOf(
  journal: JournalClient,
  name: string,
): Promise<Awaited<ReturnType<JournalClient['approvals']>>> {
  if (/^(?:vcluster|node) |^global$/u.test(name)) return journal.approvals(name);
  const answers = await Promise.allSettled(
    ['vcluster', 'node'].map((kind) => journal.approvals(`${kind} ${name}`)),
  );
  const failures = answers.flatMap((answer): unknown[] =>
    answer.status === 'rejected' ? [answer.reason] : [],
  );
  const fatal = failures.find((error) => describeFailure(error).exitCode !== EXIT_CODES.refused);
  if (fatal !== undefined || failures.length === answers.length) throw fatal ?? failures[0];
  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
  // A change of a compute node can be in both lists.
  return [...new Map(found.map((each) => [each.approval_id, each])).values()];
}

/** Returns what follows an approval: another one, a rollout, or the replacement of other changes. */
const nextOf = ({ approval_id, result }: DecisionReceipt): object => ({
  ...(approval_id !== undefined && { pending_approval: true, next_approval_id: approval_id }),
  ...(result?.outcome === 'rollout' && { rollout: rolloutName(result.sequence ?? 0) }),
  ...(result?.replaces.length && { replaces: result.replaces }),
});

/** Prints a decision for `--json`. Only an approval has a receipt and an effect. */
export function printDecision(
  context: CliContext,
  approval_id: string,
  decision: 'approved' | 'rejected',
  next?: DecisionReceipt,
  effect?: Awaited<ReturnType<typeof effectOf>>,
): void {
  context.out.json({ approval_id, decision, ...nextOf(next ?? {}), effect });
}

export interface DecisionFlags extends AuthorFlags {
  readonly message?: string;
}

export function registerApprove(policy: Command, context: CliContext): void {
  const command = policy
    .command('approve')
    .description(
      'Approve a change of another person, and print it. It is committed or rolled out at once, so read it with "show" first.',
    )
    .argument('<approval>', 'its id from "policy approvals"; "show" prints the change')
    .option('-m, --message <text>', 'why');
  addAuthorOptions(command).action((approval: string, flags: DecisionFlags) =>
    withJournal(context, async (journal) => {
      // If the ID is wrong, the decision has the better message.
      const effect = /^\d{1,15}$/u.test(approval)
        ? await effectOf(journal, { sequence: Number(approval) }).catch(() => undefined)
        : undefined;
      const decision = 'approved';
      const next = await journal.decideApproval(approval, decision, authorOf(flags), flags.message);
      if (context.globals.json) return printDecision(context, approval, decision, next, effect);
      if (effect !== undefined)
        await printEffect(context.out, { ...effect, ...(next.result && { replaces: [] }) });
      context.out.line(`approval ${approval} ${decision}`);
      const { outcome, replaces = [], sequence = 0 } = next.result ?? {};
      if (outcome === 'rollout') context.out.line(`started ${rolloutName(sequence)}`);
      for (const each of replaces) context.out.line(replacementWords(each));
      if (next.approval_id !== undefined) printPending(context, next.approval_id);
    }),
  );
}
