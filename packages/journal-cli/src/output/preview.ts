/** Prints the result of `--plan` and `--dry-run`. */
import type { EntryPreview, JournalClient } from '@pact-journal/journal-client';
import { scopeOfNodes, type NewConfigEntry } from '@pact-journal/journal-state';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import type { Plan } from '@pact-journal/site-config/internal/plan';
import { Option, type Command } from 'commander';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { dividedNote, fittingEntries } from '../input/entry-sized.ts';
import { printEffect, printMarkdown } from './effect.ts';
import { jsonOfPlan, printPlan } from './plan.ts';
import { countDelta, describeScope, formatCounts, printDelta } from './render.ts';
import { counted } from './tables.ts';

export interface PreviewFlags {
  readonly markdown?: boolean;
}

export const DRY_RUN = 'this was a dry run, so nothing was committed';
export const NEEDS_APPROVAL = 'a second person would have to approve it';

export function addMarkdownOption(command: Command): Command {
  const option = new Option('--markdown', 'like --plan, but print Markdown for a pull request');
  return command.addOption(option.implies({ dryRun: true }));
}

export interface PrintedPreview {
  /** Undefined if nothing changes, or if the server does not describe it. */
  readonly effect: Effect | undefined;
  /** Prints the lines for `--json`, the first one with the effect. */
  readonly json: () => void;
  /** Prints what the change declares, if there is no effect. Leave it out if nothing changes. */
  readonly declared?: (() => Promise<void> | void) | undefined;
  readonly notes: readonly string[];
}

export async function printPreview(
  { globals, out }: CliContext,
  { markdown = false }: PreviewFlags,
  { effect, json, declared, notes }: PrintedPreview,
): Promise<void> {
  if (globals.json && markdown) throw new CliError('usage', 'two formats: pass --json or --markdown');
  if (globals.json) json();
  else if (!markdown) {
    if (effect === undefined) await declared?.();
    else await printEffect(out, effect);
    for (const note of notes) out.line(note);
  } else if (effect !== undefined || declared === undefined) await printMarkdown(out, effect, notes);
  else
    throw new CliError(
      'refused',
      '--markdown: the server does not describe this change, because it is too large, or you cannot read all of it; use --plan',
    );
}

/** Returns the preview of a plan with this effect. */
export function previewOfPlan(
  { out }: CliContext,
  plan: Plan,
  effect: Effect | undefined,
  notes: readonly string[],
  print: (out: CliContext['out'], plan: Plan) => Promise<void> = printPlan,
): PrintedPreview {
  const lines = jsonOfPlan(plan);
  const json = (): void => {
    for (const [at, line] of lines.entries()) out.json({ ...line, ...(at === 0 && { effect }) });
  };
  return { effect, json, declared: lines.length === 0 ? undefined : () => print(out, plan), notes };
}

/** Throws if the journal would refuse the entry. */
export async function checkedPreview(
  journal: JournalClient,
  entry: NewConfigEntry,
  options: Parameters<JournalClient['preview']>[1] = {},
): Promise<EntryPreview> {
  const preview = await journal.preview(entry, options);
  if (preview.refusal === '') return preview;
  throw new CliError('refused', `the journal would refuse this: ${preview.refusal}`);
}

/** Prints what the entries would do. Throws if the journal would refuse one. */
export async function previewEntries(
  context: CliContext,
  journal: JournalClient,
  entries: readonly NewConfigEntry[],
  flags: PreviewFlags,
  effect: Effect | undefined,
  options: Parameters<JournalClient['preview']>[1] = {},
): Promise<void> {
  const previews: EntryPreview[] = [];
  const parts = entries.flatMap(fittingEntries);
  // A rollout is one entry with a higher limit.
  if (parts.length > entries.length && options.rollout === undefined)
    context.out.warn(dividedNote(parts.length));
  for (const entry of parts) previews.push(await checkedPreview(journal, entry, options));
  const deltas = previews.flatMap(({ delta, nodes }) =>
    nodes.length === 0 ? [{ node_ids: [], delta }] : nodes,
  );
  const change = [
    ...new Set(
      deltas.map(
        ({ delta }) =>
          formatCounts(countDelta(delta)) || ((effect?.node_count ?? 0) > 0 ? 'the items above' : 'nothing'),
      ),
    ),
  ].join(' or ');
  const sum = (field: 'affected_nodes' | 'affected_vclusters'): number =>
    previews.reduce((total, each) => total + each[field], 0);
  // An effect does not count the nodes that the server had no time for.
  const least = effect?.omitted.some(({ node_count }) => node_count > 0) === true ? sum('affected_nodes') : 0;
  const nodeCount =
    effect === undefined || effect.restricted === true
      ? sum('affected_nodes')
      : Math.max(least, effect.node_count);
  await printPreview(context, flags, {
    effect,
    json: () => {
      for (const [
        at,
        { delta, nodes, affected_nodes, affected_vclusters, wants_approval },
      ] of previews.entries())
        context.out.json({
          dry_run: true,
          ...(nodes.length === 0 ? { delta } : { nodes }),
          affected_nodes,
          affected_vclusters,
          wants_approval,
          ...(at === 0 && { effect }),
        });
    },
    declared: async () => {
      for (const { node_ids, delta } of deltas) {
        if (deltas.length > 1 && node_ids.length > 0)
          context.out.line(`${describeScope(scopeOfNodes(node_ids))}:`);
        await printDelta(context.out, delta);
      }
    },
    notes: [
      `would change ${change} on ${counted(nodeCount, 'nodes')}, ${counted(sum('affected_vclusters'), 'overlays')} to rebuild; ${DRY_RUN}`,
      ...(previews.some(({ wants_approval }) => wants_approval) ? [NEEDS_APPROVAL] : []),
    ],
  });
}
