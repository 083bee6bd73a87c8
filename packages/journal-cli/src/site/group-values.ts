/** Commits values to a group. */
import { deltaSize, formatScope, type GroupScope, type StateDelta } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { NewFiles } from '@pact-journal/site-config/internal/files';
import { byScope, deltaFrom, itemsIn, nameOfKey } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { keepSecrets } from '../input/kept-secrets.ts';
import { withWholeInterfaces } from '../input/network-attributes.ts';
import type { CreateFlags } from '../input/new-names.ts';
import { similar } from '../input/suggestions.ts';
import { DRY_RUN, NEEDS_APPROVAL, previewOfPlan, printPreview } from '../output/preview.ts';
import { formatCount } from '../output/tables.ts';
import { stepsOf, type CommitReason } from './commit-plan.ts';
import { checkRehearsal, rehearseOn, reportRehearsal, type RehearsalFlags } from './omissions.ts';
import { readPresent } from './present.ts';
import { carryOut, wordsOf, type WayFlags } from './carry-out.ts';
import { overrideWarnings } from './overrides.ts';
import { stagedKeys } from './staged.ts';

interface GroupFlags extends CreateFlags, RehearsalFlags, WayFlags {
  readonly replace?: boolean;
}

export async function commitToGroup(
  context: CliContext,
  journal: JournalClient,
  {
    scope,
    delta,
    intent,
  }: Pick<CommitReason, 'intent'> & { readonly scope: GroupScope; readonly delta: StateDelta },
  files: NewFiles,
  flags: GroupFlags,
): Promise<void> {
  const present = await readPresent(journal);
  const declared =
    byScope(present.declarations).get(formatScope(scope))?.declared ?? new Map<string, never>();
  const nodes = present.groups.find(({ name }) => name === scope.Group)?.nodes ?? [];
  if (nodes.length + declared.size === 0 && flags.create !== true) {
    const hint = await similar(scope.Group, () => present.groups.map(({ name }) => name));
    throw new CliError(
      'refused',
      `there is no group ${JSON.stringify(scope.Group)}${hint || ':'} ${hint === '' ? 'create' : 'Create'} it with "group set", or pass --create`,
    );
  }
  const staged = itemsIn(delta).some(({ item }) => item.action === 'Unset')
    ? await stagedKeys(journal, [scope])
    : undefined;
  const items = itemsIn(delta).filter(
    ({ kind, item }) =>
      item.action !== 'Unset' ||
      declared.get(nameOfKey(kind, item.key))?.item.key === item.key ||
      staged?.has(nameOfKey(kind, item.key)),
  );
  const named = new Set(items.map(({ kind, item }) => nameOfKey(kind, item.key)));
  const replaced = [...declared].filter(
    ([name, { kind }]) => flags.replace === true && delta[kind].length > 0 && !named.has(name),
  );
  const wanted = deltaFrom([
    ...items,
    ...replaced.map(([, { kind, item }]) => ({
      kind,
      item: { action: 'Unset', key: item.key, previous: null, value: null } as const,
    })),
  ]);
  if (deltaSize(wanted) === 0)
    throw new CliError('refused', `nothing to change: ${formatScope(scope)} has none of these keys`);

  for (const note of await keepSecrets(journal, files, { parts: [{ scope, delta: wanted }] }))
    context.out.warn(note);
  const contents = await files.checked(journal);
  const rehearsal = await rehearseOn(
    journal,
    present,
    { groups: [], moves: [], parts: withWholeInterfaces(present, scope, wanted) },
    files,
  );
  checkRehearsal(rehearsal, flags);
  const steps = stepsOf(rehearsal.plan, { ...wordsOf(flags), intent });
  for (const warning of overrideWarnings(present, rehearsal.plan)) context.out.warn(warning);
  reportRehearsal(context, rehearsal, flags);
  await carryOut(context, journal, flags, {
    contents,
    hasPackages: wanted.packages.length > 0,
    steps,
    plan: async ({ effect, isWaiting }) => {
      const plan = { ...rehearsal.plan, parts: rehearsal.shown };
      await printPreview(context, flags, previewOfPlan(context, plan, effect, []));
      context.out.note(`nodes in the group: ${formatCount(nodes.length)}; ${DRY_RUN}`);
      if (isWaiting) context.out.note(NEEDS_APPROVAL);
    },
  });
}
