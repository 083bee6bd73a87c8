/** `pact-journal check`: validates a site without a server. */
import type { Command } from 'commander';
import { NewFiles } from '@pact-journal/site-config/internal/files';
import { NOTHING_PRESENT, planSite, rehearse, type Plan } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { formatCount } from '../../output/tables.ts';
import { checkRehearsal, located, warnOfOmissions } from '../../site/omissions.ts';
import { addSiteOptions, siteAt, type SiteFlags } from '../../site/read-site.ts';

interface CheckFlags extends SiteFlags {
  readonly strict?: boolean;
  readonly managePackages?: boolean;
}

/** An empty name stands for a virtual cluster that the site does not name. */
function vclustersOf({ groups, moves }: Plan, scope: Plan['parts'][number]['scope']): readonly string[] {
  if (scope !== 'Global' && 'VCluster' in scope) return [scope.VCluster];
  const own = new Set<string>(
    scope === 'Global'
      ? []
      : 'Node' in scope
        ? [scope.Node]
        : groups.find(({ name }) => name === scope.Group)?.nodes,
  );
  const reached = moves.filter(({ nodes }) => own.size === 0 || nodes.some((node) => own.has(node)));
  return reached.length === 0 ? [''] : reached.map(({ to }) => to ?? '');
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('check')
    .description(
      'Check a site without a server, for example in a pull request. It applies the site to an empty journal in memory, and warns of items that a node would not get.',
    )
    .argument('<site>', 'site file, or a directory with site.toml; - reads standard input')
    .option('--strict', 'fail if a node with pact-node would not get an item')
    .option('--manage-packages', 'assume that the policy lets nodes install and remove packages');
  addSiteOptions(command).action(async (path: string, flags: CheckFlags) => {
    const files = new NewFiles({ ...flags, allowAbsent: true });
    const site = await siteAt(context, path, files, flags);
    await files.checked({ missingContents: (hashes) => Promise.resolve(hashes) });
    const plan = planSite(site, NOTHING_PRESENT, { prune: false });
    const rehearsal = await located(rehearse(NOTHING_PRESENT, plan, files.contents), files);
    checkRehearsal(rehearsal, flags);
    for (const objection of rehearsal.objections) context.out.warn(objection);
    const lost = rehearsal.omissions.filter(({ kind }) => kind !== 'packages');
    warnOfOmissions(context, flags.strict === true ? lost : rehearsal.omissions, flags.strict);
    const compares = (vcluster: string): boolean =>
      !Object.entries(site.policies?.get(vcluster) ?? {}).some(
        ([field, is]) => field === 'manage_packages' && is,
      );
    const onlyCompares =
      flags.managePackages !== true &&
      plan.parts.some(
        ({ scope, delta }) => delta.packages.length > 0 && vclustersOf(plan, scope).some(compares),
      );
    if (onlyCompares)
      context.out.warn(
        'packages are only compared, unless the policy has manage_packages: declare it, or pass --manage-packages',
      );
    if (!context.globals.json)
      for (const source of files.absent.values())
        context.out.note(`not checked: the secret ${source} does not exist`);
    const counts = {
      nodes: plan.moves.reduce((sum, { nodes }) => sum + nodes.length, 0),
      groups: plan.groups.length,
      contents: files.contents.size,
    };
    if (context.globals.json) context.out.json({ ...counts, left_out: rehearsal.omissions });
    if (flags.strict === true && (onlyCompares || lost.length > 0))
      throw new CliError('refused', `${path}: some items would not reach their nodes: see the warnings`);
    if (!context.globals.json)
      context.out.line(
        `${path} is valid (${Object.entries(counts)
          .map(([what, count]) => `${what}: ${formatCount(count)}`)
          .join(', ')})`,
      );
  });
}
