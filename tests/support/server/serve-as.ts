/** Runs `serve` and pretends to be the version in `TEST_VERSION`. */
import { Command } from 'commander';
import { addSettingFlags, configSources, loadConfig } from '../../../apps/journal-server/src/config/index.ts';
import { createLogger } from '../../../apps/journal-server/src/server/lifecycle/log.ts';
import { runServer, untilAskedToStop } from '../../../apps/journal-server/src/server/run.ts';

const serve = new Command('serve').option('--json');
addSettingFlags(serve).action(async (options: Readonly<Record<string, unknown>>) => {
  const { config } = await loadConfig(configSources(options, {}));
  await runServer({
    config,
    log: await createLogger(config, 2),
    version: process.env['TEST_VERSION'] ?? '',
    stopRequest: untilAskedToStop(),
    onReady: (line) => {
      process.stdout.write(`${JSON.stringify({ ready: true, nodes: [line] })}\n`);
    },
  });
  process.exit();
});
await new Command().addCommand(serve).parseAsync();
