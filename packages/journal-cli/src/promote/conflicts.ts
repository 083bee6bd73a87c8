/** Finds nodes with another value for a promoted key, and what to do with them. */
import { createInterface } from 'node:readline';
import {
  DELTA_KINDS,
  foldNames,
  type ComputeNodeId,
  type DeltaItem,
  type DeltaKind,
  type StateDelta,
} from '@pact-journal/journal-state';
import { sameItem } from '@pact-journal/site-config/internal/files';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import type { DeclaringScope } from '../input/declared.ts';
import { describeValue, itemName } from '@pact-journal/journal-state/internal/effect';

/** Nodes that declare the same value for a key, which differs from the promoted one. */
export interface Conflict {
  readonly kind: DeltaKind;
  readonly key: string;
  readonly value: string;
  readonly promoted: string;
  readonly node_ids: readonly ComputeNodeId[];
}

export const CONFLICT_CHOICES = ['keep', 'overwrite'] as const;
export type ConflictChoice = (typeof CONFLICT_CHOICES)[number];

/** `members`: the other nodes of the virtual cluster. */
export function findConflicts(
  promoted: StateDelta,
  declaring: Iterable<DeclaringScope>,
  members: ReadonlySet<ComputeNodeId>,
): readonly Conflict[] {
  const conflicts = new Map<string, Conflict & { readonly node_ids: ComputeNodeId[] }>();
  for (const { scope, items } of declaring) {
    if (scope === 'Global' || !('Node' in scope) || !members.has(scope.Node)) continue;
    for (const kind of DELTA_KINDS) {
      const own = new Map(items[kind].map((item) => [item.key, item]));
      for (const item of promoted[kind]) {
        const other = own.get(item.key);
        if (other === undefined || sameItem(item, other)) continue;
        const value = textOf(kind, other);
        const name = JSON.stringify([kind, item.key, value]);
        const known = conflicts.get(name) ?? {
          ...{ kind, key: item.key, value, promoted: textOf(kind, item), node_ids: [] },
        };
        known.node_ids.push(scope.Node);
        conflicts.set(name, known);
      }
    }
  }
  return [...conflicts.values()];
}

const textOf = (kind: DeltaKind, { action, value, spec }: DeltaItem): string =>
  action === 'Remove' ? 'removed' : describeValue(kind, value, spec);

export function describeConflict({ key, kind, node_ids, promoted, value }: Conflict): string {
  const declared = kind === 'files' ? 'something else' : `${value} instead of ${promoted}`;
  return `${itemName({ kind, key })}: ${foldNames(node_ids)} declares ${declared}`;
}

/** Returns the conflicts whose nodes lose their values. Asks for each one if there is no decision for all. */
export async function overwritten(
  { out, stdin }: CliContext,
  conflicts: readonly Conflict[],
  decision: ConflictChoice | undefined,
): Promise<readonly Conflict[]> {
  if (decision !== undefined || conflicts.length === 0) return decision === 'overwrite' ? conflicts : [];
  if (!out.isErrorTerminal) {
    for (const conflict of conflicts) out.note(describeConflict(conflict));
    throw new CliError(
      'usage',
      'other nodes have their own values: pass --conflicts keep, or --conflicts overwrite',
    );
  }
  const answers = createInterface({ input: stdin })[Symbol.asyncIterator]();
  const lost: Conflict[] = [];
  for (const conflict of conflicts) {
    out.remark(`${describeConflict(conflict)}. Keep it there, or overwrite it? [keep/overwrite] `);
    const { value = '' } = (await answers.next()) as { readonly value?: string };
    const answer = CONFLICT_CHOICES.find(
      (known) => value.trim() !== '' && known.startsWith(value.trim().toLowerCase()),
    );
    if (answer === undefined) throw new CliError('failed', 'nothing was changed');
    if (answer === 'overwrite') lost.push(conflict);
  }
  return lost;
}
