/** Finds the nodes that a rollout changes, and what the change means for each of them. */
import { factsIn } from '@pact-journal/host-capture/internal/readers';
import { DELTA_KINDS, deltaSize, type JournalState, type StateDelta } from '@pact-journal/journal-state';
import { policyAfter } from '@pact-journal/journal-state/internal/commands';
import {
  asksFor,
  orderNodes,
  rebootOf,
  RolloutTrials,
  type ActiveRollout,
  type RolloutFacts,
  type SpecChange,
} from '@pact-journal/journal-state/internal/rollouts';
import type { Fleet } from '../contacts/fleet.ts';
import type { SlurmNames } from '../delivery/slurm-names.ts';
import { usesSlurm } from '../delivery/slurm-support.ts';
import type { WaveFiles } from '../delivery/wave-files.ts';
import { Slices, type Timers } from '../timers.ts';
import { isTemplateInput, itemsIn } from '../delivery/own-items.ts';
import { markServers, type RoleKind } from './servers.ts';
import { JobItems, slurmFieldsOf } from './slurm/items.ts';
import { ProvenValues } from './slurm/proven-values.ts';

export type Affected = Pick<
  RolloutFacts,
  'affected' | 'followers' | 'isReturn' | 'isTogether' | 'kinds' | 'trials'
> & { readonly canBreakJobs?: boolean };

export interface AffectedOptions {
  readonly journal: () => JournalState;
  readonly files: Pick<WaveFiles, 'changedNames' | 'changesOutputs'>;
  readonly fleet: Pick<Fleet, 'byName'>;
  readonly hardwareFacts: { get(nodeId: string): { readonly text: string } | undefined };
  readonly slurmNames: SlurmNames;
  readonly timers: Timers;
}

type Template = SpecChange & { readonly key: string };

/** Groups the nodes of a rollout. See `RolloutFacts.kinds`. */
class Kinds {
  readonly ofNodes = new Map<string, RoleKind>();
  readonly jobItems: JobItems;
  isTogether = false;
  readonly #options: AffectedOptions;
  readonly #rollout: ActiveRollout;
  readonly #byName: Kinds['ofNodes'] = new Map();
  readonly #roleSizes = new Map<string, number>();
  readonly #models = new Map<string, string>();
  readonly #proven: ProvenValues;

  constructor(options: AffectedOptions, rollout: ActiveRollout) {
    this.#rollout = rollout;
    this.#options = options;
    this.jobItems = new JobItems(options.journal(), rollout.change.values);
    this.#proven = new ProvenValues(options.journal(), this.jobItems, (nodeId) => this.#modelOf(nodeId));
  }

  /** `templates`: the files that only get another output. */
  add(nodeId: string, effect: StateDelta, templates: readonly Template[], manages: boolean): void {
    const journal = this.#options.journal();
    const vcluster = journal.assignment(nodeId);
    const drains =
      templates.some((item) => asksFor('drain', item)) ||
      journal.rollouts.disturbs(this.#rollout, nodeId, effect, manages);
    this.isTogether ||= [...effect.files, ...templates].some((item) => asksFor('together', item));
    const services = Array.from(
      journal.inventory.items(nodeId, 'services'),
      ([key, { value }]) => [key, value] as const,
    );
    const role = JSON.stringify([vcluster, services]);
    const reboots = rebootOf(this.#rollout.plan, nodeId) !== undefined;
    const jobItems = this.jobItems.changedOn(nodeId, effect, templates, manages);
    const fields = slurmFieldsOf(jobItems, services, this.#modelOf(nodeId), reboots);
    const slurm =
      fields.jobProof !== undefined &&
      this.#proven.includes(nodeId, fields.jobProof, { effect, reboots, templates })
        ? { slurm: fields.slurm, wasProven: true }
        : fields;
    const name = JSON.stringify([
      role,
      this.#modelOf(nodeId),
      drains,
      slurm,
      DELTA_KINDS.map((kind) => effect[kind].map(({ key }) => key)),
    ]);
    const isLeaving =
      drains &&
      effect.services.some(({ value }) => value === null || value === 'disabled' || value === 'masked');
    const known = this.#byName.get(name) ?? {
      drains,
      isLeaving,
      isServer: false,
      itemCount: deltaSize(effect),
      role,
      services,
      ...slurm,
      effect,
    };
    this.#byName.set(name, known);
    this.#roleSizes.set(role, (this.#roleSizes.get(role) ?? 0) + 1);
    this.ofNodes.set(nodeId, known);
  }

  /** Call this after the last `add`. */
  markServers(): void {
    markServers([...this.#byName.values()], this.#roleSizes);
  }

  /** Counts and sizes are left out, so a node that has lost a memory module is not a separate kind. */
  #modelOf(nodeId: string): string {
    const text = this.#options.hardwareFacts.get(nodeId)?.text ?? '';
    if (!this.#models.has(text)) {
      const facts = factsIn(text);
      this.#models.set(text, [facts?.cpu_model, facts?.gpu_models].join());
    }
    return this.#models.get(text) ?? '';
  }
}

/** Returns the files of a node that can break jobs, or ask for a drain or to arrive together, and whose output the rollout changes. */
async function demandingTemplates(
  { files, journal }: AffectedOptions,
  rollout: ActiveRollout,
  nodeId: string,
  jobItems: JobItems,
): Promise<readonly Template[]> {
  const affectsJobs = usesSlurm(journal(), nodeId) ? jobItems.testFor(nodeId) : () => false;
  const demanding = [...journal().inventory.items(nodeId, 'files')].filter(
    ([key, item]) =>
      item.spec !== undefined &&
      'template' in item.spec &&
      (asksFor('drain', item) || asksFor('together', item) || affectsJobs({ ...item, key })),
  );
  const names = demanding.length === 0 ? [] : await files.changedNames(rollout, nodeId);
  return demanding.flatMap(([key, item]) =>
    names?.includes(`files ${key}`) === false ? [] : { ...item, key },
  );
}

async function followersIn({ fleet }: AffectedOptions): Promise<ReadonlySet<string>> {
  const followers = new Set<string>();
  for (const [nodeId, { contact }] of await fleet.byName())
    if (contact?.lastPoll !== undefined) followers.add(nodeId);
  return followers;
}

/** Lists the nodes in the order of their waves. Works in short turns. */
export async function affectedBy(options: AffectedOptions, rollout: ActiveRollout): Promise<Affected> {
  if (rollout.isResting === true) return { affected: [] };
  let isReturn = true;
  const trials = new RolloutTrials(rollout.change);
  const kinds = new Kinds(options, rollout);
  const journal = options.journal();
  const { inventory, rollouts } = journal;
  const reachesTemplates = rollouts.reachesTemplates(rollout);
  const { groups, moves, values } = rollout.change;
  // `reachesTemplates` covers only Liquid. A simple template reads the values of its own node.
  const changesInputs =
    reachesTemplates ||
    groups.length + moves.length > 0 ||
    [...itemsIn(values.map(({ state_delta }) => state_delta))].some(isTemplateInput);
  const leaving = new Set(rollout.change.moves.flatMap(({ nodes, to }) => (to === null ? nodes : [])));
  const byVCluster = new Map<string | undefined, string[]>();
  const slices = new Slices(options.timers);
  for (const nodeId of inventory.nodes()) {
    if (slices.isUsedUp) await slices.next();
    // A node without a configuration, before or after the change, cannot try it.
    const [state, vcluster] = [journal.registry.get(nodeId)?.state, journal.assignment(nodeId)];
    if (state === 'Revoked' || (state === undefined && (vcluster === undefined || leaving.has(nodeId))))
      continue;
    const effect = rollouts.changeFor(rollout, nodeId);
    const manages =
      effect.packages.length > 0 &&
      policyAfter(journal.policy(vcluster ?? ''), rollout.change).manage_packages === true;
    const differs =
      deltaSize(effect) > 0 || (reachesTemplates && (await options.files.changesOutputs(rollout, nodeId)));
    if (!differs && !rollouts.replacesOn(rollout, nodeId)) continue;
    isReturn &&= !differs;
    trials.add(nodeId, vcluster, effect);
    kinds.add(
      nodeId,
      effect,
      changesInputs ? await demandingTemplates(options, rollout, nodeId, kinds.jobItems) : [],
      manages,
    );
    const alike = byVCluster.get(vcluster) ?? [];
    alike.push(nodeId);
    byVCluster.set(vcluster, alike);
  }
  kinds.markServers();
  return {
    affected: orderNodes(byVCluster.values(), kinds.ofNodes),
    trials,
    isReturn: isReturn && groups.length + moves.length === 0 && !rollouts.changesScopes(rollout),
    kinds: kinds.ofNodes,
    canBreakJobs: [...kinds.ofNodes.values()].some(({ jobProof }) => jobProof !== undefined),
    isTogether: kinds.isTogether,
    followers: await followersIn(options),
  };
}
