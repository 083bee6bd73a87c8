/** Runs the client of docs/guides/reading-the-log.md as it is printed there, and compares its results with the server's. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { Metadata, type Client } from '@grpc/grpc-js';
import type { JournalClient } from '@pact-journal/journal-client';
import { config, journal } from '@pact-journal/journal-proto';
import { entrySeq } from '@pact-journal/journal-state';
import { afterAll, expect, type TestContext } from 'vitest';
import { all } from '../stored/contents.ts';
import { needs } from '../../support/programs.ts';

const ROOT = join(import.meta.dirname, '../../..');
const PAGE = readFileSync(join(ROOT, 'docs/guides/reading-the-log.md'), 'utf8');
/** Another python3 on the PATH lacks Debian's libraries. */
const PYTHON = '/usr/bin/python3';
const run = promisify(execFile);

export const SOURCE = /^```python\n(.*?)^```$/msu.exec(PAGE)?.[1] ?? expect.fail('the page has no client');
const GENERATE = /^protoc .*?(?=^```$)/msu.exec(PAGE)?.[0] ?? expect.fail('the page has no protoc command');

type Fields = Readonly<Record<string, unknown>>;
/** The items of a node, by kind and key. */
export type Values = Readonly<Record<string, Fields>>;

export interface Target {
  readonly address: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** The client's state after one message. */
export interface Step {
  readonly sequence: number;
  /** The bytes of the message. */
  readonly raw: string;
  readonly vclusters: Readonly<Record<string, string>>;
  readonly values: Readonly<Record<string, Values>>;
}

export class PythonClient {
  readonly #directory = mkdtempSync(join(tmpdir(), 'pact-replay-'));
  #driver: ReturnType<typeof startDriver> | undefined;

  async install(): Promise<this> {
    cpSync(join(ROOT, 'proto'), join(this.#directory, 'proto'), { recursive: true });
    cpSync(join(import.meta.dirname, 'driver.py'), join(this.#directory, 'driver.py'));
    writeFileSync(join(this.#directory, 'replay.py'), SOURCE);
    await run('sh', ['-ec', GENERATE], { cwd: this.#directory });
    return this;
  }

  /** Runs the program, which continues from its saved copy. Rejects with its stderr if it fails. */
  async print({ address, env = {} }: Target, vcluster: string): Promise<Record<string, Values>> {
    const options = { cwd: this.#directory, env, maxBuffer: Infinity };
    const { stdout } = await run(PYTHON, ['replay.py', address, vcluster], options);
    return byNode(JSON.parse(stdout) as Record<string, Values>);
  }

  deleteCopy(): void {
    rmSync(join(this.#directory, 'copy.json'), { force: true });
  }

  /** Returns a step for each message that this reader has not read yet. */
  read(reader: string, { address, env = {} }: Target, nodes: readonly string[]): Promise<Step[]> {
    return this.#ask({ reader, address, env, nodes });
  }

  /** Walks `previous` back from an entry with GetEntry, and applies only these entries. */
  async readChain(
    reader: string,
    last: number,
    nodes: readonly string[],
    { client, metadata = new Metadata() }: { readonly client: Client; readonly metadata?: Metadata },
  ): Promise<Step[]> {
    const { path, requestSerialize } = journal.ConfigServiceDefinition.getEntry;
    const messages: string[] = [];
    for (let sequence: number | undefined = last; sequence !== undefined;) {
      const request: journal.GetEntryRequest = { sequence };
      const call = client.makeServerStreamRequest(path, requestSerialize, asIs, request, metadata);
      const [bytes = expect.fail()] = await all<Buffer>(call);
      messages.unshift(bytes.toString('base64'));
      sequence = config.ConfigEntry.decode(bytes).previous;
    }
    return this.#ask({ reader, messages, nodes });
  }

  async #ask(request: object): Promise<Step[]> {
    const { child, lines } = (this.#driver ??= startDriver(this.#directory));
    child.stdin.write(`${JSON.stringify(request)}\n`);
    const line = await lines.next();
    if (line.done === true) throw new Error('the Python client has failed: see its traceback above');
    return (JSON.parse(line.value) as Step[]).map((step) => ({ ...step, values: byNode(step.values) }));
  }

  async remove(): Promise<void> {
    this.#driver?.child.stdin.end();
    await this.#driver?.closed;
    rmSync(this.#directory, { recursive: true });
  }
}

const asIs = (bytes: Buffer): Buffer => bytes;

function startDriver(cwd: string) {
  const child = spawn(PYTHON, ['driver.py'], { cwd, env: {}, stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return { child, lines, closed: once(child, 'close') };
}

/** Returns a function that gives a test the client without a saved copy, or skips the test. */
export function usePythonClient(): (context: TestContext) => Promise<PythonClient> {
  let installed: Promise<PythonClient> | undefined;
  afterAll(async () => (await installed)?.remove());
  return async (context) => {
    needs(
      context,
      'protoc',
      'grpc_python_plugin',
      '/usr/include/google/protobuf',
      '/usr/lib/python3/dist-packages/grpc',
      '/usr/lib/python3/dist-packages/google/protobuf',
    );
    const client = await (installed ??= new PythonClient().install());
    client.deleteCopy();
    return client;
  };
}

const mapped = <From, To>(record: Readonly<Record<string, From>>, map: (value: From) => To) =>
  Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value)]));

const byNode = (nodes: Readonly<Record<string, Values>>): Record<string, Values> =>
  mapped(nodes, (values) => mapped(values, fromMessage));

/** Protobuf leaves out empty texts and `false`. */
const withoutDefaults = (fields: Fields): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => (value ?? '') !== '' && value !== false));

/** Returns the value and the attributes of an item, under the names that GetEffectiveConfig uses. */
function fromMessage(item: Fields): Fields {
  const { content_hash, declared_state, declared_value, detail, mode, owner, template, version } = item;
  const { source, ...mount } = (item['declared'] ?? {}) as Fields;
  const details = mapped((item['details'] ?? {}) as Fields, (field) =>
    typeof field === 'object' && field !== null ? Object.values(field).flat() : field,
  );
  const value = content_hash ?? declared_state ?? declared_value ?? detail ?? source ?? version;
  return withoutDefaults({ ...mount, ...details, mode, owner, template, value });
}

/** Returns what GetEffectiveConfig has for a node after an entry, or now. */
export async function effective(client: JournalClient, Node: string, asOf?: number): Promise<Values> {
  const items = await all(client.effectiveConfig({ Node }, asOf === undefined ? undefined : entrySeq(asOf)));
  return Object.fromEntries(
    items.map(({ key, kind, spec, value }) => [
      `${kind} ${key}`,
      withoutDefaults({ ...spec, source: undefined, value }),
    ]),
  );
}
