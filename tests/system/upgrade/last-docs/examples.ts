/** Runs the programs in the last release's docs with the packages of that release, and with the present sources. */
import { execFile } from 'node:child_process';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { root } from '../../../../scripts/lib/workspace.mjs';
import { freePorts } from '../../../launcher/ports.ts';
import { MAIN } from '../../../launcher/program.ts';
import { codeBlocks, readReleased, RELEASE, scratchFolder, type CodeBlock } from './pages.ts';

export interface Version {
  readonly checkout: string;
  readonly nodeArgs: readonly string[];
  /** The file of `pact-journal`. */
  readonly program: string;
}

export const RELEASED: Version = {
  checkout: RELEASE,
  nodeArgs: [],
  program: join(RELEASE, 'apps/journal-server/dist/cli.js'),
};
export const PRESENT: Version = {
  checkout: root,
  nodeArgs: ['--conditions=@pact-journal/source'],
  program: MAIN,
};

const FIVE_LIBRARIES = 'apps/examples/src/five-libraries.ts';

/** The blocks that import a package. The other ones are fragments. */
export const EXAMPLES: readonly CodeBlock[] = [
  ...codeBlocks('ts', 'js').filter(({ code }) => code.includes(" from '@pact-journal/")),
  { page: FIVE_LIBRARIES, name: FIVE_LIBRARIES, language: 'ts', code: readReleased(FIVE_LIBRARIES) },
];

/** An example has the first of these needs that its code shows. Without any, it runs alone. */
const NEEDS = {
  group: /process\.argv(?!\[2\] \?\?)|localhost:/u,
  backup: /BACKUP_URL/u,
  vitest: /'vitest'/u,
  nodeTest: /'node:test'/u,
  journal: /PACT_ENDPOINT/u,
} as const;

export const examplesThatNeed = (need: keyof typeof NEEDS | undefined): readonly CodeBlock[] =>
  EXAMPLES.filter(
    ({ code }) => Object.entries(NEEDS).find(([, pattern]) => pattern.test(code))?.[0] === need,
  );

export interface Outcome {
  /** The exit status, or the signal. */
  readonly status: number | string;
  readonly stdout: string;
  readonly stderr: string;
}

/** A folder of a user, in which the packages and the command of one version are installed. */
export class Project {
  readonly folder: string = scratchFolder();
  readonly env: NodeJS.ProcessEnv;
  readonly #version: Version;

  constructor(version: Version) {
    this.#version = version;
    const { checkout, nodeArgs, program } = version;
    const packages = join(this.folder, 'node_modules/@pact-journal');
    mkdirSync(packages, { recursive: true });
    for (const name of readdirSync(join(checkout, 'packages')))
      symlinkSync(join(checkout, 'packages', name), join(packages, name));
    symlinkSync(join(checkout, 'packages/rpc-server/node_modules/@grpc'), join(packages, '../@grpc'));
    const launcher = `#!/bin/sh\nexec "${process.execPath}" ${nodeArgs.join(' ')} "${program}" "$@"\n`;
    writeFileSync(join(this.folder, 'pact-journal'), launcher, { mode: 0o755 });
    const { NODE_COMPILE_CACHE } = process.env;
    this.env = {
      NODE_COMPILE_CACHE,
      HOME: this.folder,
      USER: 'ada',
      PATH: [this.folder, process.env['PATH']].join(delimiter),
    };
  }

  async run({ code, language }: CodeBlock): Promise<Outcome> {
    const file = `example.m${language}`;
    const firstPort = String(await freePorts(4));
    writeFileSync(join(this.folder, file), code.replace(/(?<=127\.0\.0\.1:\$\{)\d+/u, firstPort));
    return this.#execute(process.execPath, [...this.#version.nodeArgs, file]);
  }

  shell(command: string): Promise<Outcome> {
    return this.#execute('sh', ['-c', command]);
  }

  #execute(program: string, args: readonly string[]): Promise<Outcome> {
    return new Promise((resolve) => {
      execFile(
        program,
        args,
        { cwd: this.folder, env: this.env, timeout: 240_000 },
        (error, stdout, stderr) =>
          resolve({ status: error === null ? 0 : (error.code ?? String(error.signal)), stdout, stderr }),
      );
    });
  }
}

/** Returns how an example behaves differently now. Throws if it already fails with its own release. */
export function differenceOf({ name }: CodeBlock, released: Outcome, present: Outcome): string | undefined {
  if (released.status !== 0) throw new Error(`${name} fails with its own release: ${released.stderr}`);
  if (present.status !== 0) return `ends with ${String(present.status)}: ${present.stderr}${present.stdout}`;
  return present.stdout === released.stdout
    ? undefined
    : `prints ${JSON.stringify(present.stdout)} instead of ${JSON.stringify(released.stdout)}`;
}
