/** Simulates the machines of the documentation with folders and loopback addresses, and runs the printed commands. */
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MAIN } from '../run-cli.ts';
import { faketimeLibrary } from '../../programs.ts';

const STAND_INS = fileURLToPath(new URL('.', import.meta.url));

/** Returns the `sh` blocks of a section in `docs`. */
export function printedCommands(document: string, heading: string): readonly string[] {
  const text = readFileSync(new URL(`../../../../docs/${document}`, import.meta.url), 'utf8');
  const [, after = ''] = text.split(`# ${heading}\n`);
  // In blocks, a line that starts with # is not a heading.
  const blocks = after.split(/^```/mu);
  const commands: string[] = [];
  for (const [at, part] of blocks.entries()) {
    if (at % 2 === 1) {
      if (part.startsWith('sh\n')) commands.push(part.slice(3));
    } else if (/^#/mu.test(part)) break;
  }
  if (commands.length === 0) throw new Error(`${document}, ${heading}: no commands`);
  return commands;
}

export interface Output {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export class Site {
  readonly folder = mkdtempSync(join(tmpdir(), 'pact-site-'));
  /** Prefix of the address of each machine. No other test uses it, so the servers can use the documented ports. */
  readonly #network = `127.${String(1 + (process.pid % 250))}.${String((process.pid >> 8) % 250)}.`;
  /** Text in the commands that is replaced for the test. */
  readonly #replaced: Readonly<Record<string, string>>;
  /** The environment on the administrator's machine, whose folder is `own`. */
  env: Readonly<Record<string, string>> = {};
  readonly own = join(this.folder, 'own');

  constructor(replaced: Readonly<Record<string, string>>) {
    this.#replaced = replaced;
    mkdirSync(this.own);
  }

  address(machine: number): string {
    return `${this.#network}${String(machine)}`;
  }

  path(machine: number, absolute: string): string {
    return join(this.folder, this.address(machine), absolute);
  }

  /** Runs commands on the administrator's machine. Returns their output. Rejects if one of them fails. */
  async run(...commands: readonly string[]): Promise<string> {
    const script = this.#here(commands.join('\n'));
    return succeeded(script, await this.#bash([script], this.env));
  }

  /** Runs commands as root on a server. `machine` is the last part of its address. */
  async runOn(machine: number, ...commands: readonly string[]): Promise<string> {
    const script = this.#here(commands.join('\n'));
    const remote = ['ssh "root@$0" "$1"', this.address(machine), script];
    return succeeded(script, await this.#bash(remote, {}));
  }

  /** Changes the address of a machine. */
  move(machine: number, to: number): void {
    symlinkSync(this.address(machine), join(this.folder, this.address(to)));
  }

  /** Kills the server of a machine, as a power failure does. */
  kill(machine: number): void {
    try {
      process.kill(Number(readFileSync(this.path(machine, 'pid'), 'utf8')), 'SIGKILL');
    } catch {
      // The server is not running.
    }
  }

  remove(): void {
    for (const name of readdirSync(this.folder))
      if (name.startsWith(this.#network)) this.kill(Number(name.slice(this.#network.length)));
    rmSync(this.folder, { recursive: true, force: true });
  }

  #here(printed: string): string {
    let script = printed
      .replaceAll('/mnt/', `${this.folder}/mnt/`)
      .replaceAll('10.0.0.', this.#network)
      .replaceAll('10\\.0\\.0\\.', this.#network.replaceAll('.', '\\.'));
    for (const [text, here] of Object.entries(this.#replaced)) script = script.replaceAll(text, here);
    return script;
  }

  async #bash(args: readonly string[], env: Readonly<Record<string, string>>): Promise<Output> {
    const child = spawn('bash', ['-c', ...args], {
      cwd: this.own,
      env: {
        ...process.env,
        BASH_ENV: join(STAND_INS, 'stand-ins.sh'),
        SITE: this.folder,
        STAND_INS,
        MAIN,
        CLOCK_LIBRARY: faketimeLibrary,
        NODE: process.execPath,
        NODE_NO_WARNINGS: '1',
        ...env,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const output = { stdout: '', stderr: '' };
    child.stdout.setEncoding('utf8').on('data', (text: string) => (output.stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (output.stderr += text));
    const code = await new Promise<number | null>((resolve) => child.once('close', resolve));
    return { code, ...output };
  }
}

function succeeded(script: string, { code, stdout, stderr }: Output): string {
  if (code !== 0) throw new Error(`status ${String(code)} of\n${script}\n${stdout}${stderr}`);
  return stdout + stderr;
}
