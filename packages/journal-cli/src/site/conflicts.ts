/** Finds the changes that `apply` would undo although the site has never contained them. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { Replaced, ReplacedEntry } from '@pact-journal/journal-state/internal/commands';
import { mapKinds } from '@pact-journal/journal-state/internal/config';
import type { Site } from '@pact-journal/site-config/internal/files';
import { changesOf, type Plan } from '@pact-journal/site-config/internal/plan';
import { CliError } from '../errors.ts';
import { formatCount } from '../output/tables.ts';
import type { Checkout } from './checkout.ts';

const ENTRIES_SHOWN = 5;

/** Returns one result per entry that the plan needs. */
export function replacedBy(journal: JournalClient, plan: Plan): Promise<readonly Replaced[]> {
  // A change has only complete items. For the others, the key is enough here.
  const parts = plan.parts.map(({ scope, delta }) => ({
    scope,
    delta: mapKinds((kind) =>
      delta[kind].map(({ action, key, spec, value }) =>
        action === 'Add'
          ? { action, key, previous: null, ...(spec && { spec }), value }
          : { action: action === 'Remove' ? action : ('Unset' as const), key, previous: null, value: null },
      ),
    ),
  }));
  return Promise.all(changesOf({ ...plan, parts }).map((change) => journal.changes.replaced(change)));
}

/** Returns why the site may lack the entry, and what to do. Returns undefined if the site contains it. */
async function doubtAbout(
  entry: ReplacedEntry,
  site: Site,
  checkout: Checkout | undefined,
): Promise<{ readonly text: string; readonly isCertain: boolean } | undefined> {
  if (entry.git_commit !== undefined) {
    if (await checkout?.contains(entry)) return undefined;
    const source = `${entry.dirty ? 'uncommitted edits of ' : ''}Git commit ${entry.git_commit.slice(0, 8)}`;
    return {
      text: `from ${source}, which this checkout lacks: run "git pull", with --unshallow in a shallow clone, unless that commit was amended or squashed`,
      isCertain: true,
    };
  }
  if (entry.site !== site.id)
    return { text: 'outside of this site: add that change to the site', isCertain: true };
  return entry.checkout === undefined || entry.checkout === checkout?.version.checkout
    ? undefined
    : { text: 'from another copy of this site: without Git, that copy could be newer', isCertain: false };
}

/** Returns warnings. Throws instead if the site has `on_conflict = "refuse"`, or if the checkout lacks the Git commit of one of the `open` rollouts. */
export async function checkConflicts(
  replaced: readonly Replaced[],
  site: Site,
  checkout: Checkout | undefined,
  open: readonly number[],
): Promise<readonly string[]> {
  const conflicts = [];
  for (const entry of replaced.flatMap(({ entries }) => entries)) {
    const doubt = await doubtAbout(entry, site, checkout);
    const { author, count, names, sequence } = entry;
    const what =
      names.join(', ') + (count > names.length ? ` and ${formatCount(count - names.length)} more` : '');
    if (doubt)
      conflicts.push({
        isRefused:
          doubt.isCertain &&
          (site.refusesConflicts === true || (entry.git_commit !== undefined && open.includes(sequence))),
        text: `${what}, which entry ${String(sequence)} by ${author} has changed ${doubt.text}`,
      });
  }
  const refused = conflicts.filter(({ isRefused }) => isRefused);
  if (refused.length === 0) return conflicts.map(({ text }) => `this site overwrites ${text}`);
  const more =
    refused.length > ENTRIES_SHOWN ? `; and ${formatCount(refused.length - ENTRIES_SHOWN)} more entries` : '';
  throw new CliError(
    'refused',
    `this site would overwrite ${refused
      .slice(0, ENTRIES_SHOWN)
      .map(({ text }) => text)
      .join('; and ')}${more}. To replace the newer values, pass --overwrite`,
  );
}
