/** Prints live updates, as compute nodes receive them. */
import type { JournalClient, WatchedChange, WatchOptions, WatchTarget } from '@pact-journal/journal-client';
import { nodesIn } from '@pact-journal/journal-state';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';
import type { CliContext } from '../context.ts';
import { formatTime } from './render.ts';
import { shorten } from './tables.ts';

/** Prints updates until the signal aborts. Reconnects without missing or repeating an update. */
export async function printUpdates(
  context: CliContext,
  journal: JournalClient,
  target: WatchTarget,
  options: Pick<WatchOptions, 'from' | 'signal'>,
): Promise<void> {
  let said = '';
  // Print the same reason only once until updates arrive again.
  const onInterruption = ({ message }: Error): void => {
    if (message !== said) context.out.warn(`${message}; trying again`);
    said = message;
  };
  for await (const update of journal.watch(target, { ...options, onInterruption })) {
    if (!context.globals.json) await context.out.names.load(journal, update.sequence);
    print(context, update);
    said = '';
  }
}

function print(context: CliContext, { sequence, timestamp, entry, policy, blacklist }: WatchedChange): void {
  const ofEntry = entry !== undefined && nodesIn(entry.scope).length > 0 ? 'node_change' : 'vcluster_change';
  const kind = policy ? 'policy_change' : blacklist ? 'blacklist_change' : ofEntry;
  const change = entry ?? policy ?? blacklist;
  if (context.globals.json) return context.out.json({ sequence, timestamp, kind, change });
  const { colors } = context.out;
  const columns = [colors.yellow(String(sequence).padStart(6)), formatTime(timestamp), kind.padEnd(16)];
  const message = entry?.message === undefined ? '' : `: ${inSiteWords(entry.message)}`;
  const summary = entry
    ? `${entry.entry_type} by ${context.out.names.of(entry.author.principal)}${message}`
    : JSON.stringify(change);
  context.out.line([...columns, shorten(summary, 120)].join('  '));
}
