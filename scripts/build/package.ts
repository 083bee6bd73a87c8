/**
 * The `build` script of a package. If a user runs it, it asks turbo to build the package and everything that it needs.
 *
 * turbo runs the script again as the last task. By then, javascript.ts and declarations.ts have built all libraries, so
 * only an application has work left, and passes `--tsup` for it.
 */
import { spawnSync } from 'node:child_process';
import { join, relative } from 'node:path';
import { withFileLock } from '../lib/file-lock.ts';
import { root, scriptArgs, workspaceEnv } from '../lib/workspace.mjs';

if (process.env['TURBO_HASH'] === undefined) {
  const filter = `--filter=./${relative(root, process.cwd())}`;
  const options = scriptArgs().filter((arg) => arg !== '--tsup');
  const args = ['run', 'build', filter, '--output-logs=errors-only', ...options];
  // `pnpm -r build` starts several of these at once, and they share dependencies.
  const { status } = withFileLock(join(root, '.turbo', 'build.lock'), () =>
    spawnSync('turbo', args, { cwd: root, env: workspaceEnv(), stdio: 'inherit' }),
  );
  process.exitCode = status ?? 1;
} else if (scriptArgs().includes('--tsup')) {
  const { build } = await import('tsup');
  await build({});
}
