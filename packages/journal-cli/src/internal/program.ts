/** Only for the packages of pact-journal. These names can change in any release. */
export { Context } from '../context.ts';
export { EXAMPLES } from '../examples.ts';
export { main } from '../main.ts';
export { createProgram, run } from '../program.ts';
export { COMMANDS, type ServerCommands } from '../registry.ts';
