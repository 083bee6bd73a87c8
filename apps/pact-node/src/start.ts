/** Runs `pact-node.cjs` with the bytecode that the build has compiled. That saves each short command about 40 ms of CPU. */
import { existsSync, readFileSync } from 'node:fs';
import { Script } from 'node:vm';
import { BYTECODE_FILE, checksumOf, wrapped } from './bytecode.ts';

const [filename, compiled] = [`${__dirname}/pact-node.cjs`, `${__dirname}/${BYTECODE_FILE}`];
const source = readFileSync(filename);
const stored = existsSync(compiled) ? readFileSync(compiled) : Buffer.alloc(0);
const cachedData = stored.subarray(4);
const isIntact = checksumOf(source, cachedData).equals(stored.subarray(0, 4));
const script = new Script(wrapped(source), { filename, ...(isIntact && { cachedData }) });
const loadFile: (name: string) => unknown = require;
// The bundled modules ask for the same few built-in ones over a hundred times, and `require` resolves each name again.
const load = (name: string): unknown => process.getBuiltinModule(name) ?? loadFile(name);
(script.runInThisContext() as (loadModule: typeof load) => void)(load);
