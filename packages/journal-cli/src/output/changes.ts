/** Prints whole changes: one line each, the story of one, and whether sites are in effect. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { ConfigEntry } from '@pact-journal/journal-state';
import {
  accessWords,
  gapWords,
  inSiteWords,
  progressWords,
  siteWords,
  stateWords,
  troubleWords,
  type ChangeOverview,
  type ChangeSummary,
} from '@pact-journal/journal-state/internal/effect';
import type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import { describeFailure } from '../errors.ts';
import type { Output } from './output.ts';
import { formatTime, gitPrefix, printEntryLine } from './render.ts';
import { counted, formatCount, shorten } from './tables.ts';
import { markSpaces } from '@pact-journal/site-config/internal/text';

/** These steps can repeat for each node. */
const ROUTINE = new Set([
  'enlist',
  'invite',
  'observe',
  'pass',
  'prepare',
  'reboot',
  'release',
  'reserve',
  'revert',
  'wave',
]);
const ROUTINE_SHOWN = 20;
const TROUBLES_SHOWN = 10;

/** Returns a function that describes the progress of a change. It asks the leader once, and only for an open rollout. */
export function progressReader(
  out: Output,
  journal: JournalClient,
): (change: ChangeSummary) => Promise<string> {
  let open: Promise<readonly RolloutStatus[]> | undefined;
  return async (change) => {
    if (change.rollout !== undefined && change.ended_by === undefined && change.state !== 'committed')
      open ??= journal.changes.rollouts.list({}, { deadlineMs: 5_000 }).catch((error: unknown) => {
        out.warn(`the progress of open rollouts is unknown: ${describeFailure(error).message}`);
        return [];
      });
    return progressWords(
      change,
      formatTime,
      (await open)?.find(({ sequence }) => sequence === change.rollout),
    );
  };
}

const titleOf = ({ git_version, message }: ChangeSummary): string =>
  shorten(gitPrefix(git_version) + inSiteWords(message), 60);

export function printChangeLine(out: Output, change: ChangeSummary, progress: string): void {
  const { author, id, requested_at, scopes, state } = change;
  const columns = [
    formatTime(requested_at),
    stateWords(state).padEnd(11),
    scopes.padEnd(18),
    markSpaces(author).padEnd(12),
    titleOf(change),
    `(${shorten(progress, 300)})`,
  ];
  out.line([out.colors.yellow(String(id).padStart(6)), ...columns].join('  '));
}

/** Prints the change to which an entry belongs, unless that entry is all of it. */
export async function printStory(
  out: Output,
  journal: JournalClient,
  sequence: number,
  isFull: boolean,
): Promise<void> {
  const entries: ConfigEntry[] = [];
  let change: ChangeSummary | undefined;
  for await (const entry of journal.search.entries({}, true, { ofChange: sequence })) {
    // Only the first entry has the summary, and the caller can lack the right to read it.
    if ((change ??= entry.summary) === undefined) break;
    entries.push(entry);
  }
  if (change === undefined || (entries.length === 1 && change.state === 'committed')) return;
  out.line('');
  out.line(
    `change ${String(change.id)} is ${stateWords(change.state)}: ${await progressReader(out, journal)(change)}`,
  );
  let routine = 0;
  for (const entry of entries)
    if (isFull || !ROUTINE.has(entry.rollout?.step ?? '') || (routine += 1) <= ROUTINE_SHOWN)
      printEntryLine(out, entry);
  if (routine > ROUTINE_SHOWN) out.line(`--full shows ${counted(routine - ROUTINE_SHOWN, 'steps')} more`);
}

export function printOverview(out: Output, { changes, silent_members, sites }: ChangeOverview): void {
  if (changes.length + sites.length > 0) out.line('');
  for (const site of sites) {
    out.line(siteWords(site, formatTime));
    for (const gap of site.others)
      out.line(
        `  ${formatCount(gap.count)} ${gap.reason} (${shorten(gap.names, 60)})${gap.detail && `: ${shorten(gapWords(gap, formatTime), 200)}`}`,
      );
  }
  if (silent_members.length > 0)
    out.line(
      `the nodes of member ${silent_members.join(', ')} could not be checked, and can be listed as off`,
    );
  for (const change of changes.slice(-TROUBLES_SHOWN)) {
    out.line(out.colors.red(troubleWords(change, formatTime)));
    out.line(`  ${change.scopes}, by ${change.author}: ${titleOf(change)}`);
    if (change.restores_access)
      out.line(`  this access was not removed: ${accessWords(change.restores_access)}`);
  }
  if (changes.length > TROUBLES_SHOWN)
    out.line(
      `and ${formatCount(changes.length - TROUBLES_SHOWN)} older changes, see pact-journal status --json`,
    );
}
