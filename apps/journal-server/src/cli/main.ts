/** Entry point of the command line. It runs from `dist/cli.js`, or from the source with type stripping. */
import { main } from '@pact-journal/journal-cli/internal/program';
import { SERVER_COMMANDS } from './registry.ts';

await main(SERVER_COMMANDS);
