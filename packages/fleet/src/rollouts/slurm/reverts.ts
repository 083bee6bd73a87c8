/**
 * Builds the command with which an alarm offers to revert a suspect. People run it in a hurry, and an entry can be a whole site. So it
 * only returns files that can break jobs to an earlier value, and leaves out the changes of access that it recognizes.
 */
import { entrySeq, type DeltaItem, type EffectiveItem, type JournalState } from '@pact-journal/journal-state';
import { fileSpecOf } from '@pact-journal/journal-state/internal/items';
import { runWithPauses } from '@pact-journal/journal/internal/member';
import { JobItems } from './items.ts';

/** Accounts, updates, logins, keys and firewalls. */
const ACCESS_PATH =
  /^\/etc\/pact\/|pam|ssh|sudo|security|polkit|munge|key|jwks|slurmdbd|job_submit|nft|tables|firewall|ufw/u;
/** The settings of Slurm that decide who can run or see jobs. An included file can have any of them. */
const ACCESS_SETTING =
  /^\s*Include\s|\b(?:(?:Allow|Deny|Auth)\w*|RootOnly|DisableRootJobs|PrivateData|UsePAM|JobSubmitPlugins|AccountingStorageEnforce)\s*=/iu;
/** These characters need no quotes in a shell. */
const PLAIN_WORD = /^[\w/][\w/.+@:-]*$/u;
/** A revert of only some files could be worse than none. */
const FILES_MAX = 12;
const READ_AND_WRITE = 0o666;

/** Returns the lines with such settings, or undefined if the content is a secret or is missing. */
function accessLinesOf(journal: JournalState, hash: string | null | undefined): string | undefined {
  if (hash === null || hash === undefined) return '';
  const content = journal.contentAccess(hash) === 'public' ? journal.fileContent(hash) : undefined;
  if (content === undefined) return undefined;
  const lines = new TextDecoder().decode(content).replaceAll('\\\n', ' ').split('\n');
  return lines.filter((line) => ACCESS_SETTING.test(line)).join('\n');
}

function keepsAccess(journal: JournalState, earlier: DeltaItem, present: EffectiveItem | undefined): boolean {
  const before = fileSpecOf(earlier);
  const now = fileSpecOf(present ?? earlier);
  const lines = accessLinesOf(journal, earlier.value);
  return (
    !ACCESS_PATH.test(earlier.key) &&
    before.owner === now.owner &&
    ((before.mode ?? 0o644) & ~(now.mode ?? 0o644) & READ_AND_WRITE) === 0 &&
    lines !== undefined &&
    lines === accessLinesOf(journal, present?.value)
  );
}

/** Returns undefined if no file qualifies. `nodes`: some of the affected nodes, whose settings tell which files can break jobs. */
export async function revertCommandOf(
  journal: JournalState,
  sequence: number,
  nodes: readonly string[],
): Promise<string | undefined> {
  const inverse = await runWithPauses(journal.config.inverseSteps(entrySeq(sequence))).catch(() => undefined);
  const items = new JobItems(journal);
  const tests = nodes.map((nodeId) => items.testFor(nodeId));
  const commands = (inverse?.values ?? []).flatMap(({ scope, state_delta }) => {
    // An alarm names no nodes, and `rollback` has no option for a group.
    if (scope !== 'Global' && !('VCluster' in scope && PLAIN_WORD.test(scope.VCluster))) return [];
    const keys = state_delta.files.flatMap((earlier) => {
      const { key, value } = earlier;
      if (value === null || !PLAIN_WORD.test(key) || !tests.some((affectsJobs) => affectsJobs({ key })))
        return [];
      const present = journal.effectiveItem(scope, 'files', key);
      return (present?.set_by ?? sequence) === sequence && keepsAccess(journal, earlier, present) ? key : [];
    });
    if (keys.length === 0) return [];
    const place = scope === 'Global' ? '--global' : `--vcluster ${scope.VCluster}`;
    const only = keys.map((key) => `--only files${key}`).join(' ');
    return {
      count: keys.length,
      line: `pact-journal rollback --to ${String(sequence - 1)} ${place} ${only} --now`,
    };
  });
  const count = commands.reduce((sum, each) => sum + each.count, 0);
  return count === 0 || count > FILES_MAX ? undefined : commands.map(({ line }) => line).join(' && ');
}
