/** Prints records of the audit log. */
import { formatScope, type AdminOperation } from '@pact-journal/journal-state';
import type { CliContext } from '../context.ts';
import { authorName, formatTime } from './render.ts';
import { shorten } from './tables.ts';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';
import { activityOf } from '@pact-journal/journal-state/internal/history';

export function operationLine(context: CliContext, operation: AdminOperation): string {
  return [
    context.out.colors.yellow(String(operation.audit_sequence).padStart(6)),
    formatTime(operation.occurred_at),
    operation.operation_type.padEnd(10),
    shorten(formatScope(operation.scope), 80).padEnd(22),
    authorName(context.out, operation.author).padEnd(12),
    `${shorten(['drift', 'repair'].includes(activityOf(operation) ?? '') ? inSiteWords(operation.detail) : operation.detail, 80)}${operation.exit_code === null ? '' : ` (exit ${String(operation.exit_code)})`}`,
  ].join('  ');
}
