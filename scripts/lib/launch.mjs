/** Runs the command line of a checkout from its sources, on the Node that the workspace pins. */
import { spawn } from 'node:child_process';
import { compileCache, pinnedNode, sourceArgs } from './workspace.mjs';

/** Starts `pact-journal` with the given arguments. This process passes on signals and ends as the command ends. */
export function launch(args) {
  const program = sourceArgs('apps/journal-server/src/cli/main.ts', ...args);
  const child = spawn(pinnedNode(), ['--max-semi-space-size=16', '--v8-pool-size=1', ...program], {
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
    env: { NODE_COMPILE_CACHE: compileCache, ...process.env, PACT_JOURNAL_LAUNCHED: '1' },
  });
  // Ctrl-C on a terminal reaches every process by itself, so a second one here would end a server that is draining.
  process.on('SIGINT', () => {
    if (!process.stdin.isTTY) child.kill('SIGINT');
  });
  for (const signal of ['SIGTERM', 'SIGHUP', 'SIGUSR2']) process.on(signal, () => child.kill(signal));
  // Like an installed server, it ends with a parent that has a channel to it.
  process.once('disconnect', () => child.killed || child.kill());
  child.on('exit', (code, signal) => {
    if (signal === null) process.exit(code ?? 1);
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
}
