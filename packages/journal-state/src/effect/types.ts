/** The description of what a change does. The server computes it, and the command line and the console display it. */
import type { Decision, DeltaItem, DeltaKind, EntrySeq, Timestamp, VClusterId } from '../types.ts';
import type { RolloutPlan, RolloutStatus } from '../rollout-types.ts';
import type { ReplacedRollout } from '../submission-types.ts';

/** Compute nodes as a host list. A very long list is cut, and then ends with `…`. */
export interface Hosts {
  readonly nodes: string;
  readonly node_count: number;
}

/** The change of one key. For a template with another output, `value` and `previous` can be equal. */
export interface ItemEffect extends DeltaItem {
  readonly kind: DeltaKind;
  /** The lines of a unified diff. It has only the changed lines if the nodes differ in the lines around them. */
  readonly diff?: readonly string[];
  /** Why the diff is missing or incomplete. */
  readonly note?: string;
  /** Why the nodes do not get this file. */
  readonly left_out?: string;
  /** Only the declaration changes. The value in effect stays. */
  readonly same_value?: true;
}

/** Changes that exactly these nodes have in common. A node can be in several parts. */
export interface EffectPart extends Hosts {
  /** Set for values of a scope that reach no node, and for a comparison of scopes. */
  readonly scope?: string;
  readonly items: readonly ItemEffect[];
}

/** What running nodes do, or need. */
export interface NodeAction extends Hosts {
  readonly action: 'reboot' | 'reload' | 'restart' | 'run' | 'start' | 'stop';
  /** The unit. For `reboot`, the kind and the key that need it. For `run`, the command as a JSON list, and when it runs. */
  readonly name: string;
}

export interface PolicyChange {
  readonly vcluster_id: VClusterId;
  readonly field: string;
  readonly from: unknown;
  readonly to: unknown;
}

export interface MoveEffect extends Hosts {
  readonly from: VClusterId | null;
  readonly to: VClusterId | null;
  readonly removed?: true;
}

export interface GroupEffect {
  readonly name: string;
  readonly joining: Hosts;
  readonly leaving: Hosts;
  readonly removed?: true;
  readonly order?: { readonly from: number; readonly to: number };
}

/** The decision about a request, and the entry that records it. */
export interface DecisionEffect extends Decision {
  readonly sequence: EntrySeq;
  readonly timestamp: Timestamp;
}

/** What has become of a rollout. It lists the nodes whose waves have begun. */
export interface RolloutEffect extends Hosts, Pick<RolloutStatus, 'ended_by' | 'name' | 'state'> {}

/** What the policy makes of packages, what an undo cannot take back, or what some nodes cannot carry out. */
interface EffectNote extends Hosts {
  readonly topic: 'policy' | 'reboot' | 'rollout' | 'undo' | 'unsupported';
  readonly text: string;
}

/** How a proposed change would reach its nodes. @internal */
export interface ChangeDelivery {
  /** The policy `rollout` applies, so the options of a rollout need no `--rollout`. */
  readonly has_policy: boolean;
  /** The rolling plan to start. */
  readonly plan?: RolloutPlan;
  /** Why the plan cannot work. */
  readonly refusal?: string;
  /** What the author should know about a plain commit. */
  readonly note?: string;
  /** The uncommitted rollout that already contains the whole change. */
  readonly already_in?: number;
}

/** The nodes are those whose configuration or files change. */
export interface Effect extends Hosts {
  readonly policy: readonly PolicyChange[];
  readonly moves: readonly MoveEffect[];
  readonly groups: readonly GroupEffect[];
  /** The part with the most nodes comes first. */
  readonly parts: readonly EffectPart[];
  readonly actions: readonly NodeAction[];
  readonly notes?: readonly EffectNote[];
  /** What the description lacks because of its limits, with the nodes that it concerns. */
  readonly omitted: readonly (Hosts & { readonly what: string })[];
  /** The caller cannot read everything. Nodes of other virtual clusters are missing, also in the output of templates. */
  readonly restricted?: true;
  /** For a request that was decided, and for the entry of the decision. */
  readonly decision?: DecisionEffect;
  /** For the start of a rollout, and for the request for it. The rest describes its whole change. */
  readonly rollout?: RolloutEffect;
  /** For a change that is not made yet: the open rollouts whose values it replaces. */
  readonly replaces?: readonly ReplacedRollout[];
  /** @internal */
  readonly delivery?: ChangeDelivery;
}
