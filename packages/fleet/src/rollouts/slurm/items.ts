/** Finds the items of a change that can break the jobs of a node with Slurm support. */
import { parseUpdates, UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import {
  DELTA_KINDS,
  type Change,
  type DeltaItem,
  type JournalState,
  type StateDelta,
} from '@pact-journal/journal-state';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { parseSlurmSettings, SLURM_PATH } from '@pact-journal/journal-state/internal/items';
import type { NodeKind } from '@pact-journal/journal-state/internal/rollouts';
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
  /** Differs between nodes on which the item can act differently. */
  readonly variant: unknown;
}

/** Slurm, its authentication, its scripts, and the firewalls. */
const JOB_WORDS = /slurm|munge|prolog|epilog|nftables|\bnft\b|ip6?tables|firewalld|\bufw\b/u;

/** The contents of a change that is only planned, by their hashes. The journal does not have them yet. */
export type PlannedContents = ReadonlyMap<string, { readonly content?: Uint8Array | undefined }>;

function updatedPackages(
  contentOf: (hash: string) => Uint8Array | undefined,
  ...hashes: readonly [string | null, string | null]
): readonly string[] | undefined {
  const versionsIn = (hash: string | null): ReadonlyMap<string, string> => {
    const versions = hash === null ? [] : parseUpdates(new TextDecoder().decode(contentOf(hash))).versions;
    return new Map(versions.map(({ name, system, version }) => [`${system} ${name} ${version}`, name]));
  };
  try {
    const before = versionsIn(hashes[0]);
    const after = versionsIn(hashes[1]);
    return [...before, ...after].flatMap(([line, name]) => (before.has(line) && after.has(line) ? [] : name));
  } catch {
    return undefined;
  }
}

/** It reads the committed settings, so a change cannot exempt itself. */
export class JobItems {
  readonly #journal: JournalState;
  readonly #named: NamedPaths;
  readonly #contentOf: (hash: string) => Uint8Array | undefined;
  /** The files that the change declares for nodes themselves. */
  readonly #ownFiles: ReadonlySet<string>;
  /** By the hashes of two versions of the adopted updates. */
  readonly #updated = new Map<string, readonly string[] | undefined>();

  constructor(journal: JournalState, values: Change['values'] = [], planned?: PlannedContents) {
    this.#contentOf = (hash) => planned?.get(hash)?.content ?? journal.fileContent(hash);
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
    const updates = effect.files.filter(
      (item) =>
        item.key === UPDATES_PATH && (this.#packagesIn(item)?.some((key) => affectsJobs({ key })) ?? true),
    );
    const byKey = new Map([...items.filter(affectsJobs), ...updates].map((item) => [item.key, item]));
    return Array.from(byKey.values(), ({ key, spec = {}, value }) => ({
      key,
      variant: [value, spec, 'template' in spec ? branchesOf(textOf(value), inputs) : []],
    })).sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  /** Returns the packages whose adopted version changes, or undefined if a version of the file cannot be read. */
  #packagesIn({ previous, value }: DeltaItem): readonly string[] | undefined {
    const key = [previous, value].join();
    if (!this.#updated.has(key)) this.#updated.set(key, updatedPackages(this.#contentOf, previous, value));
    return this.#updated.get(key);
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

/** A job proves a change for the nodes that get the same such items, run the same daemons of Slurm, and have the same hardware `model`. */
export function slurmFieldsOf(
  items: readonly JobItem[] | undefined,
  services: RoleKind['services'],
  model: string,
): Pick<NodeKind, 'jobProof' | 'slurm'> {
  if (items === undefined) return {};
  const daemons = services.flatMap(([unit, state]) => (unit.startsWith('slurm') && isOn(state) ? unit : []));
  // No job reads the settings, and their change can be the repair of the test job.
  const needsProof = items.some(({ key }) => key !== SLURM_PATH);
  return {
    slurm: items.length > 0 ? 'changed' : 'used',
    jobProof: needsProof ? JSON.stringify([daemons, model, items]) : undefined,
  };
}
