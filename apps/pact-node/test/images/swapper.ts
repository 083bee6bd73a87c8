/**
 * An unprivileged user who keeps replacing the entries below TREE with links into VICTIM, and putting them back. SEED selects the moves.
 *
 * As a program, it races against everything that pact-node starts. With `--import`, it moves between pact-node's own system calls.
 */
import fs from 'node:fs';
import { seeded } from '../../../../tests/chaos/random.ts';

const { TREE = '', VICTIM = '', SEED, USER_ID } = process.env;
const { readdirSync, lstatSync, renameSync, symlinkSync, unlinkSync, mkdirSync, rmdirSync } = fs;
const random = seeded(String(SEED));
const undos: (() => void)[] = [];

/** Prefers the node's temporary names, because they exist only for a moment. */
function pickBelow(directory: string): string {
  const names = readdirSync(directory).filter((name) => !name.startsWith('.pact-user'));
  const temporary =
    random() < 0.7 ? names.find((name) => /^\.pact-(?:new|stage|moving)/u.test(name)) : undefined;
  const path = `${directory}/${temporary ?? String(names[Math.floor(random() * names.length)])}`;
  return temporary === undefined && lstatSync(path).isDirectory() && random() < 0.7 ? pickBelow(path) : path;
}

function swap(): void {
  const path = pickBelow(TREE);
  const aside = `${path.slice(0, path.lastIndexOf('/'))}/.pact-user-${String(random())}`;
  const isDirectory = lstatSync(path).isDirectory();
  // The victim has the same names as the user's tree.
  const twin = path.includes('/.pact-') ? (isDirectory ? '/tool' : '/tool/file') : path.slice(TREE.length);
  renameSync(path, aside);
  const usesDirectory = isDirectory && random() < 0.2;
  undos.push(() => {
    attempt(() => (usesDirectory ? rmdirSync : unlinkSync)(path));
    renameSync(aside, path);
  });
  if (usesDirectory) mkdirSync(path);
  else symlinkSync(VICTIM + twin, path);
}

function attempt(move: () => void): void {
  try {
    move();
  } catch {
    // The node was faster, or the user lacks the permission.
  }
}

if (import.meta.main) {
  process.setuid?.(Number(USER_ID));
  const pause = new Int32Array(new SharedArrayBuffer(4));
  for (;;) {
    attempt(undos.pop() ?? swap);
    Atomics.wait(pause, 0, 0, random() * (undos.length > 0 ? 0.3 : 1.5));
  }
} else {
  const calls = fs as unknown as Record<string, (...args: unknown[]) => unknown>;
  const names = 'chmod chown lchown lstat lutimes mkdir open readdir readlink rename rm rmdir symlink unlink';
  for (const name of names.split(' ').map((each) => `${each}Sync`)) {
    const call = calls[name];
    calls[name] = (...args) => {
      if (random() < (undos.length > 0 ? 0.3 : 0.1)) {
        process.seteuid?.(Number(USER_ID));
        attempt(undos.pop() ?? swap);
        process.seteuid?.(0);
      }
      return call?.(...args);
    };
  }
}
