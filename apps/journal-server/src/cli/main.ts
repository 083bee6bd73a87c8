/** Entry point of the command line. It runs from `dist/cli.js`, or from the source with type stripping. */
import { startQuickly } from '@pact-journal/journal-cli/internal/quick';
import { SERVER_COMMANDS } from './registry.ts';

if (!startQuickly()) await (await import('@pact-journal/journal-cli/internal/program')).main(SERVER_COMMANDS);
