import { LargeList } from '../log/large.ts';
import { defaultPolicy } from '../parse/policy.ts';
import type { EntrySeq, VClusterId, VClusterPolicy } from '../types.ts';

interface PolicyRecord {
  readonly policy: VClusterPolicy;
  readonly sequence: EntrySeq;
}

/** J6: one policy per virtual cluster. The table follows from the PolicyUpdate entries. */
export class PolicyTable {
  readonly #records = new Map<VClusterId, PolicyRecord>();
  readonly #history = new Map<VClusterId, LargeList<EntrySeq>>();
  /** Virtual clusters whose policy requires a second person, in the order in which they started to. */
  readonly #twoPersons = new Set<VClusterId>();
  /** The waves that virtual clusters require. */
  readonly requiredRollouts = new Map<VClusterId, string>();
  readonly #defaults = new Map<VClusterId, VClusterPolicy>();

  /** Returns the present policy. */
  get(vclusterId: VClusterId): VClusterPolicy {
    const stored = this.#records.get(vclusterId);
    if (stored !== undefined) return stored.policy;
    let policy = this.#defaults.get(vclusterId);
    if (policy === undefined) {
      policy = defaultPolicy(vclusterId);
      if (this.#defaults.size >= DEFAULTS_KEPT) this.#defaults.clear();
      this.#defaults.set(vclusterId, policy);
    }
    return policy;
  }

  /** Returns the sequence of the entry that set the present policy. */
  version(vclusterId: VClusterId): EntrySeq | undefined {
    return this.#records.get(vclusterId)?.sequence;
  }

  /** Returns the sequences of all entries that set a policy, in ascending order. */
  history(vclusterId: VClusterId): readonly EntrySeq[] {
    return [...(this.#history.get(vclusterId)?.from(0) ?? [])];
  }

  /** Returns all stored policies. */
  stored(): Iterable<VClusterPolicy> {
    return [...this.#records.values()].map((record) => record.policy);
  }

  /** Virtual clusters whose policy requires a second person. Every entry reads this set, and it is usually empty. */
  get twoPersons(): ReadonlySet<VClusterId> {
    return this.#twoPersons;
  }

  set(policy: VClusterPolicy, sequence: EntrySeq): void {
    this.#records.set(policy.vcluster_id, { policy, sequence });
    if (!policy.two_person_approval) this.#twoPersons.delete(policy.vcluster_id);
    else this.#twoPersons.add(policy.vcluster_id);
    if (policy.required_rollout === undefined) this.requiredRollouts.delete(policy.vcluster_id);
    else this.requiredRollouts.set(policy.vcluster_id, policy.required_rollout);
    const history = this.#history.get(policy.vcluster_id);
    if (history === undefined) this.#history.set(policy.vcluster_id, new LargeList([sequence]));
    else history.push(sequence);
  }
}

/** Limits the memory for default policies of virtual clusters that do not exist. */
const DEFAULTS_KEPT = 4096;
