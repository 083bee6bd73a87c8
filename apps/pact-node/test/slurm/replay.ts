/** A node whose programs print what a real Slurm has printed. `PACT_RECORD=1 pnpm test:long slurm record` renews the recordings. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { callHook } from '../../src/hooks.ts';
import type { HookName } from '../../src/system/hook-names.ts';
import { hostAt, type Host } from '../../src/system/host.ts';
import type { ProgramOptions } from '../../src/system/programs.ts';
import { folderWith } from '../scratch.ts';

export type Printed = readonly [status: number, stdout: string, stderr?: string];
export type SceneName = 'busy' | 'drained' | 'badEpilog' | 'noController';
type Scenes = Readonly<Record<SceneName, Readonly<Record<string, Printed>>>>;

const RECORDED = join(import.meta.dirname, 'recorded');
export const VERSIONS: readonly string[] = readdirSync(RECORDED).map((name) => basename(name, '.json'));

/** The clock is simulated, so a wait without an end would block the whole process. */
const STEPS_MAX = 10_000;

/** The machine n1, which is both a controller and a compute node. In the scene `busy`, it has a running and a held job. */
export class ReplayedNode {
  scene: SceneName = 'busy';
  /** Responds before the recording does. */
  respond: (line: string) => Printed | undefined = () => undefined;
  readonly calls: string[] = [];
  /** The same calls in detail. */
  readonly runs: { readonly words: readonly string[]; readonly options: ProgramOptions }[] = [];
  readonly host: Host;
  readonly #scenes: Scenes;

  constructor(version: string, files: Readonly<Record<string, string>> = {}) {
    this.#scenes = JSON.parse(readFileSync(join(RECORDED, `${version}.json`), 'utf8')) as Scenes;
    const host = hostAt(folderWith({ '/etc/pact/slurm': '', ...files }));
    let now = 0;
    let steps = 0;
    const advance = (seconds: number): void => {
      steps += 1;
      if (steps > STEPS_MAX) throw new Error('the hook never ends');
      now += seconds;
    };
    this.host = {
      ...host,
      isLive: true,
      kernel: { ...host.kernel, proc: `${host.root}/proc`, hostname: () => 'n1' },
      clock: { ...host.clock, uptime: () => now, sleep: (seconds) => Promise.resolve(advance(seconds)) },
      programs: {
        ...host.programs,
        run: (program, args, options = {}) => {
          advance(0);
          const line = [program.replace(host.root, ''), ...args].join(' ');
          this.calls.push(line);
          this.runs.push({ words: [program, ...args], options });
          const [status, stdout, stderr = ''] = this.respond(line) ?? this.recorded(this.scene, line);
          return Promise.resolve({ status, stdout, output: stdout + stderr });
        },
      },
    };
  }

  recorded(scene: SceneName, line: string): Printed {
    return this.#scenes[scene][line] ?? this.#scenes.busy[line] ?? [127, '', `not recorded: ${line}`];
  }

  /** Enters a scene when the hook changes the state of a node. */
  afterUpdate(scene: SceneName): void {
    this.respond = (line) => {
      if (!line.startsWith('scontrol update')) return undefined;
      this.scene = scene;
      return [0, ''];
    };
  }

  get updates(): readonly string[] {
    return this.calls.flatMap((line) => /^scontrol update (.*)/u.exec(line)?.[1] ?? []);
  }

  /** Returns the status and the output. */
  async hook(name: HookName, variables: NodeJS.ProcessEnv = {}, ...args: readonly string[]): Promise<string> {
    const result = await callHook(this.host, name, { variables }, args);
    return [result?.status, result?.output].join(' ').trim();
  }
}
