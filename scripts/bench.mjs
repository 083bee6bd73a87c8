/** `pnpm bench NAME [--json] [...]`: runs a benchmark by name. */
import { ensureInstalled, runSource } from './lib/workspace.mjs';

await ensureInstalled();
const extra = process.env.PACT_BENCH_NODE_FLAGS?.split(' ') ?? [];
runSource('apps/bench/src/main.ts', { nodeArgs: ['--expose-gc', ...extra] });
