/** An earlier release and the present sources, behind one interface. The earlier libraries get today's types. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as grpc from '@grpc/grpc-js';
import * as boots from '@pact-journal/boot-stream';
import * as client from '@pact-journal/journal-client';
import * as state from '@pact-journal/journal-state';
import { runCli, runHere, type CliOptions, type CliResult } from '../../../support/server/run-cli.ts';

export interface Program {
  readonly name: string;
  /** The highest feature level that it can read. */
  readonly level: number;
  /** The file of its command line, or nothing for the present sources. */
  readonly start: Pick<CliOptions, 'program' | 'isBuilt'>;
  readonly grpc: typeof grpc;
  readonly boots: typeof boots;
  readonly client: typeof client;
  readonly state: typeof state;
  run(args: readonly string[], options?: CliOptions): Promise<CliResult>;
}

export const present: Program = {
  name: 'the present version',
  level: state.RULES_NEWEST,
  start: {},
  ...{ grpc, boots, client, state },
  run: runHere,
};

/** Loads the built checkout of a release. */
export async function loadRelease(directory = process.env['PACT_RELEASE_DIRECTORY'] ?? ''): Promise<Program> {
  const require = createRequire(join(directory, 'apps/journal-server/package.json'));
  const load = async <Library>(name: string): Promise<Library> => {
    const url = pathToFileURL(join(directory, 'packages', name, 'dist/index.js')).href;
    return (await import(url)) as Library;
  };
  const rules = await load<Partial<typeof state>>('journal-state');
  const start = { program: join(directory, 'apps/journal-server/dist/cli.js'), isBuilt: true };
  return {
    name: 'the release',
    level: rules.RULES_NEWEST ?? 0,
    start,
    grpc: require('@grpc/grpc-js') as typeof grpc,
    boots: await load('boot-stream'),
    client: await load('journal-client'),
    state: rules as typeof state,
    run: (args, options) => runCli(args, { ...options, ...start }),
  };
}
