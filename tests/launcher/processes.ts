/** Starts members, and other programs, as processes. */
import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { serveArgs, type NodePlace } from './flags.ts';
import { freePorts } from './ports.ts';
import { MAIN } from './program.ts';

export interface LaunchOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** Runs this program instead of `pact-journal`. */
  readonly program?: string;
  /** The program is built, and must not load the sources of its packages. */
  readonly isBuilt?: boolean;
  readonly nodeFlags?: readonly string[];
  /** A command that ends by executing its further arguments. */
  readonly wrapper?: readonly string[];
  /** Limit for open files of the process. */
  readonly openFilesMax?: number;
  /** Both outputs are added to this file, so `greeting` cannot be used. */
  readonly logFile?: string;
  /** Default: `pipe`, which fills `log`. */
  readonly stderr?: 'pipe' | 'inherit' | 'ignore';
  readonly usesIpc?: boolean;
}

export interface ReadyLine {
  readonly id: number;
  readonly role: 'leader' | 'follower' | 'learner';
  readonly grpc: string;
  readonly raft: string;
  readonly metrics: string;
  readonly data_dir: string;
  readonly pid: number;
}

const WITHHELD = new Set(['PACT_ENDPOINT', 'PACT_TOKEN', 'PACT_TOKEN_FILE', 'NO_COLOR']);
const PORTS_PER_DEV_NODE = 10;

/** Starts the program, without the variables of this process that would affect it. */
export function spawnProgram(args: readonly string[], options: LaunchOptions = {}): ChildProcess {
  const { program = MAIN, nodeFlags = [], wrapper = [], openFilesMax, logFile, stderr = 'pipe' } = options;
  const inherited = Object.entries(process.env).filter(([name]) => !WITHHELD.has(name));
  const [file = '', ...rest] = [
    ...wrapper,
    ...(openFilesMax === undefined ? [] : ['sh', '-c', `ulimit -n ${openFilesMax} && exec "$@"`, 'sh']),
    ...[process.execPath, ...(options.isBuilt === true ? [] : ['--conditions=@pact-journal/source'])],
    ...[...nodeFlags, program, ...args],
  ];
  const log = logFile === undefined ? undefined : openSync(logFile, 'a');
  const child = spawn(file, rest, {
    cwd: options.cwd,
    env: { ...Object.fromEntries(inherited), ...options.env },
    stdio: [
      ...(log === undefined ? (['pipe', 'pipe', stderr] as const) : (['ignore', log, log] as const)),
      ...(options.usesIpc === true ? (['ipc'] as const) : []),
    ],
  });
  if (log !== undefined) closeSync(log);
  return child;
}

const running = new Set<ChildProcess>();
process.once('exit', () => running.forEach((child) => child.kill()));

/** A program that runs until it gets a signal, or until this process exits. */
export class Launched {
  readonly child: ChildProcess;
  readonly pid: number;
  /** What it has printed on stderr so far. */
  log = '';
  /** The number of lines on stdout. */
  announcements = 0;
  readonly exited: Promise<{ readonly code: number | null; readonly signal: NodeJS.Signals | null }>;
  /** Its first line on stdout. Rejects if it exits before. */
  readonly greeting: Promise<string>;

  constructor(args: readonly string[], options: LaunchOptions = {}) {
    const child = (this.child = spawnProgram(args, options));
    this.pid = child.pid ?? 0;
    running.add(child.once('exit', () => running.delete(child)));
    child.stderr?.setEncoding('utf8').on('data', (text: string) => (this.log += text));
    this.exited = new Promise((resolve) => child.once('close', (code, signal) => resolve({ code, signal })));
    this.greeting = new Promise((resolve, reject) => {
      if (child.stdout !== null)
        createInterface({ input: child.stdout }).on('line', (line) => {
          this.announcements += 1;
          resolve(line);
        });
      void this.exited.then(() =>
        reject(new Error(`${args.join(' ')} exited before it was ready:\n${this.log}`)),
      );
    });
    this.greeting.catch(() => undefined);
  }

  get running(): boolean {
    return running.has(this.child);
  }

  /** Resolves when the process has ended. */
  async kill(signal: NodeJS.Signals): Promise<void> {
    this.child.kill(signal);
    await this.exited;
  }
}

const membersIn = (line: string): readonly ReadyLine[] =>
  (JSON.parse(line) as { readonly nodes: readonly ReadyLine[] }).nodes;

/** A running `pact-journal serve`. */
export class MemberProcess extends Launched {
  readonly place: NodePlace;

  constructor(place: NodePlace, flags: readonly string[], options: LaunchOptions = {}) {
    super(serveArgs(place, options.logFile === undefined ? ['--json', ...flags] : flags), options);
    this.place = place;
  }

  async ready(): Promise<ReadyLine> {
    const [member] = membersIn(await this.greeting);
    // A launcher in between would swallow SIGSTOP, and turn SIGKILL into a clean stop.
    if (member?.pid !== this.pid) throw new Error(`process ${this.pid} is not the server`);
    return member;
  }
}

/** Starts `pact-journal dev` on free ports, and resolves when its members are ready. */
export async function launchDev(
  dataDir: string,
  nodes: number,
  flags: readonly string[] = [],
  options: LaunchOptions = {},
): Promise<{ readonly dev: Launched; readonly members: readonly ReadyLine[] }> {
  const place = [`--data-dir=${dataDir}`, `--base-port=${await freePorts(PORTS_PER_DEV_NODE * nodes)}`];
  const dev = new Launched(['dev', '--json', `--nodes=${nodes}`, ...place, ...flags], options);
  return { dev, members: membersIn(await dev.greeting) };
}
