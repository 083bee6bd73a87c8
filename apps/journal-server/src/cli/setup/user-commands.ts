/** `pact-journal certs issue|revoke`: the certificates of users. */
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import {
  addAuthorOptions,
  authorOf,
  CliError,
  collect,
  withJournal,
  type AuthorFlags,
  type CliContext,
} from '@pact-journal/journal-cli/internal/commands';
import { certifiedName, certifiedPrincipal } from '@pact-journal/journal-state/internal/names';
import { checkedUser, daysOption, dirOption, type FolderFlags } from './flags.ts';

interface IssueFlags extends FolderFlags {
  readonly role: readonly string[];
  readonly clusterId?: string;
}

interface RevokeFlags extends AuthorFlags, Pick<FolderFlags, 'dir'> {
  readonly message: string;
  readonly force?: true;
}

export function registerUserCommands(certs: Command, context: CliContext): void {
  certs
    .command('issue')
    .description('issue or renew the certificate of a user; an existing key is kept')
    .argument('<name>', 'the user; the log shows cert:NAME as the author')
    .requiredOption('--role <role>', 'such as pact-platform-admin or pact-ops-VCLUSTER; repeatable', collect)
    .addOption(dirOption())
    .option('--cluster-id <id>', 'name of the cluster (default: the name stored in --dir)')
    .addOption(daysOption())
    .action((name: string, flags: IssueFlags) => issue(context, checkedUser(name), flags));
  const command = certs
    .command('revoke')
    .description(
      'permanently revoke all certificates with a name, including future ones, close their connections, and end the unfinished changes of that user',
    )
    .argument('<name>', 'the user')
    .option('-m, --message <text>', 'the reason, for the log', '')
    .addOption(dirOption())
    .option('--force', 'revoke the name even if the directory has no such user');
  addAuthorOptions(command).action((name: string, flags: RevokeFlags) =>
    revoke(context, checkedUser(certifiedName(name) ?? name), flags),
  );
}

async function issue({ globals, out }: CliContext, name: string, flags: IssueFlags): Promise<void> {
  const { CertsFolder, isRole, issueUser, ROLE_FORMS, userAuthority } =
    await import('@pact-journal/journal-auth/internal/certs');
  const roles = [...new Set(flags.role)];
  const unknown = roles.find((role) => !isRole(role));
  if (unknown !== undefined)
    throw new CliError('usage', `--role: there is no role ${JSON.stringify(unknown)}: use ${ROLE_FORMS}`);
  const folder = new CertsFolder(resolve(flags.dir));
  const clusterId = flags.clusterId ?? (await folder.clusterId());
  if (clusterId === undefined)
    throw new CliError(
      'usage',
      `${folder.path} has no certificates of members: pass --dir, or --cluster-id for a new folder`,
    );
  const authority = await userAuthority(folder, clusterId);
  if (folder.written.length > 0)
    out.warn(
      `created the authority ${join(folder.path, 'user-ca.pem')}: copy it to all members, and set tls.user_ca`,
    );
  const plan = { clusterId, name, roles, days: flags.days, keepsExisting: false };
  const { notAfter, otherRolesUntil } = await issueUser(folder, authority, plan);
  if (otherRolesUntil !== undefined)
    out.warn(
      `the earlier certificate of ${name} keeps its roles until ${dayOf(otherRolesUntil)}: to end them now, revoke ${name} and issue another name`,
    );
  const [cert = '', key = ''] = ['pem', 'key'].map((ending) =>
    join(folder.path, `user-${name}/client.${ending}`),
  );
  if (globals.json)
    return out.json({ principal: certifiedPrincipal(name), roles, cert, key, not_after: notAfter });
  out.line(`${cert}  valid until ${dayOf(notAfter)}`);
  out.line(key);
}

const dayOf = (date: Date): string => date.toISOString().slice(0, 10);

async function revoke(context: CliContext, name: string, flags: RevokeFlags): Promise<void> {
  const { CertsFolder } = await import('@pact-journal/journal-auth/internal/certs');
  // The journal accepts every name, so a typing error would look like a success.
  const known = flags.force === true ? [name] : await new CertsFolder(flags.dir).names('user');
  if (!known.includes(name)) {
    const others = known.length === 0 ? '' : `, only ${known.join(', ')}`;
    throw new CliError(
      'usage',
      `${resolve(flags.dir)} has no user ${name}${others}: check the name, or pass --force`,
    );
  }
  const { sequence, unfinished } = await withJournal(context, (journal) =>
    journal.revokeUserWithOutcomes(name, authorOf(flags), flags.message),
  );
  const principal = certifiedPrincipal(name);
  const { texts = [] } = unfinished ?? {};
  if (context.globals.json)
    return context.out.json({
      principal,
      sequence: sequence ?? null,
      ...(texts.length > 0 && { unfinished: texts }),
    });
  if (sequence === undefined) context.out.line(`${principal} is revoked already`);
  else context.out.line(`revoked ${principal} with entry ${String(sequence)}`);
  for (const text of texts) context.out.line(`  ${text}`);
}
