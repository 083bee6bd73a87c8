/** `pact-journal policy`: shows and changes the policy of a virtual cluster, and approves changes. */
import type { ChangeRequest, JournalClient } from '@pact-journal/journal-client';
import { parsePolicy, type VClusterPolicy } from '@pact-journal/journal-state';
import { policyChanges, policyWords } from '@pact-journal/journal-state/internal/effect';
import type { Command } from 'commander';
import {
  parseAssignment,
  typedPolicyFields,
  isTable,
  type Table,
  parseJson,
  readInput,
} from '@pact-journal/site-config/internal/files';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { addCreateOption, checkNewNames, type CreateFlags } from '../../input/new-names.ts';
import { remarkVCluster } from '../../input/unknown-vcluster.ts';
import { withJournal } from '../../connection/journal.ts';
import { addAuthorOptions, collect, type AuthorFlags } from '../../options.ts';
import { printPending, registerApprovals, registerApprove } from '../../policy/approvals.ts';
import { registerDeny } from '../../policy/deny.ts';
import { registerEvaluate } from '../../policy/evaluate.ts';
import { notePackagePolicy } from '../../output/effect.ts';
import {
  addMarkdownOption,
  DRY_RUN,
  NEEDS_APPROVAL,
  printPreview,
  type PreviewFlags,
} from '../../output/preview.ts';
import { printFields } from '../../output/tables.ts';
import { recordingNotes, withoutGivenId } from '../../site/policies.ts';
import { wordsOf } from '../../site/carry-out.ts';
import { Sender } from '../../site/sender.ts';

interface SetFlags extends AuthorFlags, CreateFlags, PreviewFlags {
  readonly file?: string;
  readonly set?: readonly string[];
  readonly message?: string;
  readonly dryRun?: boolean;
  readonly now?: boolean;
}

export function register(program: Command, context: CliContext): void {
  const policy = program
    .command('policy')
    .description(
      'Show and change the policy of a virtual cluster, check what it allows, and approve changes.',
    );

  policy
    .command('get')
    .description('Show the current policy. It contains the defaults if no policy was set.')
    .argument('<vcluster>', 'the virtual cluster')
    .action((vcluster: string) =>
      withJournal(context, async (journal) => {
        const current = await journal.policy(vcluster);
        if (context.globals.json) return context.out.json(current);
        await remarkVCluster(context, journal, vcluster);
        printFields(
          context.out,
          Object.entries(current).map(([name, value]): [string, string] => [
            name,
            typeof value === 'string' ? value : JSON.stringify(value),
          ]),
        );
      }),
    );

  const set = policy
    .command('set')
    .description('Replace the policy with a file, or change some of its fields.')
    .argument('<vcluster>', 'the virtual cluster')
    .option('-f, --file <file>', 'policy as JSON; - reads standard input')
    .option('--set <field=value>', 'change one field, repeatable; the value is JSON or a string', collect)
    .option('--dry-run', 'show the changes; commit nothing')
    .option('--now', 'let manage_packages install packages at once, despite the policy rollout')
    .option('-m, --message <text>', 'why');
  addAuthorOptions(addCreateOption(addMarkdownOption(set)));
  set.action(async (vcluster: string, flags: SetFlags) => {
    const assignments = flags.set ?? [];
    if (flags.file === undefined && assignments.length === 0) {
      throw new CliError('usage', 'missing policy: pass --file POLICY.json or --set field=value');
    }
    const changes = typedPolicyFields(Object.fromEntries(assignments.map(parseAssignment)), '--set');
    checked(changes, vcluster, '--set');
    const given =
      flags.file === undefined ? undefined : await readPolicy(context, flags.file, vcluster, changes);
    await withJournal(context, async (journal) => {
      await checkNewNames(journal, [{ VCluster: vcluster }], flags);
      const base = withoutGivenId(given ?? { ...(await journal.policy(vcluster)) }, vcluster);
      const wanted = checked({ ...base, ...changes }, vcluster, '--set');
      if (!context.globals.json && 'record_sessions' in (given ?? changes))
        for (const note of recordingNotes(wanted)) context.out.note(note);
      const request = {
        ...wordsOf(flags),
        policy: wanted,
        ...(given === undefined && { fields: Object.keys(changes) }),
      };
      if (flags.dryRun === true) return previewPolicy(context, journal, request, flags);
      if (wanted.manage_packages) await notePackagePolicy(context, journal, { policy: wanted });
      const sender = new Sender(context, journal, flags);
      const { pending_approval, policy_ref, replaces, sequence } =
        (await sender.send({ request, where: vcluster })) ?? {};
      if (context.globals.json)
        context.out.json(
          pending_approval ? { pending_approval, approval_id: String(sequence) } : { policy_ref, replaces },
        );
      else if (pending_approval) printPending(context, String(sequence));
      else context.out.line(`policy of ${vcluster} set (${String(policy_ref)})`);
      sender.report();
    });
  });

  registerEvaluate(policy, context);
  registerApprovals(policy, context);
  registerApprove(policy, context);
  registerDeny(policy, context);
}

async function previewPolicy(
  context: CliContext,
  journal: JournalClient,
  request: ChangeRequest & { readonly policy: VClusterPolicy },
  flags: PreviewFlags,
): Promise<void> {
  const { policy } = request;
  const [current, { effect }] = await Promise.all([
    journal.policy(policy.vcluster_id),
    // The plan lists the packages that the policy would install, so that the administrator can decide on --now.
    journal.submit(request, { delivery: { now: true }, dryRun: true, withEffect: true, withRefusal: true }),
  ]);
  const changes = effect?.policy ?? policyChanges(current, policy);
  await printPreview(context, flags, {
    effect,
    json: () =>
      context.out.json({
        dry_run: true,
        changes: changes.map(({ field, from, to }) => ({ field, from, to })),
        effect,
      }),
    declared: () => {
      for (const change of changes) context.out.line(policyWords(change));
    },
    notes: [
      ...(changes.length === 0 ? ['nothing would change'] : []),
      DRY_RUN,
      ...(current.two_person_approval ? [NEEDS_APPROVAL] : []),
    ],
  });
}

function checked(json: unknown, vcluster: string, name: string): VClusterPolicy {
  try {
    return parsePolicy(json, vcluster);
  } catch (error) {
    throw new CliError('usage', `${name}: ${error instanceof Error ? error.message : String(error)}`, {
      cause: error,
    });
  }
}

/** Returns the policy of a file with the `changes` of `--set`. */
async function readPolicy(
  context: CliContext,
  path: string,
  vcluster: string,
  changes: Table,
): Promise<Table> {
  const input = await readInput(context, path);
  const value = parseJson(input, 'a policy as printed by "pact-journal policy get --json"');
  if (isTable(value))
    return { ...checked(typedPolicyFields({ ...value, ...changes }, input.name), vcluster, input.name) };
  throw new CliError('usage', `${input.name}: expected a JSON object with the fields of a policy`);
}
