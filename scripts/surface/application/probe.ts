/**
 * Runs the application of a checkout, and writes what it finds to `SCRATCH/probe.json`.
 * Usage: node --conditions=@pact-journal/source probe.ts CHECKOUT SCRATCH [CANDIDATE_PATH...]
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Application } from './application.ts';
import { inspectCommands, type Action } from './commands.ts';
import { serverLines } from './server.ts';

export interface Probe {
  readonly lines: readonly string[];
  readonly actions: readonly Action[];
}

const [checkout = '', scratch = '', ...candidates] = process.argv.slice(2);
const application = new Application(checkout);
const { lines, actions } = await inspectCommands(application);
const { EXIT_CODES } = await application.load('cli/errors.ts');
const { settingRows } = await application.load('config/index.ts');

const exitCodes = Object.entries(EXIT_CODES).map(([meaning, code]) => `exit-code ${String(code)} ${meaning}`);
const settings = settingRows.flatMap(({ key, variable, setting: { type, fallback } }) => [
  `setting ${key} ${type.list ? 'list' : typeof type.format(fallback)}`,
  ...(/^[a-z-]+\|/u.test(type.placeholder) ? type.placeholder.split('|') : []).map(
    (word) => `setting ${key} = ${word}`,
  ),
  `variable ${variable}`,
]);
const served = await serverLines(application, scratch, candidates);

const probe: Probe = { lines: [...lines, ...exitCodes, ...settings, ...served], actions };
writeFileSync(join(scratch, 'probe.json'), JSON.stringify(probe));
// This also ends the server.
process.exit(0);
