/** `pack-libraries.ts FOLDER`: writes the npm tarball of each library into FOLDER. The workspace must be built. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { command, fail } from '../lib/workspace.mjs';
import { stagePackages } from './stage.mjs';

const folder = resolve(process.argv[2] ?? fail('usage: pack-libraries.ts FOLDER', 2));
const staged = mkdtempSync(join(tmpdir(), 'pact-journal-pack-'));
process.on('exit', () => rmSync(staged, { recursive: true, force: true }));

stagePackages(staged, { raisesVersion: false });
rmSync(folder, { recursive: true, force: true });
command('pnpm', ['--filter=./packages/*', 'pack', '--pack-destination', folder], { cwd: staged });
