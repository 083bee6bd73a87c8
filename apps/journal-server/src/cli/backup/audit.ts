/** `pact-journal backup audit`: searches the audit records that have left the members. */
import { isBackupError } from '@pact-journal/journal-backup';
import {
  archivedOperations,
  listArchive,
  recordedArchive,
  verifyArchiveEnds,
} from '@pact-journal/journal-backup/internal/backup';
import {
  type CliContext,
  CliError,
  operationLine,
  parseCount,
  parseNodes,
  parseSince,
} from '@pact-journal/journal-cli/internal/commands';
import type { AdminOperation, Scope } from '@pact-journal/journal-state';
import { nodeSetOf } from '@pact-journal/journal-state/internal/names';
import type { Command } from 'commander';
import { withRepository } from './repository.ts';

interface AuditFlags {
  readonly node?: string;
  readonly vcluster?: string;
  readonly author?: string;
  readonly since?: Date;
  readonly until?: Date;
  readonly grep?: string;
  readonly from?: number;
}

export function registerAudit(backup: Command, context: CliContext, urlHelp: string): void {
  backup
    .command('audit')
    .description(
      'List the archived audit records, oldest first, and verify their chain. "op list" has the newer ones.',
    )
    .argument('[url]', urlHelp)
    .option('--node <names>', 'leave out operations on other single nodes: n1,n[001-512]')
    .option(
      '--vcluster <name>',
      'leave out operations on other virtual clusters, and on single nodes that --node does not name',
    )
    .option('--author <principal>', 'only operations of this author')
    .option('--since <time>', 'only operations since then: 7d, 2h or 2026-12-31', parseSince('--since'))
    .option('--until <time>', 'only operations before then', parseSince('--until'))
    .option('--grep <text>', 'only command lines with this text')
    .option('--from <n>', 'lowest position in the audit log', parseCount('--from', 0))
    .action((url: string | undefined, flags: AuditFlags) => {
      const matches = matcherOf(flags);
      return withRepository(context, url, async (repository) => {
        // This comes before the list, because the archive can grow meanwhile.
        const recorded = await recordedArchive(repository).catch((error: unknown) => {
          if (!isBackupError(error) || ['notFound', 'slow'].includes(error.code)) throw error;
          context.out.warn(`cannot check that the archive is complete: ${error.message}`);
          return { parts: [], names: [] };
        });
        const objects = await listArchive(repository.store);
        const first = objects[0]?.first;
        if (first === undefined) context.out.warn(`${repository.url} has no archived audit records`);
        else if (first > (flags.from ?? 0))
          context.out.warn(`the audit records before ${String(first)} are not in ${repository.url}`);
        for await (const operation of archivedOperations(repository.store, objects, flags.from)) {
          if (!matches(operation)) continue;
          if (context.globals.json) context.out.json(operation);
          else context.out.line(operationLine(context, operation));
        }
        await verifyArchiveEnds(repository, objects, recorded, flags.from ?? 0);
      });
    });
}

function matcherOf({
  node,
  vcluster,
  author,
  since,
  until,
  grep,
}: AuditFlags): (operation: AdminOperation) => boolean {
  const nodes = new Set(node === undefined ? [] : parseNodes(node));
  const named = [...nodes].find((name) => name.startsWith('@') || name.startsWith('file:'));
  if (named !== undefined)
    throw new CliError(
      'usage',
      `--node ${named}: the archive knows only the names of nodes: use a list such as n[001-512]`,
    );
  const text = grep?.toLowerCase() ?? '';
  const hasReached = (scope: Scope): boolean => {
    if (scope === 'Global' || (node ?? vcluster) === undefined) return true;
    const several = nodeSetOf(scope);
    if (several !== undefined) return several.hasOneOf(nodes);
    // The archive does not show to which virtual cluster a node belonged.
    return 'Node' in scope ? nodes.has(scope.Node) : scope.VCluster === (vcluster ?? scope.VCluster);
  };
  return (operation) => {
    const timeMs = Date.parse(operation.occurred_at);
    return (
      hasReached(operation.scope) &&
      (author === undefined || operation.author.principal === author) &&
      (since === undefined || timeMs >= since.getTime()) &&
      (until === undefined || timeMs < until.getTime()) &&
      operation.detail.toLowerCase().includes(text)
    );
  };
}
