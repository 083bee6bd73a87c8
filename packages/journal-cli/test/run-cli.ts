/** Runs the command line from its sources, in a separate process or in this one. */
import type { ChildProcessByStdio } from 'node:child_process';
import { Readable, type Writable } from 'node:stream';
import { spawnProgram, type LaunchOptions } from '../../../tests/launcher/processes.ts';
import type { TextStream } from '../src/output/output.ts';
import { run } from '../src/program.ts';
import type { ServerCommands } from '../src/registry.ts';

export { MAIN, SOURCE_MAIN } from '../../../tests/launcher/program.ts';

export interface CliResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface CliOptions extends Pick<
  LaunchOptions,
  'cwd' | 'env' | 'program' | 'isBuilt' | 'openFilesMax'
> {
  readonly stdin?: string;
  /** For `runHere`: simulates a terminal on stdout and stderr. */
  readonly terminal?: boolean;
  /** For `runHere`: receives stdout and stderr while the command runs. */
  readonly onOutput?: (text: string) => void;
}

export type CliProcess = ChildProcessByStdio<Writable, Readable, Readable>;

/** Starts the command line, without environment variables of the test that would affect it. */
export const startCli = (args: readonly string[], options: CliOptions = {}): CliProcess =>
  spawnProgram(args, options) as CliProcess;

/** Runs the command line until it exits. */
export async function runCli(args: readonly string[], options: CliOptions = {}): Promise<CliResult> {
  const child = startCli(args, options);
  const output = { stdout: '', stderr: '' };
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output.stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (output.stderr += text));
  // Ignore errors, because a command that fails early does not read its input.
  child.stdin.on('error', () => undefined);
  child.stdin.end(options.stdin ?? '');
  const code = await new Promise<number | null>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', resolve);
  });
  return { code, ...output };
}

/** Collects the written text. */
class Collector implements TextStream {
  text = '';
  readonly isTTY: boolean;
  readonly #onOutput: CliOptions['onOutput'];

  constructor({ terminal = false, onOutput }: CliOptions) {
    this.isTTY = terminal;
    this.#onOutput = onOutput;
  }

  write(text: string): boolean {
    this.text += text;
    this.#onOutput?.(text);
    return true;
  }
}

/** Runs the command line in this process, which is faster. */
export async function runHere(
  args: readonly string[],
  options: CliOptions = {},
  server: ServerCommands = {},
): Promise<CliResult> {
  const [stdout, stderr] = [new Collector(options), new Collector(options)];
  const stdin = Readable.from(options.stdin === undefined ? [] : [Buffer.from(options.stdin)]);
  const code = await run(args, { stdout, stderr, stdin }, options.env ?? {}, server);
  return { code, stdout: stdout.text, stderr: stderr.text };
}

/** Returns the error line without the name of the program. Throws if more than a usage line follows. */
export function failureLine(result: CliResult): string {
  const lines = result.stderr
    .trimEnd()
    .replace(/\nusage: pact-journal .*$/u, '')
    .split('\n');
  if (lines.length !== 1) throw new Error(`expected one line on stderr, got:\n${result.stderr}`);
  return (lines[0] ?? '').replace(/^pact-journal: /u, '');
}
