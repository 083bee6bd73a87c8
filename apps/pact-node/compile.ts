/** `compile.ts FOLDER`: writes the bytecode of the built program. Only a fixed `--random-seed` makes it reproducible. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { BYTECODE_FILE, checksumOf, wrapped } from './src/bytecode.ts';

const [, , folder = ''] = process.argv;
const source = readFileSync(join(folder, 'pact-node.cjs'));
// This compiles all functions. The bytecode names the flags, so they must be the default ones again afterward.
setFlagsFromString('--no-lazy');
const script = new Script(wrapped(source));
setFlagsFromString('--lazy');
const bytecode = script.createCachedData();
writeFileSync(join(folder, BYTECODE_FILE), Buffer.concat([checksumOf(source, bytecode), bytecode]));
