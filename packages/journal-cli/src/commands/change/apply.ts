/** `pact-journal apply`: makes the journal declare what a site says, for workflows with Git. */
import { nodesIn, scopeOfNodes, type EntryScope } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import { checkWellFormed, NewFiles, type Site } from '@pact-journal/site-config/internal/files';
import type { Plan } from '@pact-journal/site-config/internal/plan';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { keepSecrets } from '../../input/kept-secrets.ts';
import { checkPatterns } from '../../input/known-nodes.ts';
import { addCreateOption, checkNewNames, type CreateFlags } from '../../input/new-names.ts';
import { NEEDS_APPROVAL, previewOfPlan, printPreview } from '../../output/preview.ts';
import { counted } from '../../output/tables.ts';
import { stepsOf } from '../../site/commit-plan.ts';
import { checkRehearsal, rehearseOn, reportRehearsal } from '../../site/omissions.ts';
import { checkoutOf } from '../../site/checkout.ts';
import { policyRightWarnings } from '../../site/policies.ts';
import { addSiteOptions, siteAt, type SiteFlags } from '../../site/read-site.ts';
import { ignoredLosses } from '../../site/sender.ts';
import { touchesEmergency } from '../../site/temporary.ts';
import { addWayOptions, carryOut, wordsOf, type WayFlags } from '../../site/carry-out.ts';
import { inSiteWords, replacementWords } from '@pact-journal/journal-state/internal/effect';
import { printPlan, printShortPlan } from '../../output/plan.ts';
import { sitePlanOf, type PlanFlags } from '../../site/site-plan.ts';
import { gitVersionOf } from '@pact-journal/journal-state/internal/commands';
import { rolloutName } from '@pact-journal/journal-state/internal/rollouts';
import {
  acceptedLossesIn,
  SIGN_NAMES_MAX,
  withAcceptedLosses,
} from '@pact-journal/journal-state/internal/signs';
import { planRequests } from '../../site/requests.ts';
import {
  checkNoAccessLeftOut,
  checkRest,
  checkRolledOut,
  hasRest,
  repetitionIn,
  repetitionWarnings,
} from '../../site/turned-down.ts';
import { parseCount } from '../../input/parse.ts';
import { checkSiteAccessRemoved } from '../../site/kept-access.ts';
import { confirmSite } from '../../site/confirm-site.ts';

interface ApplyFlags extends CreateFlags, PlanFlags, SiteFlags, WayFlags {
  readonly file?: string;
  readonly full?: boolean;
  readonly repeat?: readonly (number | 'all')[];
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('apply')
    .description(
      'Commit what a site declares and the journal does not, as one change. A site file has the tables [global], [vclusters.NAME], ' +
        '[groups.NAME] and [nodes."n[001-512]"], with one table per kind in each. Files of the Rust journal with [vcluster.NAME.sysctl] work too.',
    )
    .argument('[site]', 'site file, or a directory with site.toml; - reads standard input')
    .option('-f, --file <file>', 'the same')
    .option('--overwrite', 'replace newer changes that the site does not contain')
    .option('--restore-secrets', 'let an earlier version of a secret file replace the present one')
    .option(
      '--repeat <change>',
      'commit the values of a reverted or rolled-back change again, even without a rollout; repeatable, or all',
      (text, earlier: ApplyFlags['repeat'] = []) => [
        ...earlier,
        text === 'all' ? ('all' as const) : parseCount('--repeat', 0)(text),
      ],
    )
    .option('--full', 'list every item that changes, not only a summary')
    .option(
      '--prune',
      'also remove what was deleted from the site, and other keys of the kinds that a scope has in it',
    );
  addWayOptions(
    addCreateOption(addSiteOptions(command)),
    'only show the changes; exit with 6 if there are any',
  );
  command.action(async (named: string | undefined, flags: ApplyFlags) => {
    const files = new NewFiles({ ...flags, allowAbsent: true });
    const site = await siteAt(context, onlyFile(named, flags.file), files, flags);
    await withJournal(context, (journal) => apply(context, journal, site, files, flags));
  });
}

function onlyFile(...given: readonly (string | undefined)[]): string {
  const [file, other] = given.filter((path) => path !== undefined);
  if (file !== undefined && other === undefined) return file;
  throw new CliError('usage', 'pass one site file: pact-journal apply site.toml');
}

export async function apply(
  context: CliContext,
  journal: JournalClient,
  site: Site,
  files: NewFiles,
  flags: ApplyFlags,
): Promise<void> {
  const checkout =
    site.file === undefined
      ? undefined
      : await checkoutOf(site.file, files.sources.keys(), (text) => context.out.warn(text));
  const {
    intent,
    policies,
    present,
    running,
    turnedDown,
    wanted: asked,
    ...remarks
  } = await sitePlanOf(journal, site, files, flags, checkout);
  const changed = policies.map((each) => each.changed);
  // Loading the site has only warned of some mistakes, because the journal can already have those items.
  for (const { delta } of flags.force === true ? [] : asked.parts) checkWellFormed(delta);
  await checkNames(journal, asked, flags);
  // Scripts can set a policy before its virtual cluster has nodes, so only a site that opts in is refused.
  const withPolicy = changed.flatMap(({ vcluster_id: VCluster }) =>
    asked.moves.some(({ to }) => to === VCluster) ? [] : { VCluster },
  );
  await checkNewNames(journal, withPolicy, flags).catch((error: unknown) => {
    if (site.refusesConflicts === true || !(error instanceof CliError)) throw error;
    context.out.warn(error.message);
  });
  // Unchanged files count too: a site need not state that a file has become secret.
  const declared = present.declarations.filter(({ kind }) => kind === 'files');
  for (const note of await keepSecrets(journal, files, asked, declared)) context.out.warn(note);
  const whole = await rehearseOn(journal, present, asked, files);
  const contents = await files.checked(journal);
  context.out.contents.add(contents);
  const repetition = await repetitionIn(
    { ...whole.plan, policies: changed },
    turnedDown,
    flags.repeat ?? [],
    context.out.contents,
  );
  const leftOut = flags.now === true ? repetition : undefined;
  // If nothing is left, a stale checkout is the better explanation.
  const conflicts = await remarks.conflicts(leftOut && hasRest(leftOut) ? leftOut.rest : undefined);
  if (leftOut !== undefined) checkRest(leftOut);
  const { policies: restOfPolicies = changed, ...wanted } = leftOut?.rest ?? asked;
  const rehearsal = leftOut === undefined ? whole : await rehearseOn(journal, present, wanted, files);
  checkRehearsal(rehearsal, flags);
  const plan = { ...rehearsal.plan, policies: restOfPolicies };
  const scopes = wanted.parts.length + wanted.groups.length + wanted.moves.length;
  const way = withLossesOf(site, flags);
  const steps = stepsOf(
    plan,
    { ...wordsOf(way), intent, policyRef: site.id },
    await touchesEmergency(journal, wanted, present),
  );
  const planned = await planRequests(journal, way, { steps, contents });
  if (repetition !== undefined && leftOut === undefined) checkRolledOut(repetition, planned);

  // The journal can have the hash of a file, but not its content. It does not tell everyone which secrets it has.
  const missing = contents.filter(({ secret, isPublic }) => (secret === true) === isPublic);
  const effect = scopes > 0 ? planned.effect : undefined;
  const items = effect?.parts.flatMap((part) => part.items) ?? [];
  const shown = new Set(
    [...items, ...rehearsal.shown.flatMap(({ delta }) => delta.files)].map(({ key }) => key),
  );
  const overrides = remarks.overrides(rehearsal.plan);
  const unchanged =
    overrides.length === 0
      ? 'nothing to change'
      : 'nothing to commit, but other values override the site on some nodes';
  const warnings = [
    ...remarks.warnings,
    ...conflicts,
    ...repetitionWarnings(repetition, leftOut !== undefined),
    ...(flags.dryRun === true && policies.length > 0 ? await policyRightWarnings(journal) : []),
    ...overrides,
    ...running.flatMap((sequence) => ignoredLosses(flags.message, sequence)),
    ...(flags.now === true ? running : [])
      .map(rolloutName)
      .map(
        (name) =>
          `--now does not speed up ${name}: run "pact-journal rollout abort ${name}" and apply again with --repeat, or use "set" with --now for one item`,
      ),
  ];
  const notes = [
    ...new Set(policies.flatMap((each) => each.notes)),
    ...missing.flatMap(({ path, isPublic }) => {
      if (isPublic) return [`the content of ${inSiteWords(path)} becomes secret`];
      return shown.has(path) ? [] : [`new content of ${inSiteWords(path)}`];
    }),
    ...running.map(
      (sequence) => `${steps.length === 0 ? '' : 'other changes are '}already in ${rolloutName(sequence)}`,
    ),
    ...(steps.length + missing.length + policies.length + running.length === 0 ? [unchanged] : []),
    ...(steps.length > 0 && site.acceptedLosses?.length
      ? [`accepts the loss of ${site.acceptedLosses.join(', ')}`]
      : []),
    ...(scopes === 0 ? (planned.effect?.replaces ?? []).map(replacementWords) : []),
    ...remarks.notes,
    ...(flags.markdown === true ? warnings : []),
    ...((planned.isWaiting || policies.some(({ present: now }) => now.two_person_approval)) &&
    flags.dryRun === true
      ? [NEEDS_APPROVAL]
      : []),
  ];
  const print: typeof printShortPlan =
    flags.full === true
      ? (out, plan) => printPlan(out, plan, Infinity)
      : flags.dryRun === true
        ? printPlan
        : printShortPlan;
  await printPreview(
    context,
    flags,
    previewOfPlan(context, { ...wanted, parts: rehearsal.shown }, effect, notes, print),
  );
  if (flags.markdown !== true) for (const warning of warnings) context.out.warn(warning);
  reportRehearsal(context, rehearsal, flags);
  await carryOut(context, journal, way, {
    planned,
    contents,
    waitsForAll: running.length === 0,
    running,
    finish: async (receipts) => {
      if (site.id === undefined) return;
      await confirmSite(context, journal, {
        id: site.id,
        author: wordsOf(flags).author,
        whole: () => remarks.whole(whole.plan),
        gitVersion: intent && gitVersionOf({ intent }),
        change: receipts.findLast(({ index }) => index !== undefined)?.sequence,
      });
    },
    steps,
    commit: (sender) => sender.sendAll(steps, false),
    plan: () => {
      if (scopes > 0) throw new CliError('changes', `${counted(scopes, 'scopes')} would change`);
      if (policies.length > 0) throw new CliError('changes', 'a policy would change');
      if (missing.length > 0)
        throw new CliError('changes', `${counted(missing.length, 'contents')} would be stored`);
    },
  });
  if (flags.dryRun === true) return;
  if (leftOut !== undefined) checkNoAccessLeftOut(leftOut);
  if ((flags.wait ?? flags.waitTimeout) !== undefined && site.id !== undefined)
    await checkSiteAccessRemoved(journal, site.id);
}

function withLossesOf({ acceptedLosses = [] }: Site, flags: ApplyFlags): ApplyFlags {
  if (acceptedLosses.length === 0) return flags;
  const given = acceptedLossesIn(flags.message);
  const names = [...new Set([...given, ...acceptedLosses])];
  if (names.length > SIGN_NAMES_MAX)
    throw new CliError(
      'usage',
      `accept_loss: at most ${String(SIGN_NAMES_MAX)} names: a kind alone accepts all of it`,
    );
  const text =
    given.length === 0 ? flags.message : flags.message?.slice(0, flags.message.lastIndexOf('[')).trimEnd();
  return { ...flags, message: withAcceptedLosses(text, names) };
}

/** A site that assigns nodes introduces their names. Other new names are probably misspelled. */
async function checkNames(
  journal: JournalClient,
  { groups, moves, parts }: Plan,
  flags: CreateFlags,
): Promise<void> {
  const assigned = new Set(moves.flatMap(({ nodes }) => nodes));
  const named = [
    ...groups.flatMap(({ nodes }) => nodes ?? []),
    ...parts.flatMap(({ scope }) => nodesIn(scope)),
  ];
  await checkPatterns(journal, [...assigned, ...named]);
  const nodes = named.filter((node) => !assigned.has(node));
  const vclusters = parts.flatMap(({ scope }): readonly EntryScope[] =>
    scope !== 'Global' && 'VCluster' in scope && !moves.some(({ to }) => to === scope.VCluster)
      ? [scope]
      : [],
  );
  await checkNewNames(journal, nodes.length === 0 ? vclusters : [...vclusters, scopeOfNodes(nodes)], flags);
}
