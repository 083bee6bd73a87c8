/**
 * Starts and stops servers as the user 65534, and prints one line with the error of each. It gives up root only after
 * loading its modules, because that user may be unable to read the checkout. Each argument has a server's flags as JSON.
 */
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { loadConfig, type ServerConfig } from '../../../apps/journal-server/src/config/index.ts';
import { createLogger, type Logger } from '../../../apps/journal-server/src/server/lifecycle/log.ts';
import { startServer } from '../../../apps/journal-server/src/server/server.ts';

const servers: { readonly config: ServerConfig; readonly log: Logger }[] = [];
for (const flags of process.argv.slice(2)) {
  const { config } = await loadConfig({
    environment: {},
    flags: JSON.parse(flags) as Record<string, string>,
  });
  servers.push({ config, log: await createLogger(config, 2) });
}
process.setuid?.(65_534);
for (const { config, log } of servers) {
  const outcome = await startServer(config, {
    log,
    version: '0.0.0',
    signal: new AbortController().signal,
  }).then((server) => server.stop().then(() => 'started'), reasonOf);
  process.stdout.write(`${outcome}\n`);
}
