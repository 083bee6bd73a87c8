/** Finds the items of a change that can break the jobs of a node with Slurm support. */
import { DELTA_KINDS, type JournalState, type StateDelta } from '@pact-journal/journal-state';
import { parseSlurmSettings, SLURM_PATH } from '@pact-journal/journal-state/internal/items';
import type { NodeKind } from '@pact-journal/journal-state/internal/rollouts';
import { isOn, type RoleKind } from '../servers.ts';
import { usesSlurm } from '../../boots/slurm-support.ts';

export interface KeyedItem {
  readonly key: string;
  readonly spec?: object | undefined;
}

/** Slurm, its authentication, its scripts, and the firewalls. */
const JOB_WORDS = /slurm|munge|prolog|epilog|nftables|\.nft$|ip6?tables|firewalld/u;
/** The programs and files that slurm.conf names can be anywhere. */
const NAMED_PATH = /(?:^|\s)(?:\w*(?:Prolog|Epilog|Program)\w*\s*=\s*"?|include\s+)(\/[^\s"*?[]+)/gimu;

/** It reads the committed settings, so a change cannot exempt itself. */
export class JobItems {
  readonly #journal: JournalState;
  /** The paths that a slurm.conf names, by its hash. */
  readonly #prefixes = new Map<string, readonly string[]>();

  constructor(journal: JournalState) {
    this.#journal = journal;
  }

  /** Returns a test whether an item of this node can break jobs. */
  testFor(Node: string): (item: KeyedItem) => boolean {
    const prefixes = this.#prefixesOf(Node);
    return ({ key, spec = {} }) =>
      prefixes.some((prefix) => key.startsWith(prefix)) ||
      [key, String(Reflect.get(spec, 'restart')), String(Reflect.get(spec, 'reload'))].some((text) =>
        JOB_WORDS.test(text),
      );
  }

  /** Returns the sorted keys of such items, or undefined if the node has no Slurm support. */
  changedOn(
    nodeId: string,
    effect: StateDelta,
    templates: readonly KeyedItem[],
  ): readonly string[] | undefined {
    if (!usesSlurm(this.#journal, nodeId, effect)) return undefined;
    const items = [...DELTA_KINDS.flatMap((kind) => effect[kind]), ...templates];
    return [...new Set(items.filter(this.testFor(nodeId)).map(({ key }) => key))].sort();
  }

  #prefixesOf(Node: string): readonly string[] {
    const hashOf = (path: string): string =>
      this.#journal.effectiveItem({ Node }, 'files', path)?.value ?? '';
    const textOf = (hash: string): string => new TextDecoder().decode(this.#journal.fileContent(hash));
    const { affectsJobs, config, prefix = '/usr/local' } = parseSlurmSettings(textOf(hashOf(SLURM_PATH)));
    const hash = hashOf(config ?? `${prefix}/etc/slurm.conf`) || hashOf('/etc/slurm/slurm.conf');
    const named =
      this.#prefixes.get(hash) ?? Array.from(textOf(hash).matchAll(NAMED_PATH), ([, path = '']) => path);
    this.#prefixes.set(hash, named);
    return [...affectsJobs, ...named];
  }
}

/** A job proves a change for the nodes that get the same such items, and run the same daemons of Slurm. `keys` come from `changedOn`. */
export function slurmFieldsOf(
  keys: readonly string[] | undefined,
  services: RoleKind['services'],
): Pick<NodeKind, 'jobProof' | 'slurm'> {
  if (keys === undefined) return {};
  const daemons = services.flatMap(([unit, state]) => (unit.startsWith('slurm') && isOn(state) ? unit : []));
  // No job reads the settings, and their change can be the repair of the test job.
  const needsProof = keys.some((key) => key !== SLURM_PATH);
  return {
    slurm: keys.length > 0 ? 'changed' : 'used',
    jobProof: needsProof ? JSON.stringify([daemons, keys]) : undefined,
  };
}
