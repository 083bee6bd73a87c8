/** `pact-journal group`: names lists of compute nodes for all administrators. */
import { foldNames, scopeOfNodes, UINT32_MAX } from '@pact-journal/journal-state';
import { deltaFrom } from '@pact-journal/site-config/internal/plan';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { addCreateOption, checkNewNames, type CreateFlags } from '../../input/new-names.ts';
import { expandNodes, NODES_HELP, parseNodes } from '../../input/nodes.ts';
import { parseCount } from '../../input/parse.ts';
import { printDelta } from '../../output/render.ts';
import { formatCount, printFields, printTable } from '../../output/tables.ts';
import { changeGroup } from '../../site/group-nodes.ts';
import { all } from '../../site/present.ts';
import { addWayOptions, type WayFlags } from '../../site/carry-out.ts';

interface SetFlags extends WayFlags, CreateFlags {
  readonly order?: number;
}

export function register(program: Command, context: CliContext): void {
  const group = program
    .command('group')
    .description(
      'Name lists of compute nodes. In a host list, @NAME stands for the nodes of the group. "set --group NAME" gives values to its current and future nodes.',
    );

  const set = group
    .command('set')
    .description('Store the nodes of a group. They replace its earlier nodes.')
    .argument('<name>', 'the group')
    .argument('<nodes>', NODES_HELP, parseNodes)
    .option(
      '--order <n>',
      'if groups declare the same key, the higher order wins (default: unchanged, at first 0)',
      parseCount('--order', 0, UINT32_MAX),
    );
  addWayOptions(addCreateOption(set)).action((name: string, list: readonly string[], flags: SetFlags) =>
    withJournal(context, async (journal) => {
      const nodes = await expandNodes(context, journal, list);
      await checkNewNames(journal, [scopeOfNodes(nodes)], flags);
      const { order } = flags;
      await changeGroup(
        context,
        journal,
        { name, nodes: nodes.toSorted(), ...(order === undefined ? {} : { order }) },
        flags,
      );
    }),
  );

  group
    .command('list')
    .description('List the groups and their nodes.')
    .action(() =>
      withJournal(context, async (journal) => {
        const groups = await all(journal.groups());
        if (context.globals.json) for (const each of groups) context.out.json(each);
        else
          printTable(
            context.out,
            ['GROUP', 'COUNT', 'NODES'],
            groups.map(({ name, nodes }) => [name, formatCount(nodes.length), foldNames(nodes)]),
          );
      }),
    );

  group
    .command('show')
    .description('Show the nodes, the order and the values of a group.')
    .argument('<name>', 'the group')
    .action((name: string) =>
      withJournal(context, async (journal) => {
        const found = (await all(journal.groups())).find((each) => each.name === name);
        const values = (await all(journal.changes.groupValues())).filter((each) => each.group === name);
        if (found === undefined && values.length === 0) throw unknownGroup(name);
        const detail = {
          name,
          nodes: found?.nodes ?? [],
          order: found?.order ?? 0,
          values: deltaFrom(values),
        };
        if (context.globals.json) return context.out.json(detail);
        printFields(context.out, [
          ['group', name],
          ['nodes', foldNames(detail.nodes) || '-'],
          ['order', found === undefined ? '-' : String(detail.order)],
        ]);
        context.out.line('');
        await printDelta(context.out, detail.values);
      }),
    );

  const remove = group
    .command('remove')
    .description('Remove a group. Its nodes lose its values, and keep their own.')
    .argument('<name>', 'the group');
  addWayOptions(remove).action((name: string, flags: WayFlags) =>
    withJournal(context, async (journal) => {
      const names: string[] = [];
      for await (const each of journal.groups()) names.push(each.name);
      if (!names.includes(name)) throw unknownGroup(name);
      await changeGroup(context, journal, { name, nodes: null }, flags);
    }),
  );
}

const unknownGroup = (name: string): CliError =>
  new CliError('refused', `there is no group "${name}": "group list" shows all groups`);
