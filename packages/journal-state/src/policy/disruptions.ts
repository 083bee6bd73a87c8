/** Decides which items of a change would disturb running jobs. The leader and the plan of a command both use this. */
import type { DeltaItem, DeltaKind } from '../types.ts';

export interface SpecChange {
  readonly previous_spec?: object | undefined;
  readonly spec?: object | undefined;
}

/** Returns true if the file has this field before or after the change, so that its revert is treated alike. */
export const asksFor = (field: 'drain' | 'together', { previous_spec, spec }: SpecChange): boolean =>
  [spec, previous_spec].some((each) => each !== undefined && Reflect.get(each, field) === true);

/**
 * Returns why a node must drain for an item, or undefined. The item describes how the node's own configuration changes: `Add` for a new
 * key, `Modify` for another value. Only the node knows its image, so a package with a version counts as an upgrade.
 */
export function disruptionBy(
  kind: DeltaKind,
  item: SpecChange & Pick<DeltaItem, 'action' | 'value'>,
  managesPackages: boolean,
): string | undefined {
  const isNew = item.action === 'Add';
  if (kind === 'files') return asksFor('drain', item) ? 'asks for a drain' : undefined;
  if (kind === 'mounts') return isNew ? undefined : 'jobs can have open files there';
  if (kind === 'network') return 'jobs can use the interface';
  if (kind !== 'packages' || !managesPackages || (isNew && !/\d/u.test(item.value ?? ''))) return undefined;
  return 'jobs can use the installed version';
}
