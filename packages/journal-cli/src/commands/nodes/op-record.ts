/** `pact-journal op record`: adds a remote command or a shell session to the audit log. */
import { randomUUID } from 'node:crypto';
import {
  formatScope,
  isNodeList,
  operationScope,
  type AdminOperationType,
  type Scope,
} from '@pact-journal/journal-state';
import { HOST_LIST_SIZE_BYTES_MAX } from '@pact-journal/journal-state/internal/commands';
import { type Command, Option } from 'commander';
import type { CliContext } from '../../context.ts';
import { changeEach } from '../../input/each-node.ts';
import { selectScope } from '../../input/nodes.ts';
import { withJournal } from '../../connection/journal.ts';
import {
  addAuthorOptions,
  addNodesOptions,
  authorOf,
  requireScope,
  type AuthorFlags,
  type NodesFlags,
} from '../../options.ts';
import { parseChoice } from '../../input/parse.ts';
import { CliError } from '../../errors.ts';
import { formatCount } from '../../output/tables.ts';

const OPERATION_TYPES: readonly AdminOperationType[] = ['Exec', 'ShellStart', 'ShellEnd'];

interface RecordFlags extends NodesFlags, AuthorFlags {
  readonly type: AdminOperationType;
  readonly detail: string;
  readonly exitCode?: number;
  readonly id?: string;
}

export function registerRecord(op: Command, context: CliContext): void {
  const record = op
    .command('record')
    .description(
      'Record an action of an administrator. Several nodes share one record, unless their host list is very long.',
    )
    .addOption(
      new Option('--type <type>', OPERATION_TYPES.join(', '))
        .argParser(parseChoice('--type', OPERATION_TYPES))
        .default('Exec'),
    )
    .requiredOption('--detail <text>', 'the command line, or the id of the session')
    .option('--exit-code <n>', 'exit status, if known', parseExitCode)
    .option('--id <id>', 'id of this operation; the same id is refused a second time (default: a new id)');
  addNodesOptions(record, 'done on');
  addAuthorOptions(record);
  record.action(async (flags: RecordFlags) => {
    requireScope(flags);
    await withJournal(context, async (journal) => {
      const selected = (await selectScope(context, journal, flags)) ?? 'Global';
      const scopes = isNodeList(selected) ? asRanges(selected.Nodes) : [selected];
      if (flags.id !== undefined && scopes.length > 1)
        throw new CliError(
          'usage',
          `--id: these nodes need ${formatCount(scopes.length)} records, each with its own id: omit --id. One record can have a host list of at most 256 KiB`,
        );
      const operations = scopes.map((scope) => ({
        operation_id: flags.id ?? randomUUID(),
        operation_type: flags.type,
        author: authorOf(flags),
        scope,
        detail: flags.detail,
        exit_code: flags.exitCode ?? null,
        occurred_at: new Date().toISOString(),
      }));
      const { done, failure } = await changeEach(
        operations,
        ({ scope }) => formatScope(scope),
        (operation) => journal.recordOperation(operation),
      );
      for (const { item, result } of done) {
        if (context.globals.json) context.out.json({ operation_id: item.operation_id, ...result });
        else context.out.line(`recorded ${item.operation_id}`);
      }
      if (failure !== undefined) throw failure;
    });
  });
}

/** Divides names that do not fit in one host list. */
function asRanges(nodes: readonly string[]): readonly Scope[] {
  const scope = operationScope(nodes);
  if (scope !== undefined && Buffer.byteLength(JSON.stringify(scope)) <= HOST_LIST_SIZE_BYTES_MAX)
    return [scope];
  if (nodes.length < 2) return nodes.map((Node) => ({ Node }));
  const half = nodes.length >>> 1;
  return [...asRanges(nodes.slice(0, half)), ...asRanges(nodes.slice(half))];
}

function parseExitCode(text: string): number {
  const value = /^-?\d+$/u.test(text) ? Number(text) : Number.NaN;
  if (value >= -0x8000_0000 && value <= 0x7fff_ffff) return value;
  throw new CliError('usage', `--exit-code: "${text}" is not a whole number of 32 bits`);
}
