/** Prints the result of `--dry-run`. */
import { scopeOfNodes } from '@pact-journal/journal-state';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import type { EntryPreview } from '@pact-journal/journal-client';
import { countDelta, describeScope, formatCounts, printDelta } from './render.ts';
import { counted } from './tables.ts';

/** Prints the changes of a dry run that are not a state delta, one per line. */
export function printDryRun({ globals, out }: CliContext, json: object, changes: readonly string[]): void {
  if (globals.json) return out.json({ dry_run: true, ...json });
  for (const line of changes.length === 0 ? ['nothing would change'] : changes) out.line(line);
  out.line('this was a dry run, so nothing was committed');
}

/** Prints the preview. Throws if the journal would refuse the entry. */
export function printPreview(context: CliContext, preview: EntryPreview): void {
  if (preview.refusal !== '')
    throw new CliError('refused', `the journal would refuse this: ${preview.refusal}`);
  if (context.globals.json) {
    context.out.json({
      dry_run: true,
      ...(preview.nodes.length === 0 ? { delta: preview.delta } : { nodes: preview.nodes }),
      affected_nodes: preview.affected_nodes,
      affected_vclusters: preview.affected_vclusters,
      wants_approval: preview.wants_approval,
    });
    return;
  }
  for (const { node_ids, delta } of preview.nodes) {
    if (preview.nodes.length > 1) context.out.line(`${describeScope(scopeOfNodes(node_ids))}:`);
    printDelta(context.out, delta);
  }
  printDelta(context.out, preview.delta);
  const deltas = preview.nodes.length === 0 ? [preview.delta] : preview.nodes.map(({ delta }) => delta);
  const changes = new Set(deltas.map((delta) => formatCounts(countDelta(delta)) || 'nothing'));
  const change = [...changes].join(' or ');
  context.out.line(
    `would change ${change} on ${counted(preview.affected_nodes, 'nodes')}, ` +
      `${counted(preview.affected_vclusters, 'overlays')} to rebuild; this was a dry run, so nothing was committed`,
  );
  if (preview.wants_approval) context.out.line('a second person would have to approve it');
}
