/** Finds the items of a change that concern Slurm. */
import type { JournalState, StateDelta } from '@pact-journal/journal-state';
import { fileSpecOf, SLURM_PATH } from '@pact-journal/journal-state/internal/items';

/** Returns true if the node has Slurm support, after the change `effect` if there is one. */
export function usesSlurm(journal: JournalState, Node: string, effect?: StateDelta): boolean {
  const changed = effect?.files.find(({ key }) => key === SLURM_PATH);
  const item = changed ?? journal.effectiveItem({ Node }, 'files', SLURM_PATH);
  return item !== undefined && changed?.action !== 'Remove' && fileSpecOf(item).type !== 'absent';
}

/** Returns true if a file or a unit belongs to Slurm, or restarts one of its daemons. */
export const concernsSlurm = ({
  key,
  spec,
}: {
  readonly key: string;
  readonly spec?: object | undefined;
}): boolean =>
  [key, ...['restart', 'reload'].map((field) => String(Reflect.get(spec ?? {}, field)))].some((text) =>
    text.includes('slurm'),
  );
