/** A running node in a folder. Its process can be killed before any write and any program. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { hostAt, type Host } from '../../src/system/host.ts';
import { ModelSystemd } from './systemd.ts';

export const UNIT = '[Install]\nWantedBy=multi-user.target\n';

const IMAGE = {
  '/etc/base.conf': 'image\n',
  '/proc/self/mounts': '',
  '/proc/sys/vm/swappiness': '60\n',
  '/srv/file': 'image\n',
  '/srv/other': 'image\n',
  '/srv/edited': 'a=1\nb=1\n',
  '/srv/rules/file': 'image\n',
  '/usr/lib/systemd/system/base.service': UNIT,
  '/usr/lib/systemd/system/idle.service': UNIT,
  '/usr/lib/systemd/system/solo.service': UNIT,
  '/usr/lib/systemd/system/user.service': `Requires=base.service\n${UNIT}`,
};
const SCRATCH = fs.existsSync('/dev/shm') ? '/dev/shm' : tmpdir();
const WRITES =
  'chmod chown copyFile fchmod fchown lchown link mkdir rename rm rmdir symlink unlink writeFile';

/** The steps until the kill. After it, each further one fails too, so the process changes nothing more. */
let stepsLeft = Infinity;
let isInStep = false;

function step<Result>(work: () => Result): Result {
  if (isInStep) return work();
  if ((stepsLeft -= 1) < 0) throw new Error('killed');
  isInStep = true;
  try {
    return work();
  } finally {
    isInStep = false;
  }
}

const calls = fs as unknown as Record<string, (...args: unknown[]) => unknown>;
for (const name of WRITES.split(' ').map((each) => `${each}Sync`)) {
  const call = calls[name];
  calls[name] = (...args) => step(() => call?.(...args));
}
// A kill loses nothing that the kernel has.
calls['fsyncSync'] = () => undefined;
syncBuiltinESMExports();

export class Machine {
  readonly #root = fs.realpathSync(fs.mkdtempSync(join(SCRATCH, 'pact-engine-')));
  readonly #systemd = new ModelSystemd(this.#root);
  #seconds = 0;

  constructor() {
    for (const [path, text] of Object.entries(IMAGE)) {
      fs.mkdirSync(dirname(this.#root + path), { recursive: true });
      fs.writeFileSync(this.#root + path, text);
    }
    for (const folder of ['/etc/pact/state', '/run/pact-node'])
      fs.mkdirSync(this.#root + folder, { recursive: true });
    fs.symlinkSync('file', `${this.#root}/srv/link`);
    for (const verb of ['enable', 'start'])
      this.#systemd.run('systemctl', [verb, 'base.service', 'user.service', 'solo.service']);
  }

  /** Runs a process, and kills it after these steps. Returns undefined if it was killed. */
  async run<Result>(main: (host: Host) => Promise<Result>, steps = Infinity): Promise<Result | undefined> {
    const host: Host = {
      ...hostAt(this.#root),
      isLive: true,
      hasSystemd: true,
      isRoot: false,
      clock: {
        uptime: () => this.#seconds,
        nowMs: () => 1_000 * this.#seconds,
        sleep: async (seconds) => void (this.#seconds += seconds),
        every: () => () => undefined,
      },
      kernel: {
        ...hostAt(this.#root).kernel,
        proc: `${this.#root}/proc`,
        hostname: () => 'n',
        memoryBytes: () => 2 ** 30,
      },
      programs: {
        has: () => false,
        start: () => {
          throw new Error('the model has no such program');
        },
        run: async (program, args) => {
          const answer = () => this.#systemd.run(program, args);
          return args.some((word) => /^(?:show|list-units|is-enabled)$/u.test(word))
            ? answer()
            : step(answer);
        },
      },
    };
    [stepsLeft, this.#seconds] = [steps, this.#seconds + 60];
    try {
      const result = await main(host);
      return stepsLeft < 0 ? undefined : result;
    } catch (error) {
      if (stepsLeft < 0) return undefined;
      throw error;
    } finally {
      stepsLeft = Infinity;
    }
  }

  /** Returns the paths outside the folders of pact-node, the running units and their rules. */
  facts(): Record<string, string> {
    const facts: Record<string, string> = Object.fromEntries([
      ...this.#systemd.running,
      ...Array.from(this.#systemd.rules, (unit) => [`rule of ${unit}`, 'present']),
    ]);
    const read = (folder: string) => {
      for (const path of fs.readdirSync(this.#root + folder).map((name) => `${folder}/${name}`)) {
        if (path === '/etc/pact' || path === '/run') continue;
        const [file, stat] = [this.#root + path, fs.lstatSync(this.#root + path)];
        facts[path] = stat.isSymbolicLink()
          ? `-> ${fs.readlinkSync(file)}`
          : `${(stat.mode & 0o7777).toString(8)} ${stat.isFile() ? fs.readFileSync(file, 'utf8') : 'folder'}`;
        if (stat.isDirectory()) read(path);
      }
    };
    read('');
    return facts;
  }

  /** Returns the units that have started or reloaded since the last call. */
  takeLoads(): readonly string[] {
    return this.#systemd.loads.splice(0);
  }

  /** Returns what the state folder still keeps for an undo. */
  kept(): readonly unknown[] {
    const [state, read] = [`${this.#root}/etc/pact/state`, (path: string) => fs.readFileSync(path, 'utf8')];
    const stored = JSON.parse(read(`${state}/records.json`)) as Record<string, unknown[]>;
    const copies = fs.existsSync(`${state}/originals`) ? fs.readdirSync(`${state}/originals`) : [];
    return [...['records', 'originals', 'jobs', 'folders'].flatMap((name) => stored[name]), ...copies];
  }

  /** Makes a folder a mount of a file server, and gives each node its own state. */
  share(folder: string, nodes: readonly string[]): void {
    this.write('/proc/self/mountinfo', `2 1 0:2 / ${this.#root}${folder} rw - nfs server:/ rw\n`);
    for (const node of nodes)
      for (const own of ['/etc/pact/state', '/run/pact-node']) fs.mkdirSync(`${this.#root}${own}/${node}`);
  }

  write(path: string, text: string): void {
    fs.writeFileSync(this.#root + path, text);
  }

  remove(): void {
    fs.rmSync(this.#root, { recursive: true });
  }
}
