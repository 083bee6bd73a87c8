/** What the manual says about scopes, moves, groups and policies, computed from the output of `log --json`. It imports nothing. */

type Scope =
  | 'Global'
  | {
      readonly VCluster?: string;
      readonly Group?: string;
      readonly Node?: string;
      readonly Nodes?: readonly string[];
    };
type Delta = Readonly<
  Record<string, readonly { readonly action: string; readonly key: string; readonly value: string | null }[]>
>;

interface Group {
  readonly name: string;
  /** `null` removes the group. Its name keeps the order. */
  readonly nodes: readonly string[] | null;
  readonly order?: number;
}

export interface Policy {
  readonly two_person_approval?: boolean;
  readonly required_rollout?: string | null;
}

export interface Entry {
  readonly sequence: number;
  readonly hash: string;
  readonly entry_type: string;
  readonly parent: number | null;
  readonly scope: Scope;
  readonly state_delta: Delta | null;
  readonly author: { readonly principal: string };
  readonly timestamp: string;
  readonly ttl_seconds: number | null;
  readonly message?: string;
  /** Commits from a node have their message here. */
  readonly policy_ref: string | null;
  readonly expires?: number;
  readonly proposal?: object;
  readonly policy?: Policy;
  readonly group?: Group;
  readonly assignment?: { readonly to: string | null; readonly removed?: true };
  readonly decision?: {
    readonly outcome: string;
    readonly pending: number;
    readonly by: { readonly principal: string };
  };
  readonly rollout?: {
    readonly step: string;
    readonly id?: number;
    /** Only an `apply` without changes acknowledges with this. */
    readonly revision?: string;
    readonly wanted?: string;
    /** Nodes can keep the values after this step. */
    readonly kept?: string;
    readonly failures?: readonly { readonly nodes: readonly string[] }[];
  };
  readonly change?: {
    readonly undoes?: number;
    readonly groups: readonly Group[];
    readonly moves: readonly { readonly nodes: readonly string[]; readonly to: string | null }[];
    readonly values: readonly {
      readonly scope: Scope;
      readonly state_delta: Delta;
      readonly node_values?: unknown;
    }[];
    /** Some of the values last only until a wider scope changes them. */
    readonly restores?: number;
  };
}

/** The model does not follow `rollback --to` and the end of a TTL. Their scopes have this value for each key, until a commit sets or unsets it. */
export const UNKNOWN = Symbol('unknown');
/** `null` declares that there is no such item. */
type Value = string | null | undefined | typeof UNKNOWN;

const nodesOf = (scope: Scope): readonly string[] =>
  scope === 'Global' ? [] : (scope.Nodes ?? (scope.Node === undefined ? [] : [scope.Node]));

/** Returns scopes as the flags that name them. */
function flagsOf(scope: Scope): readonly string[] {
  if (scope === 'Global') return ['--global'];
  if (scope.VCluster !== undefined) return [`--vcluster=${scope.VCluster}`];
  return scope.Group === undefined
    ? nodesOf(scope).map((node) => `--node=${node}`)
    : [`--group=${scope.Group}`];
}

export const isConfiguration = ({ entry_type }: Entry): boolean =>
  ['Commit', 'Rollback', 'BootConfig', 'AutoConverge'].includes(entry_type);

export class Model {
  readonly entries: Entry[] = [];
  /** The entries that wait for a second person. */
  readonly requests = new Set<number>();
  /** The rollouts that have not ended, with the nodes of their waves. */
  readonly rollouts = new Map<number, readonly string[]>();
  /** The requests and the starts of rollouts that have ended without a commit. */
  readonly failed: number[] = [];
  readonly emergencies = new Set<string>();
  readonly #policies = new Map<string, Policy>();
  readonly #vclusters = new Map<string, string | null>();
  /** By rollout: the nodes that drain before they follow its commit or its undo. */
  readonly #invited = new Map<number, readonly string[]>();
  readonly #groups = new Map<string, Group>();
  readonly #layers = new Map<string, Map<string, Value>>();

  follow(entry: Entry): void {
    const { decision, entry_type: type, rollout, scope, sequence } = entry;
    this.entries.push(entry);
    this.#noteFailure(entry);
    if (decision !== undefined) this.requests.delete(decision.pending);
    if (type === 'PendingApproval') {
      if (entry.proposal !== undefined) this.requests.add(sequence);
    } else if (type === 'EmergencyStart') for (const flag of flagsOf(scope)) this.emergencies.add(flag);
    else if (type === 'EmergencyEnd') for (const flag of flagsOf(scope)) this.emergencies.delete(flag);
    else if (rollout !== undefined) this.#followRollout(entry, rollout.step, rollout.id ?? sequence);
    else if (type === 'Rollback' && entry.change === undefined)
      for (const flag of flagsOf(scope)) this.#layers.set(flag, new Map([['*', UNKNOWN]]));
    else if (['Commit', 'BootConfig', 'Rollback', 'PolicyUpdate'].includes(type)) this.#commit(entry);
  }

  /** Returns true if a rollout gives the node a change early, or late. */
  isStaged(node: string): boolean {
    const late = [...this.#invited].flatMap(([id, nodes]) => (this.rollouts.has(id) ? [] : nodes));
    return [...this.rollouts.values(), late].flat().includes(node);
  }

  policyOf(node: string): Policy {
    return this.#policies.get(`--vcluster=${this.#vclusters.get(node) ?? ''}`) ?? {};
  }

  /** Returns the scopes of a node, the narrowest first. */
  scopesOf(node: string): readonly string[] {
    const groups = [...this.#groups.values()]
      .filter(({ nodes }) => nodes?.includes(node))
      .sort((a, b) => (b.order ?? 0) - (a.order ?? 0) || b.name.localeCompare(a.name));
    return [
      `--node=${node}`,
      ...groups.map(({ name }) => `--group=${name}`),
      `--vcluster=${this.#vclusters.get(node) ?? ''}`,
      '--global',
    ];
  }

  /** Returns the value of `KIND KEY` in the first of these scopes that declares it. */
  valueIn(scopes: readonly string[], key: string): Value {
    return scopes
      .map((flag) => this.#layers.get(flag))
      .map((layer) => layer?.get(layer.has(key) ? key : '*'))
      .find((value) => value !== undefined);
  }

  #noteFailure({ decision, rollout }: Entry): void {
    const refused = decision?.outcome === 'approved' ? undefined : decision?.pending;
    const last = rollout?.step === 'undo' ? rollout.id : refused;
    for (let at = last; at !== undefined; at = this.entries[at]?.decision?.pending) this.failed.push(at);
  }

  /** Returns the nodes that have drained for a rollout and passed it, so that they must drain for its undo too. */
  #keepersAfter(undo: Entry, id: number): readonly string[] {
    const { groups = [], moves = [] } = this.entries[id]?.change ?? {};
    const failed = undo.rollout?.failures?.flatMap(({ nodes }) => nodes) ?? [];
    return nodesOf(undo.scope).filter((node) => {
      const steps = this.entries
        .slice(id)
        .flatMap(({ rollout, scope }) =>
          rollout?.id === id && nodesOf(scope).includes(node) ? rollout.step : [],
        );
      const hasPassed = steps.lastIndexOf('pass') > steps.lastIndexOf('aside') && !failed.includes(node);
      return groups.length + moves.length === 0 && steps.includes('enlist') && hasPassed;
    });
  }

  #followRollout(entry: Entry, step: string, id: number): void {
    const [nodes, invited = []] = [nodesOf(entry.scope), this.#invited.get(id)];
    if ((step === 'invite' || step === 'reserve') && this.rollouts.has(id))
      this.#invited.set(id, [...invited, ...nodes]);
    if (step === 'wave' || step === 'revert')
      this.#invited.set(
        id,
        invited.filter((node) => !nodes.includes(node)),
      );
    if (step === 'settle') this.#invited.delete(id);
    if (entry.rollout?.kept !== undefined && step === 'replace')
      this.#invited.set(entry.sequence, this.rollouts.get(id) ?? []);
    if (step === 'undo')
      this.#invited.set(id, entry.rollout?.kept === undefined ? this.#keepersAfter(entry, id) : nodes);
    if (step === 'start' || (step === 'wave' && this.rollouts.has(id)))
      this.rollouts.set(id, [...(this.rollouts.get(id) ?? []), ...nodesOf(entry.scope)]);
    if (step === 'undo' || step === 'complete') this.rollouts.delete(id);
    if (step === 'complete') this.#commit(this.#revisionOf(id) ?? entry);
  }

  /** Returns the entry with what newer changes have left of a rollout. */
  #revisionOf(id: number): Entry | undefined {
    return (
      this.entries.findLast(
        ({ rollout }) => rollout?.id === id && ['replace', 'rebase'].includes(rollout.step),
      ) ?? this.entries[id]
    );
  }

  #commit({ assignment, change, group, policy, scope, state_delta }: Entry): void {
    if (policy !== undefined) this.#policies.set(flagsOf(scope).join(), policy);
    const moves =
      assignment === undefined ? (change?.moves ?? []) : [{ nodes: nodesOf(scope), to: assignment.to }];
    for (const { nodes, to } of moves) for (const node of nodes) this.#vclusters.set(node, to);
    for (const each of group === undefined ? (change?.groups ?? []) : [group]) this.#setGroup(each);
    for (const part of change?.values ?? [{ scope, state_delta }])
      for (const flag of flagsOf(part.scope))
        this.#declare(flag, part.state_delta ?? {}, 'node_values' in part || change?.restores !== undefined);
    if (assignment?.removed) for (const node of nodesOf(scope)) this.#remove(node);
  }

  #setGroup(group: Group): void {
    this.#groups.set(group.name, { ...this.#groups.get(group.name), ...group });
  }

  #remove(node: string): void {
    this.#layers.delete(`--node=${node}`);
    for (const group of this.#groups.values())
      this.#setGroup({ ...group, nodes: (group.nodes ?? []).filter((each) => each !== node) });
  }

  #declare(flag: string, delta: Delta, isUnknown: boolean): void {
    const layer = this.#layers.get(flag) ?? new Map<string, Value>();
    this.#layers.set(flag, layer);
    for (const [kind, items] of Object.entries(delta))
      for (const { action, key, value } of items)
        layer.set(`${kind} ${key}`, isUnknown ? UNKNOWN : action === 'Unset' ? undefined : value);
  }
}
