/** `pact-journal node register` and `node decommission`: decide which compute nodes get certificates. */
import type { Command } from 'commander';
import { oneHost } from '@pact-journal/site-config/internal/host-list';
import { readInput } from '@pact-journal/site-config/internal/files';
import { readHardwareList, type ListedNode } from '@pact-journal/site-config/internal/import';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { changeEach } from '../../input/each-node.ts';
import { expandNodes, NODES_HELP, parseNodes } from '../../input/nodes.ts';
import { formatCount } from '../../output/tables.ts';

interface RegisterFlags {
  readonly mac?: string;
  readonly bmcSerial?: string;
  readonly file?: string;
}

export function registerRegistry(node: Command, context: CliContext): void {
  node
    .command('register')
    .description('Allow compute nodes to get certificates from the journal, by their hardware.')
    .argument('[node]', 'the node', oneHost('node'))
    .option('--mac <address>', 'MAC address of its first network interface')
    .option('--bmc-serial <serial>', 'serial number of its board; without it, every board matches')
    .option(
      '-f, --file <file>',
      'several nodes: lines with NODE MAC [SERIAL], or CSV; - reads standard input',
    )
    .action(async (name: string | undefined, flags: RegisterFlags) => {
      const nodes = await nodesOf(context, name, flags);
      await withJournal(context, async (journal) => {
        const { done, failure } = await changeEach(
          nodes,
          ({ node_id }) => node_id,
          ({ node_id, ...hardware }) => journal.registerNode(node_id, hardware),
        );
        print(
          context,
          done.map(({ item }) => item.node_id),
          'registered',
        );
        if (failure !== undefined) throw failure;
      });
    });

  node
    .command('decommission')
    .description('Make all certificates of compute nodes invalid, and end their connections.')
    .argument('<nodes>', NODES_HELP, parseNodes)
    .option('--force', 'also nodes that are connected now')
    .action((names: readonly string[], { force = false }: { readonly force?: boolean }) =>
      withJournal(context, async (journal) => {
        const { done, failure } = await changeEach(
          await expandNodes(context, journal, names),
          (name) => name,
          (name) => journal.decommissionNode(name, { force }),
        );
        print(
          context,
          done.map(({ item }) => item),
          'decommissioned',
        );
        if (failure !== undefined) throw failure;
      }),
    );
}

async function nodesOf(
  context: CliContext,
  name: string | undefined,
  { bmcSerial = '', file, mac }: RegisterFlags,
): Promise<readonly ListedNode[]> {
  if (file !== undefined && name === undefined && mac === undefined)
    return readHardwareList(await readInput(context, file), context);
  if (file !== undefined || name === undefined || mac === undefined)
    throw new CliError('usage', 'missing hardware: pass a node with --mac, or only --file');
  return [{ node_id: name, mac_address: mac, bmc_serial: bmcSerial }];
}

function print({ globals, out }: CliContext, nodes: readonly string[], done: string): void {
  if (globals.json) for (const node_id of nodes) out.json({ node_id, [done]: true });
  else if (nodes.length > 0)
    out.line(`${done} ${nodes.length === 1 ? (nodes[0] ?? '') : `${formatCount(nodes.length)} nodes`}`);
}
