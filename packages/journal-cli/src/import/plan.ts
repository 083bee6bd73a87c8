/** Plans an import like a site. */
import type { VClusterId } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { NewFiles, type MissingFile } from '@pact-journal/site-config/internal/files';
import { Omissions, siteOf, type Wanted } from '@pact-journal/site-config/internal/import';
import { planSite, type Rehearsal } from '@pact-journal/site-config/internal/plan';
import { checkReadable, knownVClusters } from '../input/unknown-vcluster.ts';
import { keepSecrets } from '../input/kept-secrets.ts';
import { stepsOf, type CommitReason } from '../site/commit-plan.ts';
import type { WayFlags } from '../site/carry-out.ts';
import { checkRehearsal, rehearseOn, type RehearsalFlags } from '../site/omissions.ts';
import { readPresent } from '../site/present.ts';
import { planRequests, type DryRun, type Step } from '../site/requests.ts';
import { unlessDenied } from '../connection/endpoint-errors.ts';

export interface ImportPlan {
  /** Virtual clusters that do not exist yet. */
  readonly created: readonly VClusterId[];
  readonly rehearsal: Rehearsal;
  readonly steps: readonly Step[];
  /** The values of the variables. */
  readonly files: NewFiles;
  readonly contents: readonly MissingFile[];
  readonly planned: DryRun;
  /** What this journal cannot take. */
  readonly omitted: Omissions;
}

/** Throws if the journal would refuse the import. `name` is the file. */
export async function planImport(
  journal: JournalClient,
  wanted: Wanted,
  {
    name,
    reason,
    flags,
  }: {
    readonly name: string;
    readonly reason: CommitReason;
    readonly flags: RehearsalFlags & WayFlags & { readonly plan?: boolean };
  },
): Promise<ImportPlan> {
  const [known, present] = await Promise.all([knownVClusters(journal), readPresent(journal)]);
  const created = [...wanted.vclusters.keys()].filter((vcluster) => !known.includes(vcluster));
  for (const vcluster of created) await checkReadable(journal, vcluster);
  const attempt = async (withGroups: boolean): Promise<ImportPlan> => {
    const [files, omitted] = [new NewFiles(), new Omissions()];
    const site = siteOf(wanted, present, {
      name,
      files,
      omitted,
      withGroups,
      force: flags.force === true,
    });
    const plan = planSite(site, present, { prune: false });
    const keeping = keepSecrets(journal, files, plan);
    await (flags.plan === true ? unlessDenied(keeping) : keeping);
    const rehearsal = await rehearseOn(journal, present, plan, files);
    checkRehearsal(rehearsal, flags);
    // A viewer can see the plan, but cannot ask which contents the journal has.
    const contents =
      (await unlessDenied(files.missing(journal))) ??
      (await files.missing({ missingContents: (hashes) => Promise.resolve(hashes) }));
    const steps = stepsOf(rehearsal.plan, reason);
    const planned = await planRequests(
      journal,
      { ...flags, dryRun: flags.plan === true },
      { steps, contents },
    );
    return { contents, created, planned, rehearsal, steps, omitted, files };
  };
  // The administrator of a virtual cluster can import its nodes without the right to create groups.
  return (await unlessDenied(attempt(true))) ?? attempt(false);
}
