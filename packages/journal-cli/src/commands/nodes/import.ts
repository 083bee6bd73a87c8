/** `pact-journal node import`: takes over the nodes of Warewulf, Ansible and xCAT. */
import { basename } from 'node:path';
import type { Command } from 'commander';
import { wantedBy, Omissions } from '@pact-journal/site-config/internal/import';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { planImport, type ImportPlan } from '../../import/plan.ts';
import { printImport } from '../../import/print-plan.ts';
import { confirm } from '../../input/confirm.ts';
import { addAuthorOptions, authorOf } from '../../options.ts';
import { counted, formatCount } from '../../output/tables.ts';
import { addCheckOptions, carryOut, type WayFlags } from '../../site/carry-out.ts';
import { addWaitOptions } from '../../site/wait.ts';
import { reportRehearsal } from '../../site/omissions.ts';
import type { Sender } from '../../site/sender.ts';

interface ImportFlags extends WayFlags {
  readonly plan?: boolean;
  readonly create?: boolean;
  readonly force?: boolean;
  readonly yes?: boolean;
  readonly vclusterFrom?: readonly string[];
  readonly ansibleRole?: readonly string[];
  readonly public?: readonly string[];
}

export function registerImport(node: Command, context: CliContext): void {
  const command = node
    .command('import')
    .description(
      'Take over nodes, their virtual clusters, groups, kernel parameters, mounts and network devices from nodes.conf of ' +
        'Warewulf 4, an Ansible inventory or xCAT stanzas. Each node then boots with the values of the file. Secrets are never imported.',
    )
    .argument(
      '<file>',
      'nodes.conf, stanzas, or an inventory as a file or a directory; - reads standard input',
    )
    .option('--plan', 'only show the changes; exit with 6 if there are any')
    .option('--create', 'create virtual clusters that do not exist')
    .option('--yes', 'import without asking')
    .option(
      '--vcluster-from <names>',
      'profiles or groups that are virtual clusters; a node joins the first one that it has, and nodes without any are ' +
        'skipped (default: the last profile or the innermost group of a node)',
      parseNames,
    )
    .option('--ansible-role <folders>', 'also import the defaults and vars of these roles', addNames)
    .option('--public <names>', 'variables of Ansible that only look like secrets', addNames)
    .option('--force', 'accept values that no node can use, and addresses that several nodes have')
    .option('-m, --message <text>', 'reason for the change');
  addAuthorOptions(addWaitOptions(addCheckOptions(command)));
  command.action(async (file: string, flags: ImportFlags) => {
    const name = file === '-' ? 'standard input' : file;
    const omitted = new Omissions();
    const { readSourceAt } = await import('@pact-journal/site-config/internal/readers');
    const source = await readSourceAt(context, file, omitted, {
      roles: flags.ansibleRole,
      publicNames: flags.public,
    });
    for (const warning of source.warnings ?? []) context.out.warn(`${name}, ${warning}`);
    const wanted = wantedBy(source, flags.vclusterFrom, omitted);
    const reason = { author: authorOf(flags), message: flags.message ?? `imported from ${basename(name)}` };
    await withJournal(context, async (journal) => {
      const plan = await planImport(journal, wanted, { name, reason, flags });
      const { contents, planned, steps } = plan;
      context.out.contents.add(contents);
      await printImport(context, plan, omitted, planned.effect);
      if (flags.plan !== true) checkCreated(plan, flags);
      reportRehearsal(context, plan.rehearsal, flags);
      if (plan.steps.length === 0) {
        if (!context.globals.json) context.out.line('nothing to change');
        return;
      }
      if (flags.plan === true) throw new CliError('changes', 'the import would change the journal');
      if (flags.yes !== true) await confirm(context, 'Import this?');
      await carryOut(context, journal, flags, {
        contents: await plan.files.checked(journal),
        planned,
        steps,
        commit: (sender) => commit(context, plan, sender),
      });
    });
  });
}

const parseNames = (text: string): readonly string[] =>
  text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');

const addNames = (text: string, previous: readonly string[] = []): readonly string[] => [
  ...previous,
  ...parseNames(text),
];

function checkCreated({ created }: ImportPlan, { create }: ImportFlags): void {
  if (created.length === 0 || create === true) return;
  const names = created.join(', ');
  throw new CliError(
    'refused',
    `new virtual clusters need --create: ${names}; --vcluster-from chooses others`,
  );
}

async function commit(
  { globals, out }: CliContext,
  { rehearsal, steps }: ImportPlan,
  sender: Sender,
): Promise<void> {
  if (steps.length > 1)
    out.note(`this import needs ${formatCount(steps.length)} entries, which take effect one after the other`);
  for (const step of steps) await sender.send(step);
  const { receipts } = sender;
  if (receipts.every(({ rollout }) => rollout !== undefined)) return;
  const replaces = receipts.flatMap((each) => each.replaces ?? []);
  const pending = receipts.filter(({ pending_approval }) => pending_approval === true).length;
  const assigned = rehearsal.plan.moves.reduce((count, { nodes }) => count + nodes.length, 0);
  const changed = rehearsal.plan.parts.length;
  if (globals.json) out.json({ assigned, changed, pending, ...(replaces.length > 0 && { replaces }) });
  else out.line(`assigned nodes: ${formatCount(assigned)}; scopes with new values: ${formatCount(changed)}`);
  if (pending > 0 && !globals.json)
    out.line(
      `${counted(pending, 'changes')} ${pending === 1 ? 'waits' : 'wait'} for a second person: see "pact-journal policy approvals"`,
    );
}
