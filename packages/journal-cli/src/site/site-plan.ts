/** Compares a site with the journal, and decides what `apply` changes. */
import type { JournalClient } from '@pact-journal/journal-client';
import { formatScope, nodesIn, type Declaration } from '@pact-journal/journal-state';
import {
  partsOf,
  type Holding,
  type Intent,
  type TurnedDown,
} from '@pact-journal/journal-state/internal/commands';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';
import type { NewFiles, Site } from '@pact-journal/site-config/internal/files';
import {
  nameOfKey,
  planSite,
  wholeSite,
  type Plan,
  type Present,
} from '@pact-journal/site-config/internal/plan';
import { CliError } from '../errors.ts';
import type { Checkout } from './checkout.ts';
import { checkConflicts, replacedBy } from './conflicts.ts';
import { leftoverNotes } from './leftovers.ts';
import { ownGroups } from './own-groups.ts';
import { changedPolicies, wantedFields, type ChangedPolicy } from './policies.ts';
import { all, readPresent } from './present.ts';
import { isStrict, nameOf, rolloutsWith, stagedEntries, withStaged } from './staged.ts';
import { overrideWarnings } from './overrides.ts';
import { earlierRevisions, joinedPlan, withdrawals } from './revision.ts';

export interface PlanFlags {
  readonly dryRun?: boolean;
  readonly now?: boolean;
  readonly overwrite?: boolean;
  readonly prune?: boolean;
  readonly queue?: boolean;
  readonly restoreSecrets?: boolean;
}

interface SitePlan {
  readonly present: Present;
  readonly wanted: Plan;
  readonly policies: readonly ChangedPolicy[];
  /** The rollouts that already contain a part of the site. */
  readonly running: readonly number[];
  readonly intent: Intent | undefined;
  /** The earlier values of the changed items that were turned down. */
  readonly turnedDown: readonly TurnedDown[];
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
  /** Warns of the newer values that the plan, or this part of it, would overwrite. Throws if the site refuses that. */
  readonly conflicts: (part?: Plan) => Promise<readonly string[]>;
  /** Warns of the nodes that will not get an item of the site. Pass `wanted` with complete items. */
  readonly overrides: (plan: Plan) => readonly string[];
  /** Returns all that the site declares. Pass `wanted` with complete items. */
  readonly whole: (plan: Plan) => Plan;
}

export async function sitePlanOf(
  journal: JournalClient,
  site: Site,
  files: NewFiles,
  flags: PlanFlags,
  checkout: Checkout | undefined,
): Promise<SitePlan> {
  const [prune, isComplete] = [flags.prune === true, site.isComplete === true];
  const isProtected = site.refusesConflicts === true && flags.overwrite !== true;
  // A rollout that is committed between these two reads is in both, which is harmless.
  const staged = await stagedEntries(journal, site.id);
  const [present, held] = await Promise.all([
    readPresent(journal),
    site.id !== undefined && (isComplete || site.refusesConflicts === true)
      ? all(journal.changes.siteHoldings(site.id))
      : undefined,
  ]);
  const compared = held
    ? { ...present, declarations: claimed(present.declarations, site, held, isProtected) }
    : present;
  const expected = staged.reduce<Present>(withStaged, compared);
  // With --now, the site also commits what its strict rollouts contain.
  const continuing = staged.filter((each) => flags.now !== true || !isStrict(each));
  const earlier = await earlierRevisions(staged, site, checkout);
  const policies = await changedPolicies(journal, site, continuing, held, earlier);
  const ownNodes = [
    ...(held ?? []).flatMap((each) => ('key' in each ? [] : nodesIn(each.scope))),
    ...staged
      .flatMap(({ change, policy_ref }) => (policy_ref === site.id ? (change?.moves ?? []) : []))
      .flatMap(({ nodes }) => nodes),
  ];
  const options = {
    prune,
    keptSecrets: new Set(files.absent.keys()),
    ...((prune || isComplete) && { ownGroups: await ownGroups(journal, site, present) }),
    ...(isComplete && { ownNodes: new Set(ownNodes) }),
  };

  const intent =
    site.isWhole === true || checkout?.version.git_commit !== undefined ? checkout?.version : undefined;
  const isFirst =
    expected.declarations.length + expected.assignments.size + policies.length === 0 &&
    !isProtected &&
    intent?.git_commit === undefined;
  const ask = async (plan: Plan): ReturnType<typeof replacedBy> =>
    isFirst ? [] : replacedBy(journal, { ...plan, policies: policies.map(({ changed }) => changed) });

  const planOfSite = (): Plan => {
    const plan = planSite(site, expected, options);
    if (staged.length === 0) return plan;
    const overtaken =
      continuing.length < staged.length
        ? [planSite(site, continuing.reduce<Present>(withStaged, compared), options)]
        : [];
    return joinedPlan([withdrawals(site, compared, expected, earlier), ...overtaken, plan], present);
  };
  let wanted = planOfSite();
  let replaced = await ask(wanted);
  const warnings: string[] = [];
  for (const hash of flags.restoreSecrets === true
    ? []
    : replaced.flatMap(({ old_secrets }) => old_secrets)) {
    const source = files.sourceOf(hash);
    if (source === undefined) continue;
    options.keptSecrets.add(hash);
    warnings.push(
      `${source} is an old secret, so the journal keeps the newer one: delete your copy, or pass --restore-secrets`,
    );
  }
  if (options.keptSecrets.size > files.absent.size) {
    wanted = planOfSite();
    replaced = await ask(wanted);
  }
  const open = flags.queue === true ? [] : staged.map(({ sequence }) => sequence);
  warnings.push(...checkSecrets(wanted, files, options.keptSecrets, flags));

  const base = isProtected && replaced.length > 0 ? Math.min(...replaced.map((each) => each.base)) : -1;
  const running = staged.length === 0 ? [] : rolloutsWith(staged, planSite(site, compared, options), wanted);
  const underWay = staged.flatMap(({ change, sequence }) =>
    change && running.includes(sequence) ? [...partsOf(change)] : [],
  );
  return {
    ...{ present, wanted, policies, running, warnings },
    overrides: (plan) =>
      overrideWarnings(
        staged.reduce<Present>(withStaged, present),
        { ...plan, parts: [...underWay, ...plan.parts] },
        site,
      ),
    whole: (plan) => ({
      ...wholeSite(site, expected, options, plan),
      policies: wantedFields(site, policies),
    }),
    turnedDown: replaced.flatMap(({ turned_down = [] }) => turned_down),
    // Without an ID, the site's own entries look like those of other commands.
    conflicts: async (part) =>
      flags.overwrite === true || site.id === undefined
        ? []
        : checkConflicts(
            part === undefined ? replaced : await replacedBy(journal, part),
            site,
            checkout,
            open,
          ),
    intent: base < 0 ? intent : { ...intent, base },
    notes: prune || isComplete ? [] : leftoverNotes(site, expected, wanted),
  };
}

/**
 * Returns the declarations for a site that tracks its own values. A manual value counts as undeclared, so the site adopts it once it has
 * the same one. A protected site is compared with what follows a TTL, so a temporary change stays in effect.
 */
function claimed(
  declarations: readonly Declaration[],
  { id = '' }: Site,
  held: readonly Holding[],
  isProtected: boolean,
): readonly Declaration[] {
  const overridden = new Set(
    held.flatMap((each) =>
      'key' in each ? `${formatScope(each.scope)} ${nameOfKey(each.kind, each.key)}` : [],
    ),
  );
  return declarations.flatMap((declaration): Declaration | readonly never[] => {
    if (declaration.site !== undefined) return declaration;
    const { lasting, ...each } = { ...declaration, ...(overridden.has(nameOf(declaration)) && { site: id }) };
    if (lasting === undefined || !isProtected) return { ...each, kept: true };
    return lasting.action === 'Unset' ? [] : { ...each, item: lasting };
  });
}

/** Keeps these secrets from being uploaded. Throws if the journal has nothing in their place. A plan returns warnings instead. */
function checkSecrets(
  { parts }: Plan,
  files: NewFiles,
  kept: ReadonlySet<string>,
  { dryRun }: PlanFlags,
): readonly string[] {
  const needed = new Map(parts.flatMap(({ delta }) => delta.files).map(({ key, value }) => [value, key]));
  return [...kept].flatMap((hash) => {
    const [key, source] = [needed.get(hash), files.absent.get(hash)];
    if (key === undefined) {
      files.forget(hash);
      return [];
    }
    const problem = `${inSiteWords(key)}: ${source === undefined ? 'your copy is an old secret: provide the current one for this change, or pass --restore-secrets' : `${source} does not exist, and the journal has no secret to keep: provide the file for this change`}`;
    if (dryRun !== true) throw new CliError('usage', problem);
    return [problem];
  });
}
