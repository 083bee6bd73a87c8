/** Changes several compute nodes with one command. */
import {
  entrySeq,
  formatScope,
  nodesIn,
  type EntrySeq,
  type NewConfigEntry,
  type Scope,
} from '@pact-journal/journal-state';
import type { JournalClient, PreviewOptions } from '@pact-journal/journal-client';
import type { CliContext } from '../context.ts';
import { describeFailure, type CliError, exitCodeError } from '../errors.ts';
import { printPending } from '../policy/approvals.ts';
import { describeScope } from '../output/render.ts';
import { formatCount } from '../output/tables.ts';
import { checkedPreview } from '../output/preview.ts';
import { dividedNote, fittingEntries } from './entry-sized.ts';
import type { StepReceipt } from '../site/sender.ts';

/** Maximum number of simultaneous calls. */
const CALLS_MAX = 64;

/** Maximum number of simultaneous appends. They share messages, and writes to the disks of the members. */
export const APPENDS_MAX = 4096;

export interface Changes<Item, Result> {
  readonly done: readonly { readonly item: Item; readonly result: Result }[];
  /** Reports the number of failed changes, and the first reason. */
  readonly failure: CliError | undefined;
}

/** Makes all changes, even if some fail. `done` has the order of the items. */
export async function changeEach<Item, Result>(
  items: readonly Item[],
  nameOf: (item: Item) => string,
  change: (item: Item) => Promise<Result>,
  simultaneous = CALLS_MAX,
  what = 'nodes',
): Promise<Changes<Item, Result>> {
  const done: { readonly at: number; readonly item: Item; readonly result: Result }[] = [];
  const failed: { readonly item: Item; readonly error: unknown }[] = [];
  const queue = items.entries();
  const work = async (): Promise<void> => {
    for (const [at, item] of queue) {
      try {
        done.push({ at, item, result: await change(item) });
      } catch (error) {
        failed.push({ item, error });
      }
    }
  };
  await Promise.all(Array.from({ length: simultaneous }, work));
  const [first] = failed;
  if (first === undefined) return { done: done.sort((a, b) => a.at - b.at), failure: undefined };
  if (items.length === 1) throw first.error;
  const { message, exitCode } = describeFailure(first.error);
  const counts = `${formatCount(failed.length)} of ${formatCount(items.length)} ${what} were not changed`;
  const failure = exitCodeError(exitCode, `${counts}; ${nameOf(first.item)}: ${message}`, first.error);
  return { done: done.sort((a, b) => a.at - b.at), failure };
}

/** Facts about the appended entries, for the line that the command prints. */
export interface AppendedEntries {
  readonly first: EntrySeq;
  /** `7`, or `7 to 518`. */
  readonly sequences: string;
  /** `node n1`, `nodes n[001-512]`, or `512 nodes`. */
  readonly scopes: string;
  readonly count: number;
}

/** Copies the entry for each scope. */
export function entriesFor(entry: NewConfigEntry, scopes: readonly Scope[]): readonly NewConfigEntry[] {
  return scopes.map((scope) => ({ ...entry, scope }));
}

interface Appending {
  /** Returns undefined if the entry has become a rollout. */
  readonly append: (entry: NewConfigEntry) => Promise<StepReceipt | undefined>;
  readonly checking: PreviewOptions;
}

/** Appends entries that differ only in their scope, and prints one line about them. */
export async function appendEach(
  context: CliContext,
  journal: JournalClient,
  entries: readonly NewConfigEntry[],
  describe: (appended: AppendedEntries) => Promise<string> | string,
  appending?: Appending,
): Promise<void> {
  const parts = entries.flatMap(fittingEntries);
  const isDivided = parts.length > entries.length;
  if (isDivided) {
    // A refusal of a later part would leave half of the change.
    for (const part of parts) await checkedPreview(journal, part, appending?.checking);
    context.out.warn(dividedNote(parts.length));
  }
  const { done: sent, failure } = await changeEach<NewConfigEntry, StepReceipt | undefined>(
    parts,
    ({ scope }) => formatScope(scope),
    appending?.append ?? ((entry) => journal.append(entry)),
    isDivided ? 1 : appending ? CALLS_MAX : APPENDS_MAX,
    isDivided ? 'lists of nodes' : 'nodes',
  );
  const done = sent.flatMap(({ item, result }) => (result ? { item, result } : []));
  if (context.globals.json)
    for (const { item, result } of done)
      context.out.json(receiptOf(item, result, isDivided ? parts : entries));
  else await printAppended(context, done, describe);
  if (failure !== undefined) throw failure;
}

/** Adds the names of the nodes if there are several entries, because receipts arrive in any order. */
function receiptOf(
  { scope }: NewConfigEntry,
  receipt: StepReceipt,
  { length }: readonly NewConfigEntry[],
): object {
  if (length === 1 || scope === 'Global' || 'VCluster' in scope) return receipt;
  return 'Node' in scope ? { node_id: scope.Node, ...receipt } : { node_ids: scope.Nodes, ...receipt };
}

async function printAppended(
  context: CliContext,
  done: Changes<NewConfigEntry, StepReceipt>['done'],
  describe: (appended: AppendedEntries) => Promise<string> | string,
): Promise<void> {
  for (const { result } of done)
    if (result.pending_approval === true) printPending(context, String(result.sequence));
  const inEffect = done.filter(({ result }) => result.pending_approval !== true);
  const [first] = inEffect;
  if (first === undefined) return;
  const sequences = inEffect.map(({ result }) => result.sequence ?? 0).sort((a, b) => a - b);
  const [lowest, highest] = [String(sequences[0]), String(sequences.at(-1))];
  const count = inEffect.length;
  const nodes = inEffect.reduce((sum, { item }) => sum + nodesIn(item.scope).length, 0);
  context.out.line(
    await describe({
      first: entrySeq(first.result.sequence ?? 0),
      sequences: count === 1 ? lowest : `${lowest} to ${highest}`,
      scopes: count === 1 ? describeScope(first.item.scope) : `${formatCount(nodes)} nodes`,
      count,
    }),
  );
}
