/** A PostgreSQL server of Debian's package, which listens only on a socket in its own folder. */
import { execFile, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { vi } from 'vitest';

export const PATIENT = { timeout: 180_000, interval: 100 };
const UNPRIVILEGED = 65_534;

export class PostgresServer {
  readonly #folder = mkdtempSync(join(tmpdir(), 'pg-'));
  readonly #programs = globSync('/usr/lib/postgresql/*/bin').sort().at(-1) ?? '';
  /** PostgreSQL refuses to run as root. */
  readonly #user = process.getuid?.() === 0 ? { uid: UNPRIVILEGED, gid: UNPRIVILEGED } : undefined;
  readonly url = `postgresql://postgres@/postgres?host=${this.#folder}&port=5432&sslmode=disable`;
  #process: ChildProcess | undefined;

  async create(): Promise<void> {
    if (this.#user) chownSync(this.#folder, this.#user.uid, this.#user.gid);
    const flags = ['--pgdata=data', '--username=postgres', '--auth=trust', '--no-sync', '--no-locale'];
    await promisify(execFile)(join(this.#programs, 'initdb'), flags, { ...this.#user, cwd: this.#folder });
    await this.start();
  }

  /** A start fails while processes of the killed server remain, so it is repeated. */
  async start(): Promise<void> {
    // A killed process loses nothing that the kernel has, so the disk need not be synced.
    const flags = [
      '-D',
      'data',
      '-k',
      this.#folder,
      '-p',
      '5432',
      '-h',
      '',
      '-F',
      '-c',
      'dynamic_shared_memory_type=mmap',
    ];
    await vi.waitFor(async () => {
      if (!isRunning(this.#process))
        this.#process = spawn(join(this.#programs, 'postgres'), flags, {
          ...this.#user,
          cwd: this.#folder,
          stdio: 'ignore',
        });
      await this.query('SELECT 1');
    }, PATIENT);
  }

  /** Returns a line per row. */
  async query(sql: string): Promise<string[]> {
    const { stdout } = await promisify(execFile)(join(this.#programs, 'psql'), ['-XAtc', sql, this.url], {
      maxBuffer: Infinity,
    });
    return stdout.match(/.+/g) ?? [];
  }

  /** Kills the server and its children, each of which has its own process group. */
  async kill(): Promise<void> {
    if (!isRunning(this.#process)) return;
    const { pid } = this.#process;
    this.#process.kill('SIGSTOP');
    for (const child of readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []) {
      try {
        process.kill(Number(child), 'SIGKILL');
      } catch {
        // It has just ended.
      }
    }
    await end(this.#process, 'SIGKILL');
  }

  async remove(): Promise<void> {
    await end(this.#process, 'SIGQUIT');
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

export const isRunning = (child: ChildProcess | undefined): child is ChildProcess =>
  child?.exitCode === null && child.signalCode === null;

export async function end(child: ChildProcess | undefined, signal: NodeJS.Signals): Promise<void> {
  if (isRunning(child) && child.kill(signal)) await once(child, 'exit');
}
