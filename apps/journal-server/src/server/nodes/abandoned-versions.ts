/** Recognizes a report whose `version` is an entry that a restore has lost. A report has only the number, and no history. */
import type { NodeView } from '../boots/node-view.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { ServerMember } from '../member.ts';

export interface VersionSources extends Pick<ServerMember, 'catchUp' | 'journal'> {
  readonly view: Pick<NodeView, 'restoredEntries'>;
  readonly fleet: Pick<Fleet, 'hasServed'>;
}

/** Returns true if the entry does not exist, or if it is newer than the restore and no member has sent it to the node. */
export async function isAbandoned(
  { catchUp, fleet, journal, view }: VersionSources,
  nodeId: string,
  version: number,
): Promise<boolean> {
  if (version >= journal().entryCount) {
    // Without a majority, this member can simply be behind.
    const isCurrent = await catchUp().then(
      () => true,
      () => false,
    );
    if (isCurrent && version >= journal().entryCount) return true;
  }
  if (version < (view.restoredEntries ?? Infinity)) return false;
  return version !== journal().reports.of(nodeId).booted_version && !(await fleet.hasServed(nodeId, version));
}
