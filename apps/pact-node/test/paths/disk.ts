/** Real files in a temporary directory. Only root can give a file away or mount a device, so owners and devices are simulated. */
import fs, { type Stats } from 'node:fs';
import { dirname } from 'node:path';
import { onTestFinished } from 'vitest';
import { beginFileAccess } from '../../src/system/access/lookup.ts';
import { hostAt } from '../../src/system/host.ts';

export const [ROOT, BOB, ADA, PROJECT] = [0, 4321, 4322, 5000];

type Simulated = Partial<Pick<Stats, 'uid' | 'gid' | 'dev' | 'ino' | 'birthtimeMs' | 'ctimeMs' | 'mtimeMs'>>;
type Entry = Simulated & { readonly mode?: number; readonly content?: string; readonly target?: string };
export type Layout = Readonly<Record<string, Entry>>;

export const directory = (uid = ROOT, mode = 0o755, gid = uid): Entry => ({ uid, gid, mode });
export const text = (content: string, uid = ROOT, mode = 0o644): Entry => ({ uid, gid: uid, mode, content });
/** An absolute target is relative to the top of the disk. */
export const link = (target: string, uid = ROOT): Entry => ({ uid, gid: uid, target });

const { fstatSync, lstatSync, statSync } = fs;
type Call = keyof typeof fs & `${string}Sync`;

/** Wraps a function of `node:fs` until the test ends. */
export function intercept(name: Call, wrapper: (proceed: () => unknown, ...args: never[]) => unknown): void {
  const original = fs[name] as (...args: unknown[]) => unknown;
  Object.assign(fs, { [name]: (...args: never[]) => wrapper(() => original(...args), ...args) });
  onTestFinished(() => void Object.assign(fs, { [name]: original }));
}

/** Runs `action` once, just before the next such call for a path that contains `part`. */
export function justBefore(name: Call, part: string, action: () => void): void {
  const pending = [action];
  intercept(name, (proceed, path: unknown) => {
    if (String(path).includes(part)) pending.pop()?.();
    return proceed();
  });
}

export const failWith = (code: string) => (): never => {
  throw Object.assign(new Error(code), { code });
};

export class Disk {
  /** tmpfs does not reuse inode numbers, so a new file never inherits a simulated owner. */
  readonly root = fs.realpathSync(fs.mkdtempSync('/dev/shm/pact-paths-'));
  readonly #simulated = new Map<string, Simulated>();

  constructor(layout: Layout) {
    const umask = process.umask(0o022);
    onTestFinished(() => {
      process.umask(umask);
      beginFileAccess(hostAt(''));
      fs.rmSync(this.root, { recursive: true });
    });
    for (const name of ['lstatSync', 'fstatSync'] as const)
      intercept(name, (proceed) => {
        const stat = proceed() as Stats | undefined;
        return stat && Object.assign(stat, this.#simulatedOf(stat));
      });
    const chown = (read: (file: never) => Stats) => (_: unknown, file: never, uid: number, gid: number) =>
      void Object.assign(this.#simulatedOf(read(file)), uid >= 0 && { uid }, gid >= 0 && { gid });
    intercept(
      'chownSync',
      chown((path) => statSync(path)),
    );
    intercept(
      'lchownSync',
      chown((path) => lstatSync(path)),
    );
    intercept(
      'fchownSync',
      chown((descriptor) => fstatSync(descriptor)),
    );
    this.add(layout);
  }

  #simulatedOf({ dev, ino }: Stats): Simulated {
    const fields = this.#simulated.get(`${dev} ${ino}`) ?? { uid: ROOT, gid: ROOT };
    this.#simulated.set(`${dev} ${ino}`, fields);
    return fields;
  }

  at(path: string): string {
    return this.root + path;
  }

  /** Missing parents belong to root. */
  add(layout: Layout): void {
    for (const [name, { mode, content, target, ...simulated }] of Object.entries(layout)) {
      const path = this.at(name);
      fs.mkdirSync((content ?? target) === undefined ? path : dirname(path), { recursive: true });
      if (content !== undefined) fs.writeFileSync(path, content);
      if (target !== undefined) fs.symlinkSync(target.startsWith('/') ? this.at(target) : target, path);
      if (mode !== undefined) fs.chmodSync(path, mode);
      this.simulate(name, simulated);
    }
  }

  simulate(path: string, fields: Simulated): void {
    Object.assign(this.#simulatedOf(lstatSync(this.at(path))), fields);
  }

  /** Lets two entries trade their names. */
  swap(a: string, b: string): void {
    fs.renameSync(this.at(a), this.at('/swapped'));
    fs.renameSync(this.at(b), this.at(a));
    fs.renameSync(this.at('/swapped'), this.at(b));
  }

  remove(path: string): void {
    fs.rmSync(this.at(path), { recursive: true });
  }

  read(path: string): string | undefined {
    return fs.existsSync(this.at(path)) ? fs.readFileSync(this.at(path), 'utf8') : undefined;
  }

  list(path: string): string[] {
    return fs.readdirSync(this.at(path)).sort();
  }

  stat(path: string): Stats {
    return fs.lstatSync(this.at(path));
  }

  /** Returns `UID:GID MODE`. */
  permissions(path: string): string {
    const { uid, gid, mode } = this.stat(path);
    return `${uid}:${gid} ${(mode & 0o7777).toString(8)}`;
  }

  /** Returns one line for each path in a tree. */
  snapshot(path: string): string[] {
    const stat = this.stat(path);
    return [
      `${path} ${this.permissions(path)} ${stat.isFile() ? this.read(path) : ''}`,
      ...(stat.isDirectory() ? this.list(path).flatMap((name) => this.snapshot(`${path}/${name}`)) : []),
    ];
  }
}
