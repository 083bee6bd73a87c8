/** The parts of a change that the journal merges at its commit. */
import type { VClusterId } from './basic-types.ts';

/** What the author of a change meant, and where the change comes from. */
export interface Intent {
  /** The newest entry that the author has seen. The change is refused if it would overwrite a later one. */
  readonly base?: number;
  /** A hash of the host and the directory of the site. */
  readonly checkout?: string;
  /** The site had changes that were not committed to Git. */
  readonly dirty?: true;
  /** The abbreviated Git hashes of the files with those changes. */
  readonly edits?: readonly string[];
  /** Only these fields of the account or the policy change. */
  readonly fields?: readonly string[];
  readonly git_commit?: string;
  /** The site that has set a policy. Other entries have it in `policy_ref`. */
  readonly site?: string;
}

/** Some fields of a policy. The others keep their values. */
export interface PolicyFields {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly vcluster_id: VClusterId;
}
