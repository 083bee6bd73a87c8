/** `pact-journal node register` and `node decommission`: decide which compute nodes get certificates. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import { oneHost, parseHostList } from '@pact-journal/site-config/internal/host-list';
import { readInput } from '@pact-journal/site-config/internal/files';
import { readHardwareList, type ListedNode } from '@pact-journal/site-config/internal/import';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { changeEach } from '../../input/each-node.ts';
import { expandNodes, NODES_HELP, parseNodes } from '../../input/nodes.ts';
import { formatCount, printTable } from '../../output/tables.ts';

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
      await withJournal(context, (journal) => registerEach(context, journal, nodes));
    });

  node
    .command('unknown')
    .description(
      'List the machines that have tried to enroll in the last hour and are not registered, or register them.',
    )
    .argument('[machines]', 'their IP or MAC addresses, such as 10.0.1.[4-6]', (text) =>
      parseHostList('machines', text),
    )
    .option('--register <nodes>', 'register the machines under these names, in the same order', (text) =>
      parseHostList('--register', text),
    )
    .action((addresses: readonly string[] | undefined, flags: { readonly register?: readonly string[] }) =>
      withJournal(context, (journal) => unknownMachines(context, journal, addresses, flags.register)),
    );

  node
    .command('decommission')
    .description('Revoke all certificates of compute nodes, and close their connections.')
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

async function registerEach(
  context: CliContext,
  journal: JournalClient,
  nodes: readonly ListedNode[],
): Promise<void> {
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
}

/** Everyone on the network can get into the list, so a person must name each machine that becomes a node. */
async function unknownMachines(
  context: CliContext,
  journal: JournalClient,
  addresses: readonly string[] | undefined,
  names: readonly string[] | undefined,
): Promise<void> {
  if (names !== undefined && names.length !== addresses?.length)
    throw new CliError(
      'usage',
      '--register needs one address per name: node unknown 10.0.1.[4-6] --register n[4-6]',
    );
  const known = [...(await journal.fleet.unknownMachines())].sort((a, b) =>
    a.address.localeCompare(b.address, 'en', { numeric: true }),
  );
  const machines =
    addresses?.flatMap((wanted) => {
      const found = known.filter(({ address, macAddresses }) =>
        [address, macAddresses[0]].includes(wanted.toLowerCase()),
      );
      if (found.length === 0)
        throw new CliError('refused', `no unknown machine has the address ${wanted}: see "node unknown"`);
      if (found.length > 1 && names !== undefined)
        throw new CliError(
          'refused',
          `several machines have the address ${wanted}: name one by its other address`,
        );
      return found;
    }) ?? known;
  const rows = machines.map(
    ({ address, macAddresses: [mac_address = ''], serial: bmc_serial, agoSeconds: ago_seconds }) => ({
      address,
      mac_address,
      bmc_serial,
      ago_seconds,
    }),
  );
  if (names !== undefined)
    await registerEach(
      context,
      journal,
      rows.map(({ mac_address, bmc_serial }, at) => ({ node_id: names[at] ?? '', mac_address, bmc_serial })),
    );
  else if (context.globals.json) for (const row of rows) context.out.json(row);
  else if (rows.length === 0) context.out.line('no unknown machines');
  else
    printTable(
      context.out,
      ['ADDRESS', 'MAC', 'SERIAL', 'SECONDS AGO'],
      rows.map((row) => Object.values(row).map(String)),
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
