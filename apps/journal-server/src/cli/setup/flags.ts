/** The options that several `certs` commands share. */
import { Option } from 'commander';
import { collectHosts } from '@pact-journal/site-config/internal/host-list';
import { CliError, parseCount } from '@pact-journal/journal-cli/internal/commands';
import { USER_NAME, USER_NAME_RULE } from '@pact-journal/journal-state/internal/names';

export interface FolderFlags {
  readonly dir: string;
  readonly days: number;
}

export const dirOption = (): Option =>
  new Option('--dir <dir>', 'the directory with the certificates').default('certs');

export const daysOption = (): Option =>
  new Option('--days <n>', 'how long certificates are valid').argParser(parseCount('--days', 1)).default(365);

export const nodeOption = (): Option =>
  new Option('--node <names>', 'compute nodes: n1, n[001-512] or n1,n2; repeatable').argParser(
    collectHosts('--node'),
  );

/** The names become names of folders. */
export function checkedNodes(nodes: readonly string[] = []): readonly string[] {
  const wrong = nodes.find((node) => !/^[A-Za-z0-9._-]{1,253}$/u.test(node));
  if (wrong === undefined) return nodes;
  throw new CliError('usage', `--node: ${JSON.stringify(wrong)} is not the name of a compute node`);
}

export function checkedUser(name: string): string {
  if (USER_NAME.test(name)) return name;
  throw new CliError('usage', `${JSON.stringify(name)} is not the name of a user: use ${USER_NAME_RULE}`);
}
