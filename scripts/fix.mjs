/** Runs all checks that can fix their findings. */
import { ensureInstalled, runOrExit } from './lib/workspace.mjs';

await ensureInstalled();
await runOrExit('node', ['scripts/generate.mjs']);
await runOrExit('buf', ['format', '--write']);
await runOrExit('oxlint', ['--fix', '.']);
await runOrExit('oxfmt', ['--write', '.']);
