/**
 * `pnpm verify [--rest] [NAME]`: runs every read-only check, or those whose name contains NAME.
 *
 * `--rest` leaves out what `pnpm lint`, `pnpm typecheck` and `pnpm build` do, and needs a built workspace.
 */
import { ensureInstalled, pinnedNode, runOrExit, scriptArgs } from './lib/workspace.mjs';

await ensureInstalled();
await runOrExit(pinnedNode(), ['scripts/check-all.ts', ...scriptArgs()]);
