/** A journal in memory that takes a site like `pact-journal apply` on a server. */
import { parsePolicy, type VClusterPolicy } from '@pact-journal/journal-state';
import { fileTargets } from '@pact-journal/journal-state/internal/commands';
import { policyChanges } from '@pact-journal/journal-state/internal/effect';
import { SiteConfigError } from '../errors.ts';
import type { NewFiles } from '../input/new-files.ts';
import type { Site } from '../site.ts';
import { AUTHOR, Draft, type KnownContent } from './draft.ts';
import { planSite } from './plan-site.ts';
import { NOTHING_PRESENT, type Plan } from './present.ts';
import { rehearse } from './rehearse.ts';

export class SiteJournal extends Draft {
  readonly #contents: Map<string, KnownContent>;
  /** The rules do not get these fields, because a test has no second person and no nodes for a rollout. */
  readonly #gates = new Map<string, Partial<VClusterPolicy>>();

  constructor(contents = new Map<string, KnownContent>()) {
    super(NOTHING_PRESENT, contents);
    this.#contents = contents;
  }

  override policy(vcluster: string): VClusterPolicy {
    return { ...super.policy(vcluster), ...this.#gates.get(vcluster) };
  }

  /** Rejects with a `SiteConfigError`. */
  async applySite(site: Site, files: NewFiles): Promise<void> {
    const present = {
      declarations: [...this.declarations(), ...this.nodeGroups.declarations()],
      assignments: new Map(this.inventory.nodes().map((node) => [node, this.assignment(node) ?? null])),
      groups: [...this.groups()],
    };
    const wanted = planSite(site, present, { prune: false });
    this.#keepSecrets(wanted, files);
    const added = await files.checkedForSecrets({
      missingContents: async (hashes) => hashes.filter((hash) => !this.#contents.has(hash)),
    });
    const contents = new Map<string, KnownContent>([
      ...this.#contents,
      ...added.map((each) => [each.hash, each] as const),
    ]);
    const { plan, objections } = rehearse(present, wanted, contents);
    if (objections.length > 0) throw new SiteConfigError('refused', objections.join('; '));
    for (const [vcluster, fields] of site.policies ?? []) this.#setPolicy(vcluster, fields);
    for (const { hash, content, secret } of added) {
      const data = Buffer.from(content).toString('base64');
      this.execute({ type: 'StoreContent', author: AUTHOR, data, ...(secret === true && { secret }) });
      this.#contents.set(hash, { content, secret: secret === true || this.contentAccess(hash) === 'secret' });
    }
    this.commit(plan);
  }

  #setPolicy(vcluster_id: string, fields: object): void {
    const present = this.policy(vcluster_id);
    const isGiven = present.policy_id === `${vcluster_id}@${this.policyHistory(vcluster_id).at(-1)}`;
    const wanted = parsePolicy({ ...present, ...(isGiven && { policy_id: '' }), ...fields });
    if (policyChanges(present, wanted).length === 0) return;
    const { two_person_approval, required_rollout, ...others } = wanted;
    const policy = { ...others, two_person_approval: false };
    this.execute({ type: 'SetPolicy', author: AUTHOR, vcluster_id, policy });
    this.#gates.set(vcluster_id, { two_person_approval, ...(required_rollout && { required_rollout }) });
  }

  /** A content that replaces or overrides a secret is secret too. */
  #keepSecrets(plan: Plan, files: NewFiles): void {
    const targets = fileTargets(plan, (_, hash) => (files.contents.get(hash)?.content.length ?? 0) > 0);
    const secrets = targets.filter(({ hash }) => files.contents.get(hash)?.secret === true);
    const judge = this.secrets.secrecy.judge(secrets);
    for (const target of targets.filter((each) => !secrets.includes(each))) {
      const { hash, path } = target;
      const verdict = judge(target);
      const isOpen = verdict === 'unclear' || (verdict === 'secret' && this.contentAccess(hash) === 'public');
      if (isOpen && files.contents.get(hash)?.notSecret !== true)
        throw new SiteConfigError(
          'refused',
          `${path} is a secret elsewhere: add secret = true or secret = false`,
        );
      files.noteVerdict(hash, verdict !== 'public');
    }
  }
}
