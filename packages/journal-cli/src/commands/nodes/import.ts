/** `pact-journal node import`: takes over the nodes of Warewulf and Ansible. */
import { basename } from 'node:path';
import type { Command } from 'commander';
import { readSource, wantedBy, Omissions } from '@pact-journal/site-config/internal/import';
import { readInput } from '@pact-journal/site-config/internal/files';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { applyPlan, type Applied } from '../../import/apply-plan.ts';
import { isEmpty, planOf, type Plan } from '../../import/plan.ts';
import { printPlan } from '../../import/print-plan.ts';
import { confirm } from '../../input/confirm.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../../options.ts';
import { counted, formatCount } from '../../output/tables.ts';

interface ImportFlags extends AuthorFlags {
  readonly plan?: boolean;
  readonly create?: boolean;
  readonly yes?: boolean;
  readonly vclusterFrom?: readonly string[];
  readonly message?: string;
}

export function registerImport(node: Command, context: CliContext): void {
  const command = node
    .command('import')
    .description(
      'Take over nodes, their virtual clusters, kernel parameters, mounts and network devices from nodes.conf of ' +
        'Warewulf 4 or an Ansible inventory. Each node then boots with the values of the file. Secrets are never imported.',
    )
    .argument('<file>', 'nodes.conf or inventory; - reads standard input')
    .option('--plan', 'only show the changes; exit with 6 if there are any')
    .option('--create', 'create virtual clusters that do not exist')
    .option('--yes', 'import without asking')
    .option(
      '--vcluster-from <names>',
      'profiles or groups that are virtual clusters; a node joins the first one that it has, and nodes without any are ' +
        'skipped (default: the last profile or the innermost group of a node)',
      parseNames,
    )
    .option('-m, --message <text>', 'reason for the change');
  addAuthorOptions(command).action(async (file: string, flags: ImportFlags) => {
    const input = await readInput(context, file);
    const omitted = new Omissions();
    const wanted = wantedBy(readSource(input, omitted), flags.vclusterFrom, omitted);
    await withJournal(context, async (journal) => {
      const plan = await planOf(journal, wanted);
      printPlan(context, plan, omitted);
      if (isEmpty(plan)) {
        if (!context.globals.json) context.out.line('nothing to change');
        return;
      }
      if (flags.plan === true) throw new CliError('changes', 'the import would change the journal');
      checkCreated(plan, flags);
      if (flags.yes !== true) await confirm(context, 'Import this?');
      const message = flags.message ?? `imported from ${basename(input.name)}`;
      printApplied(context, await applyPlan(journal, plan, { author: authorOf(flags), message }));
    });
  });
}

const parseNames = (text: string): readonly string[] =>
  text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');

function checkCreated({ created }: Plan, { create }: ImportFlags): void {
  if (created.length === 0 || create === true) return;
  const names = created.join(', ');
  throw new CliError(
    'refused',
    `new virtual clusters need --create: ${names}; --vcluster-from chooses others`,
  );
}

function printApplied({ globals, out }: CliContext, applied: Applied): void {
  if (globals.json) return out.json(applied);
  const { assigned, changed, pending } = applied;
  out.line(`assigned nodes: ${formatCount(assigned)}; scopes with new values: ${formatCount(changed)}`);
  if (pending > 0)
    out.line(
      `${counted(pending, 'changes')} ${pending === 1 ? 'waits' : 'wait'} for a second person: see "pact-journal policy approvals"`,
    );
}
