/** Starts a member in this process, so that a test can look into it. */
import { readVersion } from '../../apps/journal-server/src/cli/version.ts';
import { loadConfig, type ServerConfig } from '../../apps/journal-server/src/config/index.ts';
import type { Logger } from '../../apps/journal-server/src/server/lifecycle/log.ts';
import { startServer, type RunningServer } from '../../apps/journal-server/src/server/server.ts';
import { placeFlags, type Flags, type NodePlace } from './flags.ts';

export async function startHere(
  place: NodePlace,
  flags: Flags,
  log: Logger | ((config: ServerConfig) => Promise<Logger>),
  version = readVersion(),
): Promise<RunningServer> {
  const { config } = await loadConfig({ environment: {}, flags: { ...placeFlags(place), ...flags } });
  return await startServer(config, {
    log: typeof log === 'function' ? await log(config) : log,
    version,
    signal: new AbortController().signal,
  });
}
