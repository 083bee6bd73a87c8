/** `pact-journal certs`: creates certificates for a site without its own certificate authority. */
import { resolve } from 'node:path';
import { Option, type Command } from 'commander';
import { collect, parseCount, type CliContext } from '@pact-journal/journal-cli/internal/commands';
import { checkedNodes, daysOption, dirOption, nodeOption, type FolderFlags } from '../../setup/flags.ts';
import { registerMemberCommands } from '../../setup/member-commands.ts';
import { registerUserCommands } from '../../setup/user-commands.ts';

interface InitFlags extends FolderFlags {
  readonly clusterId: string;
  readonly members: number;
  readonly host?: readonly string[];
  readonly node?: readonly string[];
}

export function register(program: Command, context: CliContext): void {
  const certs = program
    .command('certs')
    .description('set up a secured cluster, and issue, renew and revoke certificates');
  registerMemberCommands(certs, context);
  registerUserCommands(certs, context);
  certs
    .command('init')
    .description('create certificate authorities and certificates in a directory; existing files are kept')
    .addOption(dirOption())
    .option('--cluster-id <id>', 'name of the cluster, as in cluster.id', 'pact')
    .addOption(
      new Option('--members <n>', 'number of members; their ids start at 1')
        .argParser(parseCount('--members', 1))
        .default(3),
    )
    .option('--host <name>', 'name or address of a member, as clients use it; repeatable', collect)
    .addOption(nodeOption())
    .addOption(daysOption())
    .action(async (flags: InitFlags) => {
      const { initCerts } = await import('@pact-journal/journal-auth');
      const report = await initCerts({
        folder: resolve(flags.dir),
        clusterId: flags.clusterId,
        members: Array.from({ length: flags.members }, (_, index) => index + 1),
        hosts: flags.host ?? [],
        nodes: checkedNodes(flags.node),
        days: flags.days,
      });
      if (context.globals.json) return context.out.json(report);
      for (const file of report.written) context.out.line(`${report.folder}/${file}`);
      if (report.kept.length > 0) context.out.note(`kept: ${report.kept.join(', ')}`);
    });
  certs
    .command('renew')
    .description(
      'renew the certificates of members and compute nodes in a directory; names and keys stay the same, so only the .pem files change',
    )
    .argument(
      '[names...]',
      'renew only these, for example member-1 or node-node-0001/client.pem (default: all)',
    )
    .addOption(dirOption())
    .addOption(daysOption())
    .action(async (names: readonly string[], flags: FolderFlags) => {
      const { renewCerts } = await import('@pact-journal/journal-auth');
      const report = await renewCerts({ folder: resolve(flags.dir), names, days: flags.days });
      if (context.globals.json) return context.out.json(report);
      const until = report.notAfter.toISOString().slice(0, 10);
      for (const file of report.renewed) context.out.line(`${report.folder}/${file}  valid until ${until}`);
    });
}
