/** `pact-journal certs`: creates certificates for a site without its own certificate authority. */
import { resolve } from 'node:path';
import { Option, type Command } from 'commander';
import { collectHosts } from '@pact-journal/site-config/internal/host-list';
import { CliError, collect, parseCount, type CliContext } from '@pact-journal/journal-cli/internal/commands';

interface InitFlags {
  readonly dir: string;
  readonly clusterId: string;
  readonly members: number;
  readonly host?: readonly string[];
  readonly node?: readonly string[];
  readonly days: number;
}

export function register(program: Command, context: CliContext): void {
  const certs = program.command('certs').description('create and renew certificates for a first cluster');
  certs
    .command('init')
    .description('create certificate authorities and certificates in a folder; existing files are kept')
    .option('--dir <dir>', 'the folder', 'certs')
    .option('--cluster-id <id>', 'name of the cluster, as in cluster.id', 'pact')
    .addOption(
      new Option('--members <n>', 'number of members; their ids start at 1')
        .argParser(parseCount('--members', 1))
        .default(3),
    )
    .option('--host <name>', 'name or address of a member, as clients use it; repeatable', collect)
    .option('--node <names>', 'compute nodes: n1, n[001-512] or n1,n2; repeatable', collectHosts('--node'))
    .addOption(
      new Option('--days <n>', 'how long certificates are valid')
        .argParser(parseCount('--days', 1))
        .default(365),
    )
    .action(async (flags: InitFlags) => {
      const { initCerts } = await import('@pact-journal/journal-auth');
      for (const node of flags.node ?? []) {
        if (!/^[A-Za-z0-9._-]{1,253}$/.test(node))
          throw new CliError('usage', `--node: ${JSON.stringify(node)} is not the name of a compute node`);
      }
      const report = await initCerts({
        folder: resolve(flags.dir),
        clusterId: flags.clusterId,
        members: Array.from({ length: flags.members }, (_, index) => index + 1),
        hosts: flags.host ?? [],
        nodes: flags.node ?? [],
        days: flags.days,
      });
      if (context.globals.json) return context.out.json(report);
      for (const file of report.written) context.out.line(`${report.folder}/${file}`);
      if (report.kept.length > 0) context.out.note(`kept: ${report.kept.join(', ')}`);
    });
  certs
    .command('renew')
    .description(
      'renew the certificates in a folder of "certs init"; names and keys stay the same, so only the .pem files change',
    )
    .argument(
      '[names...]',
      'renew only these, for example member-1 or node-node-0001/client.pem (default: all)',
    )
    .option('--dir <dir>', 'the folder', 'certs')
    .addOption(
      new Option('--days <n>', 'how long certificates are valid')
        .argParser(parseCount('--days', 1))
        .default(365),
    )
    .action(async (names: readonly string[], flags: Pick<InitFlags, 'dir' | 'days'>) => {
      const { renewCerts } = await import('@pact-journal/journal-auth');
      const report = await renewCerts({ folder: resolve(flags.dir), names, days: flags.days });
      if (context.globals.json) return context.out.json(report);
      const until = report.notAfter.toISOString().slice(0, 10);
      for (const file of report.renewed) context.out.line(`${report.folder}/${file}  valid until ${until}`);
    });
}
