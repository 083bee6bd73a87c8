/** Finds the items of a change that can break the jobs of a node with Slurm support. */
import { UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import { DELTA_KINDS, type Change, type JournalState, type StateDelta } from '@pact-journal/journal-state';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { parseSlurmSettings, SLURM_PATH } from '@pact-journal/journal-state/internal/items';
import { disruptionBy, type NodeKind } from '@pact-journal/journal-state/internal/rollouts';
import { usesSlurm } from '../../delivery/slurm-support.ts';
import { isOn, type RoleKind } from '../servers.ts';
import { branchesOf } from './branches.ts';
import { NamedPaths } from './named-paths.ts';

export interface KeyedItem {
  readonly key: string;
  readonly spec?: object | undefined;
}

type ValuedItem = KeyedItem & { readonly value?: string | null };

interface JobItem {
  readonly key: string;
  /** It changes packages, and not the configuration of Slurm. */
  readonly isUpdate: boolean;
  /** Differs between nodes on which the item can act differently. */
  readonly variant: unknown;
}

/** Slurm, its authentication, its scripts, and the firewalls. */
const JOB_WORDS = /slurm|munge|prolog|epilog|nftables|\bnft\b|ip6?tables|firewalld|\bufw\b/u;

/** It reads the committed settings, so a change cannot exempt itself. */
export class JobItems {
  readonly #journal: JournalState;
  readonly #named: NamedPaths;
  /** The files that the change declares for nodes themselves. */
  readonly #ownFiles: ReadonlySet<string>;

  constructor(journal: JournalState, values: Change['values'] = []) {
    const own = values.filter(({ scope }) => scope !== 'Global' && ('Node' in scope || 'Nodes' in scope));
    this.#ownFiles = new Set(own.flatMap(({ state_delta }) => state_delta.files.map(({ key }) => key)));
    this.#journal = journal;
    this.#named = new NamedPaths(journal);
  }

  /** Returns a test whether an item of this node can break jobs. */
  testFor(Node: string): (item: KeyedItem) => boolean {
    const prefixes = this.#prefixesOf(Node);
    // Only a login with a job shows whether Slurm's module still admits users.
    const guardsLogins = (key: string): boolean =>
      key.startsWith('/etc/pam.d/') && /^[^#\n]*pam_slurm/mu.test(this.#named.textOf(Node, key));
    return ({ key, spec = {} }) =>
      guardsLogins(key) ||
      prefixes.some((prefix) => key.startsWith(prefix)) ||
      [key, ...['restart', 'reload', 'run'].map((field) => String(Reflect.get(spec, field)))].some((text) =>
        JOB_WORDS.test(text),
      );
  }

  /** Returns such items, sorted by key, or undefined if the node has no Slurm support. */
  changedOn(
    nodeId: string,
    effect: StateDelta,
    templates: readonly ValuedItem[],
    managesPackages: boolean,
  ): readonly JobItem[] | undefined {
    const journal = this.#journal;
    if (!usesSlurm(journal, nodeId, effect)) return undefined;
    const items = [...templates, ...DELTA_KINDS.flatMap((kind): readonly ValuedItem[] => effect[kind])];
    const textOf = (hash?: string | null): string =>
      new TextDecoder().decode(journal.fileContent(hash ?? ''));
    const inputs = {
      names: [nodeId, journal.assignment(nodeId) ?? '', ...journal.inventory.groupsOf(nodeId)],
      variable: (name: string): string => {
        const changed = effect.files.find(({ key }) => key === VARIABLES_FOLDER + name);
        return changed ? textOf(changed.value) : this.#named.textOf(nodeId, VARIABLES_FOLDER + name);
      },
      isOwn: (name: string): boolean =>
        this.#ownFiles.has(VARIABLES_FOLDER + name) ||
        journal.inventory.ownKeys(nodeId, 'files').has(VARIABLES_FOLDER + name),
    };
    const affectsJobs = this.testFor(nodeId);
    // Jobs use libraries, drivers and the kernel, so no name tells that a package is harmless.
    const updates = [
      ...effect.files.filter(({ key }) => key === UPDATES_PATH),
      ...effect.packages.filter((item) => disruptionBy('packages', item, managesPackages) !== undefined),
    ];
    const byKey = new Map([...items.filter(affectsJobs), ...updates].map((item) => [item.key, item]));
    return Array.from(byKey.values(), ({ key, spec = {}, value }) => ({
      key,
      isUpdate: !affectsJobs({ key, spec }),
      variant: [value, spec, 'template' in spec ? branchesOf(textOf(value), inputs) : []],
    })).sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  #prefixesOf(Node: string): readonly string[] {
    const {
      affectsJobs,
      config,
      prefix = '/usr/local',
    } = parseSlurmSettings(this.#named.textOf(Node, SLURM_PATH));
    const built = config ?? `${prefix}/etc/slurm.conf`;
    const isDeclared = this.#journal.effectiveItem({ Node }, 'files', built) !== undefined;
    return [...affectsJobs, ...this.#named.in(Node, isDeclared ? built : '/etc/slurm/slurm.conf')];
  }
}

/**
 * A job proves a change for the nodes that get the same such items, run the same daemons of Slurm, and have the same hardware `model`.
 * A reboot needs a proof too, because it can bring another image or kernel.
 */
export function slurmFieldsOf(
  items: readonly JobItem[] | undefined,
  services: RoleKind['services'],
  model: string,
  reboots: boolean,
): Pick<NodeKind, 'jobProof' | 'slurm'> {
  if (items === undefined) return {};
  const daemons = services.flatMap(([unit, state]) => (unit.startsWith('slurm') && isOn(state) ? unit : []));
  // No job reads the settings, and their change can be the repair of the test job.
  const needsProof = reboots || items.some(({ key }) => key !== SLURM_PATH);
  return {
    slurm: items.some(({ isUpdate }) => !isUpdate) ? 'changed' : 'used',
    jobProof: needsProof ? JSON.stringify([daemons, model, items]) : undefined,
  };
}
