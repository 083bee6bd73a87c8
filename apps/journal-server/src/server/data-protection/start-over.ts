/** Carries the decision of `pact-journal start-over` from the data directory into the journal, where all members find it. */
import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { FleetParts } from '@pact-journal/fleet/internal/server';
import { ignoreMissing, reasonOf } from '@pact-journal/utilities/internal/system';
import { pause } from '@pact-journal/utilities/internal/timing';
import type { Feature, ServerMember } from '../member.ts';
import { START_OVER_FILE } from '../raft/founding/earlier-journal.ts';

const LOOK_MS = 1_000;

/** Deletes the file after the commit, so it counts for one journal, and the command knows when it is in effect. */
export function startOverWatch(
  { config, group, log, signal }: Pick<ServerMember, 'config' | 'group' | 'log' | 'signal'>,
  foreignNodes: Pick<FleetParts['foreignNodes'], 'startOver'>,
): Feature {
  const path = join(config.node.dataDir, START_OVER_FILE);
  const look = async (): Promise<void> => {
    const file = await stat(path).catch(ignoreMissing);
    if (file === undefined || group.node.status().groupId === '') return;
    await foreignNodes.startOver();
    await rm(path, { force: true });
  };
  const watch = async (): Promise<void> => {
    while (!signal.aborted) {
      await look().catch((error: unknown) => {
        log.warn(`cannot complete start-over yet: ${reasonOf(error)}`);
      });
      await pause(LOOK_MS, signal);
    }
  };
  return { start: () => void watch() };
}
