/** Reads folders and files that may be missing or forbidden. */
import { readdirSync, readFileSync } from 'node:fs';

/** Returns the names in a folder, and none if it is missing or forbidden. */
export function listFolder(path: string): readonly string[] {
  return ifReadable(() => readdirSync(path)) ?? [];
}

/** Returns the text of a small file, or undefined if it is missing or forbidden. */
export function readText(path: string): string | undefined {
  return ifReadable(() => readFileSync(path, 'utf8'));
}

export function ifReadable<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (isAbsentOrForbidden(error)) return undefined;
    throw error;
  }
}

/** Returns true for a missing or forbidden file, and false for a broken disk. */
export function isAbsentOrForbidden(error: unknown): boolean {
  const code = typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined;
  return typeof code === 'string' && EXPECTED.has(code);
}

const EXPECTED: ReadonlySet<string> = new Set([
  'ENOENT',
  'EACCES',
  'EPERM',
  'ENOTDIR',
  'EINVAL',
  'EIO',
  'ENODEV',
  'ENXIO',
  'EOPNOTSUPP',
  'ENOTSUP',
  'ELOOP',
  'EISDIR',
]);
