/** Collects what the items of a change demand from a rollout: a drain, a reboot, or arriving together. */
import { itemName, type ItemEffect } from '@pact-journal/journal-state/internal/effect';
import { asksFor, disruptionBy } from '@pact-journal/journal-state/internal/rollouts';
import type { KeyDifference } from './keys.ts';

export interface Demand {
  /** `package`: a drain, but only on nodes that manage their packages. */
  readonly type: 'drain' | 'package' | 'reboot' | 'together';
  /** The item, and for a drain its reason. */
  readonly text: string;
}

const fileSystemOf = (spec: ItemEffect['spec']): string => (spec && 'fs_type' in spec ? spec.fs_type : '');

/** Only the node can tell whether a remount applies new options. */
const mayRemount = ({ kind, value, previous, spec, previous_spec }: ItemEffect): boolean =>
  kind === 'mounts' && value === previous && fileSystemOf(spec) === fileSystemOf(previous_spec);

export function demandsOf({ item, actions }: KeyDifference): readonly Demand[] {
  const demands: Demand[] = [];
  const reason = disruptionBy(item.kind, item, true);
  if (reason !== undefined)
    demands.push({
      type: item.kind === 'packages' ? 'package' : 'drain',
      text: `${itemName(item)} (${reason})`,
    });
  if (asksFor('together', item)) demands.push({ type: 'together', text: itemName(item) });
  if (actions.some(({ action }) => action === 'reboot') && !mayRemount(item))
    demands.push({ type: 'reboot', text: itemName(item) });
  return demands;
}
