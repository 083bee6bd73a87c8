/** `pact-journal group`: names lists of compute nodes for all administrators. */
import type { ComputeNodeId } from '@pact-journal/journal-state';
import { foldNames, scopeOfNodes } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { addCreateOption, checkNewNames, type CreateFlags } from '../../input/new-names.ts';
import { expandNodes, NODES_HELP, parseNodes } from '../../input/nodes.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../../options.ts';
import { counted, formatCount, printTable } from '../../output/tables.ts';

interface GroupFlags extends AuthorFlags {
  readonly message?: string;
}

type SetFlags = GroupFlags & CreateFlags;

export function register(program: Command, context: CliContext): void {
  const group = program
    .command('group')
    .description('Name lists of compute nodes. In a host list, @NAME stands for the nodes of the group.');

  const set = group
    .command('set')
    .description('Store the nodes of a group. They replace its earlier nodes.')
    .argument('<name>', 'the group')
    .argument('<nodes>', NODES_HELP, parseNodes)
    .option('-m, --message <text>', 'why');
  addAuthorOptions(addCreateOption(set)).action((name: string, list: readonly string[], flags: SetFlags) =>
    withJournal(context, async (journal) => {
      const nodes = await expandNodes(context, journal, list);
      await checkNewNames(journal, [scopeOfNodes(nodes)], flags);
      const receipt = await journal.setGroup(name, nodes, wordsOf(flags));
      if (context.globals.json) context.out.json(receipt);
      else context.out.line(`@${name} has ${counted(nodes.length, 'nodes')}`);
    }),
  );

  group
    .command('list')
    .description('List the groups and their nodes.')
    .action(() =>
      withJournal(context, async (journal) => {
        const groups: { readonly name: string; readonly nodes: readonly ComputeNodeId[] }[] = [];
        for await (const each of journal.groups()) groups.push(each);
        if (context.globals.json) for (const each of groups) context.out.json(each);
        else
          printTable(
            context.out,
            ['GROUP', 'COUNT', 'NODES'],
            groups.map(({ name, nodes }) => [name, formatCount(nodes.length), foldNames(nodes)]),
          );
      }),
    );

  const remove = group
    .command('remove')
    .description('Remove a group. Its nodes stay as they are.')
    .argument('<name>', 'the group')
    .option('-m, --message <text>', 'why');
  addAuthorOptions(remove).action((name: string, flags: GroupFlags) =>
    withJournal(context, async (journal) => {
      const names: string[] = [];
      for await (const each of journal.groups()) names.push(each.name);
      if (!names.includes(name))
        throw new CliError('refused', `there is no group "${name}": "group list" shows all groups`);
      const receipt = await journal.setGroup(name, [], wordsOf(flags));
      if (context.globals.json) context.out.json(receipt);
      else context.out.line(`removed group ${name}`);
    }),
  );
}

const wordsOf = (
  flags: GroupFlags,
): Pick<GroupFlags, 'message'> & { readonly author: ReturnType<typeof authorOf> } => ({
  author: authorOf(flags),
  ...(flags.message === undefined ? {} : { message: flags.message }),
});
