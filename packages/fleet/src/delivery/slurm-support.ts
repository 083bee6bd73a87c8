/** Finds the nodes that have Slurm support. */
import type { JournalState, StateDelta } from '@pact-journal/journal-state';
import { fileSpecOf, SLURM_PATH } from '@pact-journal/journal-state/internal/items';

/** Returns true if the node has Slurm support, after the change `effect` if there is one. */
export function usesSlurm(journal: JournalState, Node: string, effect?: StateDelta): boolean {
  const changed = effect?.files.find(({ key }) => key === SLURM_PATH);
  const item = changed ?? journal.effectiveItem({ Node }, 'files', SLURM_PATH);
  return item !== undefined && changed?.action !== 'Remove' && fileSpecOf(item).type !== 'absent';
}

const known = new WeakMap<
  JournalState,
  { readonly entryCount: number; readonly nodes: ReadonlySet<string> }
>();

/** Returns the observers among them, which report Slurm's state between rollouts too. */
export function slurmWatchers(journal: JournalState): ReadonlySet<string> {
  const [last, { entryCount }] = [known.get(journal), journal];
  if (last?.entryCount === entryCount) return last.nodes;
  const observers = [...journal.vclusters()].flatMap((vcluster) => journal.policy(vcluster).observers ?? []);
  const nodes = new Set(observers.filter((nodeId) => usesSlurm(journal, nodeId)));
  known.set(journal, { entryCount, nodes });
  return nodes;
}
