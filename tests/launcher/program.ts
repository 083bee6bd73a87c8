/** The file that tests start as `pact-journal`, with the commands of the server. */
import { fileURLToPath } from 'node:url';

export const SOURCE_MAIN = fileURLToPath(
  new URL('../../apps/journal-server/src/cli/main.ts', import.meta.url),
);

/** For a whole tier of tests, scripts/test.mjs bundles the sources. */
export const MAIN = process.env['PACT_TEST_BUNDLE'] ?? SOURCE_MAIN;
