/** `pact-journal certs bundle|install`: turns machines into the members of a secured cluster. */
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Command } from 'commander';
import {
  CliError,
  collect,
  twoVotersWarnings,
  type CliContext,
} from '@pact-journal/journal-cli/internal/commands';
import { DEFAULT_DATA_DIR, reasonOf, systemCode } from '@pact-journal/utilities/internal/system';
import { shellWord } from '@pact-journal/utilities/internal/text';
import { checkedNodes, checkedUser, daysOption, dirOption, nodeOption, type FolderFlags } from './flags.ts';
import { CONFIG_FILE, SERVICE, SERVICE_GROUP } from './places.ts';

interface BundleFlags extends FolderFlags {
  readonly clusterId?: string;
  readonly admin?: readonly string[];
  readonly host?: readonly string[];
  readonly join?: readonly string[];
  readonly node?: readonly string[];
}

interface InstallFlags {
  readonly config: string;
  readonly dataDir: string;
  readonly group: string;
  readonly replace?: true;
  readonly start: boolean;
}

export function registerMemberCommands(certs: Command, context: CliContext): void {
  certs
    .command('bundle')
    .description(
      'write one file per member with its certificates and its journal.toml; existing keys are kept',
    )
    .argument('<members...>', 'the name or the address of each member; ids start at 1, or write ID=HOST')
    .addOption(dirOption())
    .option('--cluster-id <id>', 'name of the cluster (default: the name stored in --dir, or "pact")')
    .option('--admin <name>', 'issue a certificate to this administrator; repeatable', collect)
    .option('--host <name>', 'another name that clients use, such as a load balancer; repeatable', collect)
    .option('--join <host>', 'join the running cluster of this member; repeatable', collect)
    .addOption(nodeOption())
    .addOption(daysOption())
    .action((members: readonly string[], flags: BundleFlags) => bundle(context, members, flags));
  certs
    .command('install')
    .description('check and install a bundle on the machine of its member, and start the service; needs root')
    .argument('[file]', 'the bundle, or - for standard input', '-')
    .option('--replace', 'replace files with another content, and keep the old ones under other names')
    .option('--no-start', 'do not enable and start the service')
    .option('--config <file>', 'where journal.toml goes; the certificates go next to it', CONFIG_FILE)
    .option('--data-dir <dir>', 'the data directory of the member', DEFAULT_DATA_DIR)
    .option('--group <name>', 'the group of the server, which can read the keys', SERVICE_GROUP)
    .action((file: string, flags: InstallFlags) => install(context, file, flags));
}

async function bundle(
  { globals, out }: CliContext,
  members: readonly string[],
  flags: BundleFlags,
): Promise<void> {
  const { writeBundles } = await import('./write-bundles.ts');
  const admins = (flags.admin ?? []).map(checkedUser);
  const report = await writeBundles({
    folder: resolve(flags.dir),
    clusterId: flags.clusterId,
    members,
    join: flags.join ?? [],
    hosts: flags.host ?? [],
    admins,
    nodes: checkedNodes(flags.node),
    days: flags.days,
  });
  // Members that join are learners at first.
  const voters = flags.join === undefined ? report.members.length : 0;
  for (const warning of twoVotersWarnings(voters)) out.warn(warning);
  if (globals.json) return out.json(report);
  const path = (file: string): string => shellWord(join(flags.dir, file));
  out.note(`${report.folder} contains the keys to the whole cluster: keep it safe. Next:`);
  for (const member of report.members)
    out.line(`ssh root@${member.host} pact-journal certs install < ${path(member.bundle)}`);
  const [admin] = admins;
  if (admin === undefined) return;
  const endpoints = shellWord(report.members.map(({ endpoint }) => endpoint).join());
  const own = `--cert ${path(`user-${admin}/client.pem`)} --key ${path(`user-${admin}/client.key`)}`;
  const name = shellWord(report.cluster_id);
  out.line(`pact-journal context set ${name} --endpoint ${endpoints} --ca ${path('server-ca.pem')} ${own}`);
}

async function install(context: CliContext, file: string, flags: InstallFlags): Promise<void> {
  const { globals, out } = context;
  const { decodeBundle } = await import('./bundle.ts');
  const { installBundle } = await import('./install-bundle.ts');
  const { groupIdOf, startService } = await import('./service.ts');
  const given = decodeBundle(await readBundle(context, file), file === '-' ? 'standard input' : file);
  const { warnings, ...report } = await installBundle(given, {
    configFile: resolve(flags.config),
    dataDir: resolve(flags.dataDir),
    groupId: await groupIdOf(flags.group),
    replace: flags.replace === true,
  }).catch((error: unknown) => {
    if (!['EACCES', 'EPERM'].includes(systemCode(error) ?? '')) throw error;
    throw new CliError('refused', `${reasonOf(error)}: run this command as root`, { cause: error });
  });
  for (const warning of warnings) out.warn(warning);
  for (const path of report.saved) out.note(`kept the old file as ${path}`);
  // A running member reads new certificates by itself.
  const verb = report.written.includes(resolve(flags.config)) ? 'restart' : 'start';
  if (flags.start) await startService(verb, (text) => out.warn(text));
  if (globals.json) return out.json({ ...report, started: flags.start });
  const what = `member ${String(report.member)} of cluster ${report.cluster_id} is installed`;
  out.line(flags.start ? `${what} and runs` : `${what}: start it with "systemctl enable --now ${SERVICE}"`);
}

async function readBundle(context: CliContext, file: string): Promise<string> {
  if (file !== '-')
    return readFile(file, 'utf8').catch((error: unknown) => {
      throw new CliError('usage', `cannot read the bundle: ${reasonOf(error)}`, { cause: error });
    });
  if (Reflect.get(context.stdin, 'isTTY') === true)
    throw new CliError('usage', 'missing bundle: pass its file, or send it to standard input');
  return text(context.stdin);
}
